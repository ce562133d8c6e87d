/*
 * What a node remembers of a batch (erase_batch.h) across restarts. With notes (erase_notes.h) that
 * includes the subjects, so that the next core can test its very first write.
 */
#ifndef COLUMBA_NODE_CORE_TASK_ERASE_PROGRESS_H
#define COLUMBA_NODE_CORE_TASK_ERASE_PROGRESS_H

#include "node/core/machine/op.h"

#define ERASE_BATCH_FORMAT 2U
#define ERASE_BATCH_FORMAT_WITHOUT_NOTES 1U

struct engine;

/* Removes progress that does not hold for this store: that of another data directory, or from
 * before a rebuild. A restore copies none. */
enum columba_error erase_progress_load(struct core *core, struct engine *engine);
/* Ends the operation, which is from erase_op_begin. True: it is in the open batch. */
bool erase_progress_save(struct core *core, struct op *op);
/* These two write to the open batch. False: no memory. */
bool erase_progress_save_subjects(struct core *core);
bool erase_progress_remove(struct core *core);

#endif
