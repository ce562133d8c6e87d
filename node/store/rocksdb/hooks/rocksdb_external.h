/* For C++: shows external tables to RocksDB as if they were in the store's directory. */
#ifndef COLUMBA_NODE_STORE_ROCKSDB_EXTERNAL_H
#define COLUMBA_NODE_STORE_ROCKSDB_EXTERNAL_H

#include <rocksdb/file_system.h>

extern "C" {
#include "node/store/files/external_tables.h"
}

/* `tables` must outlive the result. */
std::shared_ptr<rocksdb::FileSystem> rocksdb_external_files(
    const std::shared_ptr<rocksdb::FileSystem> &local, const char *directory,
    external_tables *tables);

#endif
