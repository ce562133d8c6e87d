/*
 * A compaction that somebody has asked for, and watches. RocksDB merges level by level, and does
 * not say before how much it will write: all tables once, by and large. Progress comes table by
 * table.
 *
 * One that is stopped loses the step that it is in; those before it stay done. If a step does not
 * fit the free space, smaller ones are tried.
 */
#ifndef COLUMBA_NODE_STORE_ROCKSDB_COMPACT_H
#define COLUMBA_NODE_STORE_ROCKSDB_COMPACT_H

#include "node/store/rocksdb/rocksdb_options.h"

/* As engine_table.compact_range, or as engine_table.compact if `range` is NULL. */
enum columba_error rocksdb_compact(rocksdb_t *database, const struct rocksdb_setup *setup,
                                   rocksdb_column_family_handle_t *const *families, unsigned count,
                                   const struct engine_range *range,
                                   const struct engine_compact_watch *watch);

#endif
