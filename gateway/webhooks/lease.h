/*
 * Which gateway sends the webhooks, and how far it has got: one compare-and-set value, in JSON.
 *
 * The holder writes it every second, and the others read it. One that sees no write for ten seconds
 * of its own clock takes over. A paused holder may therefore go on for a moment beside the new one.
 * Each sends in order from a saved position, so that only repeats events.
 */
#ifndef COLUMBA_GATEWAY_WEBHOOKS_LEASE_H
#define COLUMBA_GATEWAY_WEBHOOKS_LEASE_H

#include <columba.h>
#include <uv.h>

#include "base/log.h"

/* Times are Unix milliseconds. */
struct progress {
    char position[COLUMBA_CAS_VALUE_MAX_BYTES]; /* all before it is delivered; empty: none yet */
    uint64_t caught_up_ms;                      /* about the time of that position */
    uint64_t floor_ms;                          /* older writes are no longer events */
    uint64_t gap_from_ms;                       /* of an undelivered gap; 0: there is none */
    uint64_t gap_until_ms;
};

struct lease {
    struct columba_client *client;
    uv_loop_t *loop;
    struct log *log;
    struct columba_future *future;
    uint64_t self; /* random */
    uint64_t revision;
    uint64_t due_ms;
    uint64_t expires_ms;
    uint64_t warn_after_ms;
    uint64_t term; /* changes whenever `progress` is replaced by the stored one */
    bool is_held;
    bool is_free;
    struct progress progress; /* the holder advances it */
};

/* The lease is zeroed. */
void lease_init(struct lease *lease, struct columba_client *client, uv_loop_t *loop,
                struct log *log);
void lease_clear(struct lease *lease);
/* Reads, takes or renews it when that is due. */
void lease_tick(struct lease *lease);
/* In place of lease_tick: saves the progress and frees the lease. True: that attempt has ended. */
bool lease_release(struct lease *lease);

#endif
