/*
 * KEYS_READ: the keys that this replica has in a range, or in its change log. Pending user events
 * are materialised first if inboxes are wanted, and only what is durable is read.
 *
 * For a log, `begin` and `end` may bound the partition ids that the coordinator wants. An empty one
 * is no bound. They only make the response smaller, so the coordinator still checks every key.
 */
#ifndef COLUMBA_NODE_CORE_REPLICA_KEYS_H
#define COLUMBA_NODE_CORE_REPLICA_KEYS_H

#include "node/core/machine/op.h"

void replica_keys_read(struct core *core, const struct message_keys_read *request,
                       const struct answer_to *to);

#endif
