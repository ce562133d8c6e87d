/*
 * Disk reads in batches. RocksDB's cache-only tier does not say which blocks it lacks. This file
 * system learns that from the read itself, which it notes and fails. The thread that repeats the
 * reads first asks the kernel for all noted blocks, so it sleeps once for many of them.
 */
#ifndef COLUMBA_NODE_STORE_ROCKSDB_PREFETCH_H
#define COLUMBA_NODE_STORE_ROCKSDB_PREFETCH_H

#include <stdbool.h>
#include <stdint.h>

#ifdef __cplusplus
#include <rocksdb/file_system.h>

std::shared_ptr<rocksdb::FileSystem> rocksdb_prefetch_files();

extern "C" {
#endif

/* Until rocksdb_prefetch_end, this thread's reads of table files are noted and fail. */
void rocksdb_prefetch_collect(void);
/* True: one has failed, so whatever RocksDB returned meanwhile may be incomplete. */
bool rocksdb_prefetch_has_missed(void);
/* Returns the same. */
bool rocksdb_prefetch_end(void);
/* This thread's reads of table files since the last call. */
uint64_t rocksdb_blocks_read_take(void);
/* Starts reading what any thread has noted. Blocks while the disk's queue is full. */
void rocksdb_prefetch_issue(void);

#ifdef __cplusplus
}
#endif

#endif
