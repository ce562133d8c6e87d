/* A coordinated read (read.h) of a single row. */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_READ_ONE_H
#define COLUMBA_NODE_CORE_COORDINATOR_READ_ONE_H

#include "node/core/coordinator/read/read.h"
#include "node/store/row/row.h"

/* In the user's partition. `key` is NULL for a table without clustering. */
void read_user_row(struct core *core, struct op *op, const struct id *user, enum table table,
                   const struct id *key, enum consistency level, op_next *done);
void read_wide_row(struct core *core, struct op *op, const struct partition *partition,
                   struct slice key, enum consistency level, op_next *done);
/* The first row of a read that succeeded, within that step; empty: there is none. */
struct slice read_first_row(const struct op *op);

#endif
