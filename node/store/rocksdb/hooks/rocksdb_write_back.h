/*
 * RocksDB evicts a table for ingestion from the page cache as it writes it, and then reads it twice
 * for its checksum. This file system starts the write-back instead, and keeps the pages.
 */
#ifndef COLUMBA_NODE_STORE_ROCKSDB_WRITE_BACK_H
#define COLUMBA_NODE_STORE_ROCKSDB_WRITE_BACK_H

/* RocksDB ignores a file with this name. */
#define INGESTED_TABLE_NAME "ingest.sst"

#ifdef __cplusplus
#include <rocksdb/file_system.h>

std::shared_ptr<rocksdb::FileSystem> rocksdb_write_back_files(
    const std::shared_ptr<rocksdb::FileSystem> &files);
#endif

#endif
