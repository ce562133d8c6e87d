/*
 * A page of a user's inbox in order of activity, as this replica has it
 * (node/store/row/activity.h):
 *
 *   SHORT, the first rows --the inbox has no others--> FOLLOWED --> done
 *      |--it has, or is known to
 *   NEWEST --the page may lie within it--> ROWS, by their keys --they fill it--> done
 *      |--it does not                       |--they do not, or are too long
 *      `-----------------------------------> by an index or a scan (long_inbox.h) --> done
 *
 * The newest conversations are known without a look at the others (node/store/row/newest.h). What
 * moves between the two reads moves to the front, and came after the page was asked for.
 */
#ifndef COLUMBA_NODE_CORE_REPLICA_INBOX_PAGE_H
#define COLUMBA_NODE_CORE_REPLICA_INBOX_PAGE_H

#include "node/core/machine/op.h"

/* Is this a query for such a page: of an inbox as a whole, from its first row or from behind a
 * place? */
bool inbox_page_is_askable(const struct message_read *query);
/* `done` is called with op->status; on OK the rows are in *inbox_page_rows(op). */
void inbox_page_begin(struct core *core, struct op *op, uint64_t token,
                      const struct message_read *query, op_next *done);
struct message_rows inbox_page_rows(const struct op *op);

#endif
