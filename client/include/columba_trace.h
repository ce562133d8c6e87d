/*
 * libcolumba_trace: what happened to each request that a client has made.
 *
 * A call makes one request or several. Each is reported once, when it has ended, with the steps of
 * the client and of its coordinator. Pings, administration and cancelled requests are not reported.
 */
#ifndef COLUMBA_TRACE_H
#define COLUMBA_TRACE_H

#include "columba.h"

#ifdef __cplusplus
extern "C" {
#endif

/* --- trace: coordinators, replicas and times -------------------------------------------------- */

/* Later versions may add events. */
enum columba_trace_event {
    COLUMBA_TRACE_READ = 1, /* these three begin a stage, whose replicas follow */
    COLUMBA_TRACE_WRITE = 2,
    COLUMBA_TRACE_CONSENSUS = 3,
    COLUMBA_TRACE_REPLICA = 4,     /* `code` is UNAVAILABLE if it is down */
    COLUMBA_TRACE_REQUEST = 5,     /* the coordinator has sent `message` to `node` */
    COLUMBA_TRACE_DIGEST = 6,      /* the same, for a digest in place of rows */
    COLUMBA_TRACE_REPAIR = 7,      /* the same, with rows that the replica lacks */
    COLUMBA_TRACE_RESPONSE = 8,    /* `node` has responded with `message` and `code` */
    COLUMBA_TRACE_SPECULATION = 9, /* a replica is late, so another is asked */
    COLUMBA_TRACE_SHARED = 10,     /* it waits for another request's read or consensus */
    COLUMBA_TRACE_DONE = 11,       /* the coordinator, `node`, responds */
    COLUMBA_TRACE_SENT = 100,      /* the client has sent an attempt to the address `node` */
    COLUMBA_TRACE_HEDGED = 101,    /* the same, while the attempt before is still in flight */
};

/* Texts that do not apply are empty, never NULL. */
struct columba_trace_step {
    enum columba_trace_event event;
    uint32_t attempt; /* from 1 */
    /* SENT and HEDGED: since the request was made, in whole milliseconds. Others: since the
     * coordinator began the attempt. */
    uint64_t elapsed_us;
    const char *node;
    const char *message;     /* "READ", "ROWS", … */
    const char *consistency; /* of a stage: "QUORUM", "SERIAL", … */
    uint32_t needed;         /* replicas, for that level */
    enum columba_error_code code;
};

/* How much the coordinator of the final attempt has reported. */
enum columba_trace_detail {
    COLUMBA_TRACE_COMPLETE = 1,
    COLUMBA_TRACE_CUT = 2,        /* steps are missing: there were too many */
    COLUMBA_TRACE_RESTRICTED = 3, /* only DONE, because the identity is a user's */
    COLUMBA_TRACE_UNFINISHED = 4, /* steps, but no response */
    /* Nothing: it did not begin the request. */
    COLUMBA_TRACE_CLIENT_ONLY = 5,
};

struct columba_trace {
    const char *request; /* "SEND", "HISTORY_READ", … */
    enum columba_error_code code;
    enum columba_trace_detail detail;
    const char *coordinator; /* "HOST:PORT" of the final attempt; empty: nothing was sent */
    const char *consistency; /* of the last stage; if none is known, the level of the call */
    uint64_t elapsed_ms;     /* with connecting, waiting and all attempts */
    uint32_t attempts;
    bool was_hedged;
    bool was_repaired;                      /* as far as the steps show */
    const struct columba_trace_step *steps; /* in the order in which the client learnt of them */
    size_t step_count;
};

/* The trace lives until the callback returns. The callback runs inside columba_dispatch,
 * columba_future_wait and calls, and may not call the library with this client. */
typedef void (*columba_trace_callback)(const struct columba_trace *trace, void *user);

/* Traces the client's requests from now on. A `callback` of NULL ends that, also for requests in
 * flight. INVALID: no client, or one of another process. */
COLUMBA_API enum columba_error_code columba_client_set_trace(struct columba_client *client,
                                                             columba_trace_callback callback,
                                                             void *user);

#ifdef __cplusplus
}
#endif

#endif
