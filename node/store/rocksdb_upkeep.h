/*
 * What flushes and compactions may take of the disk. RocksDB has these hooks in C++ alone;
 * rocksdb_upkeep.cc is the glue, and decides nothing.
 */
#ifndef COLUMBA_NODE_STORE_ROCKSDB_UPKEEP_H
#define COLUMBA_NODE_STORE_ROCKSDB_UPKEEP_H

#include <rocksdb/c.h>

/* A database with these options writes its tables at that rate (write_rate.h). */
void rocksdb_upkeep_limit(rocksdb_options_t *options, uint64_t bytes_per_s);

#endif
