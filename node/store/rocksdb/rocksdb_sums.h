/*
 * Every byte of a store's tables, against the sums that were taken as they were written. RocksDB
 * checks the blocks that it needs, but reads a table without its filter if that is damaged, and
 * never looks at some bytes of its end. So too the zeros in the headers of encrypted files.
 *
 * A table that was written without a sum is passed over, and so is one that has gone meanwhile.
 */
#ifndef COLUMBA_NODE_STORE_ROCKSDB_SUMS_H
#define COLUMBA_NODE_STORE_ROCKSDB_SUMS_H

#include "node/store/rocksdb/rocksdb_options.h"

/* As `files_check` in struct engine_table. */
enum columba_error rocksdb_sums_check(rocksdb_t *database, const struct rocksdb_setup *setup,
                                      const char *directory,
                                      const struct engine_files_watch *watch);
/* Compares the tables' sizes with the manifest without opening them, which RocksDB cannot do under
 * data keys. ERR_CORRUPT: out_text (ENGINE_TEXT_MAX_BYTES) says what to do. */
enum columba_error rocksdb_sizes_check(rocksdb_t *database, const char *directory, char *out_text);

#endif
