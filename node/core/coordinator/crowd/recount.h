/*
 * Brings a crowded message's totals up to date after a reaction (crowd.h).
 *
 *   MARK rows read -> their TALLY row written -> TALLY rows read -> the message's totals written
 *
 * A reaction in the message's row is removed if one of those MARK rows has the user's newer one.
 */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_RECOUNT_H
#define COLUMBA_NODE_CORE_COORDINATOR_RECOUNT_H

#include "node/core/coordinator/crowd/crowd.h"

/* `key`: of the row that was written. `message_row` lies in the operation's arena. `next` is called
 * with op->status; op->write stays as it is. */
void crowd_recount(struct core *core, struct op *op, const struct id *conversation,
                   const struct crowd_key *key, struct slice message_row, op_next *next);

#endif
