#include "gateway/methods/call_time.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/assert.h"
#include "gateway/codec/codec.h"

/* September 2001. Anything less is a time in seconds, with which a write would silently lose. */
#define CALL_TIME_MIN_MS 1000000000000ULL
/* A call that has waited longer for its start has met a stall. */
#define PROMPT_START_MAX_MS 100U
/* A client does not give up sooner. */
#define CONCURRENT_MAX_MS 1000U

static bool has_time(const struct method *method)
{
    return method->repeat == REPEAT_CALL_TIME || method->repeat == REPEAT_STAMP;
}

static uint64_t age_ms(const struct call *call)
{
    return (uv_hrtime() - call->request->arrived_ns) / 1000000;
}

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
    if (has_time(call->method)) {
        call->options.call.made_at_ms = time_ms;
    }
    return true;
}

static bool arrival_time_set(struct call *call, const ProtobufCMessage *input)
{
    const uint64_t now_ms = columba_client_time_ms(call->client);
    const uint64_t waited_ms = age_ms(call);
    if (waited_ms > PROMPT_START_MAX_MS) {
        if (now_ms == 0) {
            return status_fail(&call->status, STATUS_UNAVAILABLE,
                               "the gateway has not reached the cluster yet; try again");
        }
        call->options.call.made_at_ms = now_ms - waited_ms + HTTP_ARRIVAL_ERROR_MS;
        return true;
    }
    struct columba_call *options = &call->options.call;
    call->restart.timeout_ms = options->timeout_ms;
    if (call->method->repeat == REPEAT_CALL_TIME) {
        options->made_at_ms = now_ms;
    } else if (now_ms == 0 || options->timeout_ms <= CONCURRENT_MAX_MS) {
        return true;
    } else {
        /* Above the first attempt, which may yet arrive. */
        call->restart.made_at_ms = now_ms + 1;
        options->timeout_ms = CONCURRENT_MAX_MS;
    }
    call->restart.input = codec_encode_binary(input, &call->restart.input_bytes);
    return call->restart.input != NULL || status_no_memory(&call->status);
}

bool call_time_start(struct call *call, const ProtobufCMessage *input)
{
    const bool lacks_time = has_time(call->method) && call->options.call.made_at_ms == 0;
    if ((lacks_time || call->method->repeat == REPEAT_ERASURE) &&
        http_is_abandoned(call->request)) {
        return status_fail(&call->status, STATUS_UNAVAILABLE,
                           "the connection was closed before the write started; keep it open "
                           "until the response arrives");
    }
    return !lacks_time || arrival_time_set(call, input);
}

void call_time_forget_arrival(struct call *call)
{
    if (http_header(call->request, CALL_TIME_HEADER) == NULL) {
        call->options.call.made_at_ms = 0;
        free(call->restart.input);
        call->restart.input = NULL;
    }
}

void call_time_forbid_restart(struct call *call)
{
    COLUMBA_ASSERT(call->method->repeat == REPEAT_STAMP);
    if (call->restart.input != NULL) {
        call->options.call.timeout_ms = call->restart.timeout_ms;
        free(call->restart.input);
        call->restart.input = NULL;
    }
}

bool call_time_restarts(struct call *call, const struct columba_error_info *error)
{
    if (call->restart.input == NULL || error->code == COLUMBA_ERROR_OK) {
        return false;
    }
    const uint64_t waited_ms = age_ms(call);
    const bool restarts =
        call->method->repeat == REPEAT_CALL_TIME
            ? error->code == COLUMBA_ERROR_TOO_LATE && waited_ms <= CONCURRENT_MAX_MS
            : error->retryable && error->code != COLUMBA_ERROR_RATE_LIMITED;
    if (!restarts || waited_ms >= call->restart.timeout_ms) {
        return false;
    }
    call->options.call.made_at_ms = call->restart.made_at_ms;
    call->options.call.timeout_ms = call->restart.timeout_ms - (uint32_t)waited_ms;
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
