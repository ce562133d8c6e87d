/*
 * Where a table's data blocks end. A quiet conversation has a few rows in a table, and a read
 * should not fetch, decompress and cache 16 KiB of its neighbours. So a small block ends with a
 * partition, while a long history fills large ones, which compress better and need less index.
 */
#ifndef COLUMBA_NODE_STORE_ROCKSDB_BLOCKS_H
#define COLUMBA_NODE_STORE_ROCKSDB_BLOCKS_H

/* Registers the policy with RocksDB, and returns the option string that selects it. */
const char *rocksdb_blocks_option(void);

#endif
