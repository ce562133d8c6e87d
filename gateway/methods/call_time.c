#include "gateway/methods/call_time.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/assert.h"

/* September 2001. Anything less is a time in seconds, with which a write would silently lose. */
#define CALL_TIME_MIN_MS 1000000000000ULL

bool call_time_read(struct call *call)
{
    COLUMBA_ASSERT(call->options.call.made_at_ms == 0);
    const char *text = http_header(call->request, CALL_TIME_HEADER);
    if (text == NULL) {
        return true;
    }
    const bool is_number = text[strspn(text, "0123456789")] == '\0';
    const unsigned long long time_ms = strtoull(text, NULL, 10);
    if (!is_number || time_ms < CALL_TIME_MIN_MS || time_ms > (uint64_t)COLUMBA_TIME_MAX_MS) {
        return status_fail(&call->status, STATUS_INVALID_ARGUMENT,
                           CALL_TIME_HEADER " must be a Unix time in milliseconds, not \"%.32s\"",
                           text);
    }
    if (call->method->repeat == REPEAT_CALL_TIME) {
        call->options.call.made_at_ms = time_ms;
    }
    return true;
}

bool call_time_may_start(struct call *call)
{
    const enum repeat repeat = call->method->repeat;
    const bool lacks_time = repeat == REPEAT_CALL_TIME && call->options.call.made_at_ms == 0;
    if ((lacks_time || repeat == REPEAT_ERASURE) && http_is_abandoned(call->request)) {
        return status_fail(&call->status, STATUS_UNAVAILABLE,
                           "the connection was closed before the write started; keep it open "
                           "until the response arrives");
    }
    return true;
}

void call_time_explain(struct call *call, const struct columba_error_info *error)
{
    const bool names_time = error->code == COLUMBA_ERROR_TOO_LATE && error->moved_to_ms != 0;
    if (!names_time || call->options.call.made_at_ms == 0) {
        return;
    }
    status_fail(&call->status, STATUS_ABORTED,
                "a later call has changed this; to overwrite that change, repeat the call "
                "with " CALL_TIME_HEADER ": %" PRIu64,
                error->moved_to_ms);
    call->status.cause = error->code;
    call->status.next_call_time_ms = error->moved_to_ms;
}
