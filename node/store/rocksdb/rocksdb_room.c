#include "node/store/rocksdb/rocksdb_room.h"

#include <time.h>

#include "node/store/rocksdb/rocksdb_upkeep.h"

/* RocksDB takes a lock to say its numbers. */
#define LOOK_MS 100u
/* It tries again after a second. */
#define REFUSED_MS 1500u

static uint64_t now_ms(void)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (uint64_t)now.tv_sec * 1000u + (uint64_t)now.tv_nsec / 1000000u;
}

/* For compactions; `room_bytes` are above the reserve. */
static int64_t spare_bytes(const struct rocksdb_room *room, int64_t room_bytes, int64_t unflushed)
{
    return room_bytes == INT64_MAX ? INT64_MAX
                                   : (int64_t)disk_space_free(&room->disk) -
                                         (int64_t)room->disk.least_bytes - unflushed;
}

void rocksdb_room_init(struct rocksdb_room *room, const struct rocksdb_setup *setup,
                       const char *directory, const struct engine_rocksdb_options *options)
{
    *room = (struct rocksdb_room){
        .setup = setup,
        .disk = disk_space_of(directory, options->disk_reserve_bytes, options->memtable_bytes),
        .unflushed_max_bytes = UNFLUSHED_MEMTABLES_MAX * options->memtable_bytes};
    rocksdb_upkeep_allow(setup->rows, spare_bytes(room, disk_space_room(&room->disk, false),
                                                  (int64_t)room->unflushed_max_bytes));
}

/* RocksDB counts a refusal as an error. Those of a compaction that was asked for hold nothing up.
 */
static bool compaction_waits(struct rocksdb_room *room)
{
    const uint64_t at_ms = now_ms();
    if (at_ms >= room->looked_ms + LOOK_MS) {
        const uint64_t refusals = room->property(room->context, "rocksdb.background-errors");
        if (refusals != room->refusals &&
            room->property(room->context, "rocksdb.compaction-pending") > 0) {
            room->refused_ms = at_ms + REFUSED_MS;
        }
        room->refusals = refusals;
        room->looked_ms = at_ms;
    }
    return at_ms < room->refused_ms;
}

/*
 * What lies in memtables is on the disk once, in the log, and is written to tables before the log
 * goes: soon, or by a store that opens after a crash, and could not without the room for it. How
 * much that is, is asked only where the most would not fit.
 */
bool rocksdb_room_is_short(struct rocksdb_room *room, uint64_t coming_bytes, bool was_short)
{
    const struct upkeep_use use = rocksdb_upkeep_use(room->setup->rows);
    const int64_t room_bytes = disk_space_room(&room->disk, was_short);
    const int64_t needed = (int64_t)(coming_bytes + use.claimed_bytes);
    int64_t unflushed = (int64_t)room->unflushed_max_bytes;
    if (room_bytes < needed + unflushed) {
        unflushed = (int64_t)room->property(room->context, "rocksdb.cur-size-all-mem-tables");
    }
    const int64_t spare = spare_bytes(room, room_bytes, unflushed);
    rocksdb_upkeep_allow(room->setup->rows, spare);
    return (spare < (int64_t)use.table_bytes && compaction_waits(room)) ||
           room_bytes < needed + unflushed;
}
