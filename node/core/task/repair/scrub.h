/*
 * Anti-entropy repair. A write alone causes no comparison. Rows are compared for four reasons:
 *
 *   routine   A range's first replica compares it once in each scrub_interval, when all are up.
 *   doubt     A replica may have missed a write for which no hint exists (machine/doubts.h).
 *   order     An operator asks for it.
 *   catch-up  This node rebuilds or gains the range, and streaming has left some (catch_up.h).
 *
 * This file decides what runs next. scrub_state.h has the invariants, and
 * docs/internals/design/repair.md the reasons.
 */
#ifndef COLUMBA_NODE_CORE_TASK_SCRUB_H
#define COLUMBA_NODE_CORE_TASK_SCRUB_H

#include "node/core/core.h"

void scrub_tick(struct core *core);
uint64_t scrub_next_due_ms(const struct core *core);
/* After the cluster's view has taken an EVENT_PEER. */
void scrub_peer_changed(struct core *core, const struct event *event, bool was_up);

/* For shells, between two steps. */

void scrub_disk_bytes_set(struct core *core, uint64_t bytes);
/* Nothing is in flight, and the node will coordinate nothing more. True: the next tick records the
 * graceful stop, and the shell must commit that. */
bool scrub_close(struct core *core);
/* Every range has been compared, and every doubt but those that wait for their pause. A busy node
 * always has some of those. */
bool scrub_keeps_up(const struct core *core);

#endif
