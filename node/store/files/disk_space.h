/*
 * The room on the disk of a directory, against a reserve. What is under way when the reserve is
 * reached still has to find room, and so do the files that an opening store makes before it lets go
 * of others. So there is a least reserve, whatever was asked
 * for.
 *
 * Failure: a file system that does not tell its free space is never short of it.
 */
#ifndef COLUMBA_NODE_STORE_DISK_SPACE_H
#define COLUMBA_NODE_STORE_DISK_SPACE_H

#include <stdbool.h>
#include <stdint.h>

struct disk_space {
    const char *directory;  /* must outlive it */
    uint64_t reserve_bytes; /* 0: a twentieth of the disk, at most DISK_RESERVE_MAX_BYTES */
    uint64_t least_bytes;   /* never below this */
};

/* Of a store with such memtables. */
struct disk_space disk_space_of(const char *directory, uint64_t reserve_bytes,
                                uint64_t memtable_bytes);
/* Asks the file system how much is free above the reserve; below zero: so much of the reserve is
 * used. Where it was short, a quarter of the reserve has to be free above it. */
int64_t disk_space_room(const struct disk_space *disk, bool was_short);
/* All that is free, the reserve included; 0 where the file system does not tell. */
uint64_t disk_space_free(const struct disk_space *disk);
/* Its size; 0 likewise. */
uint64_t disk_space_total(const struct disk_space *disk);

#define DISK_RESERVE_MAX_BYTES (UINT64_C(1) << 30)

#endif
