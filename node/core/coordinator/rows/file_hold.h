/*
 * A hold keeps a reported file (proto/file_rows.h). Services look for holds themselves. A device
 * cannot read them, so its coordinator rejects the removal, which the device leaves to a sweep.
 */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_FILE_HOLD_H
#define COLUMBA_NODE_CORE_COORDINATOR_FILE_HOLD_H

#include "node/core/machine/op.h"
#include "proto/file_rows.h"

/* `next` is called with op->status, here and below. */
void file_hold_write(struct core *core, struct op *op, uint16_t keyspace,
                     const struct file_id *file, const struct id *report, op_next *next);
/* Whether the user's request may be the removal of a chunk or a ledger entry of their file. */
bool file_hold_concerns(const struct message_wide_write *request, const struct id *user,
                        struct file_id *out_file);
void file_hold_read(struct core *core, struct op *op, uint16_t keyspace, const struct file_id *file,
                    op_next *next);
/* After that read has succeeded. The hold's report may have been resolved since. */
bool file_hold_is_found(struct core *core, const struct op *op);

#endif
