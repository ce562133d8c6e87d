#include "node/shell/net/connection.h"

#include <stdlib.h>

#include "base/id_buckets.h"
#include "base/sm.h"
#include "node/shell/net/connection_parts.h"
#include "node/shell/node.h"
#include "proto/codec.h"

static struct connection *connection_of(struct stream *stream)
{
    return container_of(stream, struct connection, stream);
}

static void connection_foretold(struct stream *stream, const struct frame *frame,
                                struct slice payload)
{
    struct connection *connection = connection_of(stream);
    struct arena *arena = &connection->node->decode_arena;
    struct message message;
    if (frame->type == MESSAGE_HELLO &&
        codec_decode(frame->type, payload, arena, &message) == COLUMBA_OK) {
        connection->node->connections.foretold(connection, frame->request_id, &message.hello);
    }
    arena_reset(arena);
}

static void connection_broken(struct stream *stream, enum columba_error error, const char *text)
{
    connection_refuse(connection_of(stream), 0, error, text);
}

static void connection_ended(struct stream *stream, int uv_error)
{
    (void)uv_error;
    stream_close(stream);
}

static void connection_drained(struct stream *stream)
{
    connection_resume_consider(connection_of(stream));
}

/* A node that drains closes connections itself, which says nothing about the devices. */
static void poller_disconnect(const struct connection *connection, const struct id *user)
{
    struct node *node = connection->node;
    if (!id_is_zero(user) && node->mode == NODE_NORMAL) {
        const struct event event = {
            .type = EVENT_DISCONNECTED,
            .disconnected = {.connection = connection->name, .user = *user}};
        turn_begin(node);
        turn_event(node, &event);
    }
}

static void requests_orphan(struct connection *connection)
{
    while (!list_is_empty(&connection->requests)) {
        struct request *request =
            container_of(connection->requests.next, struct request, of_connection);
        list_remove(&request->of_connection);
        request->connection = NULL;
        if (request->type == MESSAGE_SYNC && request->held == NULL) {
            poller_disconnect(connection, &request->poller);
        }
    }
    poller_disconnect(connection, &connection->last_poller); /* it may be between two polls */
}

static void place_give_back(struct connection *connection)
{
    struct intake *intake = &connection->node->intake;
    list_remove(&connection->kin);
    if (connection->state == CONNECTION_HANDSHAKE) {
        intake_greeting_give_back(intake);
    } else {
        intake_place_give_back(intake, connection->asker.side);
    }
}

static const uint16_t moves[CONNECTION_STATES] = {
    [CONNECTION_HANDSHAKE] =
        SM_TO(CONNECTION_CLIENT) | SM_TO(CONNECTION_NODE) | SM_TO(CONNECTION_ADMINISTRATOR),
    [CONNECTION_NODE] = SM_TO(CONNECTION_HANDSHAKE),
};

/* The peer's next core uses the same request ids again, so no earlier request may be answered. */
static void connection_unsettle(struct connection *connection)
{
    struct node *node = connection->node;
    requests_orphan(connection);
    place_give_back(connection);
    sm_move(&connection->state, moves, CONNECTION_HANDSHAKE);
    (void)intake_greeting_take(&node->intake); /* its HELLO is here, so nobody has to make room */
    list_append(&node->connections.greeting, &connection->kin);
    connection->asker.requests = 0;
    connection->name = ++node->connections.names;
    connection->peer = NODE_NONE;
    connection->is_resumed = true;
}

static void connection_frame_screen(struct stream *stream, const struct frame *frame,
                                    struct slice payload)
{
    struct connection *connection = connection_of(stream);
    const bool is_hello = frame->type == MESSAGE_HELLO;
    /* A peer repeats the HELLO after a ring version, instead of connecting again. */
    if (is_hello && connection->state == CONNECTION_NODE) {
        connection_unsettle(connection);
    }
    /* The peer sent it before it knew of the reload, and has given it up. */
    const bool is_stale =
        !is_hello && connection->state == CONNECTION_HANDSHAKE && connection->is_resumed;
    if (!is_stale) {
        connection_frame_admit(connection, frame, payload);
    }
}

static void connection_closed(struct stream *stream)
{
    struct connection *connection = connection_of(stream);
    requests_orphan(connection);
    waitlist_clear(connection);
    place_give_back(connection);
    list_remove(&connection->resumable);
    list_remove(&connection->link);
    list_remove(&connection->paced);
    free(connection->carried.ids);
    connection_held_clear(connection);
    access_clear(&connection->access);
    free(connection);
}

static const struct stream_table connection_table = {
    .frame = connection_frame_screen,
    .foretold = connection_foretold,
    .broken = connection_broken,
    .ended = connection_ended,
    .drained = connection_drained,
    .postponed = handshake_queue_postpone,
    .closed = connection_closed,
};

/* The oldest that has not said who it is makes room. */
static void greeting_end(struct node *node)
{
    list_for_each(at, &node->connections.greeting)
    {
        struct connection *connection = container_of(at, struct connection, kin);
        if (connection->stream.state != STREAM_CLOSED) {
            node->counters.connections_refused++;
            stream_close(&connection->stream);
            return;
        }
    }
}

struct connection *connection_create(struct node *node)
{
    struct connection *connection = malloc(sizeof *connection);
    if (connection == NULL) {
        return NULL;
    }
    *connection =
        (struct connection){.node = node, .peer = NODE_NONE, .name = ++node->connections.names};
    if (stream_init(&connection->stream, &node->streams, &connection_table, INTAKE_CLIENTS) !=
        COLUMBA_OK) {
        free(connection);
        return NULL;
    }
    list_init(&connection->paced);
    list_init(&connection->requests);
    list_init(&connection->held);
    list_init(&connection->waitlist.entries);
    list_init(&connection->answered);
    list_init(&connection->resumable);
    if (!intake_greeting_take(&node->intake)) {
        greeting_end(node);
    }
    list_append(&node->connections.all, &connection->link);
    list_append(&node->connections.greeting, &connection->kin);
    return connection;
}

static enum intake_side side_of(enum connection_state state)
{
    switch (state) {
    case CONNECTION_NODE:
        return INTAKE_NODES;
    case CONNECTION_ADMINISTRATOR:
        return INTAKE_ADMINISTRATION;
    default:
        return INTAKE_CLIENTS;
    }
}

static bool is_of_user(const struct connection *connection, const struct id *user)
{
    return connection->stream.state != STREAM_CLOSED &&
           id_equal(passport_holder(&connection->stream), user);
}

/* The oldest gives way: it may be one whose end was not noticed. It is told why, and closed if it
 * is still there when the next one comes. */
static void user_connection_add(struct connection *added, const struct id *user)
{
    struct node *node = added->node;
    struct list *kin = id_bucket(node->connections.users, CONNECTION_USER_BUCKETS, user);
    uint64_t count = 0;
    list_append(kin, &added->kin);
    list_for_each(at, kin)
    {
        count += is_of_user(container_of(at, struct connection, kin), user);
    }
    for (struct list *at = kin->next; count > node->config->user_connections_max; at = at->next) {
        struct connection *oldest = container_of(at, struct connection, kin);
        if (!is_of_user(oldest, user)) {
            continue;
        }
        count--;
        if (oldest->stream.state != STREAM_OPEN) {
            stream_close(&oldest->stream);
            continue;
        }
        node->counters.connections_refused++;
        connection_refuse(oldest, 0, ERR_OVERLOADED,
                          "this user has too many connections, so the oldest was closed "
                          "(limits.user_connections)");
    }
}

bool connection_settle(struct connection *connection, enum connection_state state, uint16_t peer)
{
    struct intake *intake = &connection->node->intake;
    const struct id *user = passport_holder(&connection->stream);
    if (!intake_place_take(intake, side_of(state))) {
        return false;
    }
    place_give_back(connection);
    sm_move(&connection->state, moves, state);
    connection->peer = peer;
    if (state == CONNECTION_NODE) {
        list_append(&connection->node->connections.nodes, &connection->kin);
    } else if (user != NULL) {
        user_connection_add(connection, user);
    }
    connection->asker.side = side_of(state);
    stream_side_set(&connection->stream, side_of(state));
    stream_handshake_deadline(&connection->stream, 0);
    return true;
}
