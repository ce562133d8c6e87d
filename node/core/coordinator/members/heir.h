/*
 * Who owns a conversation when its last owner goes: the admin who has been in it the longest; if
 * there is none, the member who has.
 */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_HEIR_H
#define COLUMBA_NODE_CORE_COORDINATOR_HEIR_H

#include "node/core/coordinator/members/act.h"

/* Does the act leave fewer owners? */
bool heir_is_needed(const struct act *act);
/* … or may this one have, which was stored? */
bool heir_may_be_needed(const struct act_record *record);
/* Goes through the members, without those whom the act concerns, into act->has_owner and act->heir
 * (zero: nobody is left). `next` is called with op->status. */
void heir_look(struct core *core, struct op *op, op_next *next);

#endif
