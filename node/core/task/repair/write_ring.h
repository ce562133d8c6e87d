/*
 * The tokens of this replica's last writes (machine/doubts.h), committed no later than they are.
 * Only those writes can be uneven without anybody knowing, so a node that has crashed doubts them
 * instead of all its ranges.
 *
 *   key    LOCAL_META "written" [slot u8]
 *   row    [format u8]([token u64])*
 *
 * Each start fills the slots from the first. Rows of earlier starts only add needless doubts. An
 * idle node empties the ring once all its writes are settled. The scrub's row says whether the ring
 * is complete: it is not while it has overflowed, or if the last start kept none (scrub_row.h).
 */
#ifndef COLUMBA_NODE_CORE_TASK_WRITE_RING_H
#define COLUMBA_NODE_CORE_TASK_WRITE_RING_H

#include "node/core/core.h"

#define WRITE_RING_ROW_FORMAT 1U
#define WRITE_RING_SLOTS 256U
/* Each commit rewrites the newest row, so rows are short. */
#define WRITE_RING_ROW_TOKENS 32U
#define WRITE_RING_TOKENS ((uint64_t)WRITE_RING_SLOTS * WRITE_RING_ROW_TOKENS)

/* False: it has displaced writes that may be unsettled. */
bool write_ring_is_complete(const struct core *core);
/* Whether the open batch begins to reuse a half of the ring. */
bool write_ring_displaces(const struct core *core);
void write_ring_batch_close(struct core *core);
/* Every write so far is settled. Also empties the record of each coordinator. */
void write_ring_empty(struct core *core);
/* Raises a doubt for each stored token. ERR_CORRUPT: some may be missing. */
enum columba_error write_ring_doubt(struct core *core, struct engine *engine);

#endif
