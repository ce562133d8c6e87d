#include "client/runtime/socket.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "client/runtime/login.h"
#include "client/runtime/resolver.h"
#include "client/runtime/revocations.h"
#include "client/runtime/tracing.h"
#include "client/runtime/websocket.h"
#include "proto/request.h"
#include "proto/tunnel.h"

/* --- open and close -------------------------------------------------------------------------- */

static bool sockets_have_room(struct columba_client *client, uint32_t number)
{
    if (number < client->socket_count) {
        return true;
    }
    uint32_t count = number + 8;
    struct socket **sockets = realloc(client->sockets, count * sizeof(struct socket *));
    if (sockets == NULL) {
        return false;
    }
    for (uint32_t i = client->socket_count; i < count; i++) {
        sockets[i] = NULL;
    }
    client->sockets = sockets;
    client->socket_count = count;
    return true;
}

static struct socket *socket_at(const struct columba_client *client, uint32_t number)
{
    return number < client->socket_count ? client->sockets[number] : NULL;
}

static struct socket *socket_create(struct columba_client *client, uint32_t number,
                                    const char *host, uint16_t port)
{
    struct socket *socket = calloc(1, sizeof(*socket));
    if (socket == NULL || !sockets_have_room(client, number)) {
        free(socket);
        return NULL;
    }
    char called[CLIENT_HOST_MAX_BYTES + sizeof(":65535")];
    snprintf(called, sizeof(called), "%s:%u", host, port);
    *socket = (struct socket){.fd = -1,
                              .number = number,
                              .called = id_of_name(ID_HOST, slice_of_text(called)),
                              .is_connecting = true};
    list_init(&socket->dirty);
    list_init(&socket->connecting);
    COLUMBA_ASSERT(client->sockets[number] == NULL);
    client->sockets[number] = socket;
    return socket;
}

static bool descriptor_watch(struct columba_client *client, struct socket *socket, int fd)
{
    if (!poller_add(&client->poller, fd, POLLER_READ | POLLER_WRITE, socket)) {
        int failed = errno;
        tcp_close(&client->poller, fd);
        errno = failed;
        return false;
    }
    socket->fd = fd;
    socket->wants_write = true;
    return true;
}

/* Begins to connect to the next address that can be tried. False: there is none; errno says why the
 * last one could not. */
static bool address_try_next(struct columba_client *client, struct socket *socket)
{
    struct addresses *addresses = socket->addresses;
    COLUMBA_ASSERT(socket->fd < 0 && socket->is_connecting);
    list_remove(&socket->connecting);
    while (addresses->next < addresses->count) {
        int fd = tcp_open(&addresses->at[addresses->next++]);
        if (fd < 0 || !descriptor_watch(client, socket, fd)) {
            continue;
        }
        if (addresses->next < addresses->count) {
            socket->step_ms = library_now(client) + ADDRESS_STEP_MS;
            list_append(&client->connecting, &socket->connecting);
        }
        return true;
    }
    return false;
}

static void descriptor_give_up(struct columba_client *client, struct socket *socket)
{
    if (socket->fd >= 0) {
        /* A child of fork shares both. Its copy would keep a closed socket in the poller, and its
         * own closing must leave the poller alone. */
        if (library_is_own(client)) {
            poller_remove(&client->poller, socket->fd);
        }
        tcp_close(&client->poller, socket->fd);
        socket->fd = -1;
    }
}

static void socket_fail(struct columba_client *client, struct socket *socket,
                        enum columba_error error, const char *reason);

void socket_found(struct columba_client *client, uint32_t number, const struct addresses *addresses)
{
    struct socket *socket = socket_at(client, number);
    COLUMBA_ASSERT(socket != NULL && socket->addresses == NULL);
    socket->addresses = malloc(sizeof(*socket->addresses));
    if (socket->addresses == NULL) {
        socket_fail(client, socket, ERR_NO_MEMORY, error_text(ERR_NO_MEMORY));
        return;
    }
    *socket->addresses = *addresses;
    if (!address_try_next(client, socket)) {
        socket_fail(client, socket, ERR_NO_NODE, strerror(errno));
    }
}

void socket_not_found(struct columba_client *client, uint32_t number, const char *why)
{
    struct socket *socket = socket_at(client, number);
    COLUMBA_ASSERT(socket != NULL);
    library_log(client, COLUMBA_LOG_WARNING, why);
    socket_fail(client, socket, ERR_NO_NODE, why);
}

static bool socket_is_open(const struct socket *socket)
{
    return socket->fd >= 0 || socket->websocket != NULL;
}

/* Why sending or receiving has just failed. */
static const char *socket_problem(const struct socket *socket, const char *otherwise)
{
    const char *problem = socket->websocket != NULL ? websocket_problem(socket->websocket) : NULL;
    return problem != NULL ? problem : otherwise;
}

static void tunnel_open(struct columba_client *client, struct socket *socket)
{
    const uint32_t wait_ms = login_wait_ms(client->login);
    if (wait_ms > 0) {
        socket_close(client, socket->number);
        client_rejected(client->core, socket->number, ERR_NO_NODE, "waiting for a JWT", wait_ms);
        return;
    }
    const struct login_options *options = &client->login->options;
    const struct websocket_target target = {
        .url = options->url, .ca_file = options->ca_file[0] != '\0' ? options->ca_file : NULL};
    struct columba_error_info error;
    socket->websocket = websocket_open(client, &target, socket, &error);
    if (socket->websocket == NULL) {
        socket_fail(client, socket, ERR_NO_NODE, error.text);
    }
}

void socket_open(struct columba_client *client, uint32_t number, struct slice host, uint16_t port)
{
    char name[CLIENT_HOST_MAX_BYTES + 1];
    struct addresses literal = {.count = 1};
    COLUMBA_ASSERT(host.size < sizeof(name));
    memcpy(name, host.data, host.size);
    name[host.size] = '\0';
    if (socket_create(client, number, name, port) == NULL) {
        client_closed(client->core, number, ERR_NO_MEMORY, error_text(ERR_NO_MEMORY));
    } else if (client->login != NULL) {
        tunnel_open(client, client->sockets[number]);
    } else if (tcp_address_parse(name, port, &literal.at[0])) {
        socket_found(client, number, &literal);
    } else {
        resolver_ask(client, number, name, port);
    }
}

void sockets_tick(struct columba_client *client, uint64_t now_ms)
{
    list_for_each_safe(link, &client->connecting)
    {
        struct socket *socket = container_of(link, struct socket, connecting);
        if (now_ms < socket->step_ms) {
            continue;
        }
        descriptor_give_up(client, socket);
        if (!address_try_next(client, socket)) {
            socket_fail(client, socket, ERR_NO_NODE, strerror(errno));
        }
    }
}

uint64_t sockets_due_ms(const struct columba_client *client)
{
    uint64_t due_ms = UINT64_MAX;
    for (const struct list *link = client->connecting.next; link != &client->connecting;
         link = link->next) {
        const struct socket *socket =
            (const struct socket *)((const char *)link - offsetof(struct socket, connecting));
        due_ms = socket->step_ms < due_ms ? socket->step_ms : due_ms;
    }
    return due_ms;
}

static void socket_free(struct socket *socket)
{
    free(socket->addresses);
    socket_channel_end(socket);
    free(socket->in.data);
    free(socket->out.data);
    free(socket->sealed_in.data);
    free(socket->sealed_out.data);
    free(socket);
}

void socket_close(struct columba_client *client, uint32_t number)
{
    struct socket *socket = socket_at(client, number);
    if (socket == NULL) {
        return;
    }
    client->sockets[number] = NULL;
    resolver_forget(client, number);
    if (socket->websocket != NULL) {
        websocket_close(socket->websocket);
        socket->websocket = NULL;
    }
    descriptor_give_up(client, socket);
    list_remove(&socket->connecting);
    list_remove(&socket->dirty);
    list_append(&client->dead, &socket->dirty);
}

void sockets_bury(struct columba_client *client)
{
    while (!list_is_empty(&client->dead)) {
        struct list *link = client->dead.next;
        list_remove(link);
        socket_free(container_of(link, struct socket, dirty));
    }
}

void sockets_destroy(struct columba_client *client)
{
    for (uint32_t i = 0; i < client->socket_count; i++) {
        socket_close(client, i);
    }
    sockets_bury(client);
    free(client->sockets);
    memo_wipe(&client->memo);
    free(client->memo.rows);
}

static void socket_fail(struct columba_client *client, struct socket *socket,
                        enum columba_error error, const char *reason)
{
    uint32_t number = socket->number;
    client_closed(client->core, number, error, reason);
    socket_close(client, number); /* which may free the reason */
    library_effects(client);
}

/* --- out ------------------------------------------------------------------------------------- */

void socket_send(struct columba_client *client, uint32_t number, uint64_t request_id,
                 const struct message *message, const struct delegation *delegation)
{
    struct socket *socket = socket_at(client, number);
    struct codec_encoding encoding;
    /* What cannot be written for want of memory is as if it were lost on the way: the core's
     * timeouts see to it. */
    if (socket == NULL || codec_prepare(message, &encoding) != COLUMBA_OK) {
        return;
    }
    size_t size =
        FRAME_HEADER_BYTES + encoding.payload_bytes + (delegation == NULL ? 0 : DELEGATION_BYTES);
    const bool is_traced =
        tracing_is_on(client) && request_kind_of(message->type) != NULL &&
        size + FRAME_TRACE_MARK_BYTES <= FRAME_HEADER_BYTES + FRAME_PAYLOAD_MAX_BYTES;
    size += is_traced ? FRAME_TRACE_MARK_BYTES : 0;
    if (!socket_buffer_reserve(&socket->out, size)) {
        return;
    }
    codec_encode(&encoding, request_id, client_clock(client->core),
                 socket->out.data + socket->out.end);
    if (is_traced) {
        frame_trace_mark_add(socket->out.data + socket->out.end);
    }
    if (delegation != NULL) {
        delegation_wrap(socket->out.data + socket->out.end, delegation);
    }
    socket->out.end += size;
    if (list_is_empty(&socket->dirty)) {
        list_append(&client->dirty, &socket->dirty);
    }
}

static void socket_watch(struct columba_client *client, struct socket *socket, bool wants_write)
{
    if (socket->wants_write == wants_write || socket->websocket != NULL) {
        return;
    }
    poller_change(&client->poller, socket->fd, POLLER_READ | (wants_write ? POLLER_WRITE : 0u),
                  socket);
    socket->wants_write = wants_write;
}

static void socket_flush(struct columba_client *client, struct socket *socket)
{
    struct socket_buffer *out = socket->channel == NULL ? &socket->out : &socket->sealed_out;
    if (socket->is_connecting) {
        return;
    }
    if (socket->channel != NULL && !socket_channel_seal(socket)) {
        socket_fail(client, socket, ERR_NO_MEMORY, error_text(ERR_NO_MEMORY));
        return;
    }
    while (out->begin < out->end) {
        ssize_t sent =
            socket->websocket != NULL
                ? websocket_send(socket->websocket, out->data + out->begin, out->end - out->begin)
                : tcp_send(socket->fd, out->data + out->begin, out->end - out->begin);
        if (sent >= 0) {
            socket_buffer_take(out, (size_t)sent);
        } else if (errno == EAGAIN || errno == EWOULDBLOCK) {
            break;
        } else if (errno != EINTR) {
            socket_fail(client, socket, ERR_DISCONNECTED, socket_problem(socket, strerror(errno)));
            return;
        }
    }
    socket_watch(client, socket, out->begin < out->end);
}

void sockets_flush(struct columba_client *client)
{
    while (!list_is_empty(&client->dirty)) {
        struct list *link = client->dirty.next;
        list_remove(link);
        socket_flush(client, container_of(link, struct socket, dirty));
    }
}

/* --- in -------------------------------------------------------------------------------------- */

static bool frame_refuse(struct columba_client *client, struct socket *socket,
                         enum columba_error error)
{
    const char *reason =
        "it sent bytes that are not a Columba frame; is something else listening on this port?";
    if (error == ERR_PROTOCOL_VERSION) {
        reason = "it uses another frame format; use a client of its version";
    } else if (error == ERR_TOO_LARGE) {
        reason = "it sent a frame over the limit";
    } else if (error == ERR_NOT_SUPPORTED) {
        reason = "it sent a message of an unknown type";
    } else if (error == ERR_NO_MEMORY) {
        reason = "its frame needs too much memory";
    }
    socket_fail(client, socket, error, reason);
    return false;
}

static bool is_revoked(const struct columba_client *client, const struct socket *socket)
{
    return socket != NULL && socket->channel != NULL &&
           revocations_include(client->revoked, &socket->channel->other);
}

/* Ends every connection to a node that this WELCOME names as revoked. False: the socket is gone. */
static bool revocations_take(struct columba_client *client, struct socket *socket,
                             struct slice revoked_nodes)
{
    const uint32_t number = socket->number;
    if (!revocations_add(&client->revoked, revoked_nodes)) {
        return frame_refuse(client, socket, ERR_NO_MEMORY);
    }
    for (uint32_t i = 0; i < client->socket_count; i++) {
        if (is_revoked(client, client->sockets[i])) {
            socket_fail(client, client->sockets[i], ERR_NO_NODE, REVOCATIONS_REFUSAL);
        }
    }
    return client->sockets[number] == socket;
}

/* False: the socket is gone. */
static bool frame_received(struct columba_client *client, struct socket *socket,
                           const struct frame *frame, const uint8_t *bytes)
{
    struct slice payload = slice_of(bytes + FRAME_HEADER_BYTES, frame->payload_bytes);
    struct message message;
    uint32_t number = socket->number;
    if (!frame_is_intact(bytes, payload)) {
        return frame_refuse(client, socket, ERR_MALFORMED);
    }
    arena_reset(&client->decoding);
    enum columba_error error = codec_decode(frame->type, payload, &client->decoding, &message);
    if (error != COLUMBA_OK) {
        return frame_refuse(client, socket, error);
    }
    if (message.type == MESSAGE_TRACE) {
        tracing_received(client, frame->request_id, &message.trace);
        return true;
    }
    if (message.type == MESSAGE_WELCOME && message.welcome.revoked_nodes.size > 0 &&
        !revocations_take(client, socket, message.welcome.revoked_nodes)) {
        return false;
    }
    const bool was_offline = client->is_single_address && !client_is_connected(client->core);
    client_received(client->core, number, frame->request_id, frame->clock, &message);
    if (was_offline && client_is_connected(client->core)) {
        alarms_retry(client);
    }
    library_effects(client);
    return client->sockets[number] == socket;
}

/* False: the socket is gone. */
static bool frames_take(struct columba_client *client, struct socket *socket)
{
    struct socket_buffer *in = &socket->in;
    while (in->end - in->begin >= FRAME_HEADER_BYTES) {
        const uint8_t *bytes = in->data + in->begin;
        struct frame frame;
        enum columba_error error = frame_header_decode(bytes, &frame);
        if (error != COLUMBA_OK) {
            return frame_refuse(client, socket, error);
        }
        size_t size = FRAME_HEADER_BYTES + frame.payload_bytes;
        if (in->end - in->begin < size) {
            return true;
        }
        if (!frame_received(client, socket, &frame, bytes)) {
            return false;
        }
        socket_buffer_take(in, size);
    }
    return true;
}

/* What has come sealed. False: the socket is gone. */
static bool records_take(struct columba_client *client, struct socket *socket)
{
    const char *problem;
    bool was_open = socket->channel->is_open;
    enum columba_error error = socket_channel_open(socket, &problem);
    if (error != COLUMBA_OK) {
        socket_fail(client, socket, error, problem);
        return false;
    }
    if (!was_open && is_revoked(client, socket)) {
        socket_fail(client, socket, ERR_NO_NODE, REVOCATIONS_REFUSAL);
        return false;
    }
    if (socket->channel->is_open && !was_open) {
        uint32_t number = socket->number;
        client->connections_made++;
        socket_flush(client, socket);
        if (client->sockets[number] != socket) {
            return false;
        }
    }
    return frames_take(client, socket);
}

static bool socket_greet(struct columba_client *client, struct socket *socket);

static void reply_take(struct columba_client *client, struct socket *socket)
{
    const struct slice record = slice_of(socket->in.data, socket->in.end);
    struct columba_error_info error;
    if (tunnel_record_is_partial(record)) {
        return;
    }
    if (socket_buffer_size(&socket->out) > 0) {
        socket_fail(client, socket, ERR_NO_NODE, "the server replied before it had the login");
    } else if (login_replied(client->login, record, &error)) {
        socket->is_logging_in = false;
        socket_buffer_take(&socket->in, record.size);
        socket_greet(client, socket);
    } else if (error.retryable) {
        socket_fail(client, socket, ERR_NO_NODE, error.text);
    } else {
        socket_close(client, socket->number);
        client_rejected(client->core, socket->number, (enum columba_error)error.code, error.text,
                        error.retry_after_ms);
        library_effects(client);
    }
}

static void socket_read(struct columba_client *client, struct socket *socket)
{
    struct socket_buffer *in = socket->channel == NULL ? &socket->in : &socket->sealed_in;
    for (unsigned round = 0; round < SOCKET_READS_MAX; round++) {
        if (!socket_buffer_reserve(in, SOCKET_CHUNK_BYTES / 2)) {
            socket_fail(client, socket, ERR_NO_MEMORY, error_text(ERR_NO_MEMORY));
            return;
        }
        size_t room = in->capacity - in->end;
        ssize_t got = socket->websocket != NULL
                          ? websocket_receive(socket->websocket, in->data + in->end, room)
                          : tcp_receive(socket->fd, in->data + in->end, room);
        if (got < 0 && (errno == EAGAIN || errno == EWOULDBLOCK || errno == EINTR)) {
            return;
        }
        if (got <= 0) {
            socket_fail(client, socket, ERR_DISCONNECTED,
                        socket_problem(socket, got == 0 ? "the node closed the connection"
                                                        : strerror(errno)));
            return;
        }
        in->end += (size_t)got;
        if (socket->is_logging_in) {
            reply_take(client, socket);
            return;
        }
        client_heard(client->core, socket->number);
        bool goes_on =
            socket->channel == NULL ? frames_take(client, socket) : records_take(client, socket);
        if (!goes_on || (size_t)got < room) {
            return;
        }
    }
}

/* The channel is there before the core says anything, so that nothing can leave unsealed. False:
 * the socket is gone. */
static bool socket_greet(struct columba_client *client, struct socket *socket)
{
    if (client->identity != NULL && !socket_channel_make(client, socket)) {
        socket_fail(client, socket, ERR_NO_MEMORY, error_text(ERR_NO_MEMORY));
        return false;
    }
    client_connected(client->core, socket->number);
    library_effects(client);
    if (!socket_is_open(socket)) {
        return false;
    }
    if (socket->channel == NULL) {
        client->connections_made++;
        return true;
    }
    socket_channel_begin(client, socket);
    list_remove(&socket->dirty);
    list_append(&client->dirty, &socket->dirty);
    return true;
}

/* False: it could not be connected; it tries another address, or is gone. */
static bool socket_connected(struct columba_client *client, struct socket *socket)
{
    int failed = tcp_connect_error(socket->fd);
    if (failed != 0) {
        descriptor_give_up(client, socket);
        errno = failed;
        if (!address_try_next(client, socket)) {
            socket_fail(client, socket, ERR_NO_NODE, strerror(errno));
        }
        return false;
    }
    socket->is_connecting = false;
    list_remove(&socket->connecting);
    free(socket->addresses);
    socket->addresses = NULL;
    socket_watch(client, socket, false);
    return socket_greet(client, socket);
}

static void tunnel_connected(struct columba_client *client, struct socket *socket)
{
    const char *problem = websocket_problem(socket->websocket);
    if (problem != NULL) {
        socket_fail(client, socket, ERR_NO_NODE, problem);
    } else if (!socket_buffer_reserve(&socket->out, TUNNEL_RECORD_MAX_BYTES)) {
        socket_fail(client, socket, ERR_NO_MEMORY, error_text(ERR_NO_MEMORY));
    } else {
        socket->is_connecting = false;
        socket->is_logging_in = true;
        socket->out.end = login_record(client->login, socket->out.data);
        socket_flush(client, socket);
    }
}

void socket_ready(struct columba_client *client, struct socket *socket, uint32_t events)
{
    if (!socket_is_open(socket)) {
        return; /* closed earlier in this turn */
    }
    if (socket->is_connecting && socket->websocket != NULL) {
        tunnel_connected(client, socket);
    } else if (socket->is_connecting) {
        if (!socket_connected(client, socket)) {
            return;
        }
    } else if ((events & POLLER_WRITE) != 0) {
        list_remove(&socket->dirty);
        socket_flush(client, socket);
    }
    if (socket_is_open(socket) && (events & POLLER_READ) != 0) {
        socket_read(client, socket);
    }
}
