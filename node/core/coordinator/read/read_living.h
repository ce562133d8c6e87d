/*
 * A read of the messages that are to be read: each replica passes over what is deleted or over
 * (replica/living_page.h), so that a page costs what it shows, whatever lies between.
 *
 * Pages that are alike are the result. Pages that differ cannot be merged, for what one of them
 * lacks may be deleted there: the messages that they name are read one by one, merged and repaired.
 * The shortest page's end is the result's, because nothing is known of what lies behind it.
 */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_READ_LIVING_H
#define COLUMBA_NODE_CORE_COORDINATOR_READ_LIVING_H

#include "node/core/machine/op.h"
#include "node/core/machine/partition.h"
#include "node/store/scan/scan.h"

/*
 * As read_start; the query has `passes`. On OK the result is in op->read, and may have rows that
 * are not to be read, too. Where there are more, they lie behind *out_next, which is set then.
 */
void living_read_start(struct core *core, struct op *op, const struct partition *partition,
                       const struct message_read *query, enum consistency level,
                       struct id *out_next, op_next *done);

#endif
