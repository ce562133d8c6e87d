/*
 * Removes from a replica's caches what it no longer owns. The caches follow each row that is
 * dropped, but not the deletion of whole tables, and they outlive ring versions. Without this
 * sweep, a range that returns would be served from pages that the store does not have.
 */
#ifndef COLUMBA_NODE_CORE_TASK_CACHE_SWEEP_H
#define COLUMBA_NODE_CORE_TASK_CACHE_SWEEP_H

#include <stdbool.h>
#include <stdint.h>

struct core;

/* Sweeps for about a millisecond and advances `bucket`, which starts at 0. True: it is complete. */
bool cache_sweep_step(struct core *core, uint32_t *bucket);

#endif
