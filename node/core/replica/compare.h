/*
 * Another replica compares its rows with this one's (task/repair.h): it is told what this store has
 * in a range of keys, as a summary (node/store/scan/summary.h) or, where it lacks the range, as a
 * chunk of the rows (chunk.h). The range must belong to one set of replicas, of which this node is
 * one; a range that nobody owns is refused, and counted.
 */
#ifndef COLUMBA_NODE_CORE_REPLICA_COMPARE_H
#define COLUMBA_NODE_CORE_REPLICA_COMPARE_H

#include "node/core/machine/op.h"
#include "node/store/scan/scan.h"

/* What is looked at for one answer: a few milliseconds. In rows: as many as 16 parts have that can
 * be listed. */
#define COMPARE_ROWS_MAX 2048u
#define COMPARE_BYTES_MAX (1u * MIB)

/* The scan that answers it, here and there. */
struct read_query compare_query(const struct core *core, const struct message_compare *compare);
/* `node` asks. */
void replica_compare(struct core *core, const struct message_compare *compare, uint16_t node,
                     const struct answer_to *to);

#endif
