/*
 * How far the scrub has come: for purging, tasks, counters and alerts.
 */
#ifndef COLUMBA_NODE_CORE_TASK_SCRUB_REPORT_H
#define COLUMBA_NODE_CORE_TASK_SCRUB_REPORT_H

#include "node/core/core.h"

/* The earliest repaired-through time of this node's ranges between the tokens; 0: unknown. */
uint64_t scrub_through_ms(const struct core *core, uint64_t first, uint64_t last);
/* False: a replica there has yet to say whether it has lost data, so the time may be void. */
bool scrub_is_confirmed(const struct core *core, uint64_t first, uint64_t last);
/* The longest time for which a range has not been scrubbed. */
uint64_t scrub_age_ms(const struct core *core);

/* In repair segments. */
struct scrub_backlog {
    uint32_t left;
    uint32_t held_up;     /* of those: by nodes that cannot be reached */
    struct slice awaited; /* the name of one such node */
};
struct scrub_backlog scrub_order_backlog(const struct core *core);
/* Adds the scrub's share to the gauges. */
void scrub_gauges_add(const struct core *core, struct core_counters *counters);

#endif
