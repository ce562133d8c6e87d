/*
 * Has a user seen a message that lies behind their read position?
 *
 * Usually yes. But a late message that could not move was stored behind the position, and its
 * notification is the only notice of it. A read position has no time. It was set after the message
 * that it names was written, though, so it covers every message that had arrived by then.
 */
#ifndef COLUMBA_NODE_CORE_TASK_SEEN_H
#define COLUMBA_NODE_CORE_TASK_SEEN_H

#include "node/core/machine/op.h"

/* `done` is called with op->status; on OK, seen_confirms has the result during that step. */
void seen_read(struct core *core, struct op *op, const struct id *conversation,
               const struct id *message, const struct id *position, op_next *done);
/* Also true if the message was deleted, which an inbox row does not record behind its position.
 * `arrived`: a timestamp by which the message had been fanned out. 0: its own write timestamp is
 * taken for that, which is too early if its coordinator was cut off. `now_ms` is the cluster
 * time from the same reading of the clock. */
bool seen_confirms(const struct op *op, const struct id *user, const struct id *message,
                   const struct id *position, uint64_t arrived, uint64_t now_ms);

#endif
