/*
 * Stops one conversation's inboxes from counting an erased user's messages.
 *
 * A message id has only 32 bits of its sender. A batch therefore cannot test every unread id
 * against all of its subjects: that would be slow, and hit other users' messages. It goes from each
 * of a subject's memberships to the members' inboxes instead. For a channel, it corrects the one
 * row that those inboxes are made of.
 */
#ifndef COLUMBA_NODE_CORE_TASK_CLEANUP_ERASE_UNREAD_H
#define COLUMBA_NODE_CORE_TASK_CLEANUP_ERASE_UNREAD_H

#include "node/core/machine/op.h"

enum unread_state : uint8_t { UNREAD_NEW, UNREAD_MEMBERS, UNREAD_DONE };

/* The owner sets the first two fields and zeroes the others. */
struct erase_unread {
    struct id conversation;
    struct id sender;
    enum unread_state state;
    struct id member; /* the last one that is done; zero: none */
};

/* Corrects at most one row, and calls `done` with op->status. A step that fails is repeated by the
 * next call. op->request is the caller's again by then. */
void erase_unread_step(struct core *core, struct op *op, struct erase_unread *unread,
                       op_next *done);

#endif
