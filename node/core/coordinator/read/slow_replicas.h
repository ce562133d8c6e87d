/*
 * Replicas that reads avoid, because they have stopped or are much slower than another one.
 *
 * Only a speculative retry makes a replica slow. While all replicas are fast, or all are saturated,
 * reads therefore stay with those whose caches hold the partition.
 */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_SLOW_REPLICAS_H
#define COLUMBA_NODE_CORE_COORDINATOR_SLOW_REPLICAS_H

#include "node/core/coordinator/read/read.h"

/* Then reads try it again, and those of the next `speculative_read` wait if it is still slow. */
#define SLOW_REPLICA_AVOID_MS 2000U
/* A single pause, such as a restart, is not worth an operator's attention. */
#define SLOW_REPLICA_REPORT_MS 5000U

/* The read is about to be retried on the replica at `other`. */
void slow_replicas_note(struct core *core, const struct coordinated_read *read, unsigned other);
bool slow_replica_is_avoided(const struct core *core, uint16_t node);

#endif
