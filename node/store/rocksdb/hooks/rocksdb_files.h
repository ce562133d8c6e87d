/*
 * RocksDB's way to the disk where a node has data keys: new files that hold rows (store_files.h)
 * are encrypted (file_cipher.h), and those that are there are read as their headers say, plain ones
 * too. RocksDB sees content only: sizes and offsets are without the header.
 *
 * With or without keys, the manifest has a sum of every table's content (rocksdb_sums.h).
 *
 * RocksDB has these hooks in C++ alone. rocksdb_files.cc is the glue; formats and cryptography are
 * not in it.
 */
#ifndef COLUMBA_NODE_STORE_ROCKSDB_FILES_H
#define COLUMBA_NODE_STORE_ROCKSDB_FILES_H

#include <rocksdb/c.h>

#include "base/data_keys.h"
#include "node/store/files/external_tables.h"

enum files_reading { FILES_CACHED, FILES_EXPECT_ROT };

/* The keys outlive it; NULL: new files are plain. With keys or FILES_EXPECT_ROT, logs are read with
 * care for rot (log_block_disarm). */
struct rocksdb_files *rocksdb_files_create(const struct data_keys *keys,
                                           enum files_reading reading);
/* As `local`, but with `tables` in `directory` too. They outlive it, and `local` need not. */
struct rocksdb_files *rocksdb_files_create_external(const struct rocksdb_files *local,
                                                    const char *directory,
                                                    struct external_tables *tables);
void rocksdb_files_destroy(struct rocksdb_files *files);
/* `files` outlive the options' use of them, and every database that is opened with them. */
void rocksdb_files_use(rocksdb_options_t *options, const struct rocksdb_files *files);

/* Of the tables that a database with these options writes. */
void rocksdb_files_sum_tables(rocksdb_options_t *options);

/* Reads the first record of each log, kept ones included. What RocksDB said; NULL: all is well. */
char *rocksdb_files_logs_try(rocksdb_t *database);
/* Whether a checkpoint does the same. Each such read can miss a wake-up and then wait for the next
 * flush (RocksDB #14069), so none is repeated. */
bool rocksdb_files_checkpoint_reads_logs(void);

struct table_sum {
    const char *name;
    uint64_t sum;       /* XXH3-64 */
    uint64_t all_bytes; /* of all tables that have one */
};

/* Each table that has a sum, until `visit` returns false. */
void rocksdb_files_each_sum(rocksdb_t *database,
                            bool (*visit)(void *context, const struct table_sum *table),
                            void *context);

#endif
