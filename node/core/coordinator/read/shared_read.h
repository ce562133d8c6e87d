/*
 * A coordinated read that several operations want at once: a message, for each of the devices here
 * that are told of it; the newest page of a conversation that thousands look at. At most one such
 * read is under way: who comes while it is waits for the next one, which all of them share. So each
 * gets what a read of its own would have found, for none begins before it was asked for, and a
 * thousand who ask at once cost two reads.
 *
 *   asked for --in the same step--> served by that read
 *        |------while it runs-----> served by the next one, which begins when it is done
 */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_SHARED_READ_H
#define COLUMBA_NODE_CORE_COORDINATOR_SHARED_READ_H

#include "node/core/coordinator/read/read.h"

#define SHARED_READ_BUCKETS 256u

struct shared_reads {
    struct list buckets[SHARED_READ_BUCKETS]; /* under way, by their partition */
};

void shared_reads_init(struct shared_reads *reads);
/* As read_start. Of op->read only the result is there. The operation has no deadline meanwhile but
 * those of the reads. */
void shared_read_start(struct core *core, struct op *op, const struct partition *partition,
                       const struct message_read *query, enum consistency level, op_next *next);

#endif
