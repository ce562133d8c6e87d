#include "base/assert.h"
#include "client/core/internal.h"

/*
 * The life of a connection:
 *
 *   IDLE        wanted: CONNECT at due_ms                            -> CONNECTING
 *   CONNECTING  connected: HELLO                                     -> HANDSHAKE
 *   HANDSHAKE   WELCOME of our cluster and version                   -> READY
 *   READY       takes requests
 *
 * From anywhere a close, a broken rule or a timeout leads back to IDLE, with a delay that doubles
 * while failures go on. Silent: a request was not answered in time and nothing else was heard; it
 * is asked with PING, passed over meanwhile, and closed when it stays silent. A long poll is not
 * expected to be answered, so its connection is probed with PING when it is quiet.
 * Doubted: a request has come after so long a silence that a NAT may have forgotten the connection.
 * It is asked with PING, and closed early enough for the request to be repeated on a new one.
 * A connection that nobody uses goes back to IDLE and is no longer wanted.
 */

static void requests_release(struct client *client, struct connection *connection,
                             const char *reason)
{
    struct list sent, queued;
    list_init(&sent);
    list_init(&queued);
    /* Routing may put requests on this connection's lists again: take them off first. */
    while (!list_is_empty(&connection->sent)) {
        struct list *link = connection->sent.next;
        list_remove(link);
        list_append(&sent, link);
    }
    while (!list_is_empty(&connection->queued)) {
        struct list *link = connection->queued.next;
        list_remove(link);
        list_append(&queued, link);
    }
    list_for_each_safe(link, &sent)
    {
        list_remove(link);
        request_disconnected(client, container_of(link, struct client_request, link), reason);
    }
    list_for_each_safe(link, &queued)
    {
        list_remove(link);
        struct client_request *request = container_of(link, struct client_request, link);
        if (connection->is_overflow) { /* the node may accept no more connections */
            request->last_node = connection->node->index;
        }
        request_route(client, request);
    }
}

static uint64_t reconnect_delay(struct client *client, uint32_t failures)
{
    uint32_t doublings = failures < 11 ? failures : 11;
    uint64_t max_ms = client->config.is_single_address ? SINGLE_RECONNECT_MAX_MS : RECONNECT_MAX_MS;
    uint64_t delay_ms = (uint64_t)RECONNECT_MIN_MS << (doublings - 1);
    return client_jitter(client, delay_ms < max_ms ? delay_ms : max_ms);
}

/* Another name of a node is of no use until the one in use, once cut, has failed to connect. */
static bool is_spare_alias(const struct client *client, const struct client_node *node)
{
    if (!node->is_alias) {
        return false;
    }
    uint32_t used = client->node_of_topology[node->topology_index];
    return used < client->node_count && client->nodes[used]->connections[0].failures < 2;
}

static void aliases_want(struct client *client)
{
    for (uint32_t i = 0; i < client->node_count; i++) {
        if (client->nodes[i]->is_alias && !is_spare_alias(client, client->nodes[i])) {
            connection_want(client, &client->nodes[i]->connections[0]);
        }
    }
}

static void connection_reset(struct client *client, struct connection *connection)
{
    if (connection->state == CONNECTION_READY && !connection->is_overflow) {
        client->ready_count--;
    }
    connection_move(connection, CONNECTION_IDLE);
    connection->retire_by_ms = 0;
    connection->doubted_until_ms = 0;
    connection->generation++;
    connection->silent = false;
    connection->is_stalled = false;
    connection->is_probed = false;
    connection->marks &= MARK_CLOSE;
}

/* It is closed: what was on it goes elsewhere. */
static void connection_ended(struct client *client, struct connection *connection,
                             enum columba_error error, const char *reason)
{
    struct client_node *node = connection->node;
    const bool was_planned = connection->retire_by_ms != 0;
    connection_reset(client, connection);
    connection->failures++;
    link_due(client, connection, client->now_ms + reconnect_delay(client, connection->failures));
    if (connection->is_overflow) {
        requests_release(client, connection, reason);
        return;
    }
    node->last_error = error;
    struct text problem = text_into(node->problem, sizeof(node->problem));
    text_add(&problem, reason);
    if (!node_is_ready(client, node) && !was_planned) {
        node_tell(client, node, false);
        node_choose_entry(client, node);
        if (connection->failures >= 2) {
            node_add_listed(client, node);
        }
        aliases_want(client);
    }
    if (client->topology == NULL) {
        client->bootstrap_at_ms = client->now_ms;
        connections_bootstrap(client);
    }
    requests_release(client, connection, reason);
    requests_fail_unreachable(client);
}

static void connection_break(struct client *client, struct connection *connection,
                             enum columba_error error, const char *reason)
{
    connection_mark(client, connection, MARK_CLOSE);
    connection_ended(client, connection, error, reason);
}

void client_closed(struct client *client, uint32_t number, enum columba_error error,
                   const char *reason)
{
    struct connection *connection = connection_of(client, number);
    /* A peer that has not proved to be a node, such as a captive portal, says nothing about this
     * client's identity. */
    error = error == ERR_UNTRUSTED ? ERR_NO_NODE : error;
    if (connection->state != CONNECTION_IDLE) {
        connection_ended(client, connection, error, reason);
    }
}

void client_rejected(struct client *client, uint32_t number, enum columba_error error,
                     const char *reason, uint32_t wait_ms)
{
    struct connection *connection = connection_of(client, number);
    if (connection->state == CONNECTION_IDLE) {
        return;
    }
    if (wait_ms > 0) {
        connection->failures = 0;
    } else if (connection->failures < UNREACHABLE_FAILURES) {
        connection->failures = UNREACHABLE_FAILURES;
    }
    connection_ended(client, connection, error, reason);
    if (wait_ms > 0) {
        link_due(client, connection, client->now_ms + wait_ms);
    }
}

void client_reconnect(struct client *client, const char *reason)
{
    const uint32_t count = client->connection_count;
    for (uint32_t number = 0; number < count; number++) {
        struct connection *connection = connection_of(client, number);
        connection->failures = 0;
        connection->node->last_error = COLUMBA_OK;
    }
    for (uint32_t number = 0; number < count; number++) {
        struct connection *connection = connection_of(client, number);
        if (connection->state != CONNECTION_IDLE) {
            connection_break(client, connection, ERR_DISCONNECTED, reason);
        } else {
            requests_release(client, connection, reason);
        }
        if (connection->wanted) {
            link_due(client, connection, client->now_ms);
        }
    }
}

void client_renew(struct client *client)
{
    const uint32_t count = client->connection_count;
    for (uint32_t number = 0; number < count; number++) {
        connection_retire(client, connection_of(client, number));
    }
}

void client_hasten(struct client *client)
{
    connections_hasten(client, client->now_ms);
}

void client_suspend(struct client *client)
{
    client->is_suspended = true;
    client_reconnect(client, "the client was suspended");
    requests_reroute_waiting(client);
}

void client_resume(struct client *client)
{
    COLUMBA_ASSERT(client->is_suspended);
    client->is_suspended = false;
    client_reconnect(client, "the client was resumed");
}

static void connection_hear(struct client *client, struct connection *connection)
{
    connection->heard_ms = client->now_ms;
    if (connection->doubted_until_ms != 0) {
        connection->doubted_until_ms = 0;
        connection_mark(client, connection, 0); /* requests may have waited for this */
    }
}

void client_heard(struct client *client, uint32_t number)
{
    struct connection *connection = connection_of(client, number);
    if (client->config.is_single_address) {
        connection_hear(client, connection);
        connection->silent_since_ms = client->now_ms;
    }
}

void client_connected(struct client *client, uint32_t number)
{
    struct connection *connection = connection_of(client, number);
    if (connection->state != CONNECTION_CONNECTING) {
        return;
    }
    connection_move(connection, CONNECTION_HANDSHAKE);
    connection->heard_ms = client->now_ms;
    link_due(client, connection, client->now_ms + connection_patience_ms(client, connection));
    connection_mark(client, connection, MARK_HELLO);
}

static bool node_has_vote(const struct client *client, const struct client_node *node)
{
    return node->vote.is_cast && !node->vote.is_void && !node->is_alias &&
           node_is_ready(client, node);
}

static void votes_count(struct client *client)
{
    int64_t offsets_ms[CLOCK_VOTES_MAX];
    unsigned count = 0;
    for (uint32_t i = 0; i < client->node_count && count < CLOCK_VOTES_MAX; i++) {
        if (node_has_vote(client, client->nodes[i])) {
            offsets_ms[count++] = client->nodes[i]->vote.offset_ms;
        }
    }
    nodes_clock_count(&client->clock, client->now_ms, offsets_ms, count);
}

static void time_heard(struct client *client, struct client_node *node, uint64_t asked_ms,
                       uint64_t unix_ms)
{
    nodes_clock_vote(&client->clock, &node->vote, asked_ms, client->now_ms, unix_ms);
    if (nodes_clock_is_due(&client->clock)) {
        votes_count(client);
    }
}

static void welcome_time_heard(struct client *client, struct client_node *node,
                               const struct message_welcome *welcome)
{
    if ((welcome->features & WELCOME_LACKS_TIME) == 0) {
        time_heard(client, node, 0, welcome->unix_ms);
    } else if (!client->clock.follows_nodes && !client->config.is_administrator) {
        client->time_due_ms = client->now_ms + TIME_WAIT_MS;
        (void)routing_want_more(client);
    }
}

static void unused_check_plan(struct client *client)
{
    if (client->unused_check_ms == UINT64_MAX) {
        client->unused_check_ms = client->now_ms + UNUSED_CHECK_MS;
    }
}

/* Who the node is, and what it knows, comes from its regular connections. */
static void overflow_welcome(struct client *client, struct connection *connection,
                             const struct message_welcome *welcome)
{
    if (!slice_equal(welcome->cluster_name, client->topology->cluster_name)) {
        connection_break(client, connection, ERR_WRONG_CLUSTER, "it belongs to another cluster");
        return;
    }
    connection_move(connection, CONNECTION_READY);
    connection->failures = 0;
    link_due(client, connection, UINT64_MAX);
    connection_watch(client, connection);
    connection_mark(client, connection, 0);
    unused_check_plan(client);
}

static void polls_move(struct client *client)
{
    client->moves_polls = false;
    for (uint32_t i = 0; i < client->connection_count; i++) {
        if (node_repels_polls(client, client->connections[i]->node)) {
            requests_move_polls(client, client->connections[i]);
        }
    }
}

static void connection_welcome(struct client *client, struct connection *connection,
                               const struct message_welcome *welcome)
{
    char reason[CLIENT_TEXT_BYTES];
    struct text problem = text_into(reason, sizeof(reason));
    if (welcome->protocol < PROTOCOL_VERSION_MIN || welcome->protocol > PROTOCOL_VERSION_MAX) {
        text_add(&problem, "it chose protocol version ");
        text_add_number(&problem, welcome->protocol);
        text_add(&problem, ", which was not offered");
        connection_break(client, connection, ERR_PROTOCOL_VERSION, reason);
        return;
    }
    if (!nodes_clock_is_time(welcome->unix_ms)) {
        connection_break(client, connection, ERR_MALFORMED, "it reported an invalid time");
        return;
    }
    connection->was_used = true;
    if (connection->is_overflow) {
        overflow_welcome(client, connection, welcome);
        return;
    }
    if (client->topology == NULL) {
        connections_note_activity(client);
    }
    enum columba_error error = node_welcomed(client, connection->node, welcome, &problem);
    if (error != COLUMBA_OK) {
        connection_break(client, connection, error, reason);
        return;
    }
    connection_move(connection, CONNECTION_READY);
    node_choose_entry(client, connection->node);
    connection->node->vote = (struct clock_vote){.is_cast = false};
    welcome_time_heard(client, connection->node, welcome);
    client->nodes_know_change_ids = FORMAT_OF_PROTOCOL(welcome->protocol) >= CHANGE_ID_SINCE;
    connection->failures = 0;
    connection->node->last_error = COLUMBA_OK;
    link_due(client, connection, UINT64_MAX);
    client->ready_count++;
    if (client->ready_count > client->config.connections_per_node) {
        unused_check_plan(client);
    }
    for (uint32_t i = 0; i < client->config.connections_per_node; i++) {
        connection_want(client, &connection->node->connections[i]);
    }
    node_tell(client, connection->node, true);
    requests_reroute_waiting(client);
    polls_move(client); /* they may have had nowhere to go */
}

static void connection_greeted(struct client *client, struct connection *connection,
                               const struct message *message)
{
    if (message->type == MESSAGE_WELCOME) {
        connection_welcome(client, connection, &message->welcome);
        return;
    }
    if (message->type != MESSAGE_STATUS) {
        connection_break(client, connection, ERR_MALFORMED, "it did not answer the handshake");
        return;
    }
    char reason[CLIENT_TEXT_BYTES];
    struct text text = text_into(reason, sizeof(reason));
    text_add(&text, error_text(message->status.error));
    text_add(&text, message->status.text.size > 0 ? ": " : "");
    text_add_foreign(&text, message->status.text);
    connection_break(client, connection, message->status.error, reason);
}

static void answer_received(struct client *client, struct connection *connection,
                            uint64_t request_id, const struct message *message)
{
    char reason[CLIENT_TEXT_BYTES];
    struct text problem = text_into(reason, sizeof(reason));
    if (message->type == MESSAGE_WELCOME && request_id == 0) {
        if (!connection->is_overflow) {
            if (!connection->node->vote.is_cast) {
                welcome_time_heard(client, connection->node, &message->welcome);
            }
            nodes_moved(client, &message->welcome);
        }
    } else if (!request_answered(client, connection, request_id, message, &problem)) {
        connection_break(client, connection, ERR_MALFORMED, reason);
    }
}

/* Its WELCOME told the time as most nodes have it; its frames' stamps follow its own clock. */
static bool has_wrong_clock(const struct message *message)
{
    return message->type == MESSAGE_STATUS && message->status.error == ERR_CLOCK_WRONG;
}

void client_received(struct client *client, uint32_t number, uint64_t request_id, uint64_t clock,
                     const struct message *message)
{
    struct connection *connection = connection_of(client, number);
    const uint64_t stamp = hlc_of_frame(clock);
    connection_hear(client, connection);
    connection->is_probed = false;
    if (connection->is_stalled) {
        connection->is_stalled = false;
        latency_record_stall(&connection->node->latency, client->now_ms,
                             client->now_ms - connection->stalled_since_ms);
    }
    if (connection->state == CONNECTION_READY && !has_wrong_clock(message)) {
        time_heard(client, connection->node, request_asked_ms(client, connection, request_id),
                   hlc_unix_ms(stamp));
    }
    if (connection->state == CONNECTION_HANDSHAKE) {
        connection_greeted(client, connection, message);
    } else if (connection->state == CONNECTION_READY) {
        if (connection->silent && connection->retire_by_ms == 0) {
            connection->silent = false;
            link_due(client, connection, UINT64_MAX);
            if (connection->polls > 0) {
                connection_watch(client, connection);
            }
        }
        answer_received(client, connection, request_id, message);
    }
    if (connection->state == CONNECTION_READY) {
        nodes_clock_follow(&client->clock, client->now_ms, stamp);
    }
}

/* A contact that the cluster does not list, while somebody of the cluster is connected: contacts
 * are for getting to know it. */
static bool is_spare_contact(const struct client *client, const struct client_node *node)
{
    return client->topology != NULL && node->topology_index == TOPOLOGY_NODE_NONE &&
           client->ready_count > 0;
}

static bool is_spare(const struct client *client, const struct connection *connection)
{
    if (connection->is_overflow) {
        return connection->polls == 0;
    }
    return is_spare_alias(client, connection->node) || is_spare_contact(client, connection->node);
}

static void poll_look(struct client *client, struct connection *connection)
{
    const uint32_t quiet_ms = heartbeat_quiet_ms(client, connection);
    if (connection->polls == 0) {
        return;
    }
    if (client->now_ms - connection->heard_ms < quiet_ms) {
        link_due(client, connection, connection->heard_ms + quiet_ms);
    } else if (connection->is_probed) {
        connection_mark_silent(client, connection);
        if (connection->is_overflow) { /* or its polls would be routed to this node again */
            connection_mark_silent(client, &connection->node->connections[0]);
        }
    } else {
        connection->is_probed = true;
        connection_mark(client, connection, MARK_PING);
        link_due(client, connection, client->now_ms + heartbeat_timeout_ms(client));
    }
}

static void pages_look(struct client *client, struct connection *connection)
{
    const uint64_t overdue_ms = heartbeat_overdue_ms(client, connection);
    if (client->now_ms >= overdue_ms) {
        connection_mark_stalled(client, connection);
    } else if (overdue_ms != UINT64_MAX) {
        connection_watch(client, connection);
    }
}

/* Hedged requests have left the connection, so no timeout of theirs would find it silent. */
static void stall_look(struct client *client, struct connection *connection)
{
    if (!connection->is_stalled) {
        pages_look(client, connection);
        return;
    }
    const uint64_t stalled_ms = client->now_ms - connection->stalled_since_ms;
    if (stalled_ms >= latency_stuck_ms(&client->latency)) {
        node_repel_polls(client, connection->node);
    }
    if (stalled_ms >= client->config.attempt_timeout_ms) {
        connection_mark_silent(client, connection);
    } else {
        connection_watch(client, connection);
    }
}

static void retirement_look(struct client *client, struct connection *connection)
{
    if (requests_are_polls(connection) || client->now_ms >= connection->retire_by_ms) {
        connection_break(client, connection, ERR_DISCONNECTED, "the connection was replaced");
    } else {
        link_due(client, connection, client->now_ms + RETIRE_STEP_MS);
    }
}

/* A listed node is met again in one round trip, but each node behind a balancer takes two. */
static void connection_time_out(struct client *client, struct connection *connection,
                                const char *reason)
{
    if (client->config.is_single_address || (connection->state == CONNECTION_HANDSHAKE &&
                                             node_may_be_balancer(client, connection->node))) {
        connection_note_slow(client, connection);
    }
    connection_break(client, connection, ERR_TIMEOUT, reason);
}

static uint32_t silence_max_ms(const struct client *client, const struct connection *connection)
{
    return client->config.is_single_address ? connection_patience_ms(client, connection)
                                            : SILENT_CLOSE_MS;
}

static void doubt_look(struct client *client, struct connection *connection)
{
    if (connection->doubted_until_ms == 0) {
        return;
    }
    if (client->now_ms >= connection->doubted_until_ms) {
        connection_break(client, connection, ERR_TIMEOUT, "connected, but not responding");
    } else if (connection->doubted_until_ms < connection->due_ms) {
        link_due(client, connection, connection->doubted_until_ms);
    }
}

static void connection_due(struct client *client, struct connection *connection)
{
    switch ((enum connection_state)connection->state) {
    case CONNECTION_IDLE:
        if (is_spare(client, connection)) {
            connection->wanted = false;
        } else {
            connection_start(client, connection);
        }
        break;
    case CONNECTION_CONNECTING:
        connection_time_out(client, connection, "connection timed out");
        break;
    case CONNECTION_HANDSHAKE:
        connection_time_out(client, connection, "the handshake timed out");
        break;
    case CONNECTION_READY:
        if (connection->retire_by_ms != 0) {
            retirement_look(client, connection);
            break;
        }
        if (!connection->silent) {
            poll_look(client, connection);
            stall_look(client, connection);
            break;
        }
        if (client->now_ms - connection->silent_since_ms >= silence_max_ms(client, connection)) {
            connection_time_out(client, connection, "connected, but not responding");
            break;
        }
        link_due(client, connection, client->now_ms + SILENT_PING_MS);
        connection_mark(client, connection, MARK_PING);
        requests_move_polls(client, connection);
        break;
    }
}

static bool has_requests(const struct connection *connection)
{
    return !list_is_empty(&connection->sent) || !list_is_empty(&connection->queued);
}

/* All of them or none: routing does not reopen a single connection to a node that is connected. */
static void close_if_unused(struct client *client, struct connection *connections, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        if (connections[i].state != CONNECTION_READY || connections[i].was_used) {
            return;
        }
    }
    if (!connections->is_overflow && !routing_has_other(client, connections->node)) {
        return;
    }
    for (uint32_t i = 0; i < count; i++) {
        COLUMBA_ASSERT(!has_requests(&connections[i]));
        connection_mark(client, &connections[i], MARK_CLOSE);
        connection_reset(client, &connections[i]);
        connections[i].wanted = false;
        connections[i].due_ms = UINT64_MAX;
    }
}

static void unused_check(struct client *client)
{
    uint32_t open = 0;
    for (uint32_t i = 0; i < client->node_count; i++) {
        struct client_node *node = client->nodes[i];
        close_if_unused(client, node->connections, client->config.connections_per_node);
        for (struct connection *at = node->overflow; at != NULL; at = at->next_overflow) {
            close_if_unused(client, at, 1);
        }
    }
    for (uint32_t i = 0; i < client->connection_count; i++) {
        struct connection *connection = client->connections[i];
        connection->was_used = has_requests(connection);
        open += connection->state == CONNECTION_READY;
    }
    client->unused_check_ms = UINT64_MAX;
    if (open > client->config.connections_per_node) {
        unused_check_plan(client);
    }
}

/* What is due is collected in one pass; a pass also finds when the next one is needed. */
void connections_tick(struct client *client)
{
    connections_bootstrap(client);
    if (client->now_ms >= client->unused_check_ms) {
        unused_check(client);
    }
    if (client->now_ms < client->connections_due_ms) {
        return;
    }
    client->connections_due_ms = UINT64_MAX;
    for (uint32_t i = 0; i < client->connection_count; i++) {
        struct connection *connection = client->connections[i];
        if (connection->due_ms <= client->now_ms) {
            connection->due_ms = UINT64_MAX;
            connection_due(client, connection);
            doubt_look(client, connection);
        }
        if (connection->due_ms < client->connections_due_ms) {
            client->connections_due_ms = connection->due_ms;
        }
    }
    if (client->moves_polls) {
        polls_move(client);
    }
}
