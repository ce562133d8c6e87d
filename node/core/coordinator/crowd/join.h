/*
 * Completes the crowded messages of a page (crowd.h). Their rows get the cells of the users who
 * matter to the reader, as if they had been stored there, and TOTALS then counts all reactions.
 */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_JOIN_H
#define COLUMBA_NODE_CORE_COORDINATOR_JOIN_H

#include "node/core/coordinator/crowd/crowd.h"

struct crowd_join {
    struct id conversation;
    struct id reader;               /* zero: an administrator */
    const struct crowd_key *others; /* at most SYNC_EVENTS_MAX */
    uint32_t other_count;
    enum consistency level;
    /* When the reader left; 0: they have not. TOTALS then counts only earlier reactions, which
     * takes a scan, so the page ends before its second crowded message. */
    uint64_t left_stamp;
};

/* Has the read succeeded, with a crowded message among its rows? */
bool crowd_join_is_needed(const struct op *op);
/* Replaces the result in op->read, and calls `next` with op->status. The page may end earlier than
 * it did, with `more` set. */
void crowd_join(struct core *core, struct op *op, const struct crowd_join *asked, op_next *next);

#endif
