#include "gateway/tunnel/relay.h"

#include <errno.h>
#include <netinet/tcp.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/list.h"
#include "proto/tunnel.h"

#define CHUNK_BYTES 16384U
/* Linux doubles it. Unset, each buffer of a stalled tunnel could grow to megabytes. */
#define KERNEL_BUFFER_BYTES (128 * 1024)
/* In the first byte of an encrypted connection (trust/channel.h). */
#define HANDSHAKE_BIT 0x80U

static void on_ready(uv_poll_t *poll, int status, int events);

/* ---- one side ---- */

static bool is_transient(int error)
{
    return error == EAGAIN || error == EINTR;
}

static bool side_open(struct relay *relay, struct relay_side *side, uv_loop_t *loop, int fd)
{
    if (uv_poll_init(loop, &side->poll, fd) != 0) {
        return false;
    }
    setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
    setsockopt(fd, SOL_SOCKET, SO_SNDBUF, &(int){KERNEL_BUFFER_BYTES}, sizeof(int));
    setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &(int){KERNEL_BUFFER_BYTES}, sizeof(int));
    side->fd = fd;
    side->events = 0;
    side->poll.data = relay;
    relay->references++;
    return true;
}

static bool side_append(struct relay_side *side, struct slice bytes)
{
    COLUMBA_ASSERT(bytes.size > 0 && side->unsent_bytes < TUNNEL_RECORD_MAX_BYTES);
    uint8_t *grown = realloc(side->unsent, side->unsent_bytes + bytes.size);
    if (grown == NULL) {
        return false;
    }
    memcpy(grown + side->unsent_bytes, bytes.data, bytes.size);
    side->unsent = grown;
    side->unsent_bytes += bytes.size;
    return true;
}

static void side_drop(struct relay_side *side)
{
    free(side->unsent);
    side->unsent = NULL;
    side->unsent_bytes = 0;
}

/* False: the connection has failed. */
static bool side_flush(struct relay_side *side)
{
    if (side->unsent_bytes == 0) {
        return true;
    }
    const ssize_t sent = send(side->fd, side->unsent, side->unsent_bytes, MSG_NOSIGNAL);
    if (sent < 0) {
        return is_transient(errno);
    }
    side->unsent_bytes -= (size_t)sent;
    memmove(side->unsent, side->unsent + sent, side->unsent_bytes);
    if (side->unsent_bytes == 0) {
        side_drop(side);
    }
    return true;
}

static bool may_read(const struct relay *relay, const struct relay_side *side)
{
    return side == &relay->node ? relay->client.unsent_bytes == 0
                                : relay->node.unsent_bytes == 0 || relay->phase == RELAY_LOGIN;
}

static void side_watch(const struct relay *relay, struct relay_side *side)
{
    const int events =
        (may_read(relay, side) ? UV_READABLE : 0) | (side->unsent_bytes > 0 ? UV_WRITABLE : 0);
    if (side->fd >= 0 && events != side->events) {
        side->events = events;
        uv_poll_start(&side->poll, events, on_ready);
    }
}

static void relay_watch(struct relay *relay)
{
    side_watch(relay, &relay->client);
    side_watch(relay, &relay->node);
}

static bool frame_write(struct relay *relay, enum wslay_opcode opcode, struct slice payload)
{
    uint8_t frame[CHUNK_BYTES + WEBSOCKET_HEADER_MAX_BYTES];
    COLUMBA_ASSERT(payload.size <= CHUNK_BYTES);
    const size_t size = websocket_frames_encode(&relay->frames, opcode, payload, frame);
    relay->totals->sent_bytes += size;
    return side_append(&relay->client, slice_of(frame, size)) && side_flush(&relay->client);
}

/* ---- closing ---- */

static void node_dial(struct relay *relay);

/* While the relay is open, only a lookup or a failed connect ends: the next address is due. */
static void reference_drop(struct relay *relay)
{
    COLUMBA_ASSERT(relay->references > 0);
    relay->references--;
    if (relay->phase != RELAY_CLOSING) {
        node_dial(relay);
    } else if (relay->references == 0) {
        side_drop(&relay->client);
        side_drop(&relay->node);
        websocket_frames_clear(&relay->frames);
        uv_freeaddrinfo(relay->lookup.addrinfo);
        free(relay->address);
        relay->on_closed(relay);
    }
}

static void on_poll_closed(uv_handle_t *handle)
{
    reference_drop(handle->data);
}

static void node_close(struct relay *relay)
{
    if (relay->node.fd >= 0) {
        uv_close((uv_handle_t *)&relay->node.poll, on_poll_closed);
        close(relay->node.fd);
        relay->node.fd = -1;
    }
}

void relay_close(struct relay *relay, enum wslay_status_code code)
{
    if (relay->phase == RELAY_CLOSING) {
        return;
    }
    relay->phase = RELAY_CLOSING;
    if (relay->client.unsent_bytes == 0) {
        uint8_t payload[2];
        bytes_put_u16_be(payload, (uint16_t)code);
        frame_write(relay, WSLAY_CONNECTION_CLOSE, slice_of(payload, sizeof(payload)));
    }
    uv_close((uv_handle_t *)&relay->client.poll, on_poll_closed);
    relay->client.fd = -1;
    node_close(relay);
}

/* ---- to the node ---- */

static void node_dial(struct relay *relay)
{
    COLUMBA_ASSERT(relay->phase == RELAY_OPEN && relay->node.fd < 0);
    while (relay->next_address != NULL) {
        const struct addrinfo *address = relay->next_address;
        relay->next_address = address->ai_next;
        const int fd = socket(address->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
        if (fd < 0) {
            continue;
        }
        if ((connect(fd, address->ai_addr, address->ai_addrlen) == 0 || errno == EINPROGRESS) &&
            side_open(relay, &relay->node, relay->client.poll.loop, fd)) {
            relay_watch(relay);
            return;
        }
        close(fd);
    }
    relay->totals->node_failures++;
    relay_close(relay, WSLAY_CODE_INTERNAL_SERVER_ERROR);
}

static void on_resolved(uv_getaddrinfo_t *lookup, int status, struct addrinfo *addresses)
{
    struct relay *relay = container_of(lookup, struct relay, lookup);
    relay->next_address = status == 0 ? addresses : NULL;
    reference_drop(relay);
}

static void node_resolve(struct relay *relay)
{
    char *colon = strrchr(relay->address, ':');
    COLUMBA_ASSERT(colon != NULL);
    const int bracket = relay->address[0] == '[';
    colon[-bracket] = '\0';
    relay->phase = RELAY_OPEN;
    if (uv_getaddrinfo(relay->client.poll.loop, &relay->lookup, on_resolved,
                       relay->address + bracket, colon + 1,
                       &(struct addrinfo){.ai_socktype = SOCK_STREAM}) == 0) {
        relay->references++;
    } else {
        node_dial(relay);
    }
}

static void login_gather(struct relay *relay)
{
    const struct slice record = slice_of(relay->node.unsent, relay->node.unsent_bytes);
    if (!tunnel_record_is_partial(record)) {
        relay->phase = RELAY_CHECKING;
        relay->on_login(relay, record);
        side_drop(&relay->node);
    }
}

static void payload_take(struct relay *relay, struct slice payload)
{
    /* A node that admits plain connections would give this one every permission. */
    const bool is_plain = relay->phase == RELAY_ACCEPTED && (payload.data[0] & HANDSHAKE_BIT) == 0;
    if (is_plain || relay->phase == RELAY_CHECKING) {
        relay_close(relay, WSLAY_CODE_POLICY_VIOLATION);
    } else if (!side_append(&relay->node, payload)) {
        relay_close(relay, WSLAY_CODE_INTERNAL_SERVER_ERROR);
    } else if (relay->phase == RELAY_LOGIN) {
        login_gather(relay);
    } else if (relay->phase == RELAY_ACCEPTED) {
        node_resolve(relay);
    } else if (!side_flush(&relay->node)) {
        relay_close(relay, WSLAY_CODE_GOING_AWAY);
    }
}

static void client_bytes_take(struct relay *relay, uint8_t *bytes, size_t size)
{
    relay->heard_ms = uv_now(relay->client.poll.loop);
    relay->totals->received_bytes += size;
    const enum websocket_state state = websocket_frames_decode(&relay->frames, bytes, &size);
    if (size > 0) {
        payload_take(relay, slice_of(bytes, size));
    }
    if (state != WEBSOCKET_OPEN) {
        relay_close(relay, state == WEBSOCKET_CLOSED ? WSLAY_CODE_NORMAL_CLOSURE
                                                     : WSLAY_CODE_PROTOCOL_ERROR);
    }
}

/* ---- events ---- */

static void frame_send(struct relay *relay, enum wslay_opcode opcode, struct slice payload)
{
    if (relay->phase != RELAY_CLOSING && !frame_write(relay, opcode, payload)) {
        relay_close(relay, WSLAY_CODE_GOING_AWAY);
    }
    relay_watch(relay);
}

static void side_read(struct relay *relay, const struct relay_side *side)
{
    uint8_t bytes[CHUNK_BYTES];
    const ssize_t size = recv(side->fd, bytes, sizeof(bytes), 0);
    if (size > 0 && side == &relay->client) {
        client_bytes_take(relay, bytes, (size_t)size);
    } else if (size > 0) {
        frame_send(relay, WSLAY_BINARY_FRAME, slice_of(bytes, (size_t)size));
    } else if (size == 0 || !is_transient(errno)) {
        relay_close(relay, WSLAY_CODE_GOING_AWAY);
    }
}

static void on_ready(uv_poll_t *poll, int status, int events)
{
    struct relay *relay = poll->data;
    struct relay_side *side = container_of(poll, struct relay_side, poll);
    struct websocket_frames *frames = &relay->frames;
    if (status < 0 && side == &relay->node && !relay->is_connected) {
        node_close(relay);
        return;
    }
    relay->is_connected |= side == &relay->node;
    if (status < 0 || !side_flush(side)) {
        relay_close(relay, WSLAY_CODE_GOING_AWAY);
    } else if ((events & UV_READABLE) != 0 && may_read(relay, side)) {
        side_read(relay, side);
    }
    if (frames->owes_pong && relay->client.unsent_bytes == 0) {
        frames->owes_pong = false;
        frame_send(relay, WSLAY_PONG, slice_of(frames->ping, frames->ping_bytes));
    }
    relay_watch(relay);
}

bool relay_start(struct relay *relay, uv_loop_t *loop, int client_fd)
{
    relay->node.fd = -1;
    relay->heard_ms = uv_now(loop);
    if (!websocket_frames_init(&relay->frames, false) ||
        !side_open(relay, &relay->client, loop, client_fd)) {
        websocket_frames_clear(&relay->frames);
        return false;
    }
    relay_watch(relay);
    return true;
}

void relay_send(struct relay *relay, struct slice record)
{
    frame_send(relay, WSLAY_BINARY_FRAME, record);
}

void relay_accept(struct relay *relay, const char *address)
{
    if (relay->phase == RELAY_CLOSING) {
        return;
    }
    COLUMBA_ASSERT(relay->phase == RELAY_CHECKING);
    relay->phase = RELAY_ACCEPTED;
    relay->address = strdup(address);
    if (relay->address == NULL) {
        relay_close(relay, WSLAY_CODE_INTERNAL_SERVER_ERROR);
    }
}

void relay_ping(struct relay *relay)
{
    if (relay->client.unsent_bytes == 0) {
        frame_send(relay, WSLAY_PING, slice_of(NULL, 0));
    }
}
