/*
 * The number on an application's icon: a user's unread messages. Muted and large conversations
 * count only their mentions, and message requests nothing, like the notifications themselves.
 */
#ifndef COLUMBA_NODE_CORE_TASK_BADGE_H
#define COLUMBA_NODE_CORE_TASK_BADGE_H

#include "node/core/machine/op.h"

/* `done` is called with op->status; on OK, badge_count has the result during that step. */
void badge_read(struct core *core, struct op *op, const struct id *user, op_next *done);
uint32_t badge_count(const struct core *core, const struct op *op);

#endif
