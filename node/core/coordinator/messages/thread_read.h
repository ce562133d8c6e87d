/*
 * Reads a range of the thread index (replica/thread_index.h), and then those replies by key.
 *
 * An entry counts only if its message is still a reply to that parent. So deletion, erasure and a
 * conflicting body need not touch the index.
 */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_THREAD_READ_H
#define COLUMBA_NODE_CORE_COORDINATOR_THREAD_READ_H

#include "node/core/machine/op.h"

struct thread_key {
    struct id parent;
    struct id reply;
};

/* Lies in the operation's arena. */
struct thread_read {
    struct id conversation;
    enum consistency level;
    /* Both are exclusive. A zero reply stands for that end of the parent's thread. */
    struct thread_key after;
    struct thread_key before;
    bool oldest_first;
    uint32_t limit; /* lowered if the replies are too large for a page */
    op_next *done;

    /* The result. */
    struct thread_key *entries; /* one for each row */
    uint32_t count;
    struct thread_key last; /* that was examined */
    bool more;
};

/* `done` is called with op->status. On OK, op->read has the replies' rows in the index's order. */
void thread_read_start(struct core *core, struct op *op, struct thread_read *read);

#endif
