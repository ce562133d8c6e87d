/* Suspending and erasing. */
#include <columba_erase.h>
#include <columba_moderation.h>

#include "gateway/backend/methods.h"

static struct columba_future *suspend_start(struct call *call, const void *input)
{
    const Columba__V1__SuspendUserRequest *request = input;
    return columba_user_suspend(call->client, request->user, !request->lift, &call->options.call);
}

/* The three requests number their subjects alike, and either name is in the same union. */
static struct columba_erase_order order_of(struct call *call, unsigned subject, const char *name,
                                           bool with_messages)
{
    const bool is_user = subject == COLUMBA__V1__ERASE_REQUEST__SUBJECT_USER;
    input_require(call, subject != 0, "set user or conversation");
    input_require(call, is_user || !with_messages, "with_messages: only for a user");
    return (struct columba_erase_order){.user = is_user ? name : NULL,
                                        .conversation = is_user ? NULL : name,
                                        .with_messages = with_messages};
}

static struct columba_future *erase_start(struct call *call, const void *input)
{
    const Columba__V1__EraseRequest *request = input;
    struct columba_erase_order order =
        order_of(call, request->subject_case, request->user, request->with_messages);
    const void *cursor = call_keep(call, request->cursor.data, request->cursor.len);
    order.cursor = request->cursor.len > 0 ? cursor : NULL;
    order.cursor_bytes = request->cursor.len;
    return input_is_valid(call) ? columba_erase(call->client, &order, &call->options.call) : NULL;
}

static void erase_done(struct call *call)
{
    if (call->status.cause == COLUMBA_ERROR_IN_USE) {
        call->status = (struct status){0}; /* the caller repeats it until the other one is over */
    } else if (call->status.cause == COLUMBA_ERROR_CANCELLED) {
        status_fail(&call->status, STATUS_ABORTED, "%s", columba_future_error(call->future)->text);
    } else if (call->status.code == STATUS_OK && columba_future_erase(call->future)->is_done) {
        call->gateway->files.is_sweep_wanted = true;
    }
    call_finish(call);
}

static void erase_fill(struct call *call, void *output)
{
    Columba__V1__EraseResponse *response = output;
    const struct columba_erase_progress *progress = columba_future_erase(call->future);
    if (progress == NULL) {
        response->cursor = (ProtobufCBinaryData){call->state_bytes, call->state};
        return;
    }
    response->done = progress->is_done;
    response->cursor = (ProtobufCBinaryData){progress->cursor_bytes, (uint8_t *)progress->cursor};
}

static struct columba_future *submit_start(struct call *call, const void *input)
{
    const Columba__V1__SubmitErasureRequest *request = input;
    const struct columba_erase_order order =
        order_of(call, request->subject_case, request->user, request->with_messages);
    return input_is_valid(call) ? columba_erase_submit(call->client, &order, &call->options.call)
                                : NULL;
}

static struct columba_future *state_start(struct call *call, const void *input)
{
    const Columba__V1__GetErasureRequest *request = input;
    const struct columba_erase_order order =
        order_of(call, request->subject_case, request->user, request->with_messages);
    return input_is_valid(call) ? columba_erase_status(call->client, &order, &call->options.call)
                                : NULL;
}

static void state_fill(struct call *call, void *output)
{
    static const Columba__V1__ErasureState states[] = {
        [COLUMBA_ERASE_NONE] = COLUMBA__V1__ERASURE_STATE__ERASURE_STATE_NONE,
        [COLUMBA_ERASE_PENDING] = COLUMBA__V1__ERASURE_STATE__ERASURE_STATE_PENDING,
        [COLUMBA_ERASE_COMPLETE] = COLUMBA__V1__ERASURE_STATE__ERASURE_STATE_COMPLETE,
    };
    Columba__V1__GetErasureResponse *response = output;
    response->state = states[columba_future_erase_state(call->future)];
}

const struct method account_methods[] = {
    {.name = "SuspendUser", .repeat = REPEAT_CALL_TIME, .start = suspend_start},
    {.name = "Erase",
     .repeat = REPEAT_ERASURE,
     .start = erase_start,
     .fill = erase_fill,
     .done = erase_done},
    {.name = "SubmitErasure", .repeat = REPEAT_ERASURE, .start = submit_start},
    {.name = "GetErasure", .repeat = REPEAT_READ, .start = state_start, .fill = state_fill},
    {.name = NULL},
};
