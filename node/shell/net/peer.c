#include "node/shell/net/peer.h"

#include <netinet/tcp.h>
#include <stdlib.h>
#include <sys/socket.h>

#include "base/assert.h"
#include "base/sm.h"
#include "node/shell/net/handshake.h"
#include "node/shell/net/negotiation.h"
#include "node/shell/node.h"
#include "proto/codec.h"

/* Fewer may just be a node that is starting. */
#define UNREACHABLE_FAILURES 3u

static const uint16_t moves[] = {
    [PEER_WAITING] = SM_TO(PEER_WAITING) | SM_TO(PEER_CONNECTING) | SM_TO(PEER_STOPPED),
    [PEER_CONNECTING] = SM_TO(PEER_GREETING) | SM_TO(PEER_CLOSING),
    [PEER_GREETING] = SM_TO(PEER_READY) | SM_TO(PEER_CLOSING),
    [PEER_READY] = SM_TO(PEER_GREETING) | SM_TO(PEER_CLOSING),
    [PEER_CLOSING] = SM_TO(PEER_WAITING) | SM_TO(PEER_STOPPED),
    [PEER_STOPPED] = 0,
};

static const struct stream_table peer_table;

static struct peer *peer_of(struct stream *stream)
{
    return container_of(stream, struct peer, stream);
}

static const char *peer_name(const struct peer *peer)
{
    return (const char *)peer->node->topology->nodes[peer->index].name.data;
}

static void peer_tell(struct peer *peer)
{
    struct event event = {
        .type = EVENT_PEER,
        .peer = {.node = peer->index,
                 .alive = peer->is_alive,
                 .connected = peer->state == PEER_READY,
                 .has_stopped = gossiper_view_of(peer->node, peer->index) == VIEW_LEFT},
    };
    turn_begin(peer->node);
    turn_event(peer->node, &event);
}

/* It counts only where gossip says that the peer lives. A core that has just started would take
 * word of any other one for that of its death, and tell clients that there is no quorum. */
static void connection_tell(struct peer *peer)
{
    if (peer->is_alive) {
        peer_tell(peer);
    }
}

/* ---- connecting ---- */

static void retry_fired(uv_timer_t *timer);

/* Half of the backoff is fixed and half is drawn, so that nodes that lost each other together do
 * not come back together. */
static void retry_set(struct peer *peer)
{
    uint32_t half =
        (locator_has_more(&peer->locator) ? PEER_BACKOFF_FIRST_MS : peer->backoff_ms) / 2;
    uint64_t delay_ms = half + random_below(&peer->node->random, half + 1);
    sm_move(&peer->state, moves, PEER_WAITING);
    uv_timer_start(&peer->retry, retry_fired, delay_ms, 0);
    peer->backoff_ms =
        peer->backoff_ms * 2 < PEER_BACKOFF_MAX_MS ? peer->backoff_ms * 2 : PEER_BACKOFF_MAX_MS;
}

static void peer_lost(struct peer *peer, const char *reason)
{
    bool was_ready = peer->state == PEER_READY;
    /* It has said so: there is nothing to look into. */
    bool has_stopped = gossiper_view_of(peer->node, peer->index) == VIEW_LEFT;
    if (peer->state == PEER_CLOSING) {
        return;
    }
    peer->is_asked = peer->is_asked || !locator_has_more(&peer->locator);
    sm_move(&peer->state, moves, PEER_CLOSING);
    stream_close(&peer->stream);
    if (peer->is_stopping) {
        return;
    }
    if (was_ready) {
        peer->node->counters.peer_disconnects++;
        log_write(peer->node->log, has_stopped ? LOG_DEBUG : LOG_WARNING, "peer_lost",
                  "lost the connection to %s: %s", peer_name(peer), reason);
        connection_tell(peer);
        gossiper_unreachable(peer->node, peer->index);
    } else if (peer->failures++ == 0) {
        log_write(peer->node->log, has_stopped ? LOG_DEBUG : LOG_INFO, "peer_unreachable",
                  "%s cannot be reached yet: %s", peer_name(peer), reason);
    }
}

static void hello_send(struct peer *peer)
{
    struct node *node = peer->node;
    struct message hello = greeting_hello(node);
    struct progress_peer *progress = &node->progress.peers[peer->index];
    stream_handshake_deadline(&peer->stream,
                              node_now_ms(node) + node->config->handshake_timeout_ms);
    hello.hello.progress = progress->own;
    progress->heard_before = progress->heard;
    if (stream_send(&peer->stream, &hello, peer->hello_id) != COLUMBA_OK) {
        peer_lost(peer, "out of memory");
    }
}

/* The id differs from that of a HELLO which the last ring version left unanswered, and from every
 * operation's, whose generation lies above these 16 bits. */
static void hello_repeat(struct peer *peer)
{
    sm_move(&peer->state, moves, PEER_GREETING);
    peer->hello_id = (uint16_t)(1 + peer->node->topology->version % UINT16_MAX);
    hello_send(peer);
}

static void connected(uv_connect_t *connect, int status)
{
    struct peer *peer = container_of(connect, struct peer, connect);
    struct node *node = peer->node;
    if (peer->state != PEER_CONNECTING) {
        return;
    }
    if (status != 0) {
        peer_lost(peer, uv_strerror(status));
        return;
    }
    int fd;
    unsigned unacknowledged_ms = PEER_UNACKNOWLEDGED_MS;
    if (uv_fileno((uv_handle_t *)&peer->stream.tcp, &fd) == 0) {
        setsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &unacknowledged_ms, sizeof unacknowledged_ms);
    }
    uv_tcp_nodelay(&peer->stream.tcp, 1);
    uv_tcp_keepalive(&peer->stream.tcp, 1, NODE_KEEPALIVE_SECONDS);
    sm_move(&peer->state, moves, PEER_GREETING);
    peer->hello_id = 0;
    turn_begin(node);
    if (!stream_start(&peer->stream, &node->topology->nodes[peer->index].host_id)) {
        peer_lost(peer, "out of memory, or it closed the connection");
        return;
    }
    hello_send(peer);
}

/* The others know a node by its address. Where that is not one of this machine's (somebody between
 * translates), the system chooses. */
static void source_bind(struct peer *peer)
{
    const struct address *advertised = node_address(peer->node, peer->node->self);
    struct address own = advertised->is_name ? peer->node->config->listen_address : *advertised;
    union address_socket socket;
    if (own.is_ipv6 != peer->locator.target.is_ipv6) {
        return;
    }
    own.port = 0;
    address_to_socket(&own, &socket);
    uv_tcp_bind(&peer->stream.tcp, &socket.any, 0);
}

/* A first lookup that is still pending is no failure yet. */
static void unresolved_note(struct peer *peer)
{
    if (peer->locator.failure == NULL) {
        return;
    }
    peer->is_asked = true;
    if (peer->failures++ == 0) {
        log_warning(peer->node->log, "peer_unreachable",
                    "%s cannot be reached yet: cannot resolve %s: %s", peer_name(peer),
                    node_address(peer->node, peer->index)->host, peer->locator.failure);
    }
}

static void peer_connect(struct peer *peer)
{
    struct node *node = peer->node;
    union address_socket socket;
    COLUMBA_ASSERT(peer->state == PEER_WAITING);
    if (!locator_next(&peer->locator)) {
        unresolved_note(peer);
        retry_set(peer);
        return;
    }
    if (stream_init(&peer->stream, &node->streams, &peer_table, INTAKE_NODES) != COLUMBA_OK) {
        retry_set(peer);
        return;
    }
    sm_move(&peer->state, moves, PEER_CONNECTING);
    uv_timer_start(&peer->retry, retry_fired, PEER_ATTEMPT_MS, PEER_ATTEMPT_MS);
    /* Where packets are dropped the system would try for two minutes, ever more rarely. */
    stream_handshake_deadline(&peer->stream,
                              node_now_ms(node) + node->config->handshake_timeout_ms);
    source_bind(peer);
    address_to_socket(&peer->locator.target, &socket);
    int failed = uv_tcp_connect(&peer->connect, &peer->stream.tcp, &socket.any, connected);
    if (failed != 0) {
        peer_lost(peer, uv_strerror(failed));
    }
}

static void retry_fired(uv_timer_t *timer)
{
    struct peer *peer = container_of(timer, struct peer, retry);
    if (peer->state == PEER_WAITING) {
        turn_begin(peer->node);
        peer_connect(peer);
    } else if (peer->state != PEER_CONNECTING) {
        uv_timer_stop(timer);
    } else if (locator_has_more(&peer->locator)) {
        turn_begin(peer->node);
        peer_lost(peer, uv_strerror(UV_ETIMEDOUT));
    }
}

/* Through the timer, because a lookup may finish inside peer_connect. */
static void name_resolved(struct locator *locator)
{
    struct peer *peer = container_of(locator, struct peer, locator);
    if (peer->state == PEER_WAITING) {
        uv_timer_start(&peer->retry, retry_fired, 0, 0);
    }
}

static void peer_wake(struct peer *peer)
{
    peer->backoff_ms = PEER_BACKOFF_FIRST_MS;
    if (peer->state == PEER_WAITING && !peer->is_stopping) {
        peer_connect(peer);
    } else if (peer->state == PEER_CONNECTING) {
        locator_restart(&peer->locator);
    }
}

/* A connection to an address that has vanished looks healthy until PEER_UNACKNOWLEDGED_MS. It is
 * given up only if the last hint was right: behind NAT, hints may always be wrong. */
static void hint_follow(struct peer *peer)
{
    struct locator *locator = &peer->locator;
    const bool was_right = address_equal(&locator->hint, &locator->target);
    if (!locator_hint_update(locator) || peer->is_stopping) {
        return;
    }
    if (peer->state == PEER_WAITING) {
        peer_wake(peer);
    } else if (address_equal(&locator->hint, &locator->target)) {
        locator_restart(locator);
    } else if (was_right) {
        peer_lost(peer, "it has moved to another address");
    }
}

/* ---- frames ---- */

static void peer_welcomed(struct peer *peer)
{
    struct node *node = peer->node;
    sm_move(&peer->state, moves, PEER_READY);
    peer->is_asked = true;
    peer->failures = 0;
    peer->is_too_old = false;
    peer->backoff_ms = PEER_BACKOFF_FIRST_MS;
    stream_handshake_deadline(&peer->stream, 0);
    if (peer->hello_id != 0) {
        node->counters.peer_resumes++;
    } else {
        node->counters.peer_connects++;
        log_info(node->log, "peer_connected", "connected to %s", peer_name(peer));
    }
    progress_welcomed(node, peer->index);
    if (!peer->is_alive &&
        !address_equal(&peer->locator.target, &node->addresses.entries[peer->index].in_ring)) {
        gossiper_hurry(node); /* its packets may have gone to another address so far */
    }
    connection_tell(peer);
}

static void welcome_handle(struct peer *peer, const struct message *message)
{
    struct node *node = peer->node;
    const struct id *host = &node->topology->nodes[peer->index].host_id;
    char text[NAME_MAX_BYTES];
    /* Before a word is believed: a refusal can make this node stop. */
    if (!passport_shows(node, &peer->stream, host)) {
        peer_lost(peer, "the peer at its address has no certificate for that node, or one that has "
                        "expired or was revoked");
        return;
    }
    if (message->type == MESSAGE_STATUS) {
        snprintf(text, sizeof text, "it rejected the handshake: %.*s",
                 (int)(message->status.text.size < 400 ? message->status.text.size : 400),
                 (const char *)message->status.text.data);
        peer_lost(peer, text);
        admission_answered(node, peer->index, &message->status);
        return;
    }
    if (message->type != MESSAGE_WELCOME || !id_equal(&message->welcome.host_id, host)) {
        peer_lost(peer, "another node answers at its address: check the list of nodes");
        return;
    }
    const struct data_identity told = {.id = message->welcome.directory_id,
                                       .accepts_loss = message->welcome.accepts_loss};
    peer->protocol_max = message->welcome.protocol_max;
    peer->chosen_protocol = message->welcome.protocol;
    const char *why = negotiation_accept(node, message->welcome.protocol, peer->protocol_max);
    if (why != NULL) {
        peer_lost(peer, why);
        return;
    }
    if (!node->welcomed(node, &message->welcome)) {
        peer_lost(peer, "this node is no longer in its ring");
        return;
    }
    if (admission_check(node, peer->index, &told, message->welcome.topology_version, &why) !=
            COLUMBA_OK ||
        admission_check_progress(node, peer->index, message->welcome.progress,
                                 node->progress.peers[peer->index].heard_before,
                                 &why) != COLUMBA_OK) {
        peer_lost(peer, why);
    } else if (!peer->is_stopping) { /* what it has said may have ended this node */
        locator_confirm(&peer->locator, &message->welcome, &peer->stream.tcp);
        peer_welcomed(peer);
        gossip_keys_offer(node, peer->index);
        gossiper_keys_learn(node, peer->index, message->welcome.gossip_keys, false);
    }
}

static void answer_handle(struct peer *peer, const struct frame *frame,
                          const struct message *message)
{
    if (frame->request_id == OBSERVER_REQUEST_ID && peer->node->observer != NULL) {
        peer->node->observer->peer_response(peer->node, peer->index, message);
        return;
    }
    struct event event = {
        .type = EVENT_ANSWER,
        .clock = frame->clock,
        .answer = {.node = peer->index, .request_id = frame->request_id, .message = message},
    };
    turn_event(peer->node, &event);
}

static bool announces_reload(const struct frame *frame, const struct message *message)
{
    return frame->request_id == 0 && message->type == MESSAGE_STATUS &&
           message->status.error == ERR_SHUTTING_DOWN;
}

static void peer_frame(struct stream *stream, const struct frame *frame, struct slice payload)
{
    struct peer *peer = peer_of(stream);
    struct arena *arena = &peer->node->decode_arena;
    struct message message;
    enum columba_error error = codec_decode(frame->type, payload, arena, &message);
    if (error != COLUMBA_OK) {
        peer->node->counters.frames_malformed++;
        peer_lost(peer, "it sent a frame that is not valid");
    } else if (peer->state == PEER_GREETING) {
        /* What precedes the answer to a repeated HELLO is meant for an earlier core. */
        if (peer->hello_id == 0 || frame->request_id == peer->hello_id) {
            welcome_handle(peer, &message);
        }
    } else if (peer->state == PEER_READY && announces_reload(frame, &message)) {
        hello_repeat(peer);
        connection_tell(peer);
    } else if (peer->state == PEER_READY) {
        answer_handle(peer, frame, &message);
    }
    arena_reset(arena);
}

static void peer_broken(struct stream *stream, enum columba_error error, const char *text)
{
    struct peer *peer = peer_of(stream);
    (void)error;
    peer_lost(peer, peer->state == PEER_CONNECTING ? uv_strerror(UV_ETIMEDOUT) : text);
}

static void peer_ended(struct stream *stream, int uv_error)
{
    peer_lost(peer_of(stream), uv_strerror(uv_error));
}

static void peer_closed(struct stream *stream)
{
    struct peer *peer = peer_of(stream);
    if (peer->is_stopping) {
        sm_move(&peer->state, moves, PEER_STOPPED);
        return;
    }
    retry_set(peer);
}

static const struct stream_table peer_table = {
    .frame = peer_frame,
    .broken = peer_broken,
    .ended = peer_ended,
    .closed = peer_closed,
};

/* ---- the rest of the node ---- */

enum columba_error peer_send(struct node *node, uint16_t index, uint64_t request_id,
                             const struct message *message)
{
    COLUMBA_ASSERT(index < node->topology->node_count && index != node->self);
    struct peer *peer = &node->peers[index];
    enum columba_error error = ERR_UNAVAILABLE;
    if (peer->state == PEER_READY) {
        error = intake_send_fits(&node->intake, stream_unsent_bytes(&peer->stream))
                    ? stream_send(&peer->stream, message, request_id)
                    : ERR_OVERLOADED;
    }
    node->counters.peer_dropped += error != COLUMBA_OK;
    return error;
}

void peer_came_from(struct node *node, uint16_t index, const struct stream *stream)
{
    struct peer *peer = &node->peers[index];
    if (address_book_allows_moves(node) && stream_address(stream, &peer->locator.source)) {
        address_unmap(&peer->locator.source);
        hint_follow(peer);
    }
}

void peer_gossiped_at(struct node *node, uint16_t index, const struct address *address)
{
    if (address_book_allows_moves(node)) {
        node->peers[index].locator.gossiped = *address;
        hint_follow(&node->peers[index]);
    }
}

void peer_greeted(struct node *node, uint16_t index)
{
    peer_wake(&node->peers[index]);
}

void peer_alive_set(struct node *node, uint16_t index, bool is_alive)
{
    struct peer *peer = &node->peers[index];
    if (index == node->self || peer->is_alive == is_alive) {
        return;
    }
    peer->is_alive = is_alive;
    if (is_alive) {
        peer_wake(peer);
    }
    peer_tell(peer);
}

void peers_review(struct node *node)
{
    for (uint16_t i = 0; i < node->topology->node_count; i++) {
        struct peer *peer = &node->peers[i];
        if (!peer_is_ready(node, i)) {
            continue;
        }
        if (!passport_shows(node, &peer->stream, &node->topology->nodes[i].host_id)) {
            peer_lost(peer, "its certificate was revoked");
        } else if (!upgrade_admits(&node->directory.formats, peer->protocol_max)) {
            peer_lost(peer, NEGOTIATION_TOO_OLD);
        }
    }
}

bool peer_is_ready(const struct node *node, uint16_t index)
{
    return index != node->self && node->peers[index].state == PEER_READY;
}

bool peer_is_unreachable(const struct node *node, uint16_t index)
{
    return node->peers[index].failures >= UNREACHABLE_FAILURES;
}

enum columba_error peers_open(struct node *node)
{
    uint16_t count = node->topology->node_count;
    node->peers = calloc(count, sizeof *node->peers);
    if (node->peers == NULL) {
        return ERR_NO_MEMORY;
    }
    for (uint16_t i = 0; i < count; i++) {
        struct peer *peer = &node->peers[i];
        peer->node = node;
        peer->index = i;
        peer->backoff_ms = PEER_BACKOFF_FIRST_MS;
        locator_init(&peer->locator, node, i, name_resolved);
        uv_timer_init(&node->loop, &peer->retry);
    }
    return COLUMBA_OK;
}

void peers_start(struct node *node)
{
    for (uint16_t i = 0; i < node->topology->node_count; i++) {
        if (i != node->self && node->peers[i].state == PEER_WAITING) {
            peer_connect(&node->peers[i]);
        }
    }
}

bool peer_detach(struct node *node, uint16_t index, struct detached_stream *out_stream)
{
    struct peer *peer = &node->peers[index];
    const bool is_resumable =
        peer->state == PEER_READY || (peer->state == PEER_GREETING && peer->hello_id != 0);
    if (!is_resumable || !stream_detach(&peer->stream, out_stream)) {
        return false;
    }
    peer->is_stopping = true;
    peer_lost(peer, "");
    return true;
}

void peer_attach(struct node *node, uint16_t index, const struct address *target,
                 struct detached_stream *stream)
{
    struct peer *peer = &node->peers[index];
    COLUMBA_ASSERT(index != node->self && peer->state == PEER_WAITING);
    if (stream_init(&peer->stream, &node->streams, &peer_table, INTAKE_NODES) != COLUMBA_OK) {
        return;
    }
    sm_move(&peer->state, moves, PEER_CONNECTING);
    peer->locator.target = *target;
    if (!stream_attach(&peer->stream, stream)) {
        peer_lost(peer, "its connection could not be carried over");
        return;
    }
    hello_repeat(peer);
    stream_resume(&peer->stream);
}

void peers_stop(struct node *node)
{
    if (node->peers == NULL) {
        return;
    }
    dns_destroy(node->dns);
    node->dns = NULL;
    for (uint16_t i = 0; i < node->topology->node_count; i++) {
        struct peer *peer = &node->peers[i];
        bool has_stream = i != node->self && peer->state != PEER_WAITING;
        peer->is_stopping = true;
        uv_close((uv_handle_t *)&peer->retry, NULL);
        if (peer->state == PEER_STOPPED) {
            continue; /* it was detached */
        }
        if (has_stream && peer->state != PEER_CLOSING) {
            peer_lost(peer, "");
        } else if (!has_stream) {
            sm_move(&peer->state, moves, PEER_STOPPED);
        }
    }
}

void peers_clear(struct node *node)
{
    free(node->peers);
    node->peers = NULL;
}
