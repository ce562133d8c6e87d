/*
 * The first members of three private structs of RocksDB's C API (db/c.cc), in the releases that
 * rocksdb.cmake accepts. Use them only for what neither that API nor rocksdb_named.h can reach:
 *
 * - The options' rate limiter and file manager, which cannot be named.
 * - CompactRange, whose C function returns no error and cannot be cancelled by itself.
 * - The tables' checksums and the list of logs, which have no C function.
 */
#ifndef COLUMBA_NODE_STORE_ROCKSDB_HANDLES_H
#define COLUMBA_NODE_STORE_ROCKSDB_HANDLES_H

#include <rocksdb/c.h>
#include <rocksdb/db.h>

struct rocksdb_t {
    rocksdb::DB *rep;
};

struct rocksdb_options_t {
    rocksdb::Options rep;
};

struct rocksdb_column_family_handle_t {
    rocksdb::ColumnFamilyHandle *rep;
};

#endif
