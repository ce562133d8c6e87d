/*
 * How fast each lane of the scrub reads. A lane is charged the bytes that all replicas read for it,
 * and begins nothing new until its pacer is due.
 */
#ifndef COLUMBA_NODE_CORE_TASK_SCRUB_PACE_H
#define COLUMBA_NODE_CORE_TASK_SCRUB_PACE_H

#include "node/core/task/repair/scrub_state.h"

/* Bytes a second, never 0. */
uint64_t scrub_rate(const struct core *core, enum scrub_lane_kind kind);

#endif
