/*
 * The reads of the engine in RocksDB, and what they come upon: damage, and rows that are deep.
 * Results are those of engine.h's `get` and `scan`. Any thread.
 */
#ifndef COLUMBA_NODE_STORE_ROCKSDB_READER_H
#define COLUMBA_NODE_STORE_ROCKSDB_READER_H

#include <pthread.h>
#include <rocksdb/c.h>

#include "node/store/rocksdb/deep_rows.h"
#include "node/store/engine/engine.h"

/* In memory only, filling the block cache, and not filling it. */
#define CURSOR_KINDS 3u

struct rocksdb_cursor {
    rocksdb_iterator_t *iterator; /* NULL: none */
    rocksdb_readoptions_t *options;
    uint64_t sequence; /* it sees every write up to this one */
};

struct rocksdb_reader {
    /* The engine's, which sets them before the first read. */
    rocksdb_t *database;
    rocksdb_column_family_handle_t *const *families; /* by space */
    size_t readahead_bytes;                          /* of scans; 0: as RocksDB finds best */

    bool is_encrypted;
    struct deep_rows deep;
    _Atomic uint64_t seeks; /* these two: engine_stats */
    _Atomic uint64_t blocks_read;
    _Atomic uint64_t renewals;
    pthread_mutex_t spare_mutex; /* guards the next */
    struct rocksdb_cursor spares[CURSOR_KINDS];
    pthread_mutex_t damage_mutex; /* guards the next */
    struct engine_damage damage;
};

void rocksdb_reader_init(struct rocksdb_reader *reader, bool is_encrypted);
void rocksdb_reader_clear(struct rocksdb_reader *reader);

enum columba_error rocksdb_reader_get(struct rocksdb_reader *reader, enum engine_space space,
                                      enum engine_tier tier, struct slice key, struct arena *arena,
                                      struct slice *out_value);
enum columba_error rocksdb_reader_scan(struct rocksdb_reader *reader,
                                       const struct engine_scan *scan);
/* Releases the memtables and files that the last scan still holds. */
void rocksdb_reader_unpin(struct rocksdb_reader *reader);
/* The store has changed without a sequence number, as by an ingestion: shared cursors are stale. */
void rocksdb_reader_renew(struct rocksdb_reader *reader);
void rocksdb_reader_damage(struct rocksdb_reader *reader, struct engine_damage *out_damage);

/* Puts the deep rows as they are now. For the thread that commits, which writes nothing else before
 * it has written these: so no row changes. */
void rocksdb_reader_flatten(struct rocksdb_reader *reader, rocksdb_writebatch_t *writes);

#endif
