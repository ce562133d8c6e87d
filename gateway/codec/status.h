/* Errors as the Connect protocol reports them: https://connectrpc.com/docs/protocol#error-codes */
#ifndef COLUMBA_GATEWAY_STATUS_H
#define COLUMBA_GATEWAY_STATUS_H

#include <columba.h>

/* X(NAME, name on the wire, HTTP status) */
#define STATUS_CODES(X)                                                                            \
    X(OK, "ok", 200)                                                                               \
    X(INVALID_ARGUMENT, "invalid_argument", 400)                                                   \
    X(DEADLINE_EXCEEDED, "deadline_exceeded", 504)                                                 \
    X(NOT_FOUND, "not_found", 404)                                                                 \
    X(ALREADY_EXISTS, "already_exists", 409)                                                       \
    X(PERMISSION_DENIED, "permission_denied", 403)                                                 \
    X(RESOURCE_EXHAUSTED, "resource_exhausted", 429)                                               \
    X(FAILED_PRECONDITION, "failed_precondition", 400)                                             \
    X(ABORTED, "aborted", 409)                                                                     \
    X(UNIMPLEMENTED, "unimplemented", 501)                                                         \
    X(INTERNAL, "internal", 500)                                                                   \
    X(UNAVAILABLE, "unavailable", 503)                                                             \
    X(UNAUTHENTICATED, "unauthenticated", 401)

enum status_code {
#define X(name, text, http) STATUS_##name,
    STATUS_CODES(X)
#undef X
        STATUS_CODE_COUNT
};

struct status {
    enum status_code code;
    enum columba_error_code cause; /* OK: the error is the gateway's own */
    unsigned http;
    uint32_t retry_after_ms;
    uint64_t next_call_time_ms;          /* with TOO_LATE */
    char text[COLUMBA_ERROR_TEXT_BYTES]; /* printable UTF-8 */
};

/* Returns false, for `return status_fail(...)`. */
__attribute__((format(printf, 3, 4))) bool status_fail(struct status *status, enum status_code code,
                                                       const char *format, ...);
bool status_no_memory(struct status *status);
void status_from_library(struct status *status, const struct columba_error_info *error);
const char *status_code_name(enum status_code code);

#endif
