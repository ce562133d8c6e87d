/* The backend's check of the texts that a user gives a conversation. */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_ACT_CHECK_H
#define COLUMBA_NODE_CORE_COORDINATOR_ACT_CHECK_H

#include "node/core/machine/op.h"

/* For an act that creates or sets, once its rules and limits have allowed it. Calls `next`, unless
 * the check ends the operation. */
void act_check(struct core *core, struct op *op, op_next *next);

#endif
