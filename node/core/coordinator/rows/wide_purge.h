/*
 * A write to a row that is full of removed or expired cells purges them (node/store/row/purge.h):
 *
 *   read at QUORUM -> choose a horizon -> fence at ALL -> settle the register
 *                                      -> read at ALL -> write the purged row at ALL
 *
 * A replica accepts a cell behind the horizon only before its fence, and is read after it. The
 * purged row therefore accounts for every such cell that any replica has ever accepted, at any
 * consistency level. A purge that stops halfway leaves only a fence, and purges may overlap.
 *
 * A conditional write is decided in the row's register, and replicas do not check it against the
 * fence. The purge finishes one that is decided, and makes those that are not read the row again.
 */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_ROWS_WIDE_PURGE_H
#define COLUMBA_NODE_CORE_COORDINATOR_ROWS_WIDE_PURGE_H

#include "node/core/machine/op.h"

/* Whether tombstones that are later than this timestamp may have been purged by their age. */
bool wide_stamp_is_outlived(const struct core *core, uint64_t stamp);

/* A coordinator takes the purges and conditional writes of one row in turn. */
struct id wide_row_latch(const struct id *partition, struct slice key);

/*
 * Makes room for the fragment. The operation holds the row's latch, and its arena has the slices.
 * `done` is called with op->status, which is OK if the write is worth another attempt, and
 * TOO_LARGE if the live cells leave no room.
 */
void wide_purge(struct core *core, struct op *op, const struct id *partition, struct slice key,
                struct slice fragment, op_next *done);

#endif
