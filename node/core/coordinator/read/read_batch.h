/*
 * Sends the first requests of several coordinated reads as one READ_BATCH for each peer. Each read
 * is of one message by its key, and all of them start in one step.
 *
 *     read_batch_init; read_start_batched for each; read_batch_send; read_batch_answered for each
 * peer
 *
 * Each read still chooses its replicas, validates and compares their results, retries and repairs
 * by itself (read.h). So a batch that is lost or rejected is the same as that many READs that are.
 */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_READ_BATCH_H
#define COLUMBA_NODE_CORE_COORDINATOR_READ_BATCH_H

#include "node/core/machine/op.h"

struct batch_peer;

struct read_batch {
    struct op *owner; /* holds the batch, and stays in its phase until the reads have ended */
    struct batch_peer *peers;
    uint64_t digest_key; /* of all its reads; 0: none has started */
};

void read_batch_init(struct read_batch *batch, struct op *owner);
/* Adds the request of op->read to the replica at `position`. False: it must be sent alone. */
bool read_batch_add(struct core *core, struct read_batch *batch, struct op *op, unsigned position);
/* The responses come to the owner's `answered`, which passes them to read_batch_answered. */
void read_batch_send(struct core *core, const struct read_batch *batch);
/* The owner may end meanwhile. */
void read_batch_answered(struct core *core, const struct read_batch *batch, uint16_t node,
                         const struct message *response);

#endif
