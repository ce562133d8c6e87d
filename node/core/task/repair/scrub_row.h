/*
 * The scrub's saved state, in LOCAL_META "repair":
 *
 *   row    [format u8][incarnation u64][start count u64][flags u8][task u64][doubt token u64]
 *          [count u16] node* [count u32] range*
 *   node   [host id][epoch u64][crashed start u64][flags u8][count u32]([first u64][last u64])*
 *   range  [first u64][last u64][binding u64][through u64][unknown since u64][partial u64]
 *          [bytes u64][pass bytes u64] routine pass, ordered pass
 *   pass   [cursor sized], and unless that is empty [first u64][last u64][tables u64][begun u64]
 *
 * An older row is always safe, because it claims less. Without a usable row, the node takes a new
 * epoch, and all its ranges are compared again.
 */
#ifndef COLUMBA_NODE_CORE_TASK_SCRUB_ROW_H
#define COLUMBA_NODE_CORE_TASK_SCRUB_ROW_H

#include "node/core/core.h"

#define SCRUB_ROW_FORMAT 1u

struct scrub_start {
    bool may_be_old_copy;    /* the operator has accepted a loss of data */
    bool syncs_periodically; /* a crash can lose commits */
};

/* After tasks_load, and before the core's first step. */
enum columba_error scrub_load(struct core *core, struct engine *engine, struct scrub_start start);
/* Puts the row into the open batch. False: no memory. */
bool scrub_save(struct core *core);
/* Saves the write ring. The batch in which that overflows also makes a crash doubt all ranges. */
void scrub_batch_close(struct core *core);

#endif
