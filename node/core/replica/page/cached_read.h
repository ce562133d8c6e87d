/* Reads through the history cache. A miss loads the page, if that is likely to answer it. */
#ifndef COLUMBA_NODE_CORE_REPLICA_CACHED_READ_H
#define COLUMBA_NODE_CORE_REPLICA_CACHED_READ_H

#include "node/core/machine/op.h"
#include "node/store/row/key.h"

/* Longer pages are exports and searches, which would evict what people are reading. */
#define CACHED_READ_MAX_ROWS 128u

/* As effects_read, but a hit calls op->read_done before it returns. */
bool cached_read(struct core *core, struct op *op, const struct read_query *query);
/* Finds a message's packed row, which is valid until the cache changes. False: it is not cached, or
 * had expired by `unix_ms`. */
bool cached_message_find(struct core *core, const struct row_key *key, uint64_t unix_ms,
                         struct slice *out_packed);

#endif
