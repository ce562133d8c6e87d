/*
 * Keys and values in a temporary SQLite database, for sorting and looking up more than fits in
 * memory. Its files are in $TMPDIR or /var/tmp and have no names, so nothing outlives the process.
 *
 * A table starts as zero. After a failure, every call returns false and `problem` is set.
 */
#ifndef COLUMBA_CLIENT_TOOLS_DISK_TABLE_H
#define COLUMBA_CLIENT_TOOLS_DISK_TABLE_H

#include "base/slice.h"

struct disk_table {
    struct sqlite3 *database;
    struct sqlite3_stmt *insert;
    struct sqlite3_stmt *select;
    const char *problem;
    /* The current row, valid until the next call. */
    bool has_row;
    struct slice key;
    struct slice value;
};

/* The order of rows with equal keys. */
enum disk_table_ties { TIES_AS_ADDED, TIES_REVERSED };

bool disk_table_add(struct disk_table *table, struct slice key, struct slice value);
/* These four return `has_row`. A table is either sorted once, or searched. */
bool disk_table_sort(struct disk_table *table, enum disk_table_ties ties);
bool disk_table_next(struct disk_table *table);
bool disk_table_rewind(struct disk_table *table);
bool disk_table_find(struct disk_table *table, struct slice key);
void disk_table_clear(struct disk_table *table);

#endif
