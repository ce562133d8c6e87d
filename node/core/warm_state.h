/*
 * What a core passes to the next one when the ring changes. Without it, every conversation's first
 * send and page would read the store, and so would every message for RECENT_LEASE_MS.
 *
 * Both cores must have the same configuration and the same store, whose rows nobody changes in
 * between, and each must be able to release the other's memory. The caches must hold nothing
 * that comes from the ring, such as a keyspace's settings.
 */
#ifndef COLUMBA_NODE_CORE_WARM_STATE_H
#define COLUMBA_NODE_CORE_WARM_STATE_H

#include "base/memory.h"

struct core;
struct warm_state;

/* The core can then only be destroyed. NULL: there is no memory, or the caches are stale. */
struct warm_state *warm_state_take(struct core *core);
/* Before the core's first step. The state must still be destroyed, and may be NULL. */
void warm_state_give(struct warm_state *state, struct core *core);
void warm_state_destroy(struct warm_state *state, struct memory *memory);

#endif
