/*
 * Copies two users' blocks into a direct conversation with a name of its own, when it gets its
 * second member. A block that is set later finds it through both inboxes (named_direct.h).
 *
 *   act:    both inboxes marked -> rules read -> act written -> rules read again -> copied if new
 *   block:  rule written -> inboxes read -> conversation read -> copied if it has both users
 *
 * Each writes before it reads what the other writes, so at least one of them makes the copy.
 */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_DIRECT_BLOCKS_H
#define COLUMBA_NODE_CORE_COORDINATOR_DIRECT_BLOCKS_H

#include "node/core/coordinator/members/act.h"

struct direct_user {
    struct id id;
    bool is_blocked; /* by the other */
    uint64_t stamp;  /* of that rule, so that a later one wins over the copy; 0: there is none */
    bool needs_copy; /* after the second read */
};

struct direct_blocks {
    struct direct_user users[2];
    uint32_t done; /* users, in the current step */
    bool is_recheck;
    struct message_status status; /* from before the second read */
    op_next *next;
    op_next *confirm;
};

/* Before op->act is written: puts the blocks into it. `next` is called with op->status. */
void direct_blocks_read(struct core *core, struct op *op, op_next *next);
/* After it was written, by this attempt or an earlier one: copies the blocks that came meanwhile.
 * `confirm` carries out the act that gives the copy a membership version. Then op->act->written is
 * called with op->status. */
void direct_blocks_update(struct core *core, struct op *op, op_next *confirm);

#endif
