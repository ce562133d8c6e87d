/*
 * A worker carries out one pass of the scrub: it sends a survey's requests and repairs the rows
 * that the survey finds.
 *
 * A failed step is retried from the last checkpoint. If requests keep failing, the worker ends, and
 * the pass resumes later. Rows that cannot be repaired are skipped, so that they hold up no others.
 * The pass's cursor stays before such rows, and it does not move while a replica is absent,
 * unless the pass is a doubt or a catch-up.
 */
#ifndef COLUMBA_NODE_CORE_TASK_SCRUB_WORKER_H
#define COLUMBA_NODE_CORE_TASK_SCRUB_WORKER_H

#include "node/core/task/repair/scrub_state.h"

/* `present`: the replicas to compare. A doubt's pass is copied. NULL: no memory. */
struct scrub_worker *scrub_worker_create(struct core *core, enum scrub_lane_kind lane,
                                         struct scrub_range *range, struct scrub_pass *pass,
                                         uint16_t present);
/* Begins the next request or repair. */
void scrub_worker_step(struct core *core, struct scrub_worker *worker);
/* A node has become unreachable, so a repair in flight may leave it out. */
void scrub_worker_peer_lost(struct core *core, struct scrub_worker *worker);

#endif
