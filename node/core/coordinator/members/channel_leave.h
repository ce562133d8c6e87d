/*
 * Leaving a channel. Its messages stand in nobody's inbox: they are added as it is read, for those
 * who are in it. So before somebody is told that they have left, what the channel had for them is
 * written into their inbox, where it stays as of a group: its newest message, and what was unread.
 *
 *   for each, some side by side: since when it follows --> what came since --> written
 */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_CHANNEL_LEAVE_H
#define COLUMBA_NODE_CORE_COORDINATOR_CHANNEL_LEAVE_H

#include "node/core/machine/parts.h"

struct channel_leave {
    struct id channel;
    uint64_t version; /* of the act by which they left */
    const struct id *users;
    uint32_t user_count;

    op_next *done;
    uint32_t next; /* of the users */
    bool has_failed;
    struct parts parts;
};

/* The first fields are filled in; it lies in the operation's arena. `done` with op->status: OK, or
 * UNAVAILABLE if something could not be read or written now. May be done again. */
void channel_leave(struct core *core, struct op *op, struct channel_leave *leave, op_next *done);

#endif
