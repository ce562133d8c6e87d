/* The rules for a request's line and headers that libmicrohttpd leaves to its caller. */
#ifndef COLUMBA_GATEWAY_HTTP_HEAD_H
#define COLUMBA_GATEWAY_HTTP_HEAD_H

#include <microhttpd.h>

#include "gateway/codec/status.h"

#define HTTP_HEAD_MAX_BYTES ((size_t)16 * 1024)
/* libmicrohttpd reads into one half. The other holds its index of the headers, a copy of the
 * cookies, and the response's headers. Every waiting listener pays for both. */
#define HTTP_CONNECTION_BYTES (2 * HTTP_HEAD_MAX_BYTES)
#define HTTP_SINGLE_HEADERS 9U

struct http_head {
    char *trimmed[HTTP_SINGLE_HEADERS]; /* copies of the values that ended in white space */
};

/* False: reject the request and close the connection. The status's text needs no JSON escapes. */
bool http_head_read(struct http_head *head, struct MHD_Connection *handle, struct status *status);
/* NULL: the request has no such header. */
const char *http_head_value(const struct http_head *head, struct MHD_Connection *handle,
                            const char *name);
void http_head_clear(struct http_head *head);
/* A proxy may send a whole URL as the target (RFC 9112, section 3.2.2). */
const char *http_target_path(const char *target);

#endif
