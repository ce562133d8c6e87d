/*
 * The rows' merge function as RocksDB's merge operator, and what a compaction forgets as its
 * filter. RocksDB shows the filter only rows that stand alone: one that is merged in a compaction
 * is forgotten by the merge.
 */
#ifndef COLUMBA_NODE_STORE_ROCKSDB_MERGE_H
#define COLUMBA_NODE_STORE_ROCKSDB_MERGE_H

#include <rocksdb/c.h>
#include <stdatomic.h>
#include <stdint.h>

#include "node/store/rocksdb/deep_rows.h"

/* Messages that were over by then are forgotten; read by all of RocksDB's threads. */
typedef _Atomic(uint64_t) rocksdb_forget_ms;

/* Its owner is the options it is set in. */
rocksdb_mergeoperator_t *rocksdb_merge_create(rocksdb_forget_ms *forget_ms);
/* What this thread's reads merge from now on is told there; NULL: nowhere. RocksDB does not say
 * whether it merges for a read, but it does so on the reader's thread. */
void rocksdb_merge_watch(struct deep_rows *rows);
/* To be destroyed after the database is closed. */
rocksdb_compactionfilter_t *rocksdb_filter_create(rocksdb_forget_ms *forget_ms);

#endif
