/* A client's batch of rows (proto/tables/wide_batch.h), as the one mutation that makes it atomic.
 */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_ROW_BATCH_H
#define COLUMBA_NODE_CORE_COORDINATOR_ROW_BATCH_H

#include "base/arena.h"
#include "proto/message.h"

/* NULL: it can be stored. */
const char *row_batch_problem(const struct message_wide_write *write);
/* The packed rows of a batch that has no problem. Empty: no memory. */
struct slice row_batch_pack(struct slice rows, uint64_t stamp, uint32_t format,
                            struct arena *arena);
/* Whether it only deletes. */
bool row_batch_only_removes(struct slice rows);

#endif
