#include "client/runtime/sequence.h"

#include "base/assert.h"

static void sequence_leave(struct columba_future *future)
{
    struct sequence *sequence = future->state;
    future->left = nullptr;
    list_remove(&sequence->link);
    alarm_clear(&sequence->pause);
    columba_future_destroy(sequence->request);
    sequence->request = nullptr;
    if (sequence->ended != nullptr) {
        sequence->ended(sequence);
    }
}

static void pause_ended(struct alarm *alarm)
{
    struct sequence *sequence = container_of(alarm, struct sequence, pause);
    sequence->next(sequence, nullptr);
}

void sequence_init(struct sequence *sequence, struct columba_future *future, struct list *all)
{
    COLUMBA_ASSERT(call_is_begun(future));
    *sequence = (struct sequence){.future = future};
    list_append(all, &sequence->link);
    alarm_init(&sequence->pause, pause_ended);
    future->state = sequence;
    future->left = sequence_leave;
}

void sequence_fail(struct sequence *sequence, const struct columba_error_info *error)
{
    COLUMBA_ASSERT(error->code != COLUMBA_ERROR_OK);
    sequence->future->error = *error;
    future_done(sequence->future);
}

static void request_finished(struct columba_future *request, void *user)
{
    struct sequence *sequence = user;
    const bool goes_on = request->error.code == COLUMBA_ERROR_OK || sequence->handles_failure;
    COLUMBA_ASSERT(request == sequence->request);
    sequence->request = nullptr;
    sequence->handles_failure = false;
    if (goes_on) {
        sequence->next(sequence, request);
    } else {
        sequence_fail(sequence, &request->error);
    }
    columba_future_destroy(request);
}

void sequence_await(struct sequence *sequence, struct columba_future *request, sequence_step next)
{
    COLUMBA_ASSERT(sequence->request == nullptr && !sequence->future->is_done);
    if (request == nullptr) {
        future_refuse(sequence->future, ERR_NO_MEMORY, "%s", error_text(ERR_NO_MEMORY));
        return;
    }
    sequence->request = request;
    sequence->next = next;
    columba_future_set_callback(request, request_finished, sequence);
}

void sequence_pause(struct sequence *sequence, uint64_t duration_ms, sequence_step next)
{
    COLUMBA_ASSERT(sequence->request == nullptr && !sequence->future->is_done);
    sequence->next = next;
    alarm_set(sequence->future->client, &sequence->pause, duration_ms);
}

void sequences_cancel(struct list *all)
{
    while (!list_is_empty(all)) {
        const struct sequence *sequence = container_of(all->next, struct sequence, link);
        future_refuse(sequence->future, ERR_CANCELLED, "the device was closed");
    }
}
