/* What only the RocksDB engine offers. node/store/engine/engine.h has the rest. */
#ifndef COLUMBA_NODE_STORE_ENGINE_ROCKSDB_H
#define COLUMBA_NODE_STORE_ENGINE_ROCKSDB_H

#include "node/store/engine/engine.h"

struct external_tables;

/* Opens a snapshot whose tables are elsewhere (external_tables.h) and outlive the engine. It
 * rejects commits and never compacts. Unless `is_to_read`, a log can be applied to it and flushed.
 */
enum columba_error engine_rocksdb_open_external(const struct engine_rocksdb_options *options,
                                                struct external_tables *tables, bool is_to_read,
                                                struct engine **out_engine, char *out_text);

/* The rate of flushes and compactions. Does nothing to another engine, or one without a limit. */
void engine_rocksdb_rate_set(struct engine *engine, uint64_t bytes_per_s);
/* A few times a second: whether compaction should yield to clients (compaction_pace.h).
 * `is_reading`: many clients wait for the disk, so flushes give way too. Call it before
 * `forget` and on the same thread, which then starts no merge while compaction is behind. */
void engine_rocksdb_busy_set(struct engine *engine, bool is_busy, bool is_reading);
/* The latest sample (write_pressure.h); 0 for another engine. */
uint32_t engine_rocksdb_pressure(struct engine *engine);

#endif
