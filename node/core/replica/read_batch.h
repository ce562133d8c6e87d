/*
 * Serves READ_BATCH. Each key is an ordinary replica read (read.h) with its own result or error.
 * Those that need the disk run in parallel, and the response follows the last one.
 */
#ifndef COLUMBA_NODE_CORE_REPLICA_READ_BATCH_H
#define COLUMBA_NODE_CORE_REPLICA_READ_BATCH_H

#include "node/core/machine/op.h"

/* Only peers send it, so `to` is a connection. */
void replica_read_batch(struct core *core, const struct message_read_batch *request,
                        const struct answer_to *to);

#endif
