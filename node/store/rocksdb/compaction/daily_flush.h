/*
 * Gets expired text out of a quiet store. RocksDB rewrites tables that are 30 days old, but before
 * 10.5 it looks for them only after a flush or compaction, and it never flushes by age. So once a
 * day the memtables are flushed, which releases the commit log, and RocksDB is made to look.
 *
 * RocksDB never moves old tables out of the deepest level that has any. If that is level 0, it
 * rewrites each table alone, which leaves merge operands and their text as they are. So a store
 * that has only level 0 is compacted, once.
 *
 * A flush waits for the disk, so it runs on a thread of its own. One thread calls these functions.
 */
#ifndef COLUMBA_NODE_STORE_DAILY_FLUSH_H
#define COLUMBA_NODE_STORE_DAILY_FLUSH_H

#include <pthread.h>
#include <rocksdb/c.h>
#include <stdatomic.h>
#include <stdbool.h>

#include "node/store/rocksdb/compaction/rocksdb_upkeep.h"

struct daily_flush {
    rocksdb_t *database;
    rocksdb_column_family_handle_t *const *families; /* one for each space */
    enum upkeep_rewrite rewrite;
    uint64_t last_ms; /* 0: the time is not known yet */
    pthread_t thread;
    bool has_thread;
    bool is_disk_full;
    atomic_bool is_running;
    atomic_bool is_stopping;
};

/* `unix_ms` is 0 while the time is not known. A full disk gets no flush, which could fail the
 * store, but still the rewrites that fit. */
void daily_flush_tick(struct daily_flush *flush, uint64_t unix_ms, bool is_disk_full);
/* Before the database is closed. */
void daily_flush_join(struct daily_flush *flush);

#endif
