/* Suspending and erasing. */
#include <columba_erase.h>
#include <columba_moderation.h>

#include "gateway/backend/methods.h"

static struct columba_future *suspend_start(struct call *call, const void *input)
{
    const Columba__V1__SuspendUserRequest *request = input;
    return columba_user_suspend(call->client, request->user, !request->lift, &call->options.call);
}

static struct columba_future *erase_start(struct call *call, const void *input)
{
    const Columba__V1__EraseRequest *request = input;
    const bool is_user = request->subject_case == COLUMBA__V1__ERASE_REQUEST__SUBJECT_USER;
    input_require(call, request->subject_case != 0, "set user or conversation");
    input_require(call, is_user || !request->with_messages, "with_messages: only for a user");
    const struct columba_erase_order order = {
        .size = sizeof(order),
        .user = is_user ? request->user : NULL,
        .conversation = is_user ? NULL : request->conversation,
        .cursor = call_keep(call, request->cursor.data, request->cursor.len),
        .cursor_bytes = request->cursor.len,
        .with_messages = request->with_messages,
    };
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

const struct method account_methods[] = {
    {.name = "SuspendUser", .start = suspend_start},
    {.name = "Erase", .start = erase_start, .fill = erase_fill, .done = erase_done},
    {.name = NULL},
};
