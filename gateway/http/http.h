/*
 * An HTTP/1.1 server: libmicrohttpd on a libuv loop, with bounds on time and memory.
 *
 * The handler gets each request once its body has arrived, and calls http_respond exactly once,
 * then or later. Until that call the request stays valid, even if its client has gone.
 *
 * A handler that sets a stream moves a body piece by piece instead. Until it asks for the next one
 * the socket rests, so the slower side sets the pace. Its request is valid until on_closed. It may
 * respond before the request's body has ended, which also ends the connection.
 */
#ifndef COLUMBA_GATEWAY_HTTP_H
#define COLUMBA_GATEWAY_HTTP_H

#include <uv.h>

#include "base/list.h"
#include "base/slice.h"
#include "gateway/http/tls.h"

/* Holds the largest message even if JSON escapes every byte of it. */
#define HTTP_BODY_MAX_BYTES (512u * 1024u)

/* The kernel counts in ticks, of which a second has at least 100. */
#define HTTP_ARRIVAL_ERROR_MS 10U

enum http_body {
    HTTP_BODY_COMPLETE,
    HTTP_BODY_TOO_LARGE,
    HTTP_BODY_DROPPED, /* for lack of memory, or by may_upload */
};

struct http_stream {
    /* The part that http_stream_receive has asked for. An empty one ends the request's body. */
    void (*on_received)(struct http_stream *stream, struct slice part);
    /* The buffer of http_stream_continue was taken for the response. */
    void (*on_moved)(struct http_stream *stream);
    /* The request has ended, completely or not. */
    void (*on_closed)(struct http_stream *stream);
    uint8_t *data;
    size_t bytes;
};

struct http_request {
    const char *method;
    const char *path;
    /* When it reached this host, by uv_hrtime. It can be early by HTTP_ARRIVAL_ERROR_MS. */
    uint64_t arrived_ns;
    enum http_body body_state;
    struct slice body; /* until the handler returns */
    struct http_stream *stream;
};

#define HTTP_HEADERS_MAX 14u
#define HTTP_SWITCHING_PROTOCOLS 101u

struct http_response {
    unsigned status;
    char *body; /* from malloc, or NULL; http_respond frees it */
    size_t body_bytes;
    bool is_streamed; /* in place of `body` */
    struct {
        const char *name;
        const char *value;
    } headers[HTTP_HEADERS_MAX];
    unsigned header_count;
};

struct http_config {
    int listener;    /* a listening socket, which the server closes */
    struct tls *tls; /* for new connections; NULL: plain HTTP */
    unsigned connections_max;
    uint64_t read_timeout_ms; /* for a whole request, however steadily it trickles in */
};

struct http_server {
    void (*handle)(struct http_server *server, struct http_request *request);
    /* True: the handler gets the request before its body. */
    bool (*streams_body)(const struct http_request *request);
    /* Asked before a large body is buffered. */
    bool (*may_upload)(struct http_server *server, const struct http_request *request);
    /* After a response with HTTP_SWITCHING_PROTOCOLS: lends the socket until http_upgrade_end. */
    void (*upgraded)(struct http_server *server, struct http_request *request, int fd);
    struct http_config config;
    struct MHD_Daemon *daemon;
    uv_poll_t poll;
    uv_idle_t idle;
    uv_timer_t pause;
    size_t runs_left; /* until a pause, unless there is progress */
    struct list connections;
    size_t connection_count;
    size_t request_count; /* handled, and not yet completely sent */
    size_t buffered_bytes;
    uint64_t timeouts;
};

/* The caller has set the callbacks and the configuration. */
bool http_start(struct http_server *server, uv_loop_t *loop);
/* Enforces the deadlines. */
void http_tick(struct http_server *server);
/* Every request must have had its http_respond, and every upgrade its end. */
void http_stop(struct http_server *server);

/* NULL: the request has no such header. */
const char *http_header(const struct http_request *request, const char *name);
/* Decodes a parameter of the query; "" if it is absent. False: it does not fit, or has a NUL. */
bool http_query(const struct http_request *request, const char *name, char *out, size_t size);
/* The name of a parameter that is given without a value, other than `except`. NULL: there is none.
 */
const char *http_query_find_empty(const struct http_request *request, const char *except);
/* Decodes any percent-encoded text, as http_query does. */
bool http_unescape(struct slice text, char *out, size_t size);
/* The client has reset the connection, or has closed its side and the request is stale. */
bool http_is_abandoned(const struct http_request *request);
void http_header_add(struct http_response *response, const char *name, const char *value);
void http_respond(struct http_request *request, const struct http_response *response);
/* Asks for the next part of the request's body. */
void http_stream_receive(struct http_request *request);
/* Gives a streamed response its next buffer. */
void http_stream_continue(struct http_request *request, void *data, size_t bytes);
/* Closes the connection. on_closed follows from a later iteration of the loop. */
void http_stream_abort(struct http_request *request);
/* Closes the connection. */
void http_upgrade_end(struct http_request *request);

#endif
