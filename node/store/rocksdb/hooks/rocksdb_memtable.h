/* memtable.h as RocksDB's MemTableRep, which it has in C++ alone: glue, that decides nothing. */
#ifndef COLUMBA_NODE_STORE_ROCKSDB_MEMTABLE_H
#define COLUMBA_NODE_STORE_ROCKSDB_MEMTABLE_H

#include <rocksdb/c.h>

struct memtable_lookahead;

/* For a family whose keys are in the order of their bytes, without concurrent writes. */
void rocksdb_memtable_use(rocksdb_options_t *options, struct memtable_lookahead *lookahead);

#endif
