/*
 * One of any number of pages that an operation goes through. What a read keeps stays in its
 * operation's arena until that ends; so once that has grown, the page is read by an operation of
 * its own.
 */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_READ_PAGE_H
#define COLUMBA_NODE_CORE_COORDINATOR_READ_PAGE_H

#include "node/core/coordinator/read/read.h"

/* As read_start, and OVERLOADED. The replicas' answers live no longer than the result. */
void read_page_start(struct core *core, struct op *op, const struct partition *partition,
                     const struct message_read *query, enum consistency level, op_next *done);

#endif
