#include "gateway/codec/status.h"

#include <stdarg.h>
#include <stdio.h>

#include "base/utf8.h"

static const struct {
    const char *name;
    unsigned http;
} codes[] = {
#define X(name, text, http) {text, http},
    STATUS_CODES(X)
#undef X
};

const char *status_code_name(enum status_code code)
{
    return codes[code].name;
}

bool status_fail(struct status *status, enum status_code code, const char *format, ...)
{
    *status = (struct status){.code = code, .http = codes[code].http};
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(status->text, sizeof(status->text), format, arguments);
    va_end(arguments);
    utf8_hide(status->text);
    return false;
}

bool status_no_memory(struct status *status)
{
    return status_fail(status, STATUS_UNAVAILABLE, "the gateway is out of memory; try again");
}

static enum status_code code_of(const struct columba_error_info *error)
{
    switch (error->code) {
    case COLUMBA_ERROR_INVALID:
    case COLUMBA_ERROR_TOO_LARGE:
    case COLUMBA_ERROR_CLOCK_AHEAD:
    case COLUMBA_ERROR_WRONG_SENDER:
        return STATUS_INVALID_ARGUMENT;
    case COLUMBA_ERROR_UNKNOWN_CONVERSATION:
    case COLUMBA_ERROR_UNKNOWN_MESSAGE:
    case COLUMBA_ERROR_NOT_FOUND:
        return STATUS_NOT_FOUND;
    case COLUMBA_ERROR_NOT_A_MEMBER:
    case COLUMBA_ERROR_NOT_THE_SENDER:
    case COLUMBA_ERROR_NOT_ALLOWED:
    case COLUMBA_ERROR_FORBIDDEN:
    case COLUMBA_ERROR_SUSPENDED:
    case COLUMBA_ERROR_REJECTED:
        return STATUS_PERMISSION_DENIED;
    case COLUMBA_ERROR_MESSAGE_DELETED:
    case COLUMBA_ERROR_MESSAGE_EXPIRED:
    case COLUMBA_ERROR_TOO_MANY_PINS:
    case COLUMBA_ERROR_POSITION_EXPIRED:
    case COLUMBA_ERROR_CONFIGURATION:
        return STATUS_FAILED_PRECONDITION;
    case COLUMBA_ERROR_ID_CONFLICT:
    case COLUMBA_ERROR_ALREADY_EXISTS:
        return STATUS_ALREADY_EXISTS;
    case COLUMBA_ERROR_RATE_LIMITED:
        return STATUS_RESOURCE_EXHAUSTED;
    case COLUMBA_ERROR_DISPLACED:
    case COLUMBA_ERROR_TOO_LATE:
        return STATUS_ABORTED;
    case COLUMBA_ERROR_TIMEOUT:
        return STATUS_DEADLINE_EXCEEDED;
    case COLUMBA_ERROR_NOT_SUPPORTED:
        return STATUS_UNIMPLEMENTED;
    case COLUMBA_ERROR_UNLINKED:
        return STATUS_UNAUTHENTICATED;
    case COLUMBA_ERROR_UNTRUSTED:
        /* The code also covers the gateway's own certificate, whose expiry must log nobody out. */
        return strstr(error->text, "unlinked") != NULL ? STATUS_UNAUTHENTICATED
                                                       : STATUS_UNAVAILABLE;
    default:
        return error->retryable ? STATUS_UNAVAILABLE : STATUS_INTERNAL;
    }
}

void status_from_library(struct status *status, const struct columba_error_info *error)
{
    status_fail(status, code_of(error), "%s", error->text);
    status->cause = status->code == STATUS_UNAUTHENTICATED ? COLUMBA_ERROR_UNLINKED : error->code;
    status->retry_after_ms = error->retry_after_ms;
}
