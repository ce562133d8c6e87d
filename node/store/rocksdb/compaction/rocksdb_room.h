/*
 * Who gets the room on a store's disk. A compaction writes its tables anew before it deletes them,
 * which may be far more than the reserve. So it begins only where that leaves what the store needs
 * to open again; what it has yet to write is not free for commits; and while one cannot begin the
 * disk counts as full, for tables would pile up until RocksDB holds commits back without a word.
 *
 * Only compaction frees space. So commits also stop early enough for the largest compaction to fit,
 * with a margin for the writes of base/disk_reserve.h.
 *
 * One thread asks.
 */
#ifndef COLUMBA_NODE_STORE_ROCKSDB_ROOM_H
#define COLUMBA_NODE_STORE_ROCKSDB_ROOM_H

#include "node/store/files/disk_space.h"
#include "node/store/rocksdb/rocksdb_options.h"

struct rocksdb_room {
    const struct rocksdb_setup *setup;
    struct disk_space disk;
    uint64_t unflushed_max_bytes;
    uint64_t refusals;          /* of compactions, as it was looked up … */
    uint64_t looked_ms;         /* … then, on the monotonic clock */
    uint64_t refused_ms;        /* until when a compaction counts as waiting */
    uint64_t known_step_bytes;  /* what step_bytes last said, … */
    uint64_t known_table_bytes; /* … of so many, … */
    uint64_t known_ms;          /* … then */
    /* As the last rocksdb_room_is_short found them. Any thread may read these two. */
    _Atomic uint64_t writable_bytes;
    _Atomic enum disk_reserve reserve;
    /* The largest compaction_step_bytes of the spaces. */
    uint64_t (*step_bytes)(void *context);
    /* Sums a number of RocksDB's over the spaces of the open database. */
    uint64_t (*property)(void *context, const char *name);
    void *context;
};

/* Before the database is opened, which may compact at once. `directory` outlives it. */
void rocksdb_room_init(struct rocksdb_room *room, const struct rocksdb_setup *setup,
                       const char *directory, const struct engine_rocksdb_options *options);
/* As engine_table.is_full. Compactions go by what it has found, until it is asked again. */
bool rocksdb_room_is_short(struct rocksdb_room *room, uint64_t coming_bytes, bool was_short);

#endif
