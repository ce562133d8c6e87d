/* An unconditional write of an application's rows, which purges those that it finds full. */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_ROWS_WIDE_STORE_H
#define COLUMBA_NODE_CORE_COORDINATOR_ROWS_WIDE_STORE_H

#include "node/core/machine/op.h"

/* At the operation's level. `packed` lies in its arena. `done` is called as by write_start. */
void wide_store(struct core *core, struct op *op, const struct id *partition, struct slice packed,
                op_next *done);

#endif
