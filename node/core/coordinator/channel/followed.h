/*
 * Which channels a user follows: rows of the user's partition, that the user's log is folded into.
 * Of each channel the first one says whether the user is in it; behind it comes one for each device
 * that was told of it, with how far it has got (coordinator/position.h).
 */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_FOLLOWED_H
#define COLUMBA_NODE_CORE_COORDINATOR_FOLLOWED_H

#include "node/core/machine/op.h"
#include "node/store/row/row.h"

struct followed_row {
    struct id channel;
    struct id device; /* zero: the row is the user's */
    uint64_t version; /* of the act by which the user is in the channel, or is not */
    bool is_in;
    /* The act by which the user came; 0: it was in the conversation when that became a channel, and
     * all of the log is for it, however late it was sent. */
    uint64_t reads_from;
    struct slice confirmed;
};

/* Views into the row. False: it is none. */
bool followed_row_show(const struct packed_row *packed, struct followed_row *out_row);

/* A page of them, into op->read: those behind a row's clustering; empty: from the first. */
void followed_read(struct core *core, struct op *op, const struct id *user, struct slice behind,
                   enum consistency level, op_next *next);

/* Only the user's own row of this channel. */
void followed_read_one(struct core *core, struct op *op, const struct id *user,
                       const struct id *channel, enum consistency level, op_next *next);

#endif
