/* trace-calls: columba_client_set_trace, against a cluster with ann in the conversation `garden`.
 */
#include <columba_trace.h>
#include <stdio.h>
#include <string.h>

#define BURST 50

struct tally {
    unsigned traces;
    unsigned complete;
    unsigned foreign;
    unsigned shared;
};

static void trace_count(const struct columba_trace *trace, void *user)
{
    struct tally *tally = user;
    tally->traces++;
    tally->complete += trace->detail == COLUMBA_TRACE_COMPLETE && trace->code == COLUMBA_ERROR_OK;
    for (size_t i = 0; i < trace->step_count; i++) {
        const struct columba_trace_step *step = &trace->steps[i];
        tally->foreign += strcmp(step->message, "INBOX_READ") == 0;
        tally->shared += step->event == COLUMBA_TRACE_SHARED;
    }
}

static struct columba_future *history_read(struct columba_client *client,
                                           const struct columba_call *call)
{
    return columba_history(client, &(struct columba_history_read){.conversation = "garden"}, call);
}

static void finish(struct columba_future *future)
{
    if (columba_future_wait(future) != COLUMBA_ERROR_OK) {
        puts(columba_future_error(future)->text);
    }
    columba_future_destroy(future);
}

static void tally_print(const char *what, struct tally *tally)
{
    printf("%s: %u traces, %u complete\n", what, tally->traces, tally->complete);
    *tally = (struct tally){0};
}

int main(void)
{
    struct tally tally = {0};
    struct columba_future *futures[BURST];
    struct columba_options *options = columba_options_create();
    columba_options_read_environment(options);
    struct columba_client *client = columba_client_create(options, NULL);
    columba_options_destroy(options);
    if (columba_client_set_trace(client, trace_count, &tally) != COLUMBA_ERROR_OK) {
        return 1;
    }

    const struct columba_call_as as = COLUMBA_CALL_AS("ann", NULL);
    finish(history_read(client, &as.call));
    tally_print("as a user", &tally);

    for (size_t i = 0; i < BURST; i++) {
        futures[i] = history_read(client, NULL);
    }
    for (size_t i = 0; i < BURST; i++) {
        finish(futures[i]);
    }
    printf("shared: %s\n", tally.shared > 0 ? "some" : "none");
    tally_print("at once", &tally);

    /* The next call reuses the future, and must not continue its trace. */
    columba_future_destroy(
        columba_inbox(client, &(struct columba_inbox_read){.user = "ann"}, NULL));
    finish(history_read(client, NULL));
    printf("steps of the cancelled call: %u\n", tally.foreign);
    tally_print("after a cancelled call", &tally);

    futures[0] = history_read(client, NULL);
    columba_client_set_trace(client, NULL, NULL);
    finish(futures[0]);
    tally_print("switched off", &tally);

    columba_client_set_trace(client, trace_count, &tally);
    futures[0] = history_read(client, NULL);
    columba_client_destroy(client);
    columba_future_destroy(futures[0]);
    tally_print("destroyed", &tally);
    return columba_client_set_trace(NULL, trace_count, &tally) == COLUMBA_ERROR_INVALID ? 0 : 1;
}
