/*
 * RocksDB's write-ahead log as a list of dated commits (struct engine_log_table).
 *
 * The date stands at the end of a commit's WriteBatch as log data: bytes that go into the log and
 * into no table.
 */
#ifndef COLUMBA_NODE_STORE_ROCKSDB_LOG_H
#define COLUMBA_NODE_STORE_ROCKSDB_LOG_H

#include <rocksdb/c.h>

#include "node/store/engine/engine.h"

/* The last thing before the batch is written. */
void rocksdb_log_date(rocksdb_writebatch_t *writes);

/* As in struct engine_log_table. */
enum columba_error rocksdb_log_read(rocksdb_t *database, const struct engine_log_scan *scan);
enum columba_error rocksdb_log_apply(rocksdb_t *database, const struct engine_commit *commit);

#endif
