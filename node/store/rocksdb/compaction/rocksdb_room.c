#include "node/store/rocksdb/compaction/rocksdb_room.h"

#include <sys/param.h>
#include <time.h>

#include "node/store/rocksdb/compaction/rocksdb_upkeep.h"

/* RocksDB takes a lock to say its numbers. */
#define LOOK_MS 100u
/* It tries again after a second. */
#define REFUSED_MS 1500u
/* A small store has little to remove or repair, so its margin is this share of its tables. */
#define MARGIN_TABLES_SHARE 16u
/* With more writable space than this, the size of the next compaction may be a second old. */
#define AMPLE_BYTES (UINT64_C(16384) * MIB)
#define STEP_AGE_MAX_MS 1000u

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
    rocksdb_upkeep_allow(setup->upkeep, spare_bytes(room, disk_space_room(&room->disk, false),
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

/* RocksDB adds up all tables under its lock, and the node asks after each MiB that it writes. */
static uint64_t step_bytes_get(struct rocksdb_room *room, uint64_t table_bytes)
{
    const uint64_t at_ms = now_ms();
    if (room->writable_bytes < AMPLE_BYTES || table_bytes != room->known_table_bytes ||
        at_ms >= room->known_ms + STEP_AGE_MAX_MS) {
        room->known_step_bytes = room->step_bytes(room->context);
        room->known_table_bytes = table_bytes;
        room->known_ms = at_ms;
    }
    return room->known_step_bytes;
}

/* `slack_bytes` of the spare ones remain beside the largest compaction. */
static enum disk_reserve reserve_of(int64_t spare, int64_t slack_bytes, int64_t margin_bytes)
{
    if (slack_bytes > 0) {
        return slack_bytes > margin_bytes / 2 ? RESERVE_FOR_READS : RESERVE_FOR_REMOVAL;
    }
    return spare > 0 ? RESERVE_FOR_RING : RESERVE_NONE;
}

/*
 * What lies in memtables is on the disk once, in the log, and is written to tables before the log
 * goes: soon, or by a store that opens after a crash, and could not without the room for it. How
 * much that is, is asked only where the most would not fit.
 */
bool rocksdb_room_is_short(struct rocksdb_room *room, uint64_t coming_bytes, bool was_short)
{
    const struct upkeep_use use = rocksdb_upkeep_use(room->setup->upkeep);
    const int64_t room_bytes = disk_space_room(&room->disk, was_short);
    const uint64_t step = use.table_bytes == 0 ? 0 : step_bytes_get(room, use.table_bytes);
    /* What running compactions have written is free again when they end. */
    const uint64_t compacting = MAX(use.claimed_bytes, step - MIN(step, use.written_bytes));
    const int64_t margin =
        (int64_t)MIN(room->disk.least_bytes, use.table_bytes / MARGIN_TABLES_SHARE);
    const int64_t needed = (int64_t)(coming_bytes + compacting) + margin;
    int64_t unflushed = (int64_t)room->unflushed_max_bytes;
    if (room_bytes < needed + unflushed) {
        unflushed = (int64_t)room->property(room->context, "rocksdb.cur-size-all-mem-tables");
    }
    const int64_t spare = spare_bytes(room, room_bytes, unflushed);
    rocksdb_upkeep_allow(room->setup->upkeep, spare);
    room->reserve = reserve_of(spare, spare - (int64_t)(coming_bytes + compacting), margin);
    room->writable_bytes = (uint64_t)MAX(room_bytes - needed, 0);
    return (spare < (int64_t)use.table_bytes && compaction_waits(room)) ||
           room_bytes < needed + unflushed;
}
