/*
 * A few rows in which the replicas that give a range differ (transfer.h): mostly one that was being
 * written, or an inbox that one of them has folded and another not yet.
 *
 *   each lists its keys there --> all of those rows are read from all replicas (mend.h) --> over
 */
#ifndef COLUMBA_NODE_CORE_TASK_DISPUTE_H
#define COLUMBA_NODE_CORE_TASK_DISPUTE_H

#include "node/core/machine/parts.h"

/* In the arena of the operation that waits for them. */
struct disputes {
    struct parts parts;
    const struct replica_set *replicas;
    uint16_t givers; /* bitmap over their positions */
    bool is_open;    /* of some it is not certain that this node has what the givers had */
};

/* One more part of `whole`. `question` has the range, and no bounds; its keys are the whole's. */
void dispute_begin(struct core *core, struct op *whole, struct disputes *disputes,
                   const struct message_compare *question);

#endif
