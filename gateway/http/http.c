#include "gateway/http/http.h"

#include <gnutls/gnutls.h>
#include <microhttpd.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/assert.h"
#include "gateway/http/http_head.h"

/* All request and response bodies together; beyond it new requests are rejected. */
#define BUFFERED_MAX_BYTES ((size_t)256 * 1024 * 1024)
#define SMALL_BODY_BYTES 2048u
/* Above the 60 s of common load balancers, so that they close first. Also bounds a slow reader. */
#define IDLE_TIMEOUT_MS 75000u
#define NO_DEADLINE UINT64_MAX
/* Covers the steps of a request that no callback reports. */
#define RUNS_AFTER_PROGRESS 4U
#define PAUSE_MS 10U
#define ABANDONED_AFTER_MS 1000U
/* A run sends at most one. */
#define TLS_RECORD_BYTES 16384U
#define STREAM_BLOCK_BYTES 65536U

enum phase { PHASE_IDLE, PHASE_HEADERS, PHASE_BODY, PHASE_HANDLING, PHASE_RESPONDING };

/* How far libmicrohttpd has come with a body whose request was handled before it. */
enum stream_stage {
    STREAM_NONE,
    STREAM_HEAD, /* it repeats the call for the headers until one leaves the connection running */
    STREAM_BODY,
    STREAM_ENDED,
};

struct connection {
    struct http_request request;
    struct http_server *server;
    struct MHD_Connection *handle;
    struct tls *tls;
    struct http_head head;
    struct list link;
    enum phase phase;
    bool is_suspended;
    bool is_aborted;
    enum stream_stage stage;
    bool wants_part;
    bool is_discarding;  /* the rest of the body, after an early response */
    size_t recent_bytes; /* of a streamed body, since its deadline was set */
    uint64_t deadline_ms;
    uint8_t *body;
    size_t buffered_bytes; /* of the request's body, later of the response's */
    struct MHD_Response *response;
    unsigned status;
    struct MHD_UpgradeResponseHandle *upgrade;
};

static struct connection *connection_of(struct MHD_Connection *handle)
{
    return MHD_get_connection_info(handle, MHD_CONNECTION_INFO_SOCKET_CONTEXT)->socket_context;
}

/* NULL: plain HTTP. */
static gnutls_session_t session_of(struct MHD_Connection *handle)
{
    const union MHD_ConnectionInfo *info =
        MHD_get_connection_info(handle, MHD_CONNECTION_INFO_GNUTLS_SESSION);
    return info == NULL ? NULL : info->tls_session;
}

static int socket_of(struct MHD_Connection *handle)
{
    return MHD_get_connection_info(handle, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd;
}

static void progress_note(struct http_server *server, size_t bytes_to_send)
{
    const size_t runs = RUNS_AFTER_PROGRESS + bytes_to_send / TLS_RECORD_BYTES;
    if (server->runs_left < runs) {
        server->runs_left = runs;
    }
}

/* libmicrohttpd cannot respond in the middle of a request or with a full buffer, so the response
 * goes to the socket. It is short, and nothing else is being sent. */
static void response_write(struct MHD_Connection *handle, const struct http_response *response)
{
    char *text = NULL;
    size_t bytes = 0;
    FILE *out = open_memstream(&text, &bytes);
    if (out == NULL) {
        return;
    }
    (void)fprintf(out, "HTTP/1.1 %u %s\r\nConnection: close\r\n", response->status,
                  MHD_get_reason_phrase_for(response->status));
    for (unsigned i = 0; i < response->header_count; i++) {
        (void)fprintf(out, "%s: %s\r\n", response->headers[i].name, response->headers[i].value);
    }
    (void)fprintf(out, "Content-Length: %zu\r\n\r\n%.*s", response->body_bytes,
                  (int)response->body_bytes, response->body != NULL ? response->body : "");
    const bool is_printed = fclose(out) == 0 && text != NULL;
    if (is_printed && session_of(handle) != NULL) {
        gnutls_record_send(session_of(handle), text, bytes);
    } else if (is_printed) {
        send(socket_of(handle), text, bytes, MSG_NOSIGNAL | MSG_DONTWAIT);
    }
    free(text);
}

/* The caller closes the connection. */
static void error_write(struct MHD_Connection *handle, const struct status *status)
{
    char body[sizeof(status->text) + 64];
    snprintf(body, sizeof(body), "{\"code\":\"%s\",\"message\":\"%s\"}\n",
             status_code_name(status->code), status->text);
    struct http_response response = {
        .status = status->http, .body = body, .body_bytes = strlen(body)};
    http_header_add(&response, "Content-Type", "application/json");
    response_write(handle, &response);
}

static void phase_enter(struct connection *connection, enum phase phase, uint64_t timeout_ms)
{
    progress_note(connection->server, 0);
    connection->phase = phase;
    connection->deadline_ms = timeout_ms == NO_DEADLINE
                                  ? NO_DEADLINE
                                  : uv_now(connection->server->poll.loop) + timeout_ms;
}

static void buffered_set(struct connection *connection, size_t bytes)
{
    connection->server->buffered_bytes -= connection->buffered_bytes;
    connection->server->buffered_bytes += bytes;
    connection->buffered_bytes = bytes;
}

static void on_idle(uv_idle_t *idle);

static void connection_suspend(struct connection *connection)
{
    if (!connection->is_suspended) {
        connection->is_suspended = true;
        connection->deadline_ms = NO_DEADLINE;
        MHD_suspend_connection(connection->handle);
    }
}

static void connection_resume(struct connection *connection)
{
    if (connection->is_suspended) {
        connection->is_suspended = false;
        MHD_resume_connection(connection->handle);
        uv_idle_start(&connection->server->idle, on_idle);
    }
}

static void request_clear(struct connection *connection)
{
    if (connection->request.stream != NULL) {
        connection->request.stream->on_closed(connection->request.stream);
    }
    connection->stage = STREAM_NONE;
    connection->wants_part = false;
    connection->is_discarding = false;
    connection->server->request_count -= connection->phase >= PHASE_HANDLING;
    if (connection->response != NULL) {
        MHD_destroy_response(connection->response);
    }
    free(connection->body);
    http_head_clear(&connection->head);
    buffered_set(connection, 0);
    connection->response = NULL;
    connection->body = NULL;
    connection->request = (struct http_request){0};
    phase_enter(connection, PHASE_IDLE, IDLE_TIMEOUT_MS);
}

static void on_connection(void *context, struct MHD_Connection *handle, void **slot,
                          enum MHD_ConnectionNotificationCode code)
{
    struct http_server *server = context;
    if (code == MHD_CONNECTION_NOTIFY_STARTED) {
        *slot = malloc(sizeof(struct connection));
    }
    struct connection *connection = *slot;
    if (connection == NULL) {
        return;
    }
    if (code == MHD_CONNECTION_NOTIFY_STARTED) {
        *connection = (struct connection){.server = server, .handle = handle};
        if (server->config.tls != NULL) {
            connection->tls = tls_attach(server->config.tls, session_of(handle));
        }
        phase_enter(connection, PHASE_IDLE, server->config.read_timeout_ms);
        list_append(&server->connections, &connection->link);
        server->connection_count++;
    } else {
        request_clear(connection);
        list_remove(&connection->link);
        server->connection_count--;
        tls_release(connection->tls);
        free(connection);
    }
}

/* The kernel also receives while this process is stalled. It knows only the time of the latest
 * bytes, so this is asked before the rest of a request can arrive. */
static uint64_t arrival_ns(struct MHD_Connection *handle)
{
    struct tcp_info info = {0};
    socklen_t size = sizeof(info);
    (void)getsockopt(socket_of(handle), IPPROTO_TCP, TCP_INFO, &info, &size);
    return uv_hrtime() - info.tcpi_last_data_recv * UINT64_C(1000000);
}

/* The result is the `slot` of the request's other callbacks. */
static void *on_request_line(void *context, const char *uri, struct MHD_Connection *handle)
{
    const struct http_server *server = context;
    struct connection *connection = connection_of(handle);
    (void)uri;
    if (connection != NULL) {
        connection->request.arrived_ns = arrival_ns(handle);
        phase_enter(connection, PHASE_HEADERS, server->config.read_timeout_ms);
    }
    return connection;
}

/* Paths stay encoded, so that no other spelling gets past a proxy's rule for one. */
static size_t on_unescape(void *context, struct MHD_Connection *handle, char *text)
{
    (void)context;
    (void)handle;
    return strlen(text);
}

static void on_completed(void *context, struct MHD_Connection *handle, void **slot,
                         enum MHD_RequestTerminationCode code)
{
    (void)context;
    (void)handle;
    (void)code;
    if (*slot != NULL) {
        request_clear(*slot);
    }
}

static enum http_body body_append(struct connection *connection, struct slice part)
{
    struct http_server *server = connection->server;
    const size_t before = connection->buffered_bytes;
    const size_t after = before + part.size;
    if (after > HTTP_BODY_MAX_BYTES) {
        return HTTP_BODY_TOO_LARGE;
    }
    const bool becomes_large = before <= SMALL_BODY_BYTES && after > SMALL_BODY_BYTES;
    if (server->buffered_bytes > BUFFERED_MAX_BYTES ||
        (becomes_large && !server->may_upload(server, &connection->request))) {
        return HTTP_BODY_DROPPED;
    }
    uint8_t *body = realloc(connection->body, after);
    if (body == NULL) {
        return HTTP_BODY_DROPPED;
    }
    memcpy(body + before, part.data, part.size);
    connection->body = body;
    connection->request.body = slice_of(body, after);
    buffered_set(connection, after);
    return HTTP_BODY_COMPLETE;
}

static void request_handle(struct connection *connection)
{
    phase_enter(connection, PHASE_HANDLING, NO_DEADLINE);
    connection->server->request_count++;
    connection->server->handle(connection->server, &connection->request);
    free(connection->body);
    connection->body = NULL;
    if (connection->phase == PHASE_HANDLING && !connection->wants_part) {
        connection_suspend(connection);
    }
}

static void headers_handle(struct connection *connection)
{
    struct http_request *request = &connection->request;
    const char *length = http_header(request, "Content-Length");
    const unsigned long long bytes = length == NULL ? 0 : strtoull(length, NULL, 10);
    connection->phase = PHASE_BODY;
    if (connection->server->streams_body(request)) {
        connection->stage = STREAM_HEAD;
        request_handle(connection);
        return;
    }
    if (bytes > HTTP_BODY_MAX_BYTES) {
        request->body_state = HTTP_BODY_TOO_LARGE;
    } else if (connection->server->buffered_bytes > BUFFERED_MAX_BYTES) {
        request->body_state = HTTP_BODY_DROPPED;
    }
    /* An early response closes the connection, so a moderately oversized body is read first. */
    if (bytes > 16 * HTTP_BODY_MAX_BYTES) {
        connection->stage = STREAM_HEAD;
        request_handle(connection);
    }
}

/* False: the part stays with libmicrohttpd, which hands over the chunks that it has read even
 * after the connection was suspended. */
static bool stream_receive(struct connection *connection, struct slice part)
{
    if (!connection->wants_part && !connection->is_discarding) {
        return false;
    }
    if (part.size == 0) {
        connection->stage = STREAM_ENDED;
    }
    if (connection->is_discarding) {
        return true;
    }
    connection->wants_part = false;
    connection->recent_bytes += part.size;
    connection->request.stream->on_received(connection->request.stream, part);
    if (connection->phase == PHASE_HANDLING && !connection->wants_part) {
        connection_suspend(connection);
    }
    return true;
}

static ssize_t stream_send(void *context, uint64_t position, char *out, size_t max_bytes)
{
    struct connection *connection = context;
    struct http_stream *stream = connection->request.stream;
    (void)position;
    if (connection->is_aborted) {
        return MHD_CONTENT_READER_END_WITH_ERROR;
    }
    const size_t bytes = stream->bytes < max_bytes ? stream->bytes : max_bytes;
    if (bytes == 0) {
        connection_suspend(connection);
        return 0;
    }
    memcpy(out, stream->data, bytes);
    progress_note(connection->server, bytes);
    stream->data += bytes;
    stream->bytes -= bytes;
    if (stream->bytes == 0) {
        stream->on_moved(stream);
    }
    return (ssize_t)bytes;
}

/* Closing a connection with unread input resets it, and a client that reads only after it has sent
 * everything, as browsers do, would lose the response. */
static bool must_discard(const struct connection *connection, unsigned status)
{
    const struct http_request *request = &connection->request;
    if (connection->stage != STREAM_HEAD) {
        return connection->stage == STREAM_BODY;
    }
    const char *length = http_header(request, "Content-Length");
    const bool has_body = length != NULL ? strtoull(length, NULL, 10) > 0
                                         : http_header(request, "Transfer-Encoding") != NULL;
    return status >= MHD_HTTP_BAD_REQUEST && has_body && http_header(request, "Expect") == NULL;
}

/* Called for the headers, for each part of the body, at the body's end, and after a resume. */
static enum MHD_Result on_request(void *context, struct MHD_Connection *handle, const char *path,
                                  const char *method, const char *version, const char *part,
                                  size_t *part_bytes, void **slot)
{
    struct connection *connection = *slot;
    (void)context;
    (void)version;
    if (connection == NULL || connection->is_aborted) {
        return MHD_NO;
    }
    progress_note(connection->server, 0);
    if (connection->phase == PHASE_HEADERS) {
        struct status status;
        if (!http_head_read(&connection->head, handle, &status)) {
            error_write(handle, &status);
            return MHD_NO;
        }
        connection->request = (struct http_request){.method = method,
                                                    .path = http_target_path(path),
                                                    .arrived_ns = connection->request.arrived_ns};
        headers_handle(connection);
    } else if (connection->stage == STREAM_BODY) {
        if (stream_receive(connection, slice_of(part, *part_bytes))) {
            *part_bytes = 0;
        }
    } else if (*part_bytes > 0) {
        if (connection->request.body_state == HTTP_BODY_COMPLETE) {
            connection->request.body_state = body_append(connection, slice_of(part, *part_bytes));
        }
        *part_bytes = 0;
    } else if (connection->phase == PHASE_BODY) {
        request_handle(connection);
    }
    if (connection->stage == STREAM_HEAD && !connection->is_suspended) {
        connection->stage = STREAM_BODY;
    }
    if (connection->is_discarding) {
        return connection->stage == STREAM_ENDED ? MHD_NO : MHD_YES;
    }
    if (connection->phase != PHASE_RESPONDING) {
        return MHD_YES;
    }
    return connection->response == NULL
               ? MHD_NO
               : MHD_queue_response(handle, connection->status, connection->response);
}

static void on_pause_over(uv_timer_t *timer);

/* libmicrohttpd does one step per connection and run, and a timeout of 0 asks for another. It also
 * asks for as long as a TLS handshake waits for its client, so runs without progress lead to a
 * pause. Any socket event ends the pause. */
static void on_idle(uv_idle_t *idle)
{
    struct http_server *server = container_of(idle, struct http_server, idle);
    MHD_UNSIGNED_LONG_LONG timeout_ms = 0;
    uv_idle_stop(idle);
    uv_timer_stop(&server->pause);
    MHD_run(server->daemon);
    if (MHD_get_timeout(server->daemon, &timeout_ms) != MHD_YES || timeout_ms > 0) {
        return;
    }
    if (server->runs_left > 0) {
        server->runs_left--;
    }
    if (server->runs_left > 0 || server->config.tls == NULL) {
        uv_idle_start(idle, on_idle);
    } else {
        uv_timer_start(&server->pause, on_pause_over, PAUSE_MS, 0);
    }
}

static void server_wake(struct http_server *server)
{
    progress_note(server, 0);
    on_idle(&server->idle);
}

static void on_pause_over(uv_timer_t *timer)
{
    server_wake(container_of(timer, struct http_server, pause));
}

static void on_readable(uv_poll_t *poll, int status, int events)
{
    (void)status;
    (void)events;
    server_wake(container_of(poll, struct http_server, poll));
}

const char *http_header(const struct http_request *request, const char *name)
{
    const struct connection *connection = container_of(request, struct connection, request);
    return http_head_value(&connection->head, connection->handle, name);
}

bool http_unescape(struct slice text, char *out, size_t size)
{
    char copy[HTTP_HEAD_MAX_BYTES];
    if (text.size >= sizeof(copy)) {
        return false;
    }
    memcpy(copy, text.data, text.size);
    copy[text.size] = '\0';
    const size_t bytes = MHD_http_unescape(copy);
    if (bytes >= size || bytes != strlen(copy)) {
        return false;
    }
    memcpy(out, copy, bytes + 1);
    return true;
}

bool http_query(const struct http_request *request, const char *name, char *out, size_t size)
{
    const struct connection *connection = container_of(request, struct connection, request);
    const char *text = MHD_lookup_connection_value(connection->handle, MHD_GET_ARGUMENT_KIND, name);
    return http_unescape(slice_of_text(text != NULL ? text : ""), out, size);
}

struct empty_search {
    const char *except;
    const char *found;
};

static enum MHD_Result on_parameter(void *context, enum MHD_ValueKind kind, const char *name,
                                    const char *value)
{
    struct empty_search *search = context;
    (void)kind;
    if ((value == NULL || *value == '\0') && *name != '\0' && strcmp(name, search->except) != 0) {
        search->found = name;
    }
    return MHD_YES;
}

const char *http_query_find_empty(const struct http_request *request, const char *except)
{
    const struct connection *connection = container_of(request, struct connection, request);
    struct empty_search search = {.except = except};
    MHD_get_connection_values(connection->handle, MHD_GET_ARGUMENT_KIND, on_parameter, &search);
    return search.found;
}

/* A client gets more time for each block, so that a trickle cannot hold the connection. */
void http_stream_receive(struct http_request *request)
{
    struct connection *connection = container_of(request, struct connection, request);
    COLUMBA_ASSERT(connection->stage == STREAM_HEAD || connection->stage == STREAM_BODY);
    COLUMBA_ASSERT(connection->phase == PHASE_HANDLING && !connection->wants_part);
    connection->wants_part = true;
    if (connection->deadline_ms == NO_DEADLINE || connection->recent_bytes >= STREAM_BLOCK_BYTES) {
        connection->recent_bytes = 0;
        phase_enter(connection, PHASE_HANDLING, IDLE_TIMEOUT_MS);
    }
    connection_resume(connection);
}

void http_stream_continue(struct http_request *request, void *data, size_t bytes)
{
    struct connection *connection = container_of(request, struct connection, request);
    COLUMBA_ASSERT(request->stream->bytes == 0 && bytes > 0);
    request->stream->data = data;
    request->stream->bytes = bytes;
    phase_enter(connection, connection->phase, IDLE_TIMEOUT_MS);
    connection_resume(connection);
}

void http_stream_abort(struct http_request *request)
{
    struct connection *connection = container_of(request, struct connection, request);
    connection->is_aborted = true;
    shutdown(socket_of(connection->handle), SHUT_RDWR);
    connection_resume(connection);
}

/* Unlike a read, this also sees an end of input that lies behind unread bytes, such as TLS's. Some
 * clients end their input after each request and still wait, so only an old request counts. */
bool http_is_abandoned(const struct http_request *request)
{
    const struct connection *connection = container_of(request, struct connection, request);
    struct pollfd watched = {.fd = socket_of(connection->handle), .events = POLLRDHUP};
    struct tcp_info info;
    socklen_t size = sizeof(info);
    if (poll(&watched, 1, 0) <= 0 ||
        getsockopt(watched.fd, IPPROTO_TCP, TCP_INFO, &info, &size) != 0) {
        return false;
    }
    return info.tcpi_state == TCP_CLOSE || info.tcpi_last_data_recv >= ABANDONED_AFTER_MS;
}

void http_header_add(struct http_response *response, const char *name, const char *value)
{
    COLUMBA_ASSERT(response->header_count < HTTP_HEADERS_MAX);
    response->headers[response->header_count].name = name;
    response->headers[response->header_count++].value = value;
}

void http_upgrade_end(struct http_request *request)
{
    struct connection *connection = container_of(request, struct connection, request);
    COLUMBA_ASSERT(connection->upgrade != NULL);
    MHD_upgrade_action(connection->upgrade, MHD_UPGRADE_ACTION_CLOSE);
    uv_idle_start(&connection->server->idle, on_idle);
}

static void on_upgraded(void *context, struct MHD_Connection *handle, void *slot, const char *early,
                        size_t early_bytes, MHD_socket fd,
                        struct MHD_UpgradeResponseHandle *upgrade)
{
    struct connection *connection = context;
    (void)handle;
    (void)slot;
    (void)early;
    request_clear(connection);
    connection->deadline_ms = NO_DEADLINE;
    connection->upgrade = upgrade;
    if (early_bytes > 0) { /* a client must wait for the response (RFC 6455, section 4.1) */
        http_upgrade_end(&connection->request);
    } else {
        connection->server->upgraded(connection->server, &connection->request, fd);
    }
}

static struct MHD_Response *response_create(struct connection *connection,
                                            const struct http_response *response)
{
    if (response->status == HTTP_SWITCHING_PROTOCOLS) {
        return MHD_create_response_for_upgrade(on_upgraded, connection);
    }
    if (response->is_streamed) {
        return MHD_create_response_from_callback(response->body_bytes, STREAM_BLOCK_BYTES,
                                                 stream_send, connection, NULL);
    }
    return MHD_create_response_from_buffer(response->body_bytes, response->body,
                                           MHD_RESPMEM_MUST_FREE);
}

void http_respond(struct http_request *request, const struct http_response *response)
{
    struct connection *connection = container_of(request, struct connection, request);
    COLUMBA_ASSERT(connection->phase == PHASE_HANDLING);
    connection->status = response->status;
    connection->is_discarding = must_discard(connection, response->status);
    if (connection->is_discarding) {
        COLUMBA_ASSERT(!response->is_streamed);
        response_write(connection->handle, response);
    } else {
        connection->response = response_create(connection, response);
    }
    if (connection->response == NULL) {
        free(response->body);
    }
    for (unsigned i = 0; connection->response != NULL && i < response->header_count; i++) {
        MHD_add_response_header(connection->response, response->headers[i].name,
                                response->headers[i].value);
    }
    connection_resume(connection);
    buffered_set(connection, response->is_streamed ? 0 : response->body_bytes);
    progress_note(connection->server, connection->buffered_bytes);
    phase_enter(connection, PHASE_RESPONDING, IDLE_TIMEOUT_MS);
}

static void connection_expire(struct connection *connection)
{
    static const struct status too_slow = {.code = STATUS_DEADLINE_EXCEEDED,
                                           .http = MHD_HTTP_REQUEST_TIMEOUT,
                                           .text = "the request arrived too slowly"};
    if (connection->phase != PHASE_IDLE && connection->phase != PHASE_RESPONDING) {
        error_write(connection->handle, &too_slow);
        connection->server->timeouts++;
    }
    shutdown(socket_of(connection->handle), SHUT_RDWR);
    connection->deadline_ms = NO_DEADLINE;
}

/* libmicrohttpd misses an end of input that arrives together with the last bytes. */
static bool is_abandoned_upload(const struct connection *connection)
{
    char byte;
    return connection->stage == STREAM_BODY && !connection->is_suspended &&
           recv(socket_of(connection->handle), &byte, 1, MSG_PEEK | MSG_DONTWAIT) == 0;
}

void http_tick(struct http_server *server)
{
    on_idle(&server->idle);
    list_for_each(link, &server->connections)
    {
        struct connection *connection = container_of(link, struct connection, link);
        if (connection->deadline_ms <= uv_now(server->poll.loop)) {
            connection_expire(connection);
        } else if (is_abandoned_upload(connection)) {
            shutdown(socket_of(connection->handle), SHUT_RD);
        }
    }
}

bool http_start(struct http_server *server, uv_loop_t *loop)
{
    const struct http_config *config = &server->config;
    const bool has_tls = config->tls != NULL;
    struct MHD_OptionItem none[] = {{MHD_OPTION_END, 0, NULL}};
    struct MHD_OptionItem tls[] = {
        {MHD_OPTION_HTTPS_MEM_CERT, 0, has_tls ? config->tls->chain : NULL},
        {MHD_OPTION_HTTPS_MEM_KEY, 0, has_tls ? config->tls->key : NULL},
        {MHD_OPTION_HTTPS_PRIORITIES, 0, "NORMAL:-VERS-TLS1.0:-VERS-TLS1.1"},
        {MHD_OPTION_END, 0, NULL},
    };
    list_init(&server->connections);
    /* clang-format off */
    server->daemon = MHD_start_daemon(
        MHD_USE_EPOLL | MHD_ALLOW_SUSPEND_RESUME | (has_tls ? MHD_USE_TLS : MHD_ALLOW_UPGRADE),
        0, NULL, NULL, on_request, server,
        MHD_OPTION_LISTEN_SOCKET, config->listener,
        MHD_OPTION_CONNECTION_LIMIT, config->connections_max,
        MHD_OPTION_CONNECTION_MEMORY_LIMIT, HTTP_CONNECTION_BYTES,
        MHD_OPTION_UNESCAPE_CALLBACK, on_unescape, server,
        MHD_OPTION_NOTIFY_CONNECTION, on_connection, server,
        MHD_OPTION_URI_LOG_CALLBACK, on_request_line, server,
        MHD_OPTION_NOTIFY_COMPLETED, on_completed, server,
        MHD_OPTION_ARRAY, has_tls ? tls : none,
        MHD_OPTION_END);
    /* clang-format on */
    if (server->daemon == NULL) {
        return false;
    }
    const int fd = MHD_get_daemon_info(server->daemon, MHD_DAEMON_INFO_EPOLL_FD)->epoll_fd;
    if (uv_poll_init(loop, &server->poll, fd) != 0) {
        MHD_stop_daemon(server->daemon);
        return false;
    }
    uv_idle_init(loop, &server->idle);
    uv_timer_init(loop, &server->pause);
    uv_poll_start(&server->poll, UV_READABLE, on_readable);
    return true;
}

void http_stop(struct http_server *server)
{
    uv_close((uv_handle_t *)&server->poll, NULL);
    uv_close((uv_handle_t *)&server->idle, NULL);
    uv_close((uv_handle_t *)&server->pause, NULL);
    MHD_stop_daemon(server->daemon);
}
