/*
 * Who makes a conversation owns it, so of users who want one name only one may: each finds it free
 * as long as the other has not written. They agree in a register that follows from the
 * conversation's id, holds the first one's, and is never changed again.
 *
 * If that user's act fails, the name stays his, and he can repeat it. A service that names no user
 * is not asked, and can make the conversation all the same.
 */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_MAKER_H
#define COLUMBA_NODE_CORE_COORDINATOR_MAKER_H

#include "node/core/machine/op.h"

/* `next` is called with op->status: OK: the actor of op->act may write it; STALE_MEMBERS: the name
 * is another's, whose conversation may be there in a moment; or why it is not known. */
void maker_claim(struct core *core, struct op *op, op_next *next);

#endif
