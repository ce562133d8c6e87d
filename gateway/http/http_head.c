#include "gateway/http/http_head.h"

#include <stdlib.h>
#include <strings.h>

#include "base/slice.h"

/* libmicrohttpd's record of one header, cookie or query parameter. */
#define RECORD_BYTES 64U
/* A response's headers, apart from the origin that they repeat. */
#define RESPONSE_HEAD_BYTES 1024U

/* With two values of one of these, a proxy and the gateway could each use another. */
static const char *const single_names[] = {
    "Authorization",
    "Connect-Protocol-Version",
    "Connect-Timeout-Ms",
    "Content-Encoding",
    "Content-Length",
    "Content-Type",
    "Host",
    "Origin",
    "Transfer-Encoding",
};
_Static_assert(sizeof(single_names) == sizeof(struct http_head), "one slot for each name");

struct scan {
    struct http_head *head;
    struct MHD_Connection *handle;
    struct status *status;
};

/* HTTP_SINGLE_HEADERS: the header may repeat. */
static unsigned single_index(const char *name)
{
    unsigned index = 0;
    while (index < HTTP_SINGLE_HEADERS && strcasecmp(name, single_names[index]) != 0) {
        index++;
    }
    return index;
}

static const char *raw_value(struct MHD_Connection *handle, const char *name)
{
    return MHD_lookup_connection_value(handle, MHD_HEADER_KIND, name);
}

static size_t value_bytes(struct MHD_Connection *handle, const char *name)
{
    const char *value = raw_value(handle, name);
    return value == NULL ? 0 : strlen(value);
}

/* Trailing white space is not part of a value (RFC 9110, section 5.5). */
static struct slice value_trim(const char *value)
{
    size_t size = strlen(value);
    while (size > 0 && (value[size - 1] == ' ' || value[size - 1] == '\t')) {
        size--;
    }
    return slice_of(value, size);
}

static bool header_read(const struct scan *scan, const char *name, const char *raw)
{
    if (strpbrk(name, " \t") != NULL) {
        return status_fail(scan->status, STATUS_INVALID_ARGUMENT,
                           "a header's name must not contain white space");
    }
    const unsigned index = single_index(name);
    if (index == HTTP_SINGLE_HEADERS) {
        return true;
    }
    const struct slice value = value_trim(raw);
    if (!slice_equal(value, value_trim(raw_value(scan->handle, name)))) {
        return status_fail(scan->status, STATUS_INVALID_ARGUMENT, "send only one %s header",
                           single_names[index]);
    }
    if (raw[value.size] == '\0' || scan->head->trimmed[index] != NULL) {
        return true;
    }
    scan->head->trimmed[index] = strndup(raw, value.size);
    return scan->head->trimmed[index] != NULL || status_no_memory(scan->status);
}

static enum MHD_Result on_header(void *scan, enum MHD_ValueKind kind, const char *name,
                                 const char *value)
{
    (void)kind;
    return header_read(scan, name, value) ? MHD_YES : MHD_NO;
}

/* Without space for its response's headers, a call would take effect and get no response. */
static bool size_check(struct MHD_Connection *handle, struct status *status)
{
    const union MHD_ConnectionInfo *info =
        MHD_get_connection_info(handle, MHD_CONNECTION_INFO_REQUEST_HEADER_SIZE);
    const int records = MHD_get_connection_values(
        handle, MHD_HEADER_KIND | MHD_COOKIE_KIND | MHD_GET_ARGUMENT_KIND, NULL, NULL);
    const size_t derived_bytes = (size_t)records * RECORD_BYTES + value_bytes(handle, "Cookie") +
                                 value_bytes(handle, "Origin") + RESPONSE_HEAD_BYTES;
    if (info != NULL && info->header_size <= HTTP_HEAD_MAX_BYTES &&
        derived_bytes <= HTTP_CONNECTION_BYTES - HTTP_HEAD_MAX_BYTES) {
        return true;
    }
    status_fail(status, STATUS_RESOURCE_EXHAUSTED,
                "the request's headers or cookies are too large or too many");
    status->http = MHD_HTTP_REQUEST_HEADER_FIELDS_TOO_LARGE;
    return false;
}

/* RFC 9112, section 6.3. */
static bool framing_check(struct MHD_Connection *handle, struct status *status)
{
    const char *coding = raw_value(handle, "Transfer-Encoding");
    return coding == NULL ||
           (strcasecmp(coding, "chunked") == 0 && raw_value(handle, "Content-Length") == NULL) ||
           status_fail(status, STATUS_INVALID_ARGUMENT,
                       "send either Content-Length or Transfer-Encoding: chunked");
}

bool http_head_read(struct http_head *head, struct MHD_Connection *handle, struct status *status)
{
    if (!size_check(handle, status) || !framing_check(handle, status)) {
        return false;
    }
    status->code = STATUS_OK;
    MHD_get_connection_values(handle, MHD_HEADER_KIND, on_header,
                              &(struct scan){head, handle, status});
    return status->code == STATUS_OK;
}

const char *http_head_value(const struct http_head *head, struct MHD_Connection *handle,
                            const char *name)
{
    const unsigned index = single_index(name);
    return index < HTTP_SINGLE_HEADERS && head->trimmed[index] != NULL ? head->trimmed[index]
                                                                       : raw_value(handle, name);
}

void http_head_clear(struct http_head *head)
{
    for (unsigned i = 0; i < HTTP_SINGLE_HEADERS; i++) {
        free(head->trimmed[i]);
        head->trimmed[i] = NULL;
    }
}

const char *http_target_path(const char *target)
{
    if (strncasecmp(target, "http://", 7) != 0 && strncasecmp(target, "https://", 8) != 0) {
        return target;
    }
    const char *host = strchr(target, '/') + 2;
    return host + strcspn(host, "/");
}
