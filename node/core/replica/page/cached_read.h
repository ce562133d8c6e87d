/* Reads through the history cache. A miss loads the page, if that is likely to answer it. */
#ifndef COLUMBA_NODE_CORE_REPLICA_CACHED_READ_H
#define COLUMBA_NODE_CORE_REPLICA_CACHED_READ_H

#include "node/core/machine/op.h"

/* Longer pages are exports and searches, which would evict what people are reading. */
#define CACHED_READ_MAX_ROWS 128u

/* As effects_read, but a hit calls op->read_done before it returns. */
bool cached_read(struct core *core, struct op *op, const struct read_query *query);

#endif
