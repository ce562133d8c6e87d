/*
 * A mutation that makes several of an application's rows grow. As for one row (growth.h), the
 * replica locks and reads each of them, and then accepts the whole mutation or none of it.
 *
 * Rows are locked in the order of their keys, so two batches never wait for each other.
 */
#ifndef COLUMBA_NODE_CORE_REPLICA_GROWTH_BATCH_H
#define COLUMBA_NODE_CORE_REPLICA_GROWTH_BATCH_H

#include "node/core/replica/growth.h"

bool growth_is_of_batch(const struct message_write *write);
/* For a mutation whose rows are well-formed. After COLUMBA_OK it responds by itself. */
enum columba_error growth_batch_begin(struct core *core, const struct message_write *write,
                                      const struct answer_to *to, growth_gather *gather);

#endif
