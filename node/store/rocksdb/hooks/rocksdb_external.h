/* Shows external tables to RocksDB as if they were in the store's directory. */
#ifndef COLUMBA_NODE_STORE_ROCKSDB_EXTERNAL_H
#define COLUMBA_NODE_STORE_ROCKSDB_EXTERNAL_H

#include <rocksdb/c.h>

#include "node/store/files/external_tables.h"

/* Destroys `env` and returns its replacement, which `tables` must outlive. */
rocksdb_env_t *rocksdb_external_env_create(rocksdb_env_t *env, const char *directory,
                                           struct external_tables *tables);
/* Turns off whatever would read tables that no scan needs. */
void rocksdb_external_options_set(rocksdb_options_t *options, rocksdb_env_t *env);

#endif
