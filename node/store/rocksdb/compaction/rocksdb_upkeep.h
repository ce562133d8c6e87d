/*
 * What flushes and compactions may take of the disk. RocksDB has these hooks in C++ alone;
 * rocksdb_upkeep.cc is the glue, and decides nothing.
 */
#ifndef COLUMBA_NODE_STORE_ROCKSDB_UPKEEP_H
#define COLUMBA_NODE_STORE_ROCKSDB_UPKEEP_H

#include <rocksdb/c.h>
#include <stdbool.h>

/* A database with these options writes its tables at that rate (write_rate.h). The result lives
 * as long as the options. */
struct write_rate *rocksdb_upkeep_limit(rocksdb_options_t *options, uint64_t bytes_per_s);

/* It knows what its tables take, and begins only compactions that are allowed (rocksdb_room.h).
 * Obsolete files become trash, which is deleted fast enough for tables written at this rate. */
void rocksdb_upkeep_watch(rocksdb_options_t *options, uint64_t bytes_per_s);
/* Those whose tables have so many bytes at most, together. Not watched: all. */
void rocksdb_upkeep_allow(const rocksdb_options_t *options, int64_t bytes);

struct upkeep_use {
    uint64_t table_bytes;
    uint64_t claimed_bytes; /* what compactions under way have yet to write, at most */
    uint64_t asked_bytes;   /* what those that were asked for have written, since it was opened */
    uint64_t trash_bytes;
    uint64_t written_bytes; /* by compactions in progress */
};

/* Not watched: zeros. */
struct upkeep_use rocksdb_upkeep_use(const rocksdb_options_t *options);

struct upkeep_range {
    const char *begin;
    size_t begin_size;
    const char *end;
    size_t end_size;
    bool reaches_last_level;
};

/* As rocksdb_compact_range_cf_opt, but it tells what went wrong. It asks `goes_on` first and then
 * ten times a second, and ends soon after a no. `range` NULL: all keys. With a range, tables of the
 * last level are rewritten only where something is merged into them. */
void rocksdb_upkeep_compact(rocksdb_t *database, rocksdb_column_family_handle_t *family,
                            const rocksdb_compactoptions_t *options,
                            const struct upkeep_range *range, bool (*goes_on)(void *context),
                            void *context, char **errptr);

struct upkeep_table {
    uint64_t number;
    uint64_t bytes;
};

/* How many flushes and merges have ended in a watched database. The two calls below need one,
 * because RocksDB shows a listener its database only then. */
uint64_t rocksdb_upkeep_changes(const rocksdb_options_t *options);
/* Lists level 0 of the rows from the newest table, up to one that is being compacted. It lists
 * nothing while an ingested table is newer than the last flush: RocksDB 7.8 reports corruption when
 * the sequence numbers of a flush enclose those of a merged table. */
size_t rocksdb_upkeep_level0(const rocksdb_options_t *options, struct upkeep_table *out_tables,
                             size_t count_max);
/* Compacts such neighbours into one table of level 0. It fails as any other compaction does, and
 * does nothing if one has taken a table meanwhile. */
void rocksdb_upkeep_merge(const rocksdb_options_t *options, const struct upkeep_table *tables,
                          size_t count);

/* Sets max_compaction_bytes of the open database. */
void rocksdb_upkeep_step_set(rocksdb_t *database, rocksdb_column_family_handle_t *family,
                             uint64_t bytes);

#endif
