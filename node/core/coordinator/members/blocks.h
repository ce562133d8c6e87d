/*
 * Finds the blocks between one user and many others. It reads the contact rules themselves, so the
 * result does not depend on whether a block or a membership came first.
 */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_BLOCKS_H
#define COLUMBA_NODE_CORE_COORDINATOR_BLOCKS_H

#include "node/core/machine/parts.h"

enum block_direction {
    BLOCKS_BY_USER,   /* one read for a thousand others */
    BLOCKS_BY_OTHERS, /* one read for each */
};

/* It and its arrays lie in the operation's arena. */
struct blocks {
    enum block_direction direction;
    struct id user;
    const struct id *others; /* BLOCKS_BY_USER: ascending */
    uint32_t count;
    bool *found; /* the result, for each of the others */

    struct parts parts;
    uint32_t asked;
    struct message_status failure;
};

/* Goes on with the search. True: it is over, with op->status. False: `again` is called, and has to
 * call this once more. */
bool blocks_find(struct core *core, struct op *op, struct blocks *blocks, op_next *again);

#endif
