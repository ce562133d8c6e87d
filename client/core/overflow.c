/*
 * A node stops reading from a connection that has limits.connection_requests in flight, and each
 * waiting device is one. Polls beyond POLLS_PER_CONNECTION therefore go to further connections to
 * the same node. The first with room is taken, so that the last ones empty and can be closed.
 * requests_max bounds their number.
 */
#include "base/assert.h"
#include "client/core/internal.h"

static bool has_room(const struct connection *connection)
{
    return connection->polls < POLLS_PER_CONNECTION && connection->retire_by_ms == 0;
}

/* NULL: no memory. */
static struct connection *overflow_create(struct client *client, struct client_node *node)
{
    if (!connections_reserve(client, 1)) {
        return NULL;
    }
    struct connection *connection = memory_allocate_zero(client->memory, sizeof(*connection));
    if (connection != NULL) {
        connection_add(client, connection, node);
        connection->is_overflow = true;
    }
    return connection;
}

struct connection *overflow_pick(struct client *client, struct connection *routed)
{
    COLUMBA_ASSERT(routed->state == CONNECTION_READY && !routed->is_overflow);
    if (has_room(routed) || client->config.is_single_address) {
        return routed;
    }
    struct connection **next = &routed->node->overflow;
    while (*next != NULL && (!has_room(*next) || (*next)->silent)) {
        next = &(*next)->next_overflow;
    }
    if (*next == NULL) {
        *next = overflow_create(client, routed->node);
    }
    if (*next == NULL) {
        return routed;
    }
    connection_want(client, *next);
    return *next;
}

static bool reaches_listed_addresses(const struct client *client)
{
    for (uint32_t i = client->contact_count; i < client->node_count; i++) {
        if (node_is_ready(client, client->nodes[i])) {
            return true;
        }
    }
    return false;
}

/* A contact's address may lead to another node each time, which need not be a replica. */
struct client_contact overflow_address(const struct client *client, const struct client_node *node)
{
    if (node->topology_index != TOPOLOGY_NODE_NONE && node_may_be_balancer(client, node) &&
        reaches_listed_addresses(client)) {
        const struct topology_node *listed = &client->topology->nodes[node->topology_index];
        return (struct client_contact){listed->address, listed->port};
    }
    return (struct client_contact){node->host, node->port};
}
