/*
 * Taking over outbox entries whose coordinator did not say `done`: read the message at the
 * keyspace's level, which writes it back to replicas that lack it, then fan it out as the
 * coordinator would have.
 */
#ifndef COLUMBA_NODE_CORE_TASK_TAKEOVER_H
#define COLUMBA_NODE_CORE_TASK_TAKEOVER_H

#include "node/core/machine/op.h"

struct takeovers {
    uint32_t under_way;
    uint32_t withheld;     /* of those that may be under way at once: others had no room for them */
    uint32_t went_through; /* since that changed */
};

/* Begins those that are due, as many as may be under way at once. */
void takeover_tick(struct core *core);
/* When the next one may begin; UINT64_MAX: when another one has ended. */
uint64_t takeover_next_due_ms(const struct core *core);

#endif
