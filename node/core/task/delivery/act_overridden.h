/*
 * An act that only a minority stored is told when a replica takes it over, perhaps much later. By
 * then a later act's trace (members/act.h) may have overridden it, and no event would ever correct
 * the inboxes.
 */
#ifndef COLUMBA_NODE_CORE_TASK_ACT_OVERRIDDEN_H
#define COLUMBA_NODE_CORE_TASK_ACT_OVERRIDDEN_H

#include "node/core/machine/op.h"
#include "proto/act.h"

/* Whether the act adds or removes members, so that it can have been overridden. */
bool act_can_be_overridden(const struct act_record *record);
/* Reads the rows of the record's users. `next` is called with op->status. */
void act_overridden_read(struct core *core, struct op *op, const struct id *conversation,
                         const struct act_record *record, op_next *next);
/* After that read: leaves the record only the users for whom it has taken effect. False: no memory.
 */
bool act_overridden_remove(struct op *op, uint64_t version, struct act_record *record);

#endif
