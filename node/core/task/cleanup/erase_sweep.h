/*
 * One step of the erase task: reads a chunk of local rows from erase.next, and erases what it finds
 * in the first affected partition.
 */
#ifndef COLUMBA_NODE_CORE_TASK_ERASE_SWEEP_H
#define COLUMBA_NODE_CORE_TASK_ERASE_SWEEP_H

#include "node/core/machine/op.h"
#include "node/store/row/key.h"

/* After a failure, and between passes, so that this replica has the last mutation. */
#define ERASE_PAUSE_MS 250u

/* Ends the operation, and then makes the task ERASE_READY again. */
void erase_sweep_step(struct core *core, struct op *op, const struct key_bytes *end);

#endif
