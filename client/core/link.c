#include "base/assert.h"
#include "client/core/internal.h"

void connection_init(struct connection *connection, struct client_node *node, uint32_t number)
{
    connection->node = node;
    connection->number = number;
    list_init(&connection->dirty);
    list_init(&connection->queued);
    list_init(&connection->sent);
    connection->due_ms = UINT64_MAX;
}

struct connection *connection_of(const struct client *client, uint32_t number)
{
    uint32_t per_node = client->config.connections_per_node;
    COLUMBA_ASSERT(number / per_node < client->node_count);
    return &client->nodes[number / per_node]->connections[number % per_node];
}

void link_due(struct client *client, struct connection *connection, uint64_t due_ms)
{
    connection->due_ms = due_ms;
    if (due_ms < client->connections_due_ms) {
        client->connections_due_ms = due_ms;
    }
}

void connection_mark(struct client *client, struct connection *connection, uint8_t mark)
{
    connection->marks |= mark;
    if (list_is_empty(&connection->dirty)) {
        list_append(&client->dirty, &connection->dirty);
    }
}

static uint32_t doublings_now(const struct client *client, const struct connection *connection)
{
    return client->now_ms < connection->slow_until_ms ? connection->doublings : 0;
}

uint32_t connection_patience_ms(const struct client *client, const struct connection *connection)
{
    return (client->config.is_single_address ? SINGLE_TIMEOUT_MS : CONNECT_TIMEOUT_MS)
           << doublings_now(client, connection);
}

void connection_note_slow(const struct client *client, struct connection *connection)
{
    const uint32_t doublings = doublings_now(client, connection);
    connection->doublings = doublings < SLOW_DOUBLINGS_MAX ? doublings + 1 : doublings;
    connection->slow_until_ms = client->now_ms + SLOW_FOR_MS;
}

void connection_retire(struct client *client, struct connection *connection)
{
    if (connection->state == CONNECTION_READY && connection->retire_by_ms == 0) {
        connection->retire_by_ms = client->now_ms + client->config.attempt_timeout_ms;
        link_due(client, connection, client->now_ms);
    }
}

void connections_hasten(struct client *client, uint64_t due_ms)
{
    for (uint32_t i = 0; i < client->node_count; i++) {
        struct connection *connection = &client->nodes[i]->connections[0];
        if (connection->wanted && connection->state == CONNECTION_IDLE &&
            due_ms < connection->due_ms) {
            link_due(client, connection, due_ms);
        }
    }
}

void connection_start(struct client *client, struct connection *connection)
{
    if (client->is_suspended) {
        return;
    }
    const uint32_t limit_ms = client->config.is_single_address
                                  ? connection_patience_ms(client, connection)
                                  : CONNECT_TIMEOUT_MS;
    connection_move(connection, CONNECTION_CONNECTING);
    link_due(client, connection, client->now_ms + limit_ms);
    connection_mark(client, connection, MARK_CONNECT);
}

void connection_want(struct client *client, struct connection *connection)
{
    if (connection->wanted) {
        return;
    }
    connection->wanted = true;
    connection_start(client, connection);
}

void connection_mark_silent(struct client *client, struct connection *connection)
{
    if (connection->silent) {
        return;
    }
    connection->silent = true;
    connection->silent_since_ms = client->now_ms;
    link_due(client, connection, client->now_ms);
}

void connection_mark_stalled(struct client *client, struct connection *connection)
{
    if (connection->is_stalled) {
        return;
    }
    connection->is_stalled = true;
    connection->stalled_since_ms = client->now_ms;
    connection_mark(client, connection, MARK_PING);
    connection_watch(client, connection);
}

/* Half an attempt of quiet, then as long for the PING: a frozen node costs a long poll what it
 * costs any other request. */
uint32_t connection_quiet_ms(const struct client *client)
{
    const struct client_config *config = &client->config;
    if (config->is_single_address && config->heartbeat_ms == 0) {
        return SINGLE_HEARTBEAT_MS;
    }
    return config->heartbeat_ms != 0 ? config->heartbeat_ms : config->attempt_timeout_ms / 2 + 1;
}

void connection_watch(struct client *client, struct connection *connection)
{
    if (connection->due_ms == UINT64_MAX) {
        link_due(client, connection, client->now_ms + connection_quiet_ms(client));
    }
}

/* The next contact, unless the one before was only just asked. */
void connections_bootstrap(struct client *client)
{
    if (client->topology != NULL || client->bootstrap_next >= client->contact_count ||
        client->now_ms < client->bootstrap_at_ms) {
        return;
    }
    struct client_node *node = client->nodes[client->bootstrap_next++];
    client->bootstrap_at_ms = client->now_ms + BOOTSTRAP_STEP_MS;
    connection_want(client, &node->connections[0]);
}
