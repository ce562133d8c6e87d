/*
 * One replica's page of the messages that are to be read: what is deleted or over is passed over,
 * and long runs of it are jumped over once they are known (dead_runs.h).
 *
 * A page that ends before it is full, because too many rows had to be passed over, has the last of
 * them as its last row: whoever asked goes on from there.
 */
#ifndef COLUMBA_NODE_CORE_REPLICA_LIVING_PAGE_H
#define COLUMBA_NODE_CORE_REPLICA_LIVING_PAGE_H

#include "node/core/machine/op.h"
#include "proto/message.h"

/* Rows that are passed over for one page; some milliseconds. */
#define LIVING_LOOKS_MAX 8192u

/* Can this query be served as one? */
bool living_page_is_askable(const struct message_read *query);
/* `done` is called with op->status, and on OK with the page in op->living_page. */
void living_page_begin(struct core *core, struct op *op, uint64_t token,
                       const struct message_read *query, op_next *done);
struct message_rows living_page_rows(const struct op *op);

#endif
