/*
 * Cells with sub-keys (reactions, an application's columns) make a row grow. A replica takes one
 * only after it has read its row, and only as far as row_growth_judge allows:
 *
 *   latch of the partition -> row read, judged -> gathered -> durable -> latch released
 *                                 |-> TOO_LARGE, nothing is gathered
 *
 * So they come one commit after the other in one conversation, or in one wide row. What a repair
 * brings was judged by the replica that took it first.
 */
#ifndef COLUMBA_NODE_CORE_REPLICA_GROWTH_H
#define COLUMBA_NODE_CORE_REPLICA_GROWTH_H

#include "node/core/machine/op.h"
#include "node/store/row/row.h"

/* Gathers the fragment into the open batch, which answers when it is durable; or says why not. */
typedef enum columba_error growth_gather(struct core *core, const struct message_write *write,
                                         const struct answer_to *to, uint64_t newer_stamp);

/* The first of the write's rows in `packed` that must be read: it grows, or it is deleted and the
 * write has `reports_loss`. False: there is none. */
bool growth_row(const struct message_write *write, struct slice packed, struct packed_row *out_row);
/* For WRITTEN: the timestamp in the stored row that this row of the write loses to, or 0. */
uint64_t growth_loss(const struct core *core, const struct message_write *write,
                     const struct packed_row *row, struct slice stored);
/* False: no room. */
bool growth_begin(struct core *core, const struct message_write *write, const struct answer_to *to,
                  growth_gather *gather);
/* The latch that the first growing row of the fragment needs. */
struct id growth_latch(const struct message_write *write);

#endif
