/* Operations on all of a node's inbound connections: counting, re-authorising and closing. */
#include "node/shell/net/connection.h"
#include "node/shell/net/negotiation.h"
#include "node/shell/node.h"

static bool is_of_node(const struct connection *connection, uint16_t peer)
{
    return connection->peer == peer && connection->stream.state == STREAM_OPEN;
}

uint32_t connections_of_node(const struct node *node, uint16_t peer)
{
    uint32_t count = 0;
    list_for_each(at, &node->connections.nodes)
    {
        count += is_of_node(container_of(at, struct connection, kin), peer);
    }
    return count;
}

void connections_of_node_trim(struct node *node, uint16_t peer)
{
    list_for_each(at, &node->connections.nodes)
    {
        struct connection *connection = container_of(at, struct connection, kin);
        if (is_of_node(connection, peer)) {
            stream_close(&connection->stream);
            return;
        }
    }
}

void connections_release_polls(struct node *node)
{
    uint32_t cursor = 0;
    struct request *request;
    while ((request = requests_stale(&node->requests, &cursor, UINT64_MAX)) != NULL) {
        const bool is_poll = request->type == MESSAGE_SYNC && request->held == NULL;
        if (is_poll && request->connection != NULL &&
            !connection_outlives_node(request->connection)) {
            request_refuse(node, request, ERR_SHUTTING_DOWN, "");
        }
    }
}

void connections_finish(struct node *node)
{
    list_for_each_safe(at, &node->connections.all)
    {
        stream_finish(&container_of(at, struct connection, link)->stream);
    }
}

void connections_close(struct node *node)
{
    list_for_each_safe(at, &node->connections.all)
    {
        stream_close(&container_of(at, struct connection, link)->stream);
    }
}

static enum peer_role role_of(const struct connection *connection)
{
    enum connection_state state = connection->state;
    if (!id_is_zero(&connection->newcomer)) {
        return ROLE_NEWCOMER;
    }
    return state == CONNECTION_NODE            ? ROLE_NODE
           : state == CONNECTION_ADMINISTRATOR ? ROLE_ADMINISTRATOR
                                               : ROLE_CLIENT;
}

static const char *flaw_of(const struct connection *connection)
{
    struct node *node = connection->node;
    const char *flaw = passport_flaw(node, &connection->stream, role_of(connection));
    const struct topology_keyspace *keyspace =
        topology_keyspace_by_number(node->topology, connection->keyspace);
    return flaw == NULL && connection->state == CONNECTION_CLIENT && keyspace != NULL
               ? passport_keyspace_flaw(node, &connection->stream, keyspace->name)
               : flaw;
}

void connections_review(struct node *node)
{
    list_for_each_safe(at, &node->connections.all)
    {
        struct connection *connection = container_of(at, struct connection, link);
        const char *flaw = connection->state == CONNECTION_HANDSHAKE ? NULL /* still to be asked */
                                                                     : flaw_of(connection);
        if (flaw != NULL && connection->stream.state == STREAM_OPEN) {
            node->counters.channels_refused++;
            connection_refuse(connection, 0, ERR_UNTRUSTED, flaw);
        } else if (connection->state == CONNECTION_NODE &&
                   connection->stream.state == STREAM_OPEN &&
                   !upgrade_admits(&node->directory.formats, connection->protocol_max)) {
            connection_refuse(connection, 0, ERR_PROTOCOL_VERSION, NEGOTIATION_TOO_OLD);
        }
    }
}

static void ended_refuse(struct node *node)
{
    list_for_each_safe(at, &node->connections.all)
    {
        struct connection *connection = container_of(at, struct connection, link);
        if (connection->stream.state == STREAM_OPEN &&
            passport_has_ended(node, &connection->stream)) {
            node->counters.channels_refused++;
            connection_refuse(connection, 0, ERR_UNTRUSTED,
                              certificate_flaw_text(CERTIFICATE_EXPIRED));
        }
    }
}

void connections_sweep(struct node *node)
{
    ended_refuse(node);
    uint64_t patience_ns = node->request_patience_ms * 1000000u;
    if (node->turn.now_ns < patience_ns) {
        return;
    }
    uint32_t cursor = 0;
    struct request *request;
    while ((request = requests_stale(&node->requests, &cursor, node->turn.now_ns - patience_ns)) !=
           NULL) {
        node->counters.requests_abandoned++;
        request_refuse(node, request, ERR_OUTCOME_UNKNOWN, "the node abandoned the request");
    }
}
