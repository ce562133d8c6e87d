#include "base/assert.h"
#include "client/core/internal.h"

bool connections_reserve(struct client *client, uint32_t count)
{
    if (client->connection_count + count <= client->connection_capacity) {
        return true;
    }
    const uint32_t capacity = 2 * client->connection_count + 8 * count;
    struct connection **all =
        memory_allocate(client->memory, capacity * sizeof(struct connection *));
    if (all == NULL) {
        return false;
    }
    if (client->connection_count > 0) {
        memcpy(all, client->connections, client->connection_count * sizeof(struct connection *));
    }
    memory_release(client->memory, client->connections);
    client->connections = all;
    client->connection_capacity = capacity;
    return true;
}

void connection_add(struct client *client, struct connection *connection, struct client_node *node)
{
    COLUMBA_ASSERT(client->connection_count < client->connection_capacity);
    connection->node = node;
    connection->number = client->connection_count++;
    client->connections[connection->number] = connection;
    list_init(&connection->dirty);
    list_init(&connection->queued);
    list_init(&connection->sent);
    connection->due_ms = UINT64_MAX;
}

struct connection *connection_of(const struct client *client, uint32_t number)
{
    COLUMBA_ASSERT(number < client->connection_count);
    return client->connections[number];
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
    if (connection->silent || connection->state != CONNECTION_READY) {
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

bool requests_are_polls(const struct connection *connection)
{
    list_for_each(link, &connection->sent)
    {
        if (!container_of(link, struct client_request, link)->waits) {
            return false;
        }
    }
    return true;
}

/* Another request in flight may be a long command, which closing would end. */
void connection_doubt(struct client *client, struct connection *connection, uint32_t quiet_ms)
{
    if (client->now_ms - connection->heard_ms <= quiet_ms || connection->doubted_until_ms != 0 ||
        connection->state != CONNECTION_READY || !requests_are_polls(connection)) {
        return;
    }
    /* With several nodes, the verdict must come before the request's attempt is over. */
    const uint32_t attempt_ms = client->config.attempt_timeout_ms;
    connection->doubted_until_ms =
        client->now_ms + (client->config.is_single_address ? attempt_ms : attempt_ms / 2);
    connection_mark(client, connection, MARK_PING);
    if (connection->doubted_until_ms < connection->due_ms) {
        link_due(client, connection, connection->doubted_until_ms);
    }
}

void node_repel_polls(struct client *client, struct client_node *node)
{
    const uint64_t until_ms = client->now_ms + POLLS_AVOID_MS;
    if (until_ms >= node->repels_until_ms + POLLS_MOVE_EACH_MS) {
        node->repels_until_ms = until_ms;
        client->moves_polls = true;
        client->connections_due_ms = client->now_ms;
    }
}

void connections_note_activity(struct client *client)
{
    const bool was_idle = client->now_ms >= client->active_ms + ACTIVE_FOR_MS;
    client->active_ms = client->now_ms;
    for (uint32_t i = 0; was_idle && i < client->connection_count; i++) {
        if (client->connections[i]->polls > 0) {
            connection_watch(client, client->connections[i]);
        }
    }
}

void connection_watch(struct client *client, struct connection *connection)
{
    const uint64_t stuck_ms = connection->stalled_since_ms + latency_stuck_ms(&client->latency);
    uint64_t due_ms = client->now_ms + heartbeat_quiet_ms(client, connection);
    if (connection->is_stalled && client->now_ms < stuck_ms && stuck_ms < due_ms) {
        due_ms = stuck_ms;
    }
    const uint64_t overdue_ms = heartbeat_overdue_ms(client, connection);
    if (!connection->is_stalled && overdue_ms < due_ms) {
        due_ms = overdue_ms;
    }
    if (connection->state == CONNECTION_READY && due_ms < connection->due_ms) {
        link_due(client, connection, due_ms);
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
