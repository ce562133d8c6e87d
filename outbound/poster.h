/*
 * Concurrent, signed POSTs of JSON to one URL, for a libuv loop. The network and TLS work happens
 * on another thread. Connections are reused, and base/http/policy.h applies.
 */
#ifndef COLUMBA_OUTBOUND_POSTER_H
#define COLUMBA_OUTBOUND_POSTER_H

#include <uv.h>

#include "base/id.h"

/* Enough for a status message, or for the positions of a batch of notifications. */
#define POSTER_RESPONSE_MAX_BYTES 16384U

struct poster;

struct poster_config {
    const char *url;    /* both outlive the poster */
    const char *secret; /* valid (secret.h), or empty for unsigned calls */
    uint64_t timeout_ms;
    uint64_t calls_max;
    size_t response_max_bytes; /* the rest is discarded; 0: POSTER_RESPONSE_MAX_BYTES */
    bool is_lines;             /* bodies have one JSON value a line */
    /* Once for each call, and never from within poster_post. `problem` is NULL after a status of
     * 2xx. It may post again, or destroy the poster. */
    void (*done)(void *context, uint64_t tag, const char *problem, struct slice response);
    void *context;
};

struct poster_outcome {
    long status;            /* 0: no response has begun */
    uint64_t retry_after_s; /* 0: the response names no pause */
    bool is_complete;       /* the response was received to its end */
    bool is_truncated;      /* it exceeded `response_max_bytes` */
};

/* NULL: no memory, descriptors or threads. */
struct poster *poster_create(uv_loop_t *loop, const struct poster_config *config);
/* Cancels all calls without `done`. The loop must run once more, to close a handle. Accepts NULL.
 */
void poster_destroy(struct poster *poster);
/* Copies the body. False: `calls_max` are in flight, or there is no memory. */
bool poster_post(struct poster *poster, const struct id *id, const char *body, uint64_t tag);
/* Within `done`: more about the call that it reports. */
struct poster_outcome poster_outcome(const struct poster *poster);

#endif
