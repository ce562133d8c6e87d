/*
 * RocksDB's way to the disk where a node has data keys: new files that hold rows (store_files.h)
 * are encrypted (file_cipher.h), and those that are there are read as their headers say, plain ones
 * too. RocksDB sees content only: sizes and offsets are without the header.
 *
 * RocksDB has this hook in C++ alone. rocksdb_files.cc is the glue; formats and cryptography are
 * not in it.
 */
#ifndef COLUMBA_NODE_STORE_ROCKSDB_FILES_H
#define COLUMBA_NODE_STORE_ROCKSDB_FILES_H

#include <rocksdb/c.h>

#include "base/data_keys.h"

/* The keys outlive it. For rocksdb_env_destroy. */
rocksdb_env_t *rocksdb_files_env_create(const struct data_keys *keys);

#endif
