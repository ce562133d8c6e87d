/*
 * Cells with sub-keys (reactions, an application's columns) make a row grow. A replica locks and
 * checks each such row of a mutation, and then accepts the whole mutation or none of it:
 *
 *   for each row: latch -> read -> checked;   then gathered -> durable -> latches released
 *                                     |-> TOO_LARGE and others: nothing is gathered
 *
 * So they come one commit after the other in one conversation, or in one wide row. Rows are locked
 * in the order of their keys, so two batches never wait for each other. What a repair brings was
 * checked by the replica that accepted it first.
 *
 * Most wide rows need no read (machine/rows/row_watch.h). They are locked all the same, so that no
 * write passes a read or a fence that is in flight.
 */
#ifndef COLUMBA_NODE_CORE_REPLICA_GROWTH_H
#define COLUMBA_NODE_CORE_REPLICA_GROWTH_H

#include "node/core/machine/op.h"

/* Gathers the mutation into the open batch, which responds when it is durable; or says why not. */
typedef enum columba_error growth_gather(struct core *core, const struct message_write *write,
                                         const struct answer_to *to, uint64_t newer_stamp);

/* Whether a row of the write grows, gets a fence, or is deleted with `reports_loss`. */
bool growth_needs_check(const struct message_write *write);
/* For such a write, whose rows are well-formed. After COLUMBA_OK it responds by itself. */
enum columba_error growth_begin(struct core *core, const struct message_write *write,
                                const struct answer_to *to, growth_gather *gather);

#endif
