/*
 * Rows that nobody needs any more once all replicas have them: what is left of a message whose time
 * is over, the record of a change (proto/change.h) of which everybody was told long ago, and a row
 * of an application's of which all was removed or has expired long ago.
 *
 * The row of a deleted message is none: nothing else says that it is deleted, whenever its id comes
 * again.
 *
 * MARK and TALLY rows are all candidates: whoever orders their removal reads their message first.
 */
#ifndef COLUMBA_NODE_STORE_GARBAGE_ROW_H
#define COLUMBA_NODE_STORE_GARBAGE_ROW_H

#include <stdbool.h>
#include <stdint.h>

#include "base/slice.h"

/* 0: none of these. */
struct garbage_times {
    uint64_t over_ms;     /* messages that were over by then */
    uint64_t recorded_ms; /* records of changes that were made by then, and wide rows as old */
};

bool row_is_garbage(struct slice key, struct slice row, const struct garbage_times *times);
/* Whether it is an application's row with columns that were removed or expired as long ago, or a
 * COVER row with range deletions that are as old. */
bool row_has_garbage(struct slice key, struct slice row, const struct garbage_times *times);
/* What stays of such a row, which must not be garbage as a whole. The buffer has the row's size. */
struct slice row_without_garbage(struct slice key, struct slice row,
                                 const struct garbage_times *times, uint8_t *buffer);

#endif
