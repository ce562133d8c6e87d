/* For C++: the handles of RocksDB's C interface as it has them (db/c.cc), where it has no call for
 * what is to be done. */
#ifndef COLUMBA_NODE_STORE_ROCKSDB_HANDLES_H
#define COLUMBA_NODE_STORE_ROCKSDB_HANDLES_H

#include <rocksdb/c.h>
#include <rocksdb/db.h>
#include <rocksdb/env.h>

struct rocksdb_env_t {
    rocksdb::Env *rep;
    bool is_default;
};

struct rocksdb_t {
    rocksdb::DB *rep;
};

struct rocksdb_options_t {
    rocksdb::Options rep;
};

struct rocksdb_column_family_handle_t {
    rocksdb::ColumnFamilyHandle *rep;
};

struct rocksdb_compactoptions_t {
    rocksdb::CompactRangeOptions rep;
    rocksdb::Slice full_history_ts_low;
};

#endif
