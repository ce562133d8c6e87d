/*
 * Attempts at one write of a message, a change or an import. Who was admitted by older members than
 * a replica knows (STALE_MEMBERS) is admitted again by the newest, and writes again.
 *
 * What a replica took keeps its stamp, and the others get the same: else it would lie before or
 * behind the act, as the reader's replicas have it. What none is known to have taken is stamped
 * anew: the old stamp lies before the newest members, and those who came with them would not be
 * told. A silent replica counts as one that refused, for it has, unless it missed the act.
 */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_ATTEMPTS_H
#define COLUMBA_NODE_CORE_COORDINATOR_ATTEMPTS_H

#include "node/core/machine/op.h"

/* So often it is judged anew, by members that are newer each time. */
#define ATTEMPTS_AGAIN_MAX 3u

struct attempts {
    uint8_t again;    /* how often it was judged anew */
    bool keeps_stamp; /* a replica took one of them */
};

/* After op->write. True: it is to be admitted again, and the members are read anew for that. False:
 * op->status is the answer. */
bool attempts_go_on(struct core *core, struct op *op, struct attempts *attempts);

#endif
