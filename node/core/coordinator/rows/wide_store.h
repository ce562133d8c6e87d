/* An unconditional write of an application's rows, which purges those that it finds full. */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_ROWS_WIDE_STORE_H
#define COLUMBA_NODE_CORE_COORDINATOR_ROWS_WIDE_STORE_H

#include "node/core/machine/op.h"

/* At the operation's level. `packed` lies in its arena. `done` is called as by write_start. With
 * `reports_loss`, op->write->newer_stamp then tells whether the write lost to a stored timestamp.
 */
void wide_store(struct core *core, struct op *op, const struct id *partition, struct slice packed,
                bool reports_loss, op_next *done);
/* The response to a write with `reports_loss` that loses to this timestamp. */
struct message_status wide_loss_status(struct core *core, uint64_t newer_stamp);

#endif
