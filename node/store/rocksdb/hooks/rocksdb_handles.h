/* For C++: the handles of RocksDB's C interface as it has them (db/c.cc), where it has no call for
 * what is to be done. They are private to RocksDB, so rocksdb.cmake accepts only tested
 * releases. */
#ifndef COLUMBA_NODE_STORE_ROCKSDB_HANDLES_H
#define COLUMBA_NODE_STORE_ROCKSDB_HANDLES_H

#include <rocksdb/c.h>
#include <rocksdb/db.h>
#include <rocksdb/env.h>

#include <memory>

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

/* For rocksdb_env_destroy. RocksDB allocates the handle, whose size only it knows. */
inline rocksdb_env_t *rocksdb_env_wrap(std::unique_ptr<rocksdb::Env> env)
{
    rocksdb_env_t *handle = rocksdb_create_default_env();
    handle->rep = env.release();
    handle->is_default = false;
    return handle;
}

#endif
