/* Removes the entries of the table index (node/store/scan/table_index.h) whose partitions are not
 * this node's any more. They show nothing, so this only saves space. */
#ifndef COLUMBA_NODE_CORE_TASK_CLEANUP_INDEX_SWEEP_H
#define COLUMBA_NODE_CORE_TASK_CLEANUP_INDEX_SWEEP_H

#include "node/core/machine/op.h"
#include "node/store/row/key.h"

/* Reads the next entries, from the first one if `from` is empty. False: no memory. */
bool index_sweep_request(struct core *core, struct op *op, const struct key_bytes *from);
/* Adds their removals to the open batch, and advances `from`. True: they were the last ones, or it
 * has failed, and leaves the rest to the next cleanup. */
bool index_sweep_take(struct core *core, const struct event *event, struct key_bytes *from);

#endif
