/*
 * A chunk: the rows of a range of keys as they are stored, whatever their partitions. It is what a
 * replica that lacks the range is given (node/core/task/streaming/streaming.h).
 *
 *   chunk   ([key sized][row sized])*   ascending
 *
 * Where a limit ended it, the last key is the first one that was not looked at, and has no row.
 */
#ifndef COLUMBA_NODE_STORE_CHUNK_H
#define COLUMBA_NODE_STORE_CHUNK_H

#include <stdbool.h>

#include "base/cursor.h"
#include "base/limits.h"

/* Taking one holds a node's core up for two milliseconds. A single row may be larger. */
#define CHUNK_ROWS_MAX 512u
#define CHUNK_BYTES_MAX (256u * KIB)
/* The LOCAL_META row that says which chunks a store has received. */
#define STREAMING_CHECKPOINT_NAME "streaming"
/* The one that says how far node/core/task/watch_load.h has scanned the store. */
#define WATCH_SCAN_NAME "watch scan"

struct chunk {
    struct slice rows; /* ([key sized][row sized])*, each with its row */
    uint32_t count;
    struct slice stop; /* empty: it reaches to the range's end */
};

/* False: not rows of this range in their order, or too many, or it ends where it began. */
bool chunk_read(struct slice bytes, struct slice begin, struct slice end, struct chunk *out_chunk);

#endif
