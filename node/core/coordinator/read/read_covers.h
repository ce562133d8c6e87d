/* The range deletions in a coordinated read (read.h) of an application's rows. */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_READ_READ_COVERS_H
#define COLUMBA_NODE_CORE_COORDINATOR_READ_READ_COVERS_H

#include "node/core/coordinator/read/read.h"

/* Whether the range reaches from a key to the first one behind it. */
bool range_is_of_one_key(struct slice from, struct slice to);
/* Applies read->covers (node/store/row/cover.h) to the result, so that no caller needs to know of
 * them. A covered row that was asked for by its key is a tombstone, even if it is not stored. */
[[nodiscard]] enum columba_error read_covers_apply(struct coordinated_read *read,
                                                   struct arena *arena);

#endif
