/*
 * Size-tiered compaction within level 0 of the rows, paid for by reads.
 *
 * A seek asks every table of level 0, also when their blocks are cached. But a store that is only
 * written gains nothing from having fewer. So each seek earns a merge about as much CPU as it cost.
 *
 * A merge runs on a thread of its own. One thread calls level0_merge_tick and level0_merge_join.
 */
#ifndef COLUMBA_NODE_STORE_LEVEL0_MERGE_H
#define COLUMBA_NODE_STORE_LEVEL0_MERGE_H

#include <pthread.h>
#include <stdatomic.h>

#include "base/limits.h"
#include "node/store/rocksdb/compaction/rocksdb_upkeep.h"

#define LEVEL0_BYTES_PER_SEEK (UINT64_C(2) * KIB)

struct level0_merge {
    rocksdb_options_t *options; /* of the rows */
    struct rocksdb_upkeep *upkeep;
    /* The merging thread's while it runs. */
    uint64_t credit_bytes;
    uint64_t room_bytes;
    uint64_t needed_bytes; /* by the next merge, as of `changes`; UINT64_MAX: there is none */
    uint64_t changes;      /* rocksdb_upkeep_changes */
    uint64_t seeks;
    pthread_t thread;
    bool has_thread;
    atomic_bool is_running;
};

struct level0_run {
    size_t count; /* 0: nothing is worth merging */
    uint64_t bytes;
};

/* Chooses the first few of `tables`, which are ordered from the newest. */
struct level0_run level0_run_pick(const struct upkeep_table *tables, size_t count,
                                  uint64_t bytes_max);

/* `seeks` counts from when the store was opened. No merge starts that would write more than
 * `room_bytes`. */
void level0_merge_tick(struct level0_merge *merge, uint64_t seeks, uint64_t room_bytes);
/* Before the database is closed. */
void level0_merge_join(struct level0_merge *merge);

#endif
