#include "base/assert.h"
#include "client/core/answer.h"
#include "client/core/internal.h"
#include "proto/request.h"

/*
 * The life of a request: IDLE, then routed: WAITING for a connection, or QUEUED on one, SENT, and
 * from there an answer ends it (DONE), or a failure that passes leads to another attempt, at once
 * or after BACKOFF. While it is not DONE it holds a slot; its place in the heap is the time of its
 * deadline, of the end of its attempt or of its backoff, whichever comes first.
 * A request that is held in its lane (lane.c) backs off until its turn comes.
 */

/* A session confirms events and displaces the device's other session, and typing reaches users. */
static bool has_effects(const struct client_request *request)
{
    return request_is_write(request) || request->message.type == MESSAGE_SYNC ||
           request->message.type == MESSAGE_TYPING;
}

/* Without an id, a conditional write that was done would be judged by the row that it made. */
static bool may_be_repeated(const struct client_request *request)
{
    return !request->not_idempotent &&
           !(request->message.type == MESSAGE_WIDE_CHANGE && request->may_be_applied &&
             request->message.wide_change.operation == 0);
}

/* --- slots ----------------------------------------------------------------------------------- */

static bool slots_grow(struct client *client)
{
    uint32_t count = client->slot_count == 0 ? 64 : client->slot_count * 2;
    if (count > client->config.requests_max) {
        count = client->config.requests_max;
    }
    if (count <= client->slot_count) {
        return false;
    }
    struct client_slot *slots = memory_allocate(client->memory, count * sizeof(slots[0]));
    if (slots == NULL || !heap_reserve(&client->due, count)) {
        memory_release(client->memory, slots);
        return false;
    }
    if (client->slot_count > 0) {
        memcpy(slots, client->slots, client->slot_count * sizeof(slots[0]));
    }
    for (uint32_t i = client->slot_count; i < count; i++) {
        slots[i] = (struct client_slot){.next_free = i + 1 < count ? i + 1 : SLOT_NONE};
    }
    client->free_slot = client->slot_count;
    client->slot_count = count;
    memory_release(client->memory, client->slots);
    client->slots = slots;
    return true;
}

static bool slot_take(struct client *client, struct client_request *request)
{
    if (client->free_slot == SLOT_NONE && !slots_grow(client)) {
        return false;
    }
    request->slot = client->free_slot;
    struct client_slot *slot = &client->slots[request->slot];
    client->free_slot = slot->next_free;
    slot->request = request;
    client->in_flight++;
    return true;
}

/* The node that the request was routed to is rid of it, answered or not. */
static void node_leave(struct client *client, struct client_request *request)
{
    if (request->counted_at != CLIENT_NODE_ANY) {
        client->nodes[request->counted_at]->requests--;
        request->counted_at = CLIENT_NODE_ANY;
    }
    if (request->polls_on != CONNECTION_NONE) {
        connection_of(client, request->polls_on)->polls--;
        client->polls--;
        request->polls_on = CONNECTION_NONE;
    }
}

static void slot_give_back(struct client *client, struct client_request *request)
{
    if (request->slot == SLOT_NONE) {
        return;
    }
    heap_remove(&client->due, &request->due);
    lane_leave(client, request);
    struct client_slot *slot = &client->slots[request->slot];
    node_leave(client, request);
    slot->request = NULL;
    slot->next_free = client->free_slot;
    client->free_slot = request->slot;
    request->slot = SLOT_NONE;
    client->in_flight--;
}

/* --- ends ------------------------------------------------------------------------------------ */

static void request_finish(struct client *client, struct client_request *request)
{
    list_remove(&request->link);
    slot_give_back(client, request);
    if (request->error.code != COLUMBA_OK && request->may_be_applied) {
        request->error.outcome_unknown = true;
    }
    if (request->error.code == ERR_SHUTTING_DOWN || request->error.code == ERR_STALE_TOPOLOGY) {
        request->error.retry_after_ms = 0; /* it concerned only one node */
    }
    request->state = REQUEST_DONE;
    list_append(&client->completed, &request->link);
}

static struct text error_set(struct client_request *request, enum columba_error code)
{
    request->error.code = code;
    request->error.needed = 0;
    request->error.received = 0;
    request->error.outcome_unknown = false;
    request->error.retry_after_ms = 0;
    return text_into(request->error.text, sizeof(request->error.text));
}

static void request_succeed(struct client *client, struct client_request *request,
                            const struct message *answer)
{
    error_set(request, COLUMBA_OK);
    request->answer = answer;
    if (answer != NULL) {
        seen_note(client, &request->message, answer);
        lane_succeed(client, request);
    }
    if (answer != NULL && answer->type == MESSAGE_SYNC_EVENTS &&
        answer->sync_events.event_count > 0) {
        connections_note_activity(client);
        heartbeat_note_page(client, connection_of(client, request->connection));
    }
    request_finish(client, request);
}

/* The last error tells more than that time is over, where there was one. */
static void request_expire(struct client *client, struct client_request *request)
{
    if (request->rival.is_open && request_is_write(request)) {
        request->may_be_applied = true;
    }
    if (request->error.code == COLUMBA_OK) {
        if (request->state == REQUEST_WAITING) {
            struct text text = error_set(request, ERR_NO_NODE);
            request->error.code = nodes_problem(client, request->node, &text);
        } else if (request->state == REQUEST_BACKOFF) {
            struct text text = error_set(request, ERR_TIMEOUT);
            text_add(&text, "the call timed out behind this client's earlier calls to its target");
        } else {
            struct text text = error_set(request, ERR_TIMEOUT);
            text_add(&text, connection_of(client, request->connection)->node->text);
            text_add(&text, " did not answer in time");
            request->may_be_applied = request->may_be_applied || request_is_write(request);
        }
    } else if (request->state == REQUEST_SENT && request_is_write(request)) {
        request->may_be_applied = true;
    }
    request_finish(client, request);
}

/* --- attempts -------------------------------------------------------------------------------- */

static uint64_t earlier(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

static uint32_t attempt_timeout_ms(const struct client *client,
                                   const struct client_request *request)
{
    return request->attempt_timeout_ms > 0 ? request->attempt_timeout_ms
                                           : client->config.attempt_timeout_ms;
}

static uint64_t attempt_end_ms(const struct client *client, const struct client_request *request)
{
    if (request->no_attempt_timeout) {
        return request->deadline_ms;
    }
    return earlier(request->deadline_ms, request->asked_ms + attempt_timeout_ms(client, request));
}

static void attempt_watch(struct client *client, struct client_request *request)
{
    heap_insert(&client->due, &request->due,
                earlier(attempt_end_ms(client, request), hedge_due_ms(client, request)));
}

static void poll_count(struct client *client, struct client_request *request,
                       struct connection *connection)
{
    COLUMBA_ASSERT(request->polls_on == CONNECTION_NONE);
    request->polls_on = connection->number;
    connection->polls++;
    client->polls++;
    if (client->polls > 1) {
        connections_note_activity(client);
    }
    connection_watch(client, connection);
}

static void change_identify(struct client *client, struct client_request *request)
{
    struct message_wide_change *change = &request->message.wide_change;
    if (change->operation == 0 && client->nodes_know_change_ids) {
        change->operation = client_random(client);
    }
    change->is_repeat = request->may_be_applied || request->was_hedged;
}

static void request_queue(struct client *client, struct client_request *request,
                          struct connection *connection)
{
    if (request->message.type == MESSAGE_WIDE_CHANGE) {
        change_identify(client, request);
    }
    if (request->waits) {
        connection = overflow_pick(client, connection);
    }
    connection_doubt(client, connection, IDLE_HEARTBEAT_MS);
    lane_stamp(client, request);
    connection->was_used = true;
    request->state = REQUEST_QUEUED;
    request->connection = connection->number;
    if (!request->waits) {
        request->counted_at = connection->node->index;
        connection->node->requests++;
    } else {
        poll_count(client, request, connection);
    }
    request->attempt = ++client->slots[request->slot].attempt;
    request->asked_ms = client->now_ms;
    attempt_watch(client, request);
    list_append(&connection->queued, &request->link);
    connection_mark(client, connection, 0);
}

/* The newer attempt has failed, and is on no list. True: the request waits for its rival again. */
static bool rival_resume(struct client *client, struct client_request *request)
{
    struct connection *connection = hedge_fall_back(client, request);
    if (connection == NULL) {
        return false;
    }
    node_leave(client, request);
    request->state = REQUEST_SENT;
    request->counted_at = connection->node->index;
    connection->node->requests++;
    connection->was_used = true;
    list_append(&connection->sent, &request->link);
    attempt_watch(client, request);
    return true;
}

static bool lacks_time(const struct client *client, const struct client_request *request)
{
    if (client->clock.follows_nodes || client->config.is_administrator) {
        return false;
    }
    const struct request_kind *kind = request_kind_of(request->message.type);
    return request->wait_for_connection || (kind != NULL && kind->repeat != REQUEST_REPEAT_READS);
}

/* The connected nodes have told no confirmed time, and would reject the request as well. */
static void time_await(struct client *client, struct client_request *request)
{
    const uint64_t next_ms = client->now_ms + RETRY_MIN_MS;
    if (next_ms < earlier(client->time_due_ms, request->deadline_ms)) {
        request->state = REQUEST_BACKOFF;
        heap_insert(&client->due, &request->due, next_ms);
    } else {
        struct text text = error_set(request, ERR_UNAVAILABLE);
        text_add(&text, CLIENT_NO_TIME_TEXT);
        request_finish(client, request);
    }
}

void request_route(struct client *client, struct client_request *request)
{
    if (rival_resume(client, request)) {
        return;
    }
    node_leave(client, request);
    if (client->is_suspended) {
        struct text text = error_set(request, ERR_NO_NODE);
        text_add(&text, "the client is suspended: resume it first");
        request_finish(client, request);
        return;
    }
    if (lane_hold(client, request)) {
        request->state = REQUEST_BACKOFF;
        heap_insert(&client->due, &request->due, request->deadline_ms);
        return;
    }
    struct connection *connection = routing_pick(client, request);
    if (connection != NULL && lacks_time(client, request)) {
        time_await(client, request);
    } else if (connection != NULL && request->wait_for_connection) {
        request_succeed(client, request, NULL);
    } else if (connection != NULL) {
        request_queue(client, request, connection);
    } else {
        request->state = REQUEST_WAITING;
        heap_insert(&client->due, &request->due, request->deadline_ms);
        list_append(&client->waiting, &request->link);
        if (client->config.is_single_address) { /* its backoff may outlast the request */
            connections_hasten(client, (client->now_ms + request->deadline_ms) / 2);
        }
    }
}

static void request_back_off(struct client *client, struct client_request *request,
                             uint64_t delay_ms)
{
    uint64_t until_ms = client->now_ms + delay_ms;
    if (until_ms >= request->deadline_ms) {
        request_finish(client, request);
        return;
    }
    node_leave(client, request);
    request->state = REQUEST_BACKOFF;
    heap_insert(&client->due, &request->due, until_ms);
}

static uint64_t retry_delay(struct client *client, const struct client_request *request)
{
    unsigned doublings = request->attempts < 7 ? request->attempts : 7;
    uint64_t delay_ms = (uint64_t)RETRY_MIN_MS << doublings;
    return client_jitter(client, earlier(delay_ms, RETRY_MAX_MS));
}

static void attempt_count(struct client *client, struct client_request *request)
{
    request->last_node = connection_of(client, request->connection)->node->index;
    request->attempts++;
}

/* Behind a load balancer, the way to another node is another connection. True: one is coming. */
static bool balancer_redial(struct client *client, const struct client_request *request)
{
    struct connection *connection = connection_of(client, request->connection);
    const bool is_due =
        request->error.code == ERR_NOT_A_REPLICA || client->now_ms >= connection->redial_after_ms;
    if (is_due && node_may_be_balancer(client, connection->node) &&
        (client->config.is_single_address ||
         (client->ready_count < 2 && !routing_want_more(client)))) {
        connection->redial_after_ms = client->now_ms + REDIAL_EACH_MS;
        connection_retire(client, connection);
    }
    return connection->retire_by_ms != 0;
}

static bool is_about_one_node(enum columba_error error)
{
    return error == ERR_UNAVAILABLE || error == ERR_NOT_A_REPLICA || error == ERR_SHUTTING_DOWN ||
           error == ERR_CLOCK_WRONG;
}

/* The node applies a new ring version, and keeps the connection. */
static bool is_reload(const struct client_error *error)
{
    return error->code == ERR_SHUTTING_DOWN && error->retry_after_ms > 0;
}

/* Moving a session costs two nodes a catch-up each, so a long poll outwaits a reload. A node that
 * has reloaded asks for its polls again by STALE_TOPOLOGY with a delay. */
static bool poll_stays(struct client *client, struct client_request *request)
{
    const struct client_error *error = &request->error;
    if (!request->waits || !may_be_repeated(request)) {
        return false;
    }
    if (is_reload(error) && request->attempts < RETRY_AT_ONCE_MAX) {
        request_back_off(client, request, retry_delay(client, request));
        request->attempts++;
        return true;
    }
    if (error->code == ERR_STALE_TOPOLOGY && error->retry_after_ms > 0) {
        request_back_off(client, request, earlier(error->retry_after_ms, RETRY_MAX_MS));
        return true;
    }
    return false;
}

/* Decides what an error means for the request. It has been sent and is on no list. */
static void request_failed(struct client *client, struct client_request *request)
{
    if (rival_resume(client, request) || poll_stays(client, request)) {
        return;
    }
    /* Another call got through, so the node is well. Whoever paused would only lose again. */
    if (request->error.code == ERR_TOO_LATE && lane_restamp(client, request)) {
        request->error.code = ERR_TIMEOUT; /* for the caller, should the deadline pass */
        (may_be_repeated(request) ? request_route : request_finish)(client, request);
        return;
    }
    attempt_count(client, request);
    bool at_once = request->attempts <= RETRY_AT_ONCE_MAX;
    const bool redials = request->node == CLIENT_NODE_ANY && !is_reload(&request->error) &&
                         is_about_one_node(request->error.code) && balancer_redial(client, request);
    switch (request->error.code) {
    case ERR_UNAVAILABLE:
        if (!redials && routing_awaits_replica(client, request)) {
            at_once = false;
            break;
        }
        request->unavailable_attempts++;
        if (redials && at_once) {
            break;
        }
        if (client->ready_count < 2 && at_once && may_be_repeated(request) &&
            routing_want_more(client)) {
            at_once = false; /* the only node that is connected may be the one that is cut off */
        } else if (request->unavailable_attempts >= UNAVAILABLE_ATTEMPTS_MAX ||
                   client->ready_count < 2) {
            request_finish(client, request);
            return;
        }
        break;
    case ERR_CLOCK_AHEAD:
        request->clock_ahead_attempts++;
        if (request->clock_ahead_attempts >= CLOCK_AHEAD_ATTEMPTS_MAX || client->ready_count < 2) {
            request_finish(client, request);
            return;
        }
        break;
    case ERR_RATE_LIMITED: /* nothing was done, whatever it was */
        request_back_off(client, request,
                         request->error.retry_after_ms + retry_delay(client, request));
        return;
    case ERR_SHUTTING_DOWN:
        if (request->message.type == MESSAGE_PING && request->node < client->node_count) {
            request_finish(client, request); /* that is what the caller wanted to know */
            return;
        }
        break;
    case ERR_STARTING:
    case ERR_CLOCK_WRONG:
    case ERR_BAD_ANSWER:
    case ERR_DISCONNECTED:
    case ERR_STALE_TOPOLOGY:
        break;
    case ERR_NOT_A_REPLICA: /* where it goes is not connected yet */
    case ERR_OVERLOADED:
    case ERR_DISK_FULL:
    case ERR_TIMEOUT:
    case ERR_OUTCOME_UNKNOWN:
        at_once = false;
        break;
    default:
        request_finish(client, request);
        return;
    }
    if (!may_be_repeated(request)) {
        request_finish(client, request);
    } else if (at_once) {
        request_route(client, request);
    } else {
        request_back_off(client, request, retry_delay(client, request));
    }
}

void request_disconnected(struct client *client, struct client_request *request, const char *reason)
{
    const struct connection *connection = connection_of(client, request->connection);
    struct text text = error_set(request, ERR_DISCONNECTED);
    text_add(&text, "the connection to ");
    text_add(&text, connection->node->text);
    text_add(&text, " was lost before the response: ");
    text_add(&text, reason);
    request->may_be_applied = request->may_be_applied || request_is_write(request);
    request_failed(client, request);
}

/* A repeat on the only connection would queue behind the late response and make it void. So the
 * request waits until its deadline, or until silence closes the connection. A long poll has no
 * deadline to speak of, and is repeated unless bytes are arriving. */
static bool attempt_extend(struct client *client, struct client_request *request)
{
    struct connection *connection = connection_of(client, request->connection);
    const uint32_t step_ms = client->config.attempt_timeout_ms;
    const bool is_quiet = client->now_ms - connection->heard_ms >= step_ms;
    if (!client->config.is_single_address || (request->waits && is_quiet)) {
        return false;
    }
    if (is_quiet) {
        connection_mark_silent(client, connection);
    }
    heap_insert(&client->due, &request->due,
                earlier(request->deadline_ms, client->now_ms + step_ms));
    return true;
}

/* Asked and not answered for as long as an attempt may take: another node may do better. */
static void request_attempt_over(struct client *client, struct client_request *request)
{
    struct connection *connection = connection_of(client, request->connection);
    struct text text = error_set(request, ERR_TIMEOUT);
    text_add(&text, connection->node->text);
    text_add(&text, " did not answer within ");
    text_add_number(&text, attempt_timeout_ms(client, request));
    text_add(&text, " ms");
    request->may_be_applied = request->may_be_applied || request_is_write(request);
    list_remove(&request->link);
    if (connection->heard_ms <= request->asked_ms) {
        connection_mark_silent(client, connection);
    }
    attempt_count(client, request);
    if (!may_be_repeated(request)) {
        request_finish(client, request);
    } else {
        request_route(client, request);
    }
}

static void request_late(struct client *client, struct client_request *request)
{
    struct connection *other = hedge_begin(client, request);
    if (other == NULL) {
        attempt_watch(client, request);
        return;
    }
    list_remove(&request->link);
    node_leave(client, request);
    request_queue(client, request, other);
}

void requests_move_polls(struct client *client, struct connection *connection)
{
    list_for_each_safe(link, &connection->sent)
    {
        struct client_request *request = container_of(link, struct client_request, link);
        struct connection *other =
            request->waits && may_be_repeated(request) ? routing_pick(client, request) : NULL;
        if (other != NULL && !other->silent &&
            (connection->silent || other->node != connection->node)) {
            list_remove(link);
            attempt_count(client, request);
            node_leave(client, request);
            request_queue(client, request, other);
        }
    }
}

/* --- answers --------------------------------------------------------------------------------- */

static void status_received(struct client *client, struct connection *connection,
                            struct client_request *request, const struct message_status *status)
{
    struct text text = error_set(request, status->error);
    if (status->text.size > 0) {
        text_add_foreign(&text, status->text);
    } else {
        text_add(&text, error_text(status->error));
    }
    request->error.needed = status->needed;
    request->error.received = status->received;
    request->error.retry_after_ms = status->retry_after_ms;
    request->error.moved_to_ms = status->moved_to_ms;
    request->error.newer_stamp = status->newer_stamp;
    /* lane_restamp must know whether an earlier attempt may have been applied. */
    const bool is_restamped =
        request->may_restamp && status->error == ERR_TOO_LATE && status->newer_stamp != 0;
    request->may_be_applied = request->may_be_applied ||
                              (status->outcome_unknown && !is_restamped) ||
                              status->error == ERR_OUTCOME_UNKNOWN;
    if (status->error == ERR_CLOCK_WRONG) {
        connection->node->vote.is_void = true;
        connection->node->vote.void_since_ms = client->now_ms;
    }
    if (is_reload(&request->error)) {
        connection->node->reloads_until_ms =
            client->now_ms + earlier(status->retry_after_ms, DRAINING_AVOID_MS);
    } else if (status->error == ERR_SHUTTING_DOWN || status->error == ERR_CLOCK_WRONG) {
        connection->node->avoid_until_ms = client->now_ms + DRAINING_AVOID_MS;
    }
    list_remove(&request->link);
    request_failed(client, request);
}

static struct client_request *request_find(const struct client *client, uint64_t request_id,
                                           const struct connection *connection)
{
    uint32_t index = (uint32_t)request_id;
    if (request_id == CONTROL_REQUEST_ID || index >= client->slot_count) {
        return NULL;
    }
    const struct client_slot *slot = &client->slots[index];
    bool is_current =
        slot->request != NULL && slot->request->attempt == (uint32_t)(request_id >> 32) &&
        slot->request->state == REQUEST_SENT && slot->request->connection == connection->number;
    return is_current ? slot->request : NULL;
}

uint64_t request_asked_ms(const struct client *client, const struct connection *connection,
                          uint64_t request_id)
{
    const struct client_request *request = request_find(client, request_id, connection);
    return request != NULL ? request->asked_ms : 0;
}

/* A node whose clock is wrong still answers pings and operators, and ends what it had begun. */
static bool shows_clock_right(const struct client_request *served, const struct clock_vote *vote)
{
    return served->asked_ms > vote->void_since_ms && request_kind_of(served->message.type) != NULL;
}

bool request_answered(struct client *client, struct connection *connection, uint64_t request_id,
                      const struct message *message, struct text *out_problem)
{
    struct client_request *request = hedge_find(client, request_id, connection);
    if (request != NULL) {
        if (hedge_answered(client, connection, request, message)) {
            request_succeed(client, request, message);
        }
        return true;
    }
    request = request_find(client, request_id, connection);
    if (request == NULL) {
        return true; /* of an attempt that was given up, or of a request that was cancelled */
    }
    if (message->type == MESSAGE_STATUS && message->status.error != COLUMBA_OK) {
        status_received(client, connection, request, &message->status);
        return true;
    }
    const char *problem = answer_problem(&request->message, message);
    if (problem != NULL) {
        text_add(out_problem, "it answered with ");
        text_add(out_problem, problem);
        return false;
    }
    struct clock_vote *vote = &connection->node->vote;
    vote->is_void = vote->is_void && !shows_clock_right(request, vote);
    hedge_record(client, request, connection->node, request->asked_ms);
    request_succeed(client, request, message);
    return true;
}

/* --- from outside ---------------------------------------------------------------------------- */

void client_submit(struct client *client, struct client_request *request)
{
    uint32_t timeout_ms = request->timeout_ms > 0 ? request->timeout_ms : client->config.timeout_ms;
    list_init(&request->link);
    request->deadline_ms = client->now_ms + timeout_ms;
    request->lane = 0;
    request->slot = SLOT_NONE;
    heap_node_init(&request->due);
    request->connection = CONNECTION_NONE;
    request->last_node = CLIENT_NODE_ANY;
    request->counted_at = CLIENT_NODE_ANY;
    request->polls_on = CONNECTION_NONE;
    request->attempts = 0;
    request->unavailable_attempts = 0;
    request->clock_ahead_attempts = 0;
    request->may_be_applied = false;
    request->was_hedged = false;
    request->rival.is_open = false;
    request->answer = NULL;
    error_set(request, COLUMBA_OK);
    if (!slot_take(client, request)) {
        struct text text = error_set(request, ERR_OVERLOADED);
        text_add_number(&text, client->in_flight);
        text_add(&text, " requests of this client are in flight; wait for some to finish");
        request_finish(client, request);
        return;
    }
    if (client->is_read_only && has_effects(request)) {
        struct text text = error_set(request, ERR_FORBIDDEN);
        text_add(&text, "this client may only read");
        request_finish(client, request);
        return;
    }
    if (!request->waits && has_effects(request)) {
        connections_note_activity(client);
    }
    lane_enter(client, request);
    request_route(client, request);
}

void client_forbid_writes(struct client *client)
{
    client->is_read_only = true;
}

void client_cancel(struct client *client, struct client_request *request)
{
    if (request->state == REQUEST_IDLE) {
        return;
    }
    list_remove(&request->link);
    slot_give_back(client, request);
    request->state = REQUEST_IDLE;
}

static void list_take_all(struct list *from, struct list *into)
{
    list_init(into);
    while (!list_is_empty(from)) {
        struct list *link = from->next;
        list_remove(link);
        list_append(into, link);
    }
}

void requests_reroute_waiting(struct client *client)
{
    struct list waiting;
    list_take_all(&client->waiting, &waiting);
    list_for_each_safe(link, &waiting)
    {
        list_remove(link);
        request_route(client, container_of(link, struct client_request, link));
    }
}

void requests_fail_unreachable(struct client *client)
{
    list_for_each(link, &client->waiting)
    {
        const struct client_request *request = container_of(link, struct client_request, link);
        if (request->waits) { /* it has tried only its replicas */
            (void)routing_pick(client, request);
        }
    }
    bool all = nodes_are_unreachable(client, CLIENT_NODE_ANY);
    list_for_each_safe(link, &client->waiting)
    {
        struct client_request *request = container_of(link, struct client_request, link);
        bool one = request->node < client->node_count;
        if (one ? nodes_are_unreachable(client, request->node) : all) {
            struct text text = error_set(request, ERR_NO_NODE);
            request->error.code = nodes_problem(client, request->node, &text);
            request_finish(client, request);
        }
    }
}

static void request_due(struct client *client, struct client_request *request)
{
    heap_remove(&client->due, &request->due);
    if (client->now_ms >= request->deadline_ms) {
        request_expire(client, request);
    } else if (request->state == REQUEST_BACKOFF) {
        request_route(client, request);
    } else if (client->now_ms < attempt_end_ms(client, request)) {
        request_late(client, request);
    } else if (!attempt_extend(client, request)) {
        request_attempt_over(client, request);
    }
}

void requests_tick(struct client *client)
{
    struct heap_node *first = NULL;
    while ((first = heap_first(&client->due)) != NULL && first->at <= client->now_ms) {
        request_due(client, container_of(first, struct client_request, due));
    }
}
