#include "node/shell/storage/store_shape.h"

#include <sys/param.h>

#include "node/store/engine/engine.h"
#include "node/store/files/disk_space.h"

/* A page that is not cached may have to look into each of them. */
#define LEVEL0_TABLES_MAX 16u
/* Level 0 is merged with a level of its own size, which then takes an eighth of the free space. */
#define FREE_BYTES_PER_LEVEL0_BYTE 16u
/* Writes stop while that compaction still fits, so this decides how far a disk can be filled. */
#define DISK_BYTES_PER_LEVEL0_BYTE 32u
#define DISK_BYTES_PER_MEMTABLE_BYTE 256u
/* Little free space on a large disk does not shrink the memtable below this. */
#define SMALL_DISK_MEMTABLE_BYTES (UINT64_C(64) * MIB)
/* The golden ratio, which keeps any few neighbours in the node list far apart. */
#define STAGGER_STEP 618u
#define STAGGER_STEPS 1000u

struct store_shape store_shape_of(const struct config *config, uint64_t free_bytes,
                                  uint64_t disk_bytes)
{
    const uint64_t level0_bytes =
        MIN(free_bytes / FREE_BYTES_PER_LEVEL0_BYTE, disk_bytes / DISK_BYTES_PER_LEVEL0_BYTE);
    uint64_t bytes = config->memtable_bytes;
    if (config->is_auto[CONFIG_memtable_bytes]) {
        const uint64_t fitting = MAX(level0_bytes / LEVEL0_TABLES_MAX, SMALL_DISK_MEMTABLE_BYTES);
        bytes = MIN(bytes, fitting);
        bytes = MIN(bytes, MAX(disk_bytes / DISK_BYTES_PER_MEMTABLE_BYTE, MIB));
    }
    const uint64_t tables = MAX(level0_bytes / bytes, LEVEL0_TABLES_MIN);
    /* Replicas hold the same rows. With equal memtables they would all flush at the same moment. */
    const uint64_t step = (uint64_t)config->self * STAGGER_STEP % STAGGER_STEPS;
    return (struct store_shape){.memtable_bytes = bytes - bytes / 4 * step / STAGGER_STEPS,
                                .level0_tables = (uint32_t)MIN(tables, LEVEL0_TABLES_MAX)};
}

struct store_shape store_shape_in(const struct config *config, const char *directory)
{
    const struct disk_space disk = {.directory = directory};
    const uint64_t disk_bytes = disk_space_total(&disk);
    return store_shape_of(config, disk_space_free(&disk),
                          disk_bytes == 0 ? UINT64_MAX : disk_bytes);
}
