/*
 * Hides from a former member of an encrypted group what was committed after they left
 * (sharing_epoch_of). A register has no timestamp, but each commit is offered in a row before its
 * register is written, so that row tells its time.
 */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_EPOCH_SCREEN_H
#define COLUMBA_NODE_CORE_COORDINATOR_EPOCH_SCREEN_H

#include "node/core/machine/op.h"

/* After shared_read_admit. Calls `shown` or `hidden`, or answers with the error of a read and ends
 * the operation. For a service it calls `shown` at once. */
void epoch_screen_begin(struct core *core, struct op *op, uint64_t epoch, op_next *shown,
                        op_next *hidden);

#endif
