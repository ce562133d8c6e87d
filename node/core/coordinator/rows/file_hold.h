/*
 * A hold keeps a reported file (proto/file_rows.h). Services look for holds themselves. A device
 * cannot be trusted to, so its coordinator rejects every change to the rows of a held file. The
 * device leaves a removal to a sweep.
 */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_FILE_HOLD_H
#define COLUMBA_NODE_CORE_COORDINATOR_FILE_HOLD_H

#include "node/core/machine/op.h"
#include "node/store/row/row.h"
#include "proto/file_rows.h"

/* A write of application rows, in the operation's arena. */
struct guarded_write {
    struct id user; /* zero: a service */
    struct id partition;
    struct slice packed;
    bool reports_loss; /* as for wide_store */
    op_next *done;

    struct packed_reader unchecked;
    struct file_id checked; /* most recently */
};

struct partition file_row_partition(const struct core *core, uint16_t keyspace,
                                    const struct file_row *row);
/* op->request begins with a guarded_write, whose first group of fields is set and whose others are
 * zero. Its `done` is called with op->status, which is FORBIDDEN if a row is of a held file. */
void guarded_write_start(struct core *core, struct op *op);

#endif
