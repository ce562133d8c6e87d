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

/* The retry budget: so many reads earn one speculative retry. The burst covers the reads that are
 * in flight when a replica freezes. */
#define READS_PER_RETRY 10U
#define RETRY_BURST 1024U
/* With so many hints and repairs in a second, this node's own replica is catching up. */
#define CATCH_UP_WRITES 500U

/* All zeros: the budget is full. */
struct read_pace {
    uint32_t retry_debt; /* in reads */
    uint32_t repairs;
    uint64_t repairs_since_ms;
};

void retry_budget_earn(struct read_pace *pace);
/* False: the budget is spent, and the read goes on waiting. */
bool retry_budget_take(struct read_pace *pace);

/* The read is about to be retried on the replica at `other`. */
void slow_replicas_note(struct core *core, const struct coordinated_read *read, unsigned other);
bool slow_replica_is_avoided(const struct core *core, uint16_t node);

/* Slow start: a replica that returns after missing writes has cold caches, and each read of a row
 * that it lacks becomes a read repair. It gets almost no reads while its hints are replayed, and
 * then those of more and more partitions, until it has all after SLOW_START_MS. */
#define SLOW_START_MS 10000U
void slow_start_begin(struct core *core, uint16_t node);
/* A page of its hints was replayed. A stray hint for a warm replica changes nothing. */
void slow_start_extend(struct core *core, uint16_t node);
/* A hint or a repair has come for this node's own replica. */
void slow_start_note_repair(struct core *core);
bool slow_start_excludes(const struct core *core, uint16_t node, uint64_t token);

#endif
