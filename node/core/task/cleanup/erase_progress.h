/* What a node remembers of a batch (erase_batch.h) across restarts. */
#ifndef COLUMBA_NODE_CORE_TASK_ERASE_PROGRESS_H
#define COLUMBA_NODE_CORE_TASK_ERASE_PROGRESS_H

#include "node/core/machine/op.h"

#define ERASE_BATCH_FORMAT 1U

/* These two end the operation, which is from erase_op_begin. What another data directory has saved
 * is not loaded. */
void erase_progress_load(struct core *core, struct op *op);
void erase_progress_save(struct core *core, struct op *op);
/* In place of loading it. */
void erase_progress_discard(struct core *core);

#endif
