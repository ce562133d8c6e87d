/*
 * The fan-out of a deletion. It goes to the members, and then to the former members who could read
 * the message, so that their devices drop it and their inboxes stop counting it. The outbox entry
 * stays until all of them have the event.
 *
 *   members told --somebody may have left since the send--> a page of candidates --> told
 *                                                                 ^-------------------'
 *
 * A group's candidates are the rows of its member table. A channel may have millions of those, so
 * its candidates come from the records of the removals since the send. Each page has an operation
 * of its own, which bounds the memory.
 *
 * The members come first. Whoever leaves between the two steps is then found by the second, and so
 * is whoever returns.
 */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_MEMBERS_DELETION_H
#define COLUMBA_NODE_CORE_COORDINATOR_MEMBERS_DELETION_H

#include "node/core/coordinator/members/fanout.h"

/* As fanout_begin, but `at_end` may get another operation. `sent`: the message's write timestamp;
 * 0: it is not known. Takes op->request. */
void deletion_tell(struct core *core, struct op *op, const struct fanout_order *order,
                   uint64_t sent, fanout_done *at_end);
/* The same for the act that erases a user's messages, whose order names the members. Nothing says
 * when those were sent, so it goes to every former member. */
void deletion_tell_erasure(struct core *core, struct op *op, const struct fanout_order *order,
                           fanout_done *at_end);

#endif
