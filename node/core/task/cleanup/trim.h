/*
 * Trimming: users' logs are gone through, a user at a time, all day long. A row goes when every
 * linked device of its user has confirmed more, or some time after the retention. A user without
 * devices keeps only the rows of the last log_kept_min_ms, as everybody does.
 *
 * Which devices there are is a quorum's word, never this replica's alone: it may have missed the
 * one that still needs the row. A device that comes back after the retention is told of the gap
 * (coordinator/sync_store.c).
 *
 * A round starts slowly and doubles its pace for each 32nd of the retention that it has lasted, so
 * it adapts to any number of users without counting them. A round that is still too slow is *late*:
 * each step then covers a whole page of users, and trims all but the first by age alone. The step's
 * one quorum read keeps an isolated node with a wrong clock from emptying its logs.
 */
#ifndef COLUMBA_NODE_CORE_TASK_TRIM_H
#define COLUMBA_NODE_CORE_TASK_TRIM_H

#include <stdbool.h>
#include <stdint.h>

#include "base/id.h"

struct core;

/* Where the round has got to. */
struct trim {
    uint64_t token;
    struct id user;
    uint64_t after; /* a sequence of that user's */
    uint64_t due_ms;
    uint64_t begun_ms; /* when the round's first step was due */
    bool is_running;
    bool is_late;
    bool wraps; /* it began within the ring, and goes on at the start without a pause */
};

void trim_tick(struct core *core);
uint64_t trim_next_due_ms(const struct core *core);

#endif
