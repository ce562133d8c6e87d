/*
 * A gateway's share of the file sweeps. In a round it visits each part of the files once:
 *
 *   read its lease -> free, and a pass is due -> take it -> sweep for a while -> save and release
 *
 * The gateways therefore divide the work without knowing of each other, and any of them continues
 * a pass from its saved position. A round that leaves work is followed by the next after a rest.
 */
#ifndef COLUMBA_GATEWAY_FILES_SWEEPER_H
#define COLUMBA_GATEWAY_FILES_SWEEPER_H

#include "gateway/files/sweep_part.h"

struct sweeper_config {
    struct columba_client *client;
    uv_loop_t *loop;
    struct log *log;
    const struct columba_bucket *bucket; /* may be NULL */
    uint64_t pause_ms;                   /* 0: only on request */
};

struct sweeper {
    struct sweeper_config config;
    struct sweep_part parts[COLUMBA_SWEEP_PARTS];
    uint8_t state; /* enum sweeper_state */
    unsigned part; /* that is being visited */
    unsigned parts_left;
    struct columba_future *step;
    struct sweep_pass *pass; /* of the latest step */
    uint64_t wanted_ms;      /* Unix time of the latest request */
    /* By the loop's clock. */
    uint64_t round_began_ms;
    uint64_t visit_until_ms;
    uint64_t rest_until_ms;
    uint64_t due_ms;
    bool has_work_left;
    bool has_failed; /* in this round */
    uint64_t sweeps;
    uint64_t failed_sweeps;
};

/* The sweeper is zeroed. */
void sweeper_init(struct sweeper *sweeper, const struct sweeper_config *config);
void sweeper_clear(struct sweeper *sweeper);
/* Call it every second. */
void sweeper_tick(struct sweeper *sweeper);
/* Has every file checked again. Requests during a full sweep share the next one. */
void sweeper_request_full(struct sweeper *sweeper);
/* Stops sweeping and hands over. Call it until it returns true. */
bool sweeper_drain(struct sweeper *sweeper);

#endif
