/*
 * Tables that belong to a store but are not in its directory, such as those of a backup. The store
 * fetches only the blocks that its scans need.
 *
 * Sizes and offsets are those of the plain content. The functions may be called on any thread.
 * Their owner keeps the reason for a failure, which the store reports only as ERR_IO or
 * ERR_CORRUPT.
 */
#ifndef COLUMBA_NODE_STORE_EXTERNAL_TABLES_H
#define COLUMBA_NODE_STORE_EXTERNAL_TABLES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct external_tables {
    const char **names; /* ascending by strcmp; `table` is an index into them */
    size_t count;
    bool (*open)(struct external_tables *tables, size_t table, uint64_t *out_bytes);
    /* The table was opened, and has all of these bytes. */
    bool (*read)(struct external_tables *tables, size_t table, uint64_t offset, size_t size,
                 uint8_t *out_bytes);
};

#endif
