/*
 * The engine in RocksDB: one database, one write-ahead log, a column family for each space. The
 * rows space merges with the rows' merge function; the local space is plain.
 *
 * Happy path: a batch is one WriteBatch; a commit one write with one sync of the log; a scan one
 * iterator. RocksDB is safe for threads, so nothing here locks.
 *
 * Failure: the first commit or sync that fails is remembered with its words, and every later one
 * refused with ERR_IO (engine.h says why). A row that does not merge makes the reads that meet it
 * ERR_CORRUPT. Running out of memory inside RocksDB ends the process.
 */
#include <limits.h>
#include <rocksdb/c.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/limits.h"
#include "node/store/files/data_format.h"
#include "node/store/rocksdb/compaction/compaction_pace.h"
#include "node/store/rocksdb/compaction/daily_flush.h"
#include "node/store/rocksdb/durable_mark.h"
#include "node/store/engine/engine.h"
#include "node/store/engine/write_pressure.h"
#include "node/store/rocksdb/engine_rocksdb.h"
#include "node/store/rocksdb/compaction/level0_merge.h"
#include "node/store/memtable/prefix_tree.h"
#include "node/store/rocksdb/compaction/rocksdb_compact.h"
#include "node/store/rocksdb/rocksdb_ingest.h"
#include "node/store/rocksdb/rocksdb_log.h"
#include "node/store/rocksdb/rocksdb_options.h"
#include "node/store/rocksdb/rocksdb_reader.h"
#include "node/store/rocksdb/rocksdb_replay.h"
#include "node/store/rocksdb/compaction/rocksdb_room.h"
#include "node/store/rocksdb/compaction/rocksdb_trash.h"
#include "node/store/rocksdb/rocksdb_snapshot.h"
#include "node/store/rocksdb/rocksdb_status.h"
#include "node/store/rocksdb/rocksdb_sums.h"
#include "node/store/rocksdb/compaction/rocksdb_upkeep.h"
#include "node/store/rocksdb/compaction/write_rate.h"
#include "node/store/files/store_files.h"

/* Of each space. Further rows of a batch are inserted without prefetching. */
#define LOOKAHEAD_ROWS 16384u
/* Measuring the write pressure takes RocksDB's mutex, so not every commit does. */
#define PRESSURE_SAMPLES_PER_MEMTABLE 64u

struct engine_batch {
    struct rocksdb_engine *owner;
    rocksdb_writebatch_t *writes;
    rocksdb_writebatch_t *ingested; /* only a buffer */
    bool ends_table;
    size_t rank_counts[SPACES];
    uint64_t ranks[SPACES][LOOKAHEAD_ROWS];
};

struct rocksdb_engine {
    struct engine engine;
    rocksdb_t *database;
    rocksdb_column_family_handle_t *families[SPACES];
    struct rocksdb_setup setup;
    struct rocksdb_reader reader;
    struct rocksdb_ingest ingest;
    rocksdb_writeoptions_t *write_options[2]; /* by sync */
    char directory[PATH_MAX];
    struct rocksdb_room room;
    struct daily_flush daily_flush;
    struct level0_merge level0_merge;
    atomic_uint compactions_asked; /* under way */
    atomic_uint pressure;
    size_t unsampled_bytes; /* the committing thread's */
    bool is_behind;         /* compaction, as of engine_rocksdb_busy_set */
    bool dates_commits;
    atomic_bool is_full;
    struct durable_mark mark; /* the committing thread's */
    atomic_uint_fast64_t commits;
    atomic_uint_fast64_t rows_written;
    atomic_uint_fast64_t rows_flattened;
    atomic_uint_fast64_t kept_logs_lost;
    atomic_bool is_failed;
    char failure[ENGINE_TEXT_MAX_BYTES]; /* written before is_failed is set, never again */
};

static struct rocksdb_engine *rocksdb_engine_of(struct engine *engine)
{
    return (struct rocksdb_engine *)engine;
}

/* ---- batches ---- */

static struct engine_batch *rocksdb_batch_create(struct engine *engine)
{
    struct engine_batch *batch = malloc(sizeof(*batch));
    if (batch != NULL) {
        batch->owner = rocksdb_engine_of(engine);
        batch->writes = rocksdb_writebatch_create();
        batch->ingested = rocksdb_writebatch_create();
        batch->ends_table = false;
        memset(batch->rank_counts, 0, sizeof batch->rank_counts);
    }
    return batch;
}

static void rocksdb_batch_destroy(struct engine_batch *batch)
{
    if (batch != NULL) {
        rocksdb_writebatch_destroy(batch->writes);
        rocksdb_writebatch_destroy(batch->ingested);
        free(batch);
    }
}

static void rocksdb_batch_clear(struct engine_batch *batch)
{
    rocksdb_writebatch_clear(batch->writes);
    rocksdb_writebatch_clear(batch->ingested);
    batch->ends_table = false;
    memset(batch->rank_counts, 0, sizeof batch->rank_counts);
}

/* Notes the key for the memtable's lookahead, and returns its column family. */
static rocksdb_column_family_handle_t *row_announce(struct engine_batch *batch,
                                                    enum engine_space space, struct slice key)
{
    size_t *count = &batch->rank_counts[space];
    if (*count < LOOKAHEAD_ROWS) {
        batch->ranks[space][*count] = key_rank(key, 0);
        (*count)++;
    }
    return batch->owner->families[space];
}

static void rocksdb_batch_merge(struct engine_batch *batch, struct slice key, struct slice row)
{
    rocksdb_writebatch_merge_cf(batch->writes, row_announce(batch, SPACE_ROWS, key),
                                (const char *)key.data, key.size, (const char *)row.data, row.size);
}

static void rocksdb_batch_put(struct engine_batch *batch, struct slice key, struct slice value)
{
    rocksdb_writebatch_put_cf(batch->writes, row_announce(batch, SPACE_LOCAL, key),
                              (const char *)key.data, key.size, (const char *)value.data,
                              value.size);
}

static void rocksdb_batch_remove(struct engine_batch *batch, struct slice key)
{
    rocksdb_writebatch_delete_cf(batch->writes, row_announce(batch, SPACE_LOCAL, key),
                                 (const char *)key.data, key.size);
}

static void rocksdb_batch_drop(struct engine_batch *batch, struct slice key)
{
    rocksdb_writebatch_delete_cf(batch->writes, row_announce(batch, SPACE_ROWS, key),
                                 (const char *)key.data, key.size);
}

static void rocksdb_batch_ingest(struct engine_batch *batch, struct slice key, struct slice row)
{
    rocksdb_writebatch_put(batch->ingested, (const char *)key.data, key.size,
                           (const char *)row.data, row.size);
}

static void rocksdb_batch_ingest_end(struct engine_batch *batch)
{
    batch->ends_table = true;
}

static size_t rocksdb_batch_count(const struct engine_batch *batch)
{
    return (size_t)rocksdb_writebatch_count(batch->writes) +
           (size_t)rocksdb_writebatch_count(batch->ingested);
}

static size_t rocksdb_batch_bytes(const struct engine_batch *batch)
{
    size_t size;
    size_t ingested_size = 0;
    rocksdb_writebatch_data(batch->writes, &size);
    if (rocksdb_writebatch_count(batch->ingested) > 0) {
        rocksdb_writebatch_data(batch->ingested, &ingested_size);
    }
    return size + ingested_size;
}

/* ---- commits ---- */

static enum columba_error commit_done(struct rocksdb_engine *rocksdb, char *errptr)
{
    enum columba_error error = rocksdb_status_take(errptr, rocksdb->failure);
    if (error != COLUMBA_OK) {
        atomic_store(&rocksdb->is_failed, true);
    }
    return error;
}

/* One thread commits, so what is the latest now was written before the sync. */
static void synced_tell(struct rocksdb_engine *rocksdb)
{
    durable_mark_set(&rocksdb->mark, rocksdb_get_latest_sequence_number(rocksdb->database));
}

static enum columba_error writes_commit(struct rocksdb_engine *rocksdb,
                                        rocksdb_writebatch_t *writes, bool sync)
{
    if (rocksdb->dates_commits) {
        rocksdb_log_date(writes);
    }
    char *errptr = NULL;
    rocksdb_counting_stop();
    rocksdb_write(rocksdb->database, rocksdb->write_options[sync], writes, &errptr);
    return commit_done(rocksdb, errptr);
}

static enum columba_error deep_rows_flatten(struct rocksdb_engine *rocksdb)
{
    if (atomic_load(&rocksdb->is_full) || !deep_rows_has_any(&rocksdb->reader.deep)) {
        return COLUMBA_OK;
    }
    rocksdb_writebatch_t *writes = rocksdb_writebatch_create();
    rocksdb_reader_flatten(&rocksdb->reader, writes);
    int count = rocksdb_writebatch_count(writes);
    enum columba_error error = count > 0 ? writes_commit(rocksdb, writes, false) : COLUMBA_OK;
    atomic_fetch_add(&rocksdb->rows_flattened, (uint64_t)count);
    rocksdb_writebatch_destroy(writes);
    return error;
}

/* Updates the write pressure, and returns the slowdown that the same backlog allows. 1: a space's
 * compaction is behind. */
static uint64_t backlog_sample(struct rocksdb_engine *rocksdb)
{
    rocksdb_options_t *const options[SPACES] = {rocksdb->setup.rows, rocksdb->setup.local};
    uint64_t slowdown = UINT64_MAX;
    uint32_t pressure = 0;
    for (unsigned i = 0; i < SPACES; i++) {
        const struct compaction_backlog backlog =
            compaction_backlog_of(rocksdb->database, rocksdb->families[i], options[i]);
        const uint64_t allowed = compaction_slowdown(backlog);
        const uint32_t of_space =
            compaction_pressure(rocksdb->database, rocksdb->families[i], options[i], backlog);
        slowdown = MIN(allowed, slowdown);
        pressure = MAX(of_space, pressure);
    }
    atomic_store(&rocksdb->pressure, pressure);
    write_rate_speed_up(rocksdb->setup.rate, write_pressure_speedup(pressure));
    return slowdown;
}

static void pressure_follow(struct rocksdb_engine *rocksdb, size_t commit_bytes)
{
    const size_t memtable_bytes = rocksdb_options_get_write_buffer_size(rocksdb->setup.rows);
    rocksdb->unsampled_bytes += commit_bytes;
    if (rocksdb->setup.rate != NULL &&
        rocksdb->unsampled_bytes >= memtable_bytes / PRESSURE_SAMPLES_PER_MEMTABLE) {
        rocksdb->unsampled_bytes = 0;
        (void)backlog_sample(rocksdb);
    }
}

static enum columba_error rows_ingest(struct rocksdb_engine *rocksdb, struct engine_batch *batch)
{
    if (rocksdb_writebatch_count(batch->ingested) == 0 && !batch->ends_table) {
        return COLUMBA_OK;
    }
    char *errptr = rocksdb_ingest_add(&rocksdb->ingest, batch->ingested);
    if (errptr == NULL && batch->ends_table) {
        errptr = rocksdb_ingest_end(&rocksdb->ingest);
    }
    rocksdb_reader_renew(&rocksdb->reader);
    return commit_done(rocksdb, errptr);
}

static enum columba_error rocksdb_commit(struct engine *engine, struct engine_batch *batch,
                                         bool sync)
{
    struct rocksdb_engine *rocksdb = rocksdb_engine_of(engine);
    if (atomic_load(&rocksdb->is_failed)) {
        return ERR_IO;
    }
    enum columba_error error = deep_rows_flatten(rocksdb);
    if (error == COLUMBA_OK) {
        error = rows_ingest(rocksdb, batch);
    }
    if (error == COLUMBA_OK) {
        for (unsigned i = 0; i < SPACES; i++) {
            rocksdb->setup.lookahead[i] = (struct memtable_lookahead){
                .ranks = batch->ranks[i], .count = batch->rank_counts[i]};
        }
        error = writes_commit(rocksdb, batch->writes, sync);
        memset(rocksdb->setup.lookahead, 0, sizeof rocksdb->setup.lookahead);
    }
    if (error == COLUMBA_OK) {
        if (sync) {
            synced_tell(rocksdb);
        }
        atomic_fetch_add(&rocksdb->commits, 1);
        atomic_fetch_add(&rocksdb->rows_written, rocksdb_batch_count(batch));
        pressure_follow(rocksdb, rocksdb_batch_bytes(batch));
    }
    return error;
}

static enum columba_error rocksdb_sync(struct engine *engine)
{
    struct rocksdb_engine *rocksdb = rocksdb_engine_of(engine);
    if (atomic_load(&rocksdb->is_failed)) {
        return ERR_IO;
    }
    char *errptr = NULL;
    rocksdb_flush_wal(rocksdb->database, 1, &errptr);
    enum columba_error error = commit_done(rocksdb, errptr);
    if (error == COLUMBA_OK) {
        synced_tell(rocksdb);
    }
    return error;
}

static void rocksdb_failure(struct engine *engine, char *out_text)
{
    struct rocksdb_engine *rocksdb = rocksdb_engine_of(engine);
    snprintf(out_text, ENGINE_TEXT_MAX_BYTES, "%s",
             atomic_load(&rocksdb->is_failed) ? rocksdb->failure : "");
}

/* ---- reads ---- */

static enum columba_error rocksdb_engine_get(struct engine *engine, enum engine_space space,
                                             enum engine_tier tier, struct slice key,
                                             struct arena *arena, struct slice *out_value)
{
    return rocksdb_reader_get(&rocksdb_engine_of(engine)->reader, space, tier, key, arena,
                              out_value);
}

static enum columba_error rocksdb_scan(struct engine *engine, const struct engine_scan *scan)
{
    return rocksdb_reader_scan(&rocksdb_engine_of(engine)->reader, scan);
}

static void rocksdb_damage(struct engine *engine, struct engine_damage *out_damage)
{
    struct rocksdb_engine *rocksdb = rocksdb_engine_of(engine);
    rocksdb_reader_damage(&rocksdb->reader, out_damage);
    out_damage->kept_logs_lost = atomic_load(&rocksdb->kept_logs_lost);
}

/* ---- upkeep ---- */

static enum columba_error rocksdb_engine_flush(struct engine *engine)
{
    struct rocksdb_engine *rocksdb = rocksdb_engine_of(engine);
    rocksdb_flushoptions_t *options = rocksdb_flushoptions_create();
    enum columba_error error = COLUMBA_OK;
    for (unsigned i = 0; i < SPACES && error == COLUMBA_OK; i++) {
        char *errptr = NULL;
        rocksdb_flush_cf(rocksdb->database, options, rocksdb->families[i], &errptr);
        error = rocksdb_status_take(errptr, NULL);
    }
    rocksdb_flushoptions_destroy(options);
    return error;
}

/* Repeats a compaction's last report, to learn whether it is to stop. */
struct last_report {
    const struct engine_compact_watch *watch; /* may be NULL */
    uint64_t bytes;
    uint64_t all_bytes;
};

static bool report_repeat(void *context)
{
    const struct last_report *last = context;
    return last->watch == NULL ||
           last->watch->written(last->watch->context, last->bytes, last->all_bytes);
}

static bool report_keep(void *context, uint64_t bytes, uint64_t all_bytes)
{
    struct last_report *last = context;
    last->bytes = bytes;
    last->all_bytes = all_bytes;
    return report_repeat(last);
}

static enum columba_error range_compact(struct engine *engine, const struct engine_range *range,
                                        const struct engine_compact_watch *watch)
{
    struct rocksdb_engine *rocksdb = rocksdb_engine_of(engine);
    rocksdb_reader_unpin(&rocksdb->reader);
    atomic_fetch_add(&rocksdb->compactions_asked, 1);
    struct last_report last = {.watch = watch};
    const enum columba_error error =
        rocksdb_compact(rocksdb->database, &rocksdb->setup, rocksdb->families, SPACES, range,
                        &(struct engine_compact_watch){&last, report_keep});
    atomic_fetch_sub(&rocksdb->compactions_asked, 1);
    rocksdb_reader_unpin(&rocksdb->reader);
    if (error != COLUMBA_OK) {
        return error;
    }
    /* Only now have the tables that the readers had pinned become trash. */
    return rocksdb_trash_await(&rocksdb->setup, rocksdb->directory, report_repeat, &last);
}

static enum columba_error rocksdb_engine_compact(struct engine *engine,
                                                 const struct engine_compact_watch *watch)
{
    return range_compact(engine, NULL, watch);
}

static uint64_t property(void *context, const char *name)
{
    const struct rocksdb_engine *rocksdb = context;
    uint64_t sum = 0;
    for (unsigned i = 0; i < SPACES; i++) {
        uint64_t value = 0;
        if (rocksdb_property_int_cf(rocksdb->database, rocksdb->families[i], name, &value) == 0) {
            sum += value;
        }
    }
    return sum;
}

/* Half is left for commits, so that a merge alone never makes the disk count as full. */
static uint64_t merge_room_bytes(struct rocksdb_engine *rocksdb)
{
    const uint64_t writable = atomic_load(&rocksdb->is_full) ? 0 : rocksdb->room.writable_bytes;
    const uint64_t unflushed = property(rocksdb, "rocksdb.cur-size-all-mem-tables");
    return (writable - MIN(writable, unflushed)) / 2;
}

static void level0_tick(struct rocksdb_engine *rocksdb)
{
    if (rocksdb->setup.upkeep == NULL) {
        return;
    }
    /* Other compactions wait for a merge. It would also hide a backlog from RocksDB, which adds
     * threads by the number of tables. */
    if (atomic_load(&rocksdb->compactions_asked) > 0 || rocksdb->is_behind) {
        return;
    }
    level0_merge_tick(&rocksdb->level0_merge, atomic_load(&rocksdb->reader.seeks),
                      merge_room_bytes(rocksdb));
}

static void rocksdb_engine_forget(struct engine *engine, uint64_t unix_ms)
{
    struct rocksdb_engine *rocksdb = rocksdb_engine_of(engine);
    rocksdb_reader_unpin(&rocksdb->reader);
    atomic_store(&rocksdb->setup.forget_ms, unix_ms);
    if (!atomic_load(&rocksdb->is_failed)) {
        daily_flush_tick(&rocksdb->daily_flush, unix_ms, atomic_load(&rocksdb->is_full));
        level0_tick(rocksdb);
    }
}

static uint64_t step_bytes(void *context)
{
    const struct rocksdb_engine *rocksdb = context;
    const uint64_t rows = compaction_step_bytes(rocksdb->database, rocksdb->families[SPACE_ROWS],
                                                rocksdb->setup.rows);
    const uint64_t local = compaction_step_bytes(rocksdb->database, rocksdb->families[SPACE_LOCAL],
                                                 rocksdb->setup.local);
    return rows > local ? rows : local;
}

static uint64_t range_bytes(struct engine *engine, struct slice begin, struct slice end)
{
    const struct rocksdb_engine *rocksdb = rocksdb_engine_of(engine);
    const char *const keys[] = {(const char *)begin.data, (const char *)end.data};
    const size_t sizes[] = {begin.size, end.size};
    uint64_t bytes = 0;
    char *errptr = NULL;
    rocksdb_approximate_sizes_cf(rocksdb->database, rocksdb->families[SPACE_ROWS], 1, &keys[0],
                                 &sizes[0], &keys[1], &sizes[1], &bytes, &errptr);
    rocksdb_free(errptr);
    return bytes;
}

static enum columba_error tables_drop(struct engine *engine, struct slice begin, struct slice end,
                                      uint64_t *out_rows)
{
    struct rocksdb_engine *rocksdb = rocksdb_engine_of(engine);
    if (atomic_load(&rocksdb->is_failed)) {
        return ERR_IO;
    }
    char *errptr = NULL;
    const uint64_t before = property(rocksdb, "rocksdb.estimate-num-keys");
    rocksdb_delete_file_in_range_cf(rocksdb->database, rocksdb->families[SPACE_ROWS],
                                    (const char *)begin.data, begin.size, (const char *)end.data,
                                    end.size, &errptr);
    rocksdb_reader_unpin(&rocksdb->reader);
    const uint64_t after = property(rocksdb, "rocksdb.estimate-num-keys");
    const enum columba_error error = rocksdb_status_take(errptr, NULL);
    if (error == COLUMBA_OK) {
        *out_rows = before - MIN(before, after);
    }
    return error;
}

static bool rocksdb_is_full(struct engine *engine, uint64_t coming_bytes)
{
    struct rocksdb_engine *rocksdb = rocksdb_engine_of(engine);
    bool is_full =
        rocksdb_room_is_short(&rocksdb->room, coming_bytes, atomic_load(&rocksdb->is_full));
    atomic_store(&rocksdb->is_full, is_full);
    return is_full;
}

static void rocksdb_stats(struct engine *engine, struct engine_stats *out_stats)
{
    struct rocksdb_engine *rocksdb = rocksdb_engine_of(engine);
    *out_stats = (struct engine_stats){
        .bytes_on_disk = property(rocksdb, "rocksdb.total-sst-files-size"),
        .bytes_in_memory = property(rocksdb, "rocksdb.cur-size-all-mem-tables"),
        .keys_estimate = property(rocksdb, "rocksdb.estimate-num-keys"),
        .commits = atomic_load(&rocksdb->commits),
        .rows_written = atomic_load(&rocksdb->rows_written),
        .rows_flattened = atomic_load(&rocksdb->rows_flattened),
        .seeks = atomic_load(&rocksdb->reader.seeks),
        .blocks_read = atomic_load(&rocksdb->reader.blocks_read),
        .compaction_pending_bytes = property(rocksdb, "rocksdb.estimate-pending-compaction-bytes"),
        .block_cache_bytes = rocksdb_cache_get_usage(rocksdb->setup.cache),
        .disk_free_bytes = disk_space_free(&rocksdb->room.disk),
        .disk_writable_bytes = rocksdb->room.writable_bytes,
        .disk_reserve = rocksdb->room.reserve,
    };
    /* Writes stop while the memtables still fit, so the warning must count them too. */
    out_stats->disk_writable_bytes -=
        MIN(out_stats->disk_writable_bytes, out_stats->bytes_in_memory);
}

static enum columba_error rocksdb_snapshot(struct engine *engine, const char *directory,
                                           char *out_text)
{
    struct rocksdb_engine *rocksdb = rocksdb_engine_of(engine);
    enum columba_error error =
        rocksdb_snapshot_make(rocksdb->database, rocksdb->directory, directory, out_text);
    if (error != ERR_CORRUPT) {
        return error;
    }
    /* Also where none is kept: the log that was written to has gone with the first attempt. */
    atomic_fetch_add(&rocksdb->kept_logs_lost,
                     rocksdb_snapshot_unblock(rocksdb->database, rocksdb->directory));
    return rocksdb_snapshot_make(rocksdb->database, rocksdb->directory, directory, out_text);
}

static enum columba_error files_check(struct engine *engine, const struct engine_files_watch *watch)
{
    struct rocksdb_engine *rocksdb = rocksdb_engine_of(engine);
    return rocksdb_sums_check(rocksdb->database, &rocksdb->setup, rocksdb->directory, watch);
}

static uint64_t log_end(struct engine *engine)
{
    return rocksdb_get_latest_sequence_number(rocksdb_engine_of(engine)->database);
}

static enum columba_error log_read(struct engine *engine, const struct engine_log_scan *scan)
{
    return rocksdb_log_read(rocksdb_engine_of(engine)->database, scan);
}

static enum columba_error log_apply(struct engine *engine, const struct engine_commit *commit)
{
    return rocksdb_log_apply(rocksdb_engine_of(engine)->database, commit);
}

/* ---- opening and closing ---- */

static void database_close(struct rocksdb_engine *rocksdb)
{
    rocksdb_reader_unpin(&rocksdb->reader);
    rocksdb_ingest_clear(&rocksdb->ingest);
    rocksdb_cancel_all_background_work(rocksdb->database, 1);
    daily_flush_join(&rocksdb->daily_flush);
    level0_merge_join(&rocksdb->level0_merge);
    for (unsigned i = 0; i < SPACES; i++) {
        rocksdb_column_family_handle_destroy(rocksdb->families[i]);
    }
    rocksdb_close(rocksdb->database);
}

static void rocksdb_engine_destroy(struct rocksdb_engine *rocksdb)
{
    durable_mark_close(&rocksdb->mark);
    for (unsigned i = 0; i < 2; i++) {
        rocksdb_writeoptions_destroy(rocksdb->write_options[i]);
    }
    const bool makes_trash = rocksdb->database != NULL && rocksdb->setup.rate != NULL;
    rocksdb_setup_clear(&rocksdb->setup);
    if (makes_trash) {
        store_files_trash_remove(rocksdb->directory);
    }
    rocksdb_reader_clear(&rocksdb->reader);
    free(rocksdb);
}

static void rocksdb_engine_close(struct engine *engine)
{
    struct rocksdb_engine *rocksdb = rocksdb_engine_of(engine);
    database_close(rocksdb);
    rocksdb_engine_destroy(rocksdb);
}

static const struct engine_table rocksdb_table = {
    .close = rocksdb_engine_close,
    .batch_create = rocksdb_batch_create,
    .batch_destroy = rocksdb_batch_destroy,
    .batch_clear = rocksdb_batch_clear,
    .batch_merge = rocksdb_batch_merge,
    .batch_put = rocksdb_batch_put,
    .batch_remove = rocksdb_batch_remove,
    .batch_drop = rocksdb_batch_drop,
    .batch_ingest = rocksdb_batch_ingest,
    .batch_ingest_end = rocksdb_batch_ingest_end,
    .batch_count = rocksdb_batch_count,
    .batch_bytes = rocksdb_batch_bytes,
    .commit = rocksdb_commit,
    .tables_drop = tables_drop,
    .sync = rocksdb_sync,
    .get = rocksdb_engine_get,
    .scan = rocksdb_scan,
    .flush = rocksdb_engine_flush,
    .compact = rocksdb_engine_compact,
    .compact_range = range_compact,
    .forget = rocksdb_engine_forget,
    .stats = rocksdb_stats,
    .is_full = rocksdb_is_full,
    .failure = rocksdb_failure,
    .damage = rocksdb_damage,
    .snapshot = rocksdb_snapshot,
    .files_check = files_check,
    .range_bytes = range_bytes,
    .log = &(const struct engine_log_table){.end = log_end, .read = log_read, .apply = log_apply},
};

void engine_rocksdb_rate_set(struct engine *engine, uint64_t bytes_per_s)
{
    if (engine->table == &rocksdb_table && rocksdb_engine_of(engine)->setup.rate != NULL) {
        write_rate_set(rocksdb_engine_of(engine)->setup.rate, bytes_per_s);
    }
}

#define READING_DIVISOR_MAX 3u

void engine_rocksdb_busy_set(struct engine *engine, bool is_busy, bool is_reading)
{
    if (engine->table != &rocksdb_table || rocksdb_engine_of(engine)->setup.rate == NULL) {
        return;
    }
    struct rocksdb_engine *rocksdb = rocksdb_engine_of(engine);
    const uint64_t allowed = backlog_sample(rocksdb); /* the pressure falls without commits */
    rocksdb->is_behind = allowed == 1;
    const uint64_t slowdown = is_busy || is_reading ? allowed : 1;
    write_rate_slow_down(rocksdb->setup.rate, slowdown);
    write_rate_divide(rocksdb->setup.rate, is_reading ? MIN(slowdown, READING_DIVISOR_MAX) : 1);
}

uint32_t engine_rocksdb_pressure(struct engine *engine)
{
    return engine->table == &rocksdb_table ? atomic_load(&rocksdb_engine_of(engine)->pressure) : 0;
}

static struct rocksdb_engine *rocksdb_engine_create(const struct engine_rocksdb_options *options)
{
    struct rocksdb_engine *rocksdb = calloc(1, sizeof(*rocksdb));
    if (rocksdb == NULL) {
        return NULL;
    }
    rocksdb_reader_init(&rocksdb->reader, options->keys != NULL);
    rocksdb->engine =
        (struct engine){.table = &rocksdb_table, .is_encrypted = options->keys != NULL};
    rocksdb->mark.fd = -1;
    rocksdb->dates_commits = options->log_kept_s > 0;
    snprintf(rocksdb->directory, sizeof(rocksdb->directory), "%s", options->directory);
    rocksdb_setup_init(&rocksdb->setup, options);
    compaction_limits_set(rocksdb->setup.rows);
    compaction_limits_set(rocksdb->setup.local);
    rocksdb_room_init(&rocksdb->room, &rocksdb->setup, rocksdb->directory, options);
    rocksdb->room.property = property;
    rocksdb->room.step_bytes = step_bytes;
    rocksdb->room.context = rocksdb;
    for (unsigned i = 0; i < 2; i++) {
        rocksdb->write_options[i] = rocksdb_writeoptions_create();
        rocksdb_writeoptions_set_sync(rocksdb->write_options[i], (unsigned char)i);
    }
    return rocksdb;
}

static enum columba_error database_open(struct rocksdb_engine *rocksdb, const char *directory,
                                        bool is_to_read, char *out_text)
{
    const rocksdb_options_t *const options[SPACES] = {rocksdb->setup.rows, rocksdb->setup.local};
    char said[ENGINE_TEXT_MAX_BYTES];
    char *errptr = NULL;
    rocksdb->database = is_to_read
                            ? rocksdb_open_for_read_only_column_families(
                                  rocksdb->setup.rows, directory, SPACES, rocksdb_family_names,
                                  options, rocksdb->families, 0, &errptr)
                            : rocksdb_open_column_families(rocksdb->setup.rows, directory, SPACES,
                                                           rocksdb_family_names, options,
                                                           rocksdb->families, &errptr);
    rocksdb->reader.database = rocksdb->database;
    rocksdb->reader.families = rocksdb->families;
    rocksdb->level0_merge.options = rocksdb->setup.rows;
    rocksdb->level0_merge.upkeep = rocksdb->setup.upkeep;
    rocksdb->daily_flush.database = rocksdb->database;
    rocksdb->daily_flush.families = rocksdb->families;
    rocksdb->daily_flush.rewrite = rocksdb->setup.rewrite;
    enum columba_error error = rocksdb_status_take(errptr, said);
    if (error != COLUMBA_OK) {
        rocksdb_open_failure_tell(error, directory, said, out_text);
    }
    return error;
}

static bool database_is_there(const char *directory)
{
    char path[PATH_MAX];
    return snprintf(path, sizeof path, "%s/CURRENT", directory) < (int)sizeof path &&
           access(path, F_OK) == 0;
}

/* Only with all in it that was synced before. */
static enum columba_error checked_open(struct rocksdb_engine *rocksdb, const char *directory,
                                       bool is_to_read, char *out_text)
{
    enum columba_error error =
        is_to_read
            ? durable_mark_read(directory, &rocksdb->mark.sequence, out_text)
            : durable_mark_open(&rocksdb->mark, directory, database_is_there(directory), out_text);
    if (error == COLUMBA_OK) {
        error = rocksdb_replay_try(&rocksdb->setup, directory, rocksdb->mark.sequence, out_text);
    }
    if (error == COLUMBA_OK) {
        error = database_open(rocksdb, directory, is_to_read, out_text);
    }
    if (error != COLUMBA_OK) {
        return error;
    }
    error = rocksdb_replay_check(rocksdb->database, directory, rocksdb->mark.sequence, out_text);
    if (error == COLUMBA_OK && rocksdb->setup.keys != NULL) {
        error = rocksdb_sizes_check(rocksdb->database, directory, out_text);
    }
    if (error != COLUMBA_OK) {
        database_close(rocksdb);
    }
    return error;
}

#define RECOVERY_BYTES_PER_S (UINT64_C(1) << 36)

enum columba_error engine_rocksdb_open(const struct engine_rocksdb_options *options,
                                       struct engine **out_engine, char *out_text)
{
    enum columba_error error = data_format_check(options->directory, out_text);
    if (error == COLUMBA_OK) {
        rocksdb_ingest_discard(options->directory);
        error = store_files_admit(options->directory, options->keys, out_text);
    }
    if (error != COLUMBA_OK) {
        return error;
    }
    store_files_trash_remove(options->directory);
    struct rocksdb_engine *rocksdb = rocksdb_engine_create(options);
    if (rocksdb == NULL) {
        snprintf(out_text, ENGINE_TEXT_MAX_BYTES, "out of memory");
        return ERR_NO_MEMORY;
    }
    /* Recovery flushes what it replays, and there is no commit yet that this could delay. */
    engine_rocksdb_rate_set(&rocksdb->engine, RECOVERY_BYTES_PER_S);
    error = checked_open(rocksdb, options->directory, false, out_text);
    engine_rocksdb_rate_set(&rocksdb->engine, options->background_bytes_per_s);
    if (error != COLUMBA_OK) {
        rocksdb_engine_destroy(rocksdb);
        return error;
    }
    rocksdb_ingest_init(&rocksdb->ingest, rocksdb->database, rocksdb->setup.rows,
                        options->directory);
    *out_engine = &rocksdb->engine;
    return COLUMBA_OK;
}

enum columba_error engine_rocksdb_open_external(const struct engine_rocksdb_options *options,
                                                struct external_tables *tables, bool is_to_read,
                                                struct engine **out_engine, char *out_text)
{
    enum columba_error error = data_format_read(options->directory, out_text);
    if (error == COLUMBA_OK) {
        error = store_files_check(options->directory, options->keys, out_text);
    }
    if (error != COLUMBA_OK) {
        return error;
    }
    struct rocksdb_engine *rocksdb = rocksdb_engine_create(options);
    if (rocksdb == NULL) {
        snprintf(out_text, ENGINE_TEXT_MAX_BYTES, "out of memory");
        return ERR_NO_MEMORY;
    }
    rocksdb_setup_to_read(&rocksdb->setup, options->directory, READING_TO_COPY);
    rocksdb_setup_external(&rocksdb->setup, options->directory, tables);
    atomic_store(&rocksdb->is_failed, true);
    error = database_open(rocksdb, options->directory, is_to_read, out_text);
    if (error != COLUMBA_OK) {
        rocksdb_engine_destroy(rocksdb);
        return error;
    }
    *out_engine = &rocksdb->engine;
    return COLUMBA_OK;
}

/* Small: what is read is read once. */
#define READING_CACHE_BYTES (8u * MIB)
/* A check runs beside the node's own store. */
#define READING_OPEN_FILES 40u
/* All of it is read, in order. */
#define READING_AHEAD_BYTES (1u * MIB)

enum columba_error engine_rocksdb_open_to_read(const char *directory, const struct data_keys *keys,
                                               enum engine_reading reading,
                                               struct engine **out_engine, char *out_text)
{
    const struct engine_rocksdb_options options = {.directory = directory,
                                                   .keys = keys,
                                                   .memtable_bytes = 64 * MIB,
                                                   .block_cache_bytes = READING_CACHE_BYTES,
                                                   .background_threads = 1,
                                                   .open_files_max = READING_OPEN_FILES};
    enum columba_error error = data_format_read(directory, out_text);
    if (error == COLUMBA_OK) {
        error = store_files_check(directory, keys, out_text);
    }
    if (error != COLUMBA_OK) {
        return error;
    }
    struct rocksdb_engine *rocksdb = rocksdb_engine_create(&options);
    if (rocksdb == NULL) {
        snprintf(out_text, ENGINE_TEXT_MAX_BYTES, "out of memory");
        return ERR_NO_MEMORY;
    }
    rocksdb_setup_to_read(&rocksdb->setup, directory, reading);
    rocksdb->reader.readahead_bytes = READING_AHEAD_BYTES;
    snprintf(rocksdb->failure, sizeof(rocksdb->failure), "the store is open for reading only");
    atomic_store(&rocksdb->is_failed, true);
    error = reading == READING_TO_CHECK ? checked_open(rocksdb, directory, true, out_text)
                                        : database_open(rocksdb, directory, true, out_text);
    if (error != COLUMBA_OK) {
        rocksdb_engine_destroy(rocksdb);
        return error;
    }
    *out_engine = &rocksdb->engine;
    return COLUMBA_OK;
}
