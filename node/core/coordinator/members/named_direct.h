/*
 * Copies a block into the two users' direct conversations that have names of their own, where a
 * send then meets it at no cost. No rule leads from the users to those names, so the conversations
 * are found as the entries that both inboxes have.
 *
 *   page of one inbox -> the same keys in the other -> each shared conversation read
 *        ^                                               |-- direct --> flag and version written
 *        '-----------------------------------------------'
 */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_NAMED_DIRECT_H
#define COLUMBA_NODE_CORE_COORDINATOR_NAMED_DIRECT_H

#include "node/core/machine/op.h"

struct named_direct_block {
    struct id user;
    struct id other;
    struct id pair;      /* their `direct:` conversation, which is skipped */
    struct slice packed; /* the other's member row, in the operation's arena */
    bool unblocks;
};

/* `next` is called with op->status. Repeating it completes what has failed. */
void named_direct_block(struct core *core, struct op *op, const struct named_direct_block *block,
                        op_next *next);

#endif
