/*
 * A call that is made of other calls. A step makes one request, and names the step that follows if
 * it succeeds. Destroying the call's future cancels the request.
 */
#ifndef COLUMBA_CLIENT_RUNTIME_SEQUENCE_H
#define COLUMBA_CLIENT_RUNTIME_SEQUENCE_H

#include "client/runtime/library.h"

struct sequence;
/* `last` is the finished request of the step before; NULL after a pause. */
typedef void (*sequence_step)(struct sequence *sequence, const struct columba_future *last);

struct sequence {
    struct list link;
    struct columba_future *future;
    struct columba_future *request;
    struct alarm pause;
    sequence_step next;
    bool handles_failure; /* `next` runs even if the request has failed */
    /* Runs when the call ends in any way. May be NULL. */
    void (*ended)(struct sequence *sequence);
};

/* Makes it the state of a future that is begun. `sequence` is in that future's memory. */
void sequence_init(struct sequence *sequence, struct columba_future *future, struct list *all);
/* Takes NULL, for a request without memory. */
void sequence_await(struct sequence *sequence, struct columba_future *request, sequence_step next);
void sequence_pause(struct sequence *sequence, uint64_t duration_ms, sequence_step next);
void sequence_fail(struct sequence *sequence, const struct columba_error_info *error);
/* Their futures fail with CANCELLED. */
void sequences_cancel(struct list *all);

#endif
