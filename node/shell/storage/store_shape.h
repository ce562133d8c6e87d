/*
 * How much the store gathers before it flushes and compacts. The more, the less often a message is
 * rewritten, and the more free space one compaction needs.
 */
#ifndef COLUMBA_NODE_SHELL_STORE_SHAPE_H
#define COLUMBA_NODE_SHELL_STORE_SHAPE_H

#include "node/shell/config/config.h"

struct store_shape {
    uint64_t memtable_bytes;
    uint32_t level0_tables;
};

/* `free_bytes` are those of the store's disk when it opens. */
struct store_shape store_shape_of(const struct config *config, uint64_t free_bytes,
                                  uint64_t disk_bytes);
/* Of a store that is opened in this directory now. */
struct store_shape store_shape_in(const struct config *config, const char *directory);

#endif
