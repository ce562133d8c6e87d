/*
 * Invitations: before a user's act brings others into a conversation, they are counted
 * (throttle.h) and their contacts are asked.
 *
 *   for each, some side by side: contact read --blocked--> the whole act is refused
 *                                   |--asks--> the inbox row is marked as a message request
 *
 * The same read finds that a user was erased, so it is made for a backend's act too.
 *
 * The mark is durable before the act is written, so no message comes ahead of it. Where the act
 * then fails, the row has nothing else and is on no list. What cannot be read or marked fails the
 * act.
 */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_INVITATION_H
#define COLUMBA_NODE_CORE_COORDINATOR_INVITATION_H

#include "node/core/coordinator/members/act.h"

/* Of op->act, which was judged by op->load. `next` is called if it may go on; else the asker is
 * answered and the operation is over. */
void invitations_check(struct core *core, struct op *op, op_next *next);

#endif
