/*
 * Waits until what this node had accepted is stored as rows or events on its replicas, where a
 * sweep finds it. Later writes do not prolong the wait.
 *
 *   writes in flight time out -> the outbox is fanned out -> those time out -> hints are delivered
 */
#ifndef COLUMBA_NODE_CORE_TASK_ERASE_DRAIN_H
#define COLUMBA_NODE_CORE_TASK_ERASE_DRAIN_H

#include <stdbool.h>
#include <stdint.h>

struct core;

/* Zero: it has not begun. */
struct erase_drain {
    enum { AWAIT_START, AWAIT_WRITES, AWAIT_OUTBOX, AWAIT_FANOUTS, AWAIT_HINTS } state;
    uint64_t until_ms;
    uint64_t sequence; /* of the last row that is awaited */
};

/* Call it until it returns true. */
bool erase_drain_poll(struct core *core, struct erase_drain *drain);

#endif
