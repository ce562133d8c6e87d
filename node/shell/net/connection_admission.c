/*
 * Admission of a frame: whether this connection may make the request, and whether the node has room
 * for it. A client's request may first wait for access.h, and then for its fair share (waitlist.h).
 */
#include <stdlib.h>

#include "base/assert.h"
#include "node/shell/net/connection_parts.h"
#include "node/shell/net/traced.h"
#include "node/shell/node.h"
#include "proto/codec.h"
#include "proto/encryption.h"
#include "proto/keyspace.h"
#include "proto/request.h"

/* One user may have this fraction of what all clients may have in flight. */
#define USER_SHARES 8u

static const struct delegation undelegated;

enum asking {
    ASKING_UNKNOWN = 0,
    ASKING_OF_CLIENT,
    ASKING_OF_NODE,
    ASKING_WITHOUT_ANSWER, /* of a node */
    ASKING_PING,
    ASKING_ADMIN,
};

static enum asking asking_of(enum message_type type)
{
    switch (type) {
    case MESSAGE_WRITE:
    case MESSAGE_READ:
    case MESSAGE_READ_BATCH:
    case MESSAGE_FANOUT:
    case MESSAGE_LOG_READ:
    case MESSAGE_LISTENING:
    case MESSAGE_ACTIVITY:
    case MESSAGE_LAST_SEEN:
    case MESSAGE_COMPARE:
    case MESSAGE_REPAIR_NOTE:
    case MESSAGE_COLLECT:
    case MESSAGE_LOGS_READ:
    case MESSAGE_KEYS_READ:
    case MESSAGE_BALLOT:
        return ASKING_OF_NODE;
    case MESSAGE_PING:
        return ASKING_PING;
    case MESSAGE_ADMIN:
        return ASKING_ADMIN;
    default:
        return message_is_told(type)           ? ASKING_WITHOUT_ANSWER
               : request_kind_of(type) != NULL ? ASKING_OF_CLIENT
                                               : ASKING_UNKNOWN;
    }
}

static void frame_refuse(struct connection *connection, const struct frame *frame,
                         enum columba_error error, const char *text)
{
    struct message status = status_of(error, text);
    connection_answer(connection, frame->request_id, &status);
}

/* Whoever asks it knows better, or should. */
static void wrong_refuse(struct connection *connection, const struct frame *frame,
                         enum columba_error error, const char *text)
{
    audit_refusal(connection->node, &connection->stream,
                  message_type_name((enum message_type)frame->type), error, text);
    frame_refuse(connection, frame, error, text);
}

/* What a single connection may have, and a single request, fit any share. */
static bool share_is_used(const struct config *config, const struct user_load *load)
{
    const uint64_t slots = config->requests_max < config->operations_max ? config->requests_max
                                                                         : config->operations_max;
    return load->bytes > config->request_bytes_max / USER_SHARES ||
           (load->requests >= slots / USER_SHARES &&
            load->requests >= config->connection_requests_max);
}

static struct request *request_take(struct connection *connection, const struct frame *frame,
                                    const struct delegation *as)
{
    struct node *node = connection->node;
    struct intake_ticket ticket;
    const char *text;
    const struct id *user =
        id_is_zero(&as->user) ? passport_holder(&connection->stream) : &as->user;
    struct user_load *load = user == NULL ? NULL : requests_load_of(&node->requests, user);
    if (load != NULL && share_is_used(node->config, load)) {
        node->counters.requests_refused++;
        frame_refuse(connection, frame, ERR_OVERLOADED,
                     "this user has too many requests in flight on this node");
        return NULL;
    }
    enum columba_error error =
        intake_take(&node->intake, &connection->asker, (enum message_type)frame->type,
                    frame->payload_bytes, &ticket, &text);
    if (error != COLUMBA_OK) {
        node->counters.requests_refused++;
        node->counters.batch_overflows += strstr(text, "(limits.batch_max)") != NULL;
        frame_refuse(connection, frame, error, text);
        return NULL;
    }
    struct request *request = requests_take(&node->requests, connection, &connection->requests,
                                            frame->request_id, frame->type, node->turn.now_ns);
    COLUMBA_ASSERT(request != NULL); /* as many places as the intake lets in */
    const struct channel *channel = connection->stream.channel;
    request->ticket = ticket;
    if (load != NULL) {
        request_charge(request, load);
    }
    request->asker_kind = channel == NULL ? CERTIFICATE_NONE : (uint8_t)channel->other.kind;
    request->asker = channel == NULL ? (struct id){{0}} : channel->other.subject;
    return request;
}

static void request_give(struct connection *connection, const struct frame *frame,
                         const struct request *request, const struct message *message,
                         const struct delegation *as)
{
    struct node *node = connection->node;
    const bool is_own = request != NULL && request->held != NULL;
    struct id user = is_own                  ? (struct id){{0}}
                     : id_is_zero(&as->user) ? passport_user(&connection->stream)
                                             : as->user;
    id_keyspace_set(&user, id_is_zero(&user) ? 0 : connection->keyspace);
    struct event event = {
        .type = EVENT_REQUEST,
        .clock = frame->clock,
        .request = {.connection = connection->name,
                    .request_id = request == NULL ? 0 : requests_id(&node->requests, request),
                    .node = connection->peer,
                    .user = user,
                    .is_traced =
                        request != NULL && request->is_traced && traced_shows_steps(request),
                    .keyspace = connection->keyspace,
                    .message = message},
    };
    if (id_is_zero(&user)) { /* a user's is denied, and recorded as that */
        audit_bulk(connection, message);
    }
    if (node->observer != NULL && connection->state == CONNECTION_CLIENT && !is_own) {
        node->observer->request(node, request, message);
    }
    turn_event(node, &event);
}

bool connection_outlives_node(const struct connection *connection)
{
    const struct node *node = connection->node;
    if (!node->ring.is_due || node->is_stopped || node->carryover.detached == NULL) {
        return false;
    }
    return connection->state == CONNECTION_NODE || connection->state == CONNECTION_CLIENT;
}

/* The delay tells the client that the connection is worth keeping. */
static void draining_refuse(struct connection *connection, const struct frame *frame)
{
    struct message status = status_of(ERR_SHUTTING_DOWN, "");
    if (connection_outlives_node(connection)) {
        status.status.retry_after_ms = CARRYOVER_RETRY_AFTER_MS;
    }
    connection_answer(connection, frame->request_id, &status);
}

static void ping_answer(struct connection *connection, const struct frame *frame,
                        const struct message_ping *ping)
{
    struct message pong = {.type = MESSAGE_PING, .ping = {.token = ping->token, .answer = true}};
    const struct node *node = connection->node;
    if (!ping->answer && connection->state == CONNECTION_CLIENT &&
        (node->mode != NODE_NORMAL || node->ring.keeper.is_out)) {
        /* As for any request. To a client that only checks its connection, it is a sign of life. */
        draining_refuse(connection, frame);
    } else if (!ping->answer) {
        connection_answer(connection, frame->request_id, &pong);
    } else if (connection->state == CONNECTION_NODE) {
        progress_hear(connection->node, connection->peer, ping);
        gossiper_keys_learn(connection->node, connection->peer, ping->gossip_keys, true);
    }
}

/* A node that joins has no operator's identity, but its own. */
static bool may_administer(const struct connection *connection, const struct message_admin *admin)
{
    if (connection->state == CONNECTION_NODE) {
        return slice_equal(admin->command, slice_of_text(OBSERVER_PEER_COMMAND));
    }
    if (id_is_zero(&connection->newcomer)) {
        return passport_flaw(connection->node, &connection->stream, ROLE_ADMINISTRATOR) == NULL;
    }
    const struct id asked =
        admin->argument_count > 1 ? id_of_name(ID_HOST, admin->arguments[1]) : (struct id){{0}};
    return slice_equal(admin->command, slice_of_text("topology")) && admin->argument_count > 1 &&
           slice_equal(admin->arguments[0], slice_of_text("join")) &&
           id_equal(&asked, &connection->newcomer);
}

/* A client's request that reaches the core takes `share` with it, and leaves it empty. */
static void request_handle(struct connection *connection, const struct frame *frame,
                           const struct message *message, const struct delegation *as,
                           struct fair_ticket *share)
{
    struct node *node = connection->node;
    struct request *request;
    switch (asking_of(message->type)) {
    case ASKING_PING:
        ping_answer(connection, frame, &message->ping);
        return;
    case ASKING_WITHOUT_ANSWER:
        if (connection->state == CONNECTION_NODE) {
            request_give(connection, frame, NULL, message, as);
            return;
        }
        break;
    case ASKING_OF_NODE:
        if (connection->state == CONNECTION_NODE) {
            request = request_take(connection, frame, as);
            if (request != NULL) {
                request_give(connection, frame, request, message, as);
            }
            return;
        }
        break;
    case ASKING_OF_CLIENT:
        if (connection->state != CONNECTION_CLIENT) {
            break;
        }
        /* One that has left reaches nobody any more, but stays until nobody needs it. */
        if (node->mode != NODE_NORMAL || node->ring.keeper.is_out) {
            node->counters.requests_draining++;
            draining_refuse(connection, frame);
            return;
        }
        if (!passport_may(&connection->stream, message) &&
            !passport_is_own(connection->node, &connection->stream)) {
            wrong_refuse(connection, frame, ERR_FORBIDDEN,
                         "a token can only be exchanged for an identity: use `columba enrol`");
            return;
        }
        if (access_refusal(&connection->access, message) != COLUMBA_OK) {
            wrong_refuse(connection, frame, access_refusal(&connection->access, message),
                         id_is_zero(&connection->access.unlinked)
                             ? "this login is for another device: use the device name in the JWT"
                             : "this identity's device was unlinked: enrol again with a new key");
            return;
        }
        request = request_take(connection, frame, as);
        if (request != NULL) {
            request->is_traced = frame->is_traced;
            request->share = *share;
            *share = (struct fair_ticket){0};
            if (message->type == MESSAGE_SYNC) {
                request->poller = message->sync.user;
                connection->last_poller = message->sync.user;
            }
            request_give(connection, frame, request, message, as);
        }
        return;
    case ASKING_ADMIN:
        if (!may_administer(connection, &message->admin)) {
            break;
        }
        request = request_take(connection, frame, as);
        if (request != NULL) {
            node->connections.asked(node, request, &message->admin);
        }
        return;
    case ASKING_UNKNOWN:
        break;
    }
    node->counters.frames_unexpected++;
    wrong_refuse(connection, frame, ERR_NOT_SUPPORTED,
                 "this request is not allowed on this connection");
}

static void share_refuse(struct connection *connection, const struct frame *frame)
{
    connection->node->counters.requests_refused++;
    frame_refuse(connection, frame, ERR_OVERLOADED, FAIR_REJECTION);
}

static void request_admit(struct connection *connection, const struct frame *frame,
                          struct slice payload, const struct message *message,
                          const struct delegation *as)
{
    struct node *node = connection->node;
    struct fair_ticket share = {0};
    const enum fair_verdict verdict = connection->state == CONNECTION_CLIENT
                                          ? waitlist_admit(connection, frame, payload, as, &share)
                                          : FAIR_START;
    if (verdict == FAIR_START) {
        request_handle(connection, frame, message, as, &share);
        fair_queue_finish(&node->intake.fair, &share, NULL, node_now_ms(node));
    } else if (verdict == FAIR_REJECT) {
        share_refuse(connection, frame);
    }
}

/* ---- frames ---- */

static void decode_refuse(struct connection *connection, const struct frame *frame,
                          enum columba_error error)
{
    struct shell_counters *counters = &connection->node->counters;
    if (error == ERR_NOT_SUPPORTED && connection->state != CONNECTION_HANDSHAKE) {
        /* A newer asker may know more requests than we do: the stream is still in order. */
        counters->frames_unexpected++;
        frame_refuse(connection, frame, error, "this node does not support the request");
        return;
    }
    if (error == ERR_TOO_LARGE || error == ERR_NO_MEMORY) {
        counters->frames_too_large++;
        connection_refuse(connection, frame->request_id, ERR_TOO_LARGE,
                          "the message has too many elements or needs too much memory");
        return;
    }
    counters->frames_malformed++;
    connection_refuse(connection, frame->request_id, ERR_MALFORMED,
                      "the frame's payload is not a valid message");
}

/* The level at which the core keeps a user's devices. */
static enum consistency access_level(const struct connection *connection)
{
    const struct node *node = connection->node;
    const struct topology *topology = topology_of_keyspace(node->topology, connection->keyspace);
    const enum consistency level =
        topology_keyspace_by_number(node->topology, connection->keyspace)->read_consistency;
    const bool is_local = level == CONSISTENCY_LOCAL_QUORUM || level == CONSISTENCY_LOCAL_ONE;
    return is_local && consistency_serves_alone(topology, topology->nodes[node->self].datacenter)
               ? CONSISTENCY_LOCAL_QUORUM
               : CONSISTENCY_QUORUM;
}

static void held_destroy(struct connection *connection, struct held *held)
{
    if (connection->blocking == held) {
        connection->blocking = NULL;
    }
    list_remove(&held->link);
    access_task_clear(&held->task);
    free(held);
}

/* Each question takes the place, and the bytes, that the held request would. */
static void held_ask(struct connection *connection, struct held *held)
{
    struct request *request = request_take(connection, &held->frame, &held->task.delegation);
    if (request == NULL) {
        held_destroy(connection, held);
        connection_resume_consider(connection);
        return;
    }
    const struct message question = access_question(&held->task);
    list_remove(&held->link);
    list_append(&connection->held, &held->link);
    request->held = held;
    request_give(connection, &held->frame, request, &question, &undelegated);
}

/* False: the request need not wait for access.h. */
static bool request_hold(struct connection *connection, const struct frame *frame,
                         struct slice payload, const struct message *message,
                         const struct delegation *as)
{
    struct node *node = connection->node;
    struct access_task task;
    if (connection->state != CONNECTION_CLIENT || node->mode != NODE_NORMAL ||
        node->ring.keeper.is_out || asking_of(message->type) != ASKING_OF_CLIENT) {
        return false;
    }
    const struct channel *channel = connection->stream.channel;
    const struct access_caller caller = {.certificate = channel == NULL ? NULL : &channel->other,
                                         .delegation = as,
                                         .keyspace = connection->keyspace,
                                         .now_ms = node_now_ms(node)};
    if (!access_task_init(&connection->access, &caller, message, &task)) {
        return false;
    }
    struct held *held = malloc(sizeof *held + payload.size);
    if (held == NULL) {
        frame_refuse(connection, frame, ERR_NO_MEMORY, "");
        return true;
    }
    task.level = access_level(connection);
    *held = (struct held){.task = task, .frame = *frame};
    if (payload.size > 0) {
        memcpy(held->payload, payload.data, payload.size);
    }
    list_init(&held->link);
    if (id_is_zero(&as->user)) { /* one user of a shared connection must not stall the others */
        connection->blocking = held;
        stream_pause(&connection->stream);
    }
    held_ask(connection, held);
    return true;
}

static void frame_handle(struct connection *connection, const struct frame *frame,
                         struct slice payload, const struct delegation *as, bool was_held)
{
    struct stream *stream = &connection->stream;
    struct arena *arena = &connection->node->decode_arena;
    struct message message;
    enum columba_error error = codec_decode(frame->type, payload, arena, &message);
    if (error != COLUMBA_OK) {
        decode_refuse(connection, frame, error);
    } else if (connection->state != CONNECTION_HANDSHAKE) {
        keyspace_enter(&message, connection->keyspace); /* others than clients have none */
        if (was_held || !request_hold(connection, frame, payload, &message, as)) {
            request_admit(connection, frame, payload, &message, as);
        }
    } else if (message.type == MESSAGE_HELLO) {
        connection->node->connections.greeted(connection, frame->request_id, &message.hello);
    } else {
        connection->node->counters.frames_unexpected++;
        connection_refuse(connection, frame->request_id, ERR_INVALID,
                          "the first message on a connection must be HELLO");
    }
    arena_reset(arena);
    if (waitlist_is_full(connection) ||
        intake_is_full(&connection->node->intake, &connection->asker, stream_unsent_bytes(stream),
                       stream->is_writing)) {
        stream_pause(stream);
        connection_resume_consider(connection);
    }
}

void connection_frame_admit(struct connection *connection, const struct frame *frame,
                            struct slice payload)
{
    struct frame inner = *frame;
    struct delegation as;
    inner.is_traced = frame_has_trace_mark(payload);
    if (frame->type != FRAME_DELEGATED || connection->state != CONNECTION_CLIENT) {
        frame_handle(connection, &inner, payload, &undelegated, false);
    } else if (!delegation_unwrap(&inner, &payload, connection->keyspace, &as)) {
        frame_refuse(connection, frame, ERR_NOT_SUPPORTED, "this request cannot be made as a user");
    } else if (passport_holder(&connection->stream) != NULL) {
        wrong_refuse(connection, &inner, ERR_FORBIDDEN, "as_user needs a service identity");
    } else {
        frame_handle(connection, &inner, payload, &as, false);
    }
}

static void held_go_on(struct connection *connection, struct held *held)
{
    const bool is_wanted = !held->has_failed && connection->stream.state == STREAM_OPEN;
    if (is_wanted && held->task.step != ACCESS_DONE) {
        held_ask(connection, held);
        return;
    }
    if (is_wanted) {
        frame_handle(connection, &held->frame, slice_of(held->payload, held->frame.payload_bytes),
                     &held->task.delegation, true);
    }
    held_destroy(connection, held);
}

static void delayed_start(struct waitlist_entry *entry)
{
    struct connection *connection = entry->connection;
    struct arena *arena = &connection->node->decode_arena;
    const struct slice payload = slice_of(entry->payload, entry->frame.payload_bytes);
    struct message message;
    const enum columba_error error = codec_decode(entry->frame.type, payload, arena, &message);
    if (error == COLUMBA_OK) {
        keyspace_enter(&message, connection->keyspace);
        request_handle(connection, &entry->frame, &message, &entry->as, &entry->waiter.ticket);
    } else {
        decode_refuse(connection, &entry->frame, error);
    }
    arena_reset(arena);
}

static void delayed_resume(struct node *node)
{
    struct waitlist_entry *entry;
    enum fair_verdict verdict;
    while ((entry = waitlist_next(&node->intake.fair, node_now_ms(node), &verdict)) != NULL) {
        if (verdict == FAIR_REJECT) {
            share_refuse(entry->connection, &entry->frame);
        } else if (entry->connection->stream.state == STREAM_OPEN) {
            delayed_start(entry);
        }
        fair_queue_finish(&node->intake.fair, &entry->waiter.ticket, NULL, node_now_ms(node));
        connection_resume_consider(entry->connection);
        free(entry);
    }
}

void connections_resume(struct node *node)
{
    delayed_resume(node);
    while (!list_is_empty(&node->connections.resumable)) {
        struct connection *connection =
            container_of(node->connections.resumable.next, struct connection, resumable);
        list_remove(&connection->resumable);
        if (list_is_empty(&connection->answered) && connection->blocking == NULL) {
            stream_resume(&connection->stream);
            continue;
        }
        while (!list_is_empty(&connection->answered)) {
            /* NOLINTNEXTLINE(clang-analyzer-unix.Malloc): it is unlinked before it is freed */
            held_go_on(connection, container_of(connection->answered.next, struct held, link));
        }
        list_remove(&connection->resumable);
        connection_resume_consider(connection);
    }
}

static void held_destroy_all(struct connection *connection, struct list *list)
{
    list_for_each_safe(at, list)
    {
        held_destroy(connection, container_of(at, struct held, link));
    }
}

void connection_held_clear(struct connection *connection)
{
    held_destroy_all(connection, &connection->held);
    held_destroy_all(connection, &connection->answered);
}
