#include "node/upgrade/convert/convert.h"

struct columba_future *call_wait(struct columba_future *future, const char *conversation)
{
    if (future == NULL) {
        convert_fail("out of memory");
    }
    if (columba_future_wait(future) != COLUMBA_ERROR_OK) {
        convert_fail("%s: %s. Fix that, then run the same command again", conversation,
                     columba_future_error(future)->text);
    }
    if (columba_future_differing(future) > 0) {
        convert_fail("%s: the new cluster holds other messages under the same ids; convert into an "
                     "empty cluster or keyspace",
                     conversation);
    }
    return future;
}

static void oldest_finish(struct convert *convert)
{
    struct pending_call *call = &convert->calls[convert->call_first];
    /* A wait drives only one client, and the calls of the others must not lie unsent. */
    for (size_t i = 0; i < convert->writer_count; i++) {
        columba_dispatch(convert->writers[i].client, 0);
    }
    columba_future_destroy(call_wait(call->future, call->conversation));
    convert->call_first = (convert->call_first + 1) % CONVERT_CALLS_MAX;
    convert->call_count--;
}

void calls_add(struct convert *convert, struct columba_future *future, const char *conversation)
{
    if (convert->call_count == CONVERT_CALLS_MAX) {
        oldest_finish(convert);
    }
    struct pending_call *call =
        &convert->calls[(convert->call_first + convert->call_count++) % CONVERT_CALLS_MAX];
    call->future = future;
    snprintf(call->conversation, sizeof(call->conversation), "%s", conversation);
}

void calls_finish(struct convert *convert)
{
    while (convert->call_count > 0) {
        oldest_finish(convert);
    }
}
