/*
 * What flushes and compactions may take of the disk. RocksDB has these hooks in C++ alone;
 * rocksdb_upkeep.cc is the glue, and decides nothing.
 */
#ifndef COLUMBA_NODE_STORE_ROCKSDB_UPKEEP_H
#define COLUMBA_NODE_STORE_ROCKSDB_UPKEEP_H

#include <rocksdb/c.h>
#include <stdbool.h>

/* A database with these options writes its tables at that rate, knows what they take, and begins
 * only compactions that are allowed (rocksdb_room.h). Obsolete files become trash, which is deleted
 * fast enough for that rate. The result lives as long as the options. */
struct rocksdb_upkeep *rocksdb_upkeep_watch(rocksdb_options_t *options, uint64_t bytes_per_s);
struct write_rate *rocksdb_upkeep_rate(struct rocksdb_upkeep *upkeep);
/* Allows compactions whose tables have so many bytes at most, together. NULL: all. */
void rocksdb_upkeep_allow(struct rocksdb_upkeep *upkeep, int64_t bytes);

struct upkeep_use {
    uint64_t table_bytes;
    uint64_t claimed_bytes; /* what compactions under way have yet to write, at most */
    uint64_t asked_bytes;   /* what those that were asked for have written, since it was opened */
    uint64_t trash_bytes;
    uint64_t written_bytes; /* by compactions in progress */
};

/* NULL: zeros. */
struct upkeep_use rocksdb_upkeep_use(struct rocksdb_upkeep *upkeep);

struct upkeep_range {
    const char *begin;
    size_t begin_size;
    const char *end;
    size_t end_size;
    bool reaches_last_level;
};

/* With REWRITE_EVERY_TABLE no table stays, or is only moved. */
enum upkeep_rewrite { REWRITE_AS_NEEDED, REWRITE_EVERY_TABLE };

/* As rocksdb_compact_range_cf_opt, but it tells what went wrong. It asks `goes_on` first and then
 * ten times a second, and ends soon after a no. `range` NULL: all keys. With a range, tables of the
 * last level are rewritten only where something is merged into them. */
void rocksdb_upkeep_compact(rocksdb_t *database, rocksdb_column_family_handle_t *family,
                            enum upkeep_rewrite rewrite, const struct upkeep_range *range,
                            bool (*goes_on)(void *context), void *context, char **errptr);

struct upkeep_table {
    uint64_t number;
    uint64_t bytes;
};

/* How many flushes and merges have ended in a watched database. The two calls below need one,
 * because RocksDB shows a listener its database only then. */
uint64_t rocksdb_upkeep_changes(struct rocksdb_upkeep *upkeep);
/* Lists level 0 of the rows from the newest table, up to one that is being compacted. It lists
 * nothing while an ingested table is newer than the last flush: RocksDB 7.8 reports corruption when
 * the sequence numbers of a flush enclose those of a merged table. */
size_t rocksdb_upkeep_level0(struct rocksdb_upkeep *upkeep, struct upkeep_table *out_tables,
                             size_t count_max);
/* Compacts such neighbours into one table of level 0. It fails as any other compaction does, and
 * does nothing if one has taken a table meanwhile. */
void rocksdb_upkeep_merge(struct rocksdb_upkeep *upkeep, const struct upkeep_table *tables,
                          size_t count);

#endif
