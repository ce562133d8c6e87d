/*
 * A snapshot of an open database (RocksDB's checkpoint): links to its tables, which never change,
 * and copies of what is small. Beside it stand the files that every store of ours has
 * (data_format.h, durable_mark.h), so it can be opened like one.
 *
 * It is made under another name and renamed when it is whole: a crash leaves no half snapshot under
 * the name that was asked for.
 */
#ifndef COLUMBA_NODE_STORE_ROCKSDB_SNAPSHOT_H
#define COLUMBA_NODE_STORE_ROCKSDB_SNAPSHOT_H

#include <rocksdb/c.h>

#include "base/error.h"

/* As engine_table.snapshot. */
enum columba_error rocksdb_snapshot_make(rocksdb_t *database, const char *store,
                                         const char *directory, char *out_text);
/* RocksDB reads the beginning of every log that is kept for backups, though a snapshot needs none,
 * and fails where one has rotted. Removes them up to the last such one; returns how many. */
uint64_t rocksdb_snapshot_unblock(rocksdb_t *database, const char *store);

#endif
