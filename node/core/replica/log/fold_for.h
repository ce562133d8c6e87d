/*
 * Another replica is given what it lacks: it has lost its data, or gains a range. What users' logs
 * held here when that was heard of is folded first, so that all of it stands in rows. What came
 * later a quorum has without it.
 *
 * The peer names its start (`lost`); under another name it is all to be done anew. A repair uses
 * the same means, with a name of its own (task/repair/scrub_state.h).
 */
#ifndef COLUMBA_NODE_CORE_REPLICA_FOLD_FOR_H
#define COLUMBA_NODE_CORE_REPLICA_FOLD_FOR_H

#include "node/core/machine/op.h"

/* op->request begins with it. */
struct fold_for {
    uint16_t node;
    uint64_t lost; /* 0: it lacks nothing */
    op_next *done;
    uint32_t log_end; /* kept here, because a request under another name moves the peer's */
};

/* A node that lacks its data has an odd name (repair_lost_name), and a repair an even one. */
static inline bool fold_for_is_of_lost(uint64_t name)
{
    return name % 2 == 1;
}

bool fold_for_is_done(const struct core *core, const struct fold_for *fold);
/* Then `done` with op->status. */
void fold_for_begin(struct core *core, struct op *op);

#endif
