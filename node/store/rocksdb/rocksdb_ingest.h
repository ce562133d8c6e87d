/*
 * Sorted rows go straight into a table, which is then linked into the store: they pass neither the
 * log nor a memtable. The table has the last level's compression, and goes to that level unless the
 * store has rows in its range. Rows are merge operands, so they hide nothing that is there.
 *
 * Errors are returned as RocksDB's C API does: a text for rocksdb_status_take, or NULL. After one,
 * only rocksdb_ingest_clear may be called. For the committing thread.
 */
#ifndef COLUMBA_NODE_STORE_ROCKSDB_INGEST_H
#define COLUMBA_NODE_STORE_ROCKSDB_INGEST_H

#include <limits.h>
#include <rocksdb/c.h>

#include "node/store/row/key.h"

/* All zeros: it can only be cleared. */
struct rocksdb_ingest {
    rocksdb_t *database;
    const rocksdb_options_t *options;
    rocksdb_sstfilewriter_t *writer; /* NULL: no table is open */
    struct key_bytes last;           /* in that table */
    char path[PATH_MAX];
};

/* Deletes the open table of a process that has crashed. */
void rocksdb_ingest_discard(const char *directory);
void rocksdb_ingest_init(struct rocksdb_ingest *ingest, rocksdb_t *database,
                         const rocksdb_options_t *options, const char *directory);
/* Discards the open table. */
void rocksdb_ingest_clear(struct rocksdb_ingest *ingest);

/* Adds the batch's puts. A key that does not ascend ends the table, and begins another. */
char *rocksdb_ingest_add(struct rocksdb_ingest *ingest, rocksdb_writebatch_t *rows);
/* Makes the open table a durable part of the store, if there is one. */
char *rocksdb_ingest_end(struct rocksdb_ingest *ingest);

#endif
