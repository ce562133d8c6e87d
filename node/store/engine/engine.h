/*
 * The storage engine: a sorted map of keys to values in two spaces, with atomic durable batches and
 * bounded scans. Two implementations stand side by side, so this is a function table: RocksDB in
 * production, memory (with explicit synced and unsynced state) in the simulator and in tests. One
 * conformance test runs on both.
 *
 *   ROWS   values are rows that merge (row.h); a write is always `merge`
 *   LOCAL  one replica's own bookkeeping; `put` and `remove`
 *
 * Threads: a batch belongs to one thread at a time. `commit` is called from one thread only;
 * `scan` and `get` from any. `open` and `close` with no other call under way.
 *
 * What goes into a batch is copied. A batch that ran out of memory fails at its commit. Rows given
 * to batch_merge must be valid rows of their key's table (row_check); the key may be of any table.
 *
 * A batch that was committed with sync is durable when `commit` returns COLUMBA_OK, and visible to
 * reads from then on. After any failed commit the engine refuses further commits with ERR_IO: a
 * failed sync is never retried, because the kernel may have dropped the pages and marked them
 * clean; only a restart finds out what is on the disk.
 */
#ifndef COLUMBA_NODE_STORE_ENGINE_H
#define COLUMBA_NODE_STORE_ENGINE_H

#include <stdbool.h>

#include "base/arena.h"
#include "base/disk_reserve.h"
#include "base/error.h"
#include "base/slice.h"
#include "node/store/engine/damage.h"

enum engine_space { SPACE_ROWS = 0, SPACE_LOCAL = 1 };

/* Where a read may look. MEMORY answers ERR_OVERLOADED instead of waiting for a disk. */
enum engine_tier { TIER_MEMORY, TIER_ALL };

struct data_keys;
struct engine_batch;

/* Key and value are views, valid until the callback returns. False: stop the scan here. */
typedef bool (*engine_visit)(void *context, struct slice key, struct slice value);

struct engine_scan {
    enum engine_space space;
    enum engine_tier tier;
    bool backwards;     /* from the last key below `end` down to `begin` */
    struct slice begin; /* first key of the range */
    struct slice end;   /* first key after it; must be given */
    engine_visit visit;
    void *context;
    /* What cannot be read is passed over, and told with file and range (damage.h); NULL: the scan
     * ends there. Forwards only. */
    void (*damaged)(void *context, const char *text);
    bool is_read_once; /* what it brings from the disk is not worth caching */
};

struct engine_stats {
    uint64_t bytes_on_disk;
    uint64_t bytes_in_memory;
    uint64_t keys_estimate;
    uint64_t commits;
    uint64_t rows_written;
    uint64_t rows_flattened; /* written anew as one value (deep_rows.h) */
    uint64_t seeks;          /* of scans and gets, also of those that miss under TIER_MEMORY */
    uint64_t blocks_read;    /* from files, by the same */
    uint64_t compaction_pending_bytes;
    uint64_t block_cache_bytes;
    uint64_t disk_free_bytes; /* 0: not known, or no disk */
    /* These two are as `is_full` last found them. */
    uint64_t disk_writable_bytes;
    enum disk_reserve disk_reserve;
};

struct engine {
    const struct engine_table *table;
    bool is_encrypted; /* its files are: so what it tells of damage names no keys (damage.h) */
};

/* A commit as it stands in the log. A store numbers its writes from 1, without gaps. */
struct engine_commit {
    uint64_t first; /* number of its first write */
    uint64_t unix_ms;
    struct slice bytes; /* the engine's own */
};

struct engine_log_scan {
    uint64_t after; /* both as `end` told them */
    uint64_t up_to;
    /* The bytes are valid until it returns; an error ends the scan. */
    enum columba_error (*visit)(void *context, const struct engine_commit *commit);
    void *context;
};

/* Past commits (engine_rocksdb_options.log_kept_s): they roll a snapshot forward. */
struct engine_log_table {
    /* Number of the newest write. Any thread, as the next. */
    uint64_t (*end)(struct engine *engine);
    /* ERR_NOT_FOUND: not all of them are kept, or can be read. */
    enum columba_error (*read)(struct engine *engine, const struct engine_log_scan *scan);
    /* To a snapshot of the store that it is from; durable with the next flush. What is there
     * already is passed over. ERR_CORRUPT: commits before it are missing. */
    enum columba_error (*apply)(struct engine *engine, const struct engine_commit *commit);
};

struct engine_files_watch {
    void *context;
    void (*damaged)(void *context, const char *text); /* with the file */
    /* So many more bytes were read, of `all_bytes`. False: stop here. */
    bool (*read)(void *context, uint64_t bytes, uint64_t all_bytes);
};

struct engine_compact_watch {
    void *context;
    /* Now and then, on the caller's thread: so many bytes were written, of about `all_bytes` (0:
     * not known). False: stop soon. */
    bool (*written)(void *context, uint64_t bytes, uint64_t all_bytes);
};

struct engine_range {
    enum engine_space space;
    struct slice begin;
    struct slice end;
    bool is_likely_empty; /* then it costs nothing if no table has a key of it */
};

struct engine_table {
    void (*close)(struct engine *engine);

    struct engine_batch *(*batch_create)(struct engine *engine); /* NULL: no memory */
    void (*batch_destroy)(struct engine_batch *batch);
    void (*batch_clear)(struct engine_batch *batch);
    void (*batch_merge)(struct engine_batch *batch, struct slice key, struct slice row);
    void (*batch_put)(struct engine_batch *batch, struct slice key, struct slice value);
    void (*batch_remove)(struct engine_batch *batch, struct slice key); /* local space */
    void (*batch_drop)(struct engine_batch *batch, struct slice key);   /* rows space */
    /*
     * Merges a row at a fraction of the cost, if keys ascend and the store has none between them.
     * Commits append such rows to an open table, which no log records. They may be neither visible
     * nor durable until a batch ends that table, which its commit does before its other writes.
     */
    void (*batch_ingest)(struct engine_batch *batch, struct slice key, struct slice row);
    void (*batch_ingest_end)(struct engine_batch *batch);
    size_t (*batch_count)(const struct engine_batch *batch);
    size_t (*batch_bytes)(const struct engine_batch *batch);

    enum columba_error (*commit)(struct engine *engine, struct engine_batch *batch, bool sync);
    /* Deletes tables whose rows all lie from `begin` to `end`, which is no row's key, and estimates
     * those rows. Others of the range stay, and older versions may show again. No commit records
     * it. Any thread. NULL: it has no files. */
    enum columba_error (*tables_drop)(struct engine *engine, struct slice begin, struct slice end,
                                      uint64_t *out_rows);
    /* Makes everything committed so far durable (commit_sync: periodic). */
    enum columba_error (*sync)(struct engine *engine);

    /* ERR_NOT_FOUND; ERR_OVERLOADED stands for "not in memory" under TIER_MEMORY. */
    enum columba_error (*get)(struct engine *engine, enum engine_space space, enum engine_tier tier,
                              struct slice key, struct arena *arena, struct slice *out_value);
    /*
     * Visits keys in order. ERR_OVERLOADED: not all of it is in memory (some may have been
     * visited). ERR_CORRUPT: a row cannot be read; others have it. Rows of the local space nobody
     * else has, so those that cannot be read are passed over in a scan forwards, and told (damage):
     * a reader that failed on them would do so for ever.
     */
    enum columba_error (*scan)(struct engine *engine, const struct engine_scan *scan);

    enum columba_error (*flush)(struct engine *engine);
    /* ERR_DISK_FULL: there is no room to write its tables anew. ERR_CANCELLED: by `watch`, which
     * may be NULL. */
    enum columba_error (*compact)(struct engine *engine, const struct engine_compact_watch *watch);
    /* The same, but only until no table has a replaced or removed version of a key in the range.
     * NULL: it has no files. */
    enum columba_error (*compact_range)(struct engine *engine, const struct engine_range *range,
                                        const struct engine_compact_watch *watch);
    /* From now on a compaction leaves little of messages that were over by then: message_left
     * (node/store/row/message_end.h). */
    void (*forget)(struct engine *engine, uint64_t unix_ms);
    void (*stats)(struct engine *engine, struct engine_stats *out_stats);
    /* The disk's free space is below the reserve, or will be with `coming_bytes` more: no more
     * should be written than what is under way and what the engine itself has to do. False again
     * only with a quarter of it to spare. What compactions need counts, too (rocksdb_room.h). */
    bool (*is_full)(struct engine *engine, uint64_t coming_bytes);
    /* What the first commit or sync that failed said (ENGINE_TEXT_MAX_BYTES); "" if none has. */
    void (*failure)(struct engine *engine, char *out_text);
    /* What could not be read since it was opened. */
    void (*damage)(struct engine *engine, struct engine_damage *out_damage);
    /*
     * All that was committed, as a store of its own in `directory`, which must not exist: links to
     * files that never change, so it is made at once and takes room only as the store goes on.
     * ERR_NOT_SUPPORTED (memory); ERR_IO: out_text (ENGINE_TEXT_MAX_BYTES) says why, and there is
     * no such directory.
     */
    enum columba_error (*snapshot)(struct engine *engine, const char *directory, char *out_text);
    /* Reads its files for damage in what no scan needs: filters, footers, padding. ERR_CANCELLED,
     * ERR_IO, ERR_NO_MEMORY. NULL: it has no files (memory). */
    enum columba_error (*files_check)(struct engine *engine,
                                      const struct engine_files_watch *watch);
    /* About how much of its tables the rows from `begin` to before `end` take. NULL: it has no
     * files. */
    uint64_t (*range_bytes)(struct engine *engine, struct slice begin, struct slice end);
    const struct engine_log_table *log; /* NULL: it has none (memory) */
};

/* The longest text of an error, with its final NUL. */
#define ENGINE_TEXT_MAX_BYTES 512u
/* Behind the name of a snapshot that is being made, or was when the process died; RocksDB puts
 * ".tmp" behind that. They have to be removed before the next one of that name. */
#define SNAPSHOT_UNFINISHED ".unfinished"

/* Rows for one ingested table. Compression brings it near the size of the store's other tables. */
#define INGEST_TABLE_MAX_BYTES (UINT64_C(96) << 20)

#define LEVEL0_TABLES_MIN 4u
/*
 * What users wait for goes first. Not at the lowest priority: a thread that holds one of RocksDB's
 * locks and is not scheduled holds up the commit.
 */
#define BACKGROUND_NICENESS 10

struct engine_rocksdb_options {
    const char *directory; /* must exist */
    /* New files are encrypted under the newest (rocksdb_files.h); NULL: plain. They outlive it. */
    const struct data_keys *keys;
    uint64_t memtable_bytes;
    uint64_t block_cache_bytes;
    /* Of flush and compaction together; 0: no limit, and as much CPU and room as they can get. */
    uint64_t background_bytes_per_s;
    /* 0: a twentieth of the disk, at most 1 GiB. Four memtables at least. */
    uint64_t disk_reserve_bytes;
    /* Commits are dated, and logs stay so long after they were closed; 0: neither. */
    uint64_t log_kept_s;
    uint32_t level0_tables; /* memtables' bytes in a batch; at least LEVEL0_TABLES_MIN */
    uint32_t background_threads;
    uint32_t open_files_max;
    /* A copy, written in key order. Flushes get the last level's compression, so that it takes no
     * more room than its source and its tables move down without a rewrite. */
    bool is_copy;
};

/*
 * Opens or creates. `out_text` (ENGINE_TEXT_MAX_BYTES) says what is wrong and what to do:
 * ERR_IN_USE, ERR_NEWER_FORMAT, ERR_OLDER_FORMAT, ERR_CORRUPT (acknowledged writes are missing,
 * too), ERR_WRONG_KEY (a file is under a key that is not given; nothing was touched), ERR_IO.
 */
enum columba_error engine_rocksdb_open(const struct engine_rocksdb_options *options,
                                       struct engine **out_engine, char *out_text);

/* What a store is opened for that is only looked at. */
enum engine_reading {
    READING_TO_CHECK,   /* tables are read from the disk, not from what the system has of them */
    READING_TO_COPY,    /* what was read a moment ago is not read again */
    READING_TO_SALVAGE, /* what fails its check does not keep it from opening */
};

/* For a store that nobody has open, or a snapshot: nothing is written, and commits are refused. */
enum columba_error engine_rocksdb_open_to_read(const char *directory, const struct data_keys *keys,
                                               enum engine_reading reading,
                                               struct engine **out_engine, char *out_text);

struct memory;

/*
 * The engine in memory. A commit's rows are merged when it is committed, so a row that row_check
 * would refuse is ERR_CORRUPT there (RocksDB finds out at the first read). NULL: no memory.
 *
 * It takes no locks, so only one thread may use it at a time; engine_locked_open makes it fit for
 * threads.
 */
struct engine *engine_memory_open(struct memory *memory);
/* What a restart finds after the power went: everything committed and synced, and the first
 * `unsynced_kept` of the commits since the last sync. A failed engine takes commits again. */
void engine_memory_crash(struct engine *engine, uint32_t unsynced_kept);
/* The disk is full, or has room again. */
void engine_memory_set_full(struct engine *engine, bool is_full);
/* What is left while it is full; RESERVE_NONE at first. */
void engine_memory_set_reserve(struct engine *engine, enum disk_reserve reserve);
/* The row cannot be read from now on, until it is written again. It must be there. */
void engine_memory_damage(struct engine *engine, enum engine_space space, struct slice key);
/* How many commits are not synced yet. */
uint32_t engine_memory_unsynced(const struct engine *engine);
/* The k-th commit from now fails (0: never). */
void engine_memory_fail_commit(struct engine *engine, uint32_t k);

/* Any engine behind one lock for many readers or one writer. Owns `inner`, also when it returns
 * NULL (no memory): then `inner` was closed. A visit must not call the engine. */
struct engine *engine_locked_open(struct engine *inner);

#endif
