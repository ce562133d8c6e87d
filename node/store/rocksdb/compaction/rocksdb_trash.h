/*
 * Waits for RocksDB to delete obsolete files, which it renames to *.trash and truncates in steps.
 * Operators compact to free space, or to be rid of erased text and old keys.
 *
 * Nobody else may delete these files while the store is open: RocksDB would count their bytes as
 * trash until it is closed.
 */
#ifndef COLUMBA_NODE_STORE_ROCKSDB_TRASH_H
#define COLUMBA_NODE_STORE_ROCKSDB_TRASH_H

#include "node/store/rocksdb/rocksdb_options.h"

/* Returns once the trash that exists now is gone; later trash does not prolong the wait.
 * `goes_on` is polled, and ends it with ERR_CANCELLED. ERR_IO: RocksDB has stopped deleting. */
enum columba_error rocksdb_trash_await(const struct rocksdb_setup *setup, const char *directory,
                                       bool (*goes_on)(void *context), void *context);

#endif
