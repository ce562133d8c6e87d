/*
 * How far the webhooks have got, and the lease that stores it. Each holder sends in order from a
 * saved position, so two that overlap only repeat events.
 */
#ifndef COLUMBA_GATEWAY_WEBHOOKS_PROGRESS_H
#define COLUMBA_GATEWAY_WEBHOOKS_PROGRESS_H

#include "gateway/lease.h"

enum progress_state {
    PROGRESS_NEW,        /* no position: the next round takes the stream's current one */
    PROGRESS_FOLLOWING,  /* every event before the position is delivered, or reported as lost */
    PROGRESS_GAP_OPEN,   /* the position was lost: the next round takes the current one */
    PROGRESS_GAP_CLOSED, /* there is a position again, and the next round reports the gap */
};

/* Times are Unix milliseconds. */
struct progress {
    uint8_t state;                              /* enum progress_state */
    char position[COLUMBA_CAS_VALUE_MAX_BYTES]; /* stored empty in a state without one */
    uint64_t caught_up_ms;                      /* about the time of that position */
    uint64_t floor_ms;                          /* older writes are no longer events */
    uint64_t gap_from_ms;                       /* stored as 0 in a state without a gap */
    uint64_t gap_until_ms;
};

/* The stored value has no field for the state, which follows from the position and the gap. */
enum progress_state progress_stored_state(const struct progress *progress);

/* Both are zeroed. */
void progress_lease_init(struct lease *lease, struct progress *progress,
                         struct columba_client *client, uv_loop_t *loop, struct log *log);

#endif
