#include "node/store/files/disk_space.h"

#include <sys/statvfs.h>

#define RESERVE_DISK_SHARE 20u
/* Beside what is not flushed yet, a store needs this much to open: room for a new log and its small
 * files, also for 0.1.0, which preallocates a memtable's size for each log. */
#define OPENING_MEMTABLES_MAX 4u

struct disk_space disk_space_of(const char *directory, uint64_t reserve_bytes,
                                uint64_t memtable_bytes)
{
    return (struct disk_space){.directory = directory,
                               .reserve_bytes = reserve_bytes,
                               .least_bytes = OPENING_MEMTABLES_MAX * memtable_bytes};
}

static uint64_t reserve_of(const struct disk_space *disk, uint64_t disk_bytes)
{
    uint64_t reserve = disk->reserve_bytes;
    if (reserve == 0) {
        uint64_t share = disk_bytes / RESERVE_DISK_SHARE;
        reserve = share < DISK_RESERVE_MAX_BYTES ? share : DISK_RESERVE_MAX_BYTES;
    }
    return reserve > disk->least_bytes ? reserve : disk->least_bytes;
}

int64_t disk_space_room(const struct disk_space *disk, bool was_short)
{
    struct statvfs space;
    if (statvfs(disk->directory, &space) != 0) {
        return INT64_MAX;
    }
    uint64_t free_bytes = (uint64_t)space.f_bavail * space.f_frsize;
    uint64_t reserve = reserve_of(disk, (uint64_t)space.f_blocks * space.f_frsize);
    return (int64_t)free_bytes - (int64_t)(was_short ? reserve + reserve / 4 : reserve);
}

uint64_t disk_space_total(const struct disk_space *disk)
{
    struct statvfs space;
    return statvfs(disk->directory, &space) != 0 ? 0 : (uint64_t)space.f_blocks * space.f_frsize;
}

uint64_t disk_space_free(const struct disk_space *disk)
{
    struct statvfs space;
    return statvfs(disk->directory, &space) != 0 ? 0 : (uint64_t)space.f_bavail * space.f_frsize;
}
