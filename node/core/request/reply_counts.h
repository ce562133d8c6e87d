/*
 * Reply counts for a page of messages. Nothing is stored or incremented: a count is the number of
 * replies that this reader's thread would show. The threads of a page are adjacent in the index, so
 * two reads usually serve the whole page. A page with very many replies ends early.
 */
#ifndef COLUMBA_NODE_CORE_REQUEST_REPLY_COUNTS_H
#define COLUMBA_NODE_CORE_REQUEST_REPLY_COUNTS_H

#include "node/core/machine/op.h"

/* Responds with the page, which has rows, and ends the operation. A reader must be admitted. */
void reply_counts_respond(struct core *core, struct op *op,
                          const struct message_history_read *asked,
                          const struct message_history *page);

#endif
