/* How RocksDB is set up for rows of chat: small, written once, read back newest first. */
#ifndef COLUMBA_NODE_STORE_ROCKSDB_OPTIONS_H
#define COLUMBA_NODE_STORE_ROCKSDB_OPTIONS_H

#include <rocksdb/c.h>

#include "node/store/engine/engine.h"
#include "node/store/files/external_tables.h"
#include "node/store/memtable/memtable.h"
#include "node/store/rocksdb/compaction/rocksdb_upkeep.h"
#include "node/store/rocksdb/hooks/rocksdb_merge.h"

/* Bytes of a key that name what is read together: in the rows space token, partition and table; in
 * the local space the table, a token and a user. Filters are made of them. */
#define ROCKSDB_PREFIX_BYTES 25u

/* The log is cut when it holds this many memtables: what is replayed at a start, and written into
 * tables before the log is let go of, is bounded. */
#define LOG_MEMTABLES_MAX 4u
/* One commit thread fills one memtable while others are flushed; a third absorbs a burst. */
#define MEMTABLES_MAX 3u
/* Of both spaces. */
#define UNFLUSHED_MEMTABLES_MAX (2u * MEMTABLES_MAX)

#define SPACES 2
extern const char *const rocksdb_family_names[SPACES];

struct rocksdb_setup {
    struct memtable_lookahead lookahead[SPACES]; /* the committing thread's */
    rocksdb_options_t *rows;                     /* also the options of the database itself */
    rocksdb_options_t *local;
    rocksdb_cache_t *cache;
    struct rocksdb_files *files;
    struct rocksdb_upkeep *upkeep; /* NULL: not watched */
    struct write_rate *rate;       /* NULL: no limit */
    const struct data_keys *keys;  /* NULL: none */
    rocksdb_compactionfilter_t *filter;
    enum upkeep_rewrite rewrite; /* in a compaction that an operator asks for */
    rocksdb_forget_ms forget_ms;
};

void rocksdb_setup_init(struct rocksdb_setup *setup, const struct engine_rocksdb_options *options);
/* Of a store that is only looked at. */
void rocksdb_setup_to_read(struct rocksdb_setup *setup, const char *directory,
                           enum engine_reading reading);
/* Of a store whose tables are elsewhere. `tables` outlives the setup. */
void rocksdb_setup_external(struct rocksdb_setup *setup, const char *directory,
                            struct external_tables *tables);
/* After the database is closed. */
void rocksdb_setup_clear(struct rocksdb_setup *setup);

/* RocksDB counts every comparison for a profile that nobody asks for, in each thread that has not
 * said this. */
static inline void rocksdb_counting_stop(void)
{
    rocksdb_set_perf_level(rocksdb_disable);
}

#endif
