/*
 * Throttles: the quotas (machine/quota.h) that are counted once a request was judged. Counted
 * before, a conversation's could be used up by who is not in it, and a user's by repeating what is
 * done already.
 *
 * False, of each: nothing was counted, the asker was told (RATE_LIMITED with the time to wait, or
 * TOO_LARGE where no time would do), and the operation is over.
 */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_THROTTLE_H
#define COLUMBA_NODE_CORE_COORDINATOR_THROTTLE_H

#include "node/core/machine/op.h"

/* A message or a change, by who was admitted (op->admission). */
bool throttle_lets_send(struct core *core, struct op *op);
bool throttle_lets_invite(struct core *core, struct op *op, const struct id *user, uint32_t created,
                          uint32_t invited);
bool throttle_lets_claim(struct core *core, struct op *op, const struct id *user,
                         const struct message_register_change *claim);
bool throttle_lets_report(struct core *core, struct op *op, const struct id *user);

#endif
