/*
 * The write of a client's rows, which may meet rows that a deletion has given a generation
 * (node/store/row/truncation.h).
 *
 * The first attempt assumes that none has one. A replica that knows better rejects it with
 * STALE_MEMBERS, instead of acknowledging cells that its merge would drop. The coordinator then
 * reads the rows, and writes the mutation again in their generations.
 *
 * With `reports_loss`, a replica likewise rejects a deletion whose generation may drop the cells of
 * a later put. The deletion is written again without a generation, and has lost to that put.
 */
#ifndef COLUMBA_NODE_CORE_REQUEST_ROW_WRITE_H
#define COLUMBA_NODE_CORE_REQUEST_ROW_WRITE_H

#include "node/core/coordinator/rows/file_hold.h"

/* It is op->request. */
struct row_write {
    struct guarded_write write; /* its `done` is set by row_write_start */
    uint64_t stamp;
    uint64_t naming_mark; /* partition_naming.h */
    bool is_one_cell;
    op_next *done;        /* with op->status */
    uint64_t newer_stamp; /* for `done`: the highest timestamp that the write lost to; 0: none */

    struct slice original; /* write.packed, as the client gave it */
    uint32_t attempts;
};

void row_write_start(struct core *core, struct op *op);

#endif
