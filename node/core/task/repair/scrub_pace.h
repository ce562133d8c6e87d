/*
 * How fast each lane of the scrub reads. A lane runs up a debt of the bytes that all replicas read
 * for it, and begins nothing new until its rate has paid that off.
 */
#ifndef COLUMBA_NODE_CORE_TASK_SCRUB_PACE_H
#define COLUMBA_NODE_CORE_TASK_SCRUB_PACE_H

#include "node/core/task/repair/scrub_state.h"

/* Bytes a second, never 0. */
uint64_t scrub_rate(const struct core *core, enum scrub_lane_kind kind);
/* Reduces the debt for the time that has passed. */
void scrub_pace_pay(struct core *core, enum scrub_lane_kind kind);
uint64_t scrub_pace_due_ms(const struct core *core, enum scrub_lane_kind kind);

#endif
