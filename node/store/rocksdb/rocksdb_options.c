#include "node/store/rocksdb/rocksdb_options.h"

#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <stdio.h>
#include <sys/param.h>
#include <sys/resource.h>
#include <unistd.h>

#include "base/limits.h"
#include "node/store/memtable/memtable.h"
#include "node/store/rocksdb/hooks/rocksdb_blocks.h"
#include "node/store/rocksdb/hooks/rocksdb_files.h"
#include "node/store/rocksdb/hooks/rocksdb_memtable.h"
#include "node/store/rocksdb/hooks/rocksdb_named.h"
#include "node/store/rocksdb/hooks/rocksdb_waits.h"

/* A page of 50 small rows lies in two or three blocks; larger blocks read more than is asked. */
#define BLOCK_BYTES (16u * KIB)
/* Halves an index, and the CPU cache misses of a search in it. */
#define INDEX_RESTART_INTERVAL 16
/* Of an index or a filter: a miss reads one disk page of each, whatever the table's size. */
#define PARTITION_BYTES (4u * KIB)
/* On blocks this small, it is as tight as the default level at up to twice the speed. */
#define ZSTD_LEVEL 1
/* A read asks the filter of every table in level 0, and each false positive is a disk read. Below
 * that level a Ribbon filter is as selective with 11 bits. */
#define FILTER_BITS_PER_KEY 16.0
#define RIBBON_FIRST_LEVEL 1
/* An unpartitioned filter can take 1 MiB, and must not empty its shard of the cache. */
#define CACHE_SHARD_MIN_BYTES (16u * MIB)
/* Nor must the index of a merged table of level 0, which can take a 32nd of a memtable. */
#define SHARDS_PER_MEMTABLE 4u
#define CACHE_SHARD_BITS_MAX 6
/* The first level holds as much as level 0, and a table one flush at most: so a store with small
 * memtables has the shape of a large one, and tests meet it. */
#define TABLE_FILE_MAX_BYTES (64u * MIB)
/* Messages are rarely overwritten, so close levels waste no space, and they rewrite less. */
#define LEVEL_RATIO 5
/* Less than four large flushes, which RocksDB would otherwise merge within level 0 for nothing. */
#define COMPACTION_MAX_TABLES 8u
/* Beyond the trigger, this many tables in level 0 stop commits. RocksDB's own slowdown is off,
 * because it can hold up one commit for seconds; write_pressure.h takes its place. */
#define LEVEL0_BACKLOG_TABLES 32
/* Tables are written out in steps, so that the last sync of a flush does not hold up the log's. */
#define BYTES_PER_SYNC (1u * MIB)
/* Tables are written in pieces this large: what the limit allows at once must not be a burst. */
#define TABLE_WRITE_BYTES (128u * KIB)
#define INFO_LOG_BYTES (4u * MIB)
#define INFO_LOG_FILES 2u
/*
 * Only what is logged at opening and closing. RocksDB's own log lies on the same disk, and a second
 * line to a log whose write has failed ends the process by an assertion of RocksDB's: on a full
 * disk that would come before the failed commit could be told. Errors come back as statuses.
 */
#define INFO_LOG_HEADERS 5

_Static_assert(ROCKSDB_PREFIX_BYTES == MEMTABLE_PREFIX_BYTES, "what is read together is one list");

/*
 * The manifest knows of every log that was closed and how long it was: one that is gone or shorter
 * is damage. (The newest log's end is the durable mark's affair.)
 */
#define LOGS_KNOWN_OPTION "track_and_verify_wals_in_manifest=true"
/* It makes no sync quicker, and an idle node would hold a whole memtable of disk for its log. */
#define NO_PREALLOCATION_OPTION "allow_fallocate=false"
/* Else one table with a wide range pulls a whole level into a compaction, whatever its size. */
#define BOUNDED_STEPS_OPTION "ignore_max_compaction_bytes_for_input=false"
/* Under keys, RocksDB would read each table's header for its size. rocksdb_sizes_check does not. */
#define UNCHECKED_SIZES_OPTION "skip_checking_sst_file_sizes_on_db_open=true"
/* Expired and deleted text leaves the disk only in a compaction. After 30 days a table moves down
 * to meet what it deletes, and one of the rows is rewritten even in the last level. */
#define MONTHLY_DESCENT_OPTION "ttl=2592000"
#define MONTHLY_REWRITE_OPTION "periodic_compaction_seconds=2592000"

/* The rows space is the family every database has. */
const char *const rocksdb_family_names[SPACES] = {"default", "local"};

static rocksdb_cache_t *cache_create(uint64_t bytes, uint64_t memtable_bytes)
{
    const uint64_t shard_bytes = MAX(CACHE_SHARD_MIN_BYTES, memtable_bytes / SHARDS_PER_MEMTABLE);
    int shard_bits = 0;
    while (shard_bits < CACHE_SHARD_BITS_MAX && bytes >> (shard_bits + 1) >= shard_bytes) {
        shard_bits++;
    }
    rocksdb_lru_cache_options_t *options = rocksdb_lru_cache_options_create();
    rocksdb_lru_cache_options_set_capacity(options, bytes);
    rocksdb_lru_cache_options_set_num_shard_bits(options, shard_bits);
    rocksdb_cache_t *cache = rocksdb_cache_create_lru_opts(options);
    rocksdb_lru_cache_options_destroy(options);
    return cache;
}

/* Outside the cache, index and filter blocks grow with the data, beyond any memory_limit. */
enum indexes { INDEXES_IN_CACHE, INDEXES_WITH_FILE };

static void tables_set(rocksdb_options_t *space, rocksdb_cache_t *cache, enum indexes indexes)
{
    rocksdb_block_based_table_options_t *table = rocksdb_block_based_options_create();
    rocksdb_block_based_options_set_block_cache(table, cache);
    rocksdb_block_based_options_set_block_size(table, BLOCK_BYTES);
    rocksdb_block_based_options_set_index_block_restart_interval(table, INDEX_RESTART_INTERVAL);
    rocksdb_block_based_options_set_format_version(table, 5);
    rocksdb_block_based_options_set_filter_policy(
        table, rocksdb_filterpolicy_create_ribbon_hybrid(FILTER_BITS_PER_KEY, RIBBON_FIRST_LEVEL));
    /* Everything is read by prefix; a filter entry for each key would only cost. */
    rocksdb_block_based_options_set_whole_key_filtering(table, 0);
    rocksdb_block_based_options_set_cache_index_and_filter_blocks(table,
                                                                  indexes == INDEXES_IN_CACHE);
    /* In RocksDB 7.8, such filters lose keys in a backward seek by prefix. rocksdb_reader.c
     * seeks backwards only in total order. */
    rocksdb_block_based_options_set_partition_filters(table, 1);
    rocksdb_block_based_options_set_index_type(
        table, rocksdb_block_based_table_index_type_two_level_index_search);
    rocksdb_block_based_options_set_metadata_block_size(table, PARTITION_BYTES);
    rocksdb_block_based_options_set_pin_top_level_index_and_filter(table, 1);
    /* Every read looks into every table of level 0. */
    rocksdb_block_based_options_set_pin_l0_filter_and_index_blocks_in_cache(table, 1);
    rocksdb_options_set_block_based_table_factory(space, table);
    rocksdb_block_based_options_destroy(table);
}

static void space_set(rocksdb_options_t *space, const struct engine_rocksdb_options *options,
                      rocksdb_cache_t *cache)
{
    rocksdb_options_set_write_buffer_size(space, options->memtable_bytes);
    rocksdb_options_set_max_write_buffer_number(space, MEMTABLES_MAX);
    rocksdb_options_set_prefix_extractor(
        space, rocksdb_slicetransform_create_fixed_prefix(ROCKSDB_PREFIX_BYTES));
    tables_set(space, cache, INDEXES_IN_CACHE);
    /* Even with encrypted bodies, ids and envelopes compress. Flushes compete with clients for the
     * CPU, and the last level holds most of the data. */
    rocksdb_options_set_compression(space, options->is_copy ? rocksdb_zstd_compression
                                                            : rocksdb_lz4_compression);
    rocksdb_options_set_bottommost_compression(space, rocksdb_zstd_compression);
    rocksdb_options_set_bottommost_compression_options(space, 0, ZSTD_LEVEL, 0, 0, 1);
}

/* See "Compaction" in docs/internals/design/storage.md. */
static void levels_set(rocksdb_options_t *space, uint64_t memtable_bytes, uint32_t level0_tables)
{
    const uint64_t table_bytes = MIN(memtable_bytes, TABLE_FILE_MAX_BYTES);
    const uint64_t batch_bytes = MAX(level0_tables, LEVEL0_TABLES_MIN) * memtable_bytes;
    /* A flush of small rows is half as large as its memtable, so twice as many fill a batch. */
    const int trigger = (int)MAX(2 * level0_tables, LEVEL0_TABLES_MIN);
    rocksdb_options_set_compaction_style(space, rocksdb_level_compaction);
    rocksdb_options_set_level_compaction_dynamic_level_bytes(space, 1);
    rocksdb_options_set_level0_file_num_compaction_trigger(space, trigger);
    rocksdb_options_set_level0_slowdown_writes_trigger(space, trigger + LEVEL0_BACKLOG_TABLES);
    rocksdb_options_set_level0_stop_writes_trigger(space, trigger + LEVEL0_BACKLOG_TABLES);
    rocksdb_options_set_max_bytes_for_level_base(space, batch_bytes);
    rocksdb_options_set_max_bytes_for_level_multiplier(space, LEVEL_RATIO);
    rocksdb_options_set_target_file_size_base(space, table_bytes);
    rocksdb_options_set_max_compaction_bytes(space, COMPACTION_MAX_TABLES * table_bytes);
}

/* Not everywhere: some file systems refuse it, and RocksDB would fail at the first flush. */
static bool direct_writes_work(const char *directory)
{
    char path[PATH_MAX];
    if (snprintf(path, sizeof path, "%s/direct-io.probe", directory) >= (int)sizeof path) {
        return false;
    }
    int fd = open(path, O_WRONLY | O_CREAT | O_DIRECT | O_CLOEXEC, 0600);
    if (fd < 0) {
        return false;
    }
    close(fd);
    unlink(path);
    return true;
}

static int flush_threads(uint32_t compactors)
{
    return (int)MAX(compactors / 4, 1);
}

static void database_set(rocksdb_options_t *database, const struct engine_rocksdb_options *options,
                         const struct rocksdb_files *files)
{
    rocksdb_options_set_create_if_missing(database, 1);
    rocksdb_options_set_create_missing_column_families(database, 1);
    rocksdb_files_use(database, files);
    rocksdb_files_sum_tables(database);
    rocksdb_options_set_max_background_jobs(database, (int)options->background_threads);
    /* The flush has a thread of its own. RocksDB runs one compaction until a backlog builds up. */
    rocksdb_options_set_max_background_flushes(database,
                                               flush_threads(options->background_threads));
    rocksdb_options_set_max_background_compactions(database, (int)options->background_threads);
    rocksdb_options_set_max_open_files(database, (int)options->open_files_max);
    rocksdb_options_set_max_total_wal_size(database, LOG_MEMTABLES_MAX * options->memtable_bytes);
    rocksdb_options_set_WAL_ttl_seconds(database, options->log_kept_s);
    rocksdb_options_set_bytes_per_sync(database, BYTES_PER_SYNC);
    rocksdb_options_set_writable_file_max_buffer_size(database, TABLE_WRITE_BYTES);
    /* Past the page cache: what lies in it unwritten, a file system with an ordered journal (ext4)
     * writes before the log's next sync returns. */
    rocksdb_options_set_use_direct_io_for_flush_and_compaction(
        database, direct_writes_work(options->directory));
    /* One thread commits, so there is nothing to pipeline and nobody to wait for. */
    rocksdb_options_set_enable_pipelined_write(database, 0);
    rocksdb_options_set_allow_concurrent_memtable_write(database, 0);
    rocksdb_options_set_enable_write_thread_adaptive_yield(database, 0);
    /* A torn end of the log was never acknowledged; damage anywhere else was, and must be told. */
    rocksdb_options_set_wal_recovery_mode(database,
                                          rocksdb_tolerate_corrupted_tail_records_recovery);
    /* Reads run on the core's thread: freeing files and memtables is not theirs. */
    rocksdb_options_set_avoid_unnecessary_blocking_io(database, 1);
    rocksdb_options_set_stats_dump_period_sec(database, 0);
    rocksdb_options_set_stats_persist_period_sec(database, 0);
    rocksdb_options_set_info_log_level(database, INFO_LOG_HEADERS);
    rocksdb_options_set_max_log_file_size(database, INFO_LOG_BYTES);
    rocksdb_options_set_keep_log_file_num(database, INFO_LOG_FILES);
}

struct thread_start {
    uint32_t compactors;
    bool is_nice;
};

/* On Linux niceness is a thread's own, and the threads that it starts inherit it. */
static void *threads_run(void *context)
{
    const struct thread_start *start = context;
    if (start->is_nice) {
        (void)setpriority(PRIO_PROCESS, 0, BACKGROUND_NICENESS);
    }
    rocksdb_env_t *env = rocksdb_create_default_env(); /* all stores share its threads */
    rocksdb_env_set_high_priority_background_threads(env, flush_threads(start->compactors));
    rocksdb_env_set_background_threads(env, (int)start->compactors);
    rocksdb_env_destroy(env);
    return NULL;
}

/* Through a thread that ends, because without privileges no thread can become less nice again.
 * Where nothing limits them nobody waits for anything else. */
static void threads_start(const struct engine_rocksdb_options *options)
{
    uint32_t compactors = options->background_threads;
    struct thread_start start = {.compactors = compactors,
                                 .is_nice = options->background_bytes_per_s > 0};
    pthread_t thread;
    if (pthread_create(&thread, NULL, threads_run, &start) == 0) {
        pthread_join(thread, NULL);
    } else {
        /* As nice as the caller: slower for users, but no reason not to open. */
        start.is_nice = false;
        threads_run(&start);
    }
}

void rocksdb_setup_init(struct rocksdb_setup *setup, const struct engine_rocksdb_options *options)
{
    rocksdb_waits_use();
    setup->cache = cache_create(options->block_cache_bytes, options->memtable_bytes);
    setup->keys = options->keys;
    setup->files = rocksdb_files_create(options->keys, FILES_CACHED);
    /* It is how tables come under the newest key. */
    setup->rewrite = options->keys != NULL ? REWRITE_EVERY_TABLE : REWRITE_AS_NEEDED;
    threads_start(options);
    setup->rows = rocksdb_options_create();
    setup->local = rocksdb_options_create();
    space_set(setup->rows, options, setup->cache);
    space_set(setup->local, options, setup->cache);
    rocksdb_memtable_use(setup->rows, &setup->lookahead[SPACE_ROWS]);
    rocksdb_memtable_use(setup->local, &setup->lookahead[SPACE_LOCAL]);
    levels_set(setup->rows, options->memtable_bytes, options->level0_tables);
    /* It holds queues, whose tombstones slow every scan until they are compacted. */
    levels_set(setup->local, options->memtable_bytes, options->level0_tables / 2);
    rocksdb_options_set_merge_operator(setup->rows, rocksdb_merge_create(&setup->forget_ms));
    setup->filter = rocksdb_filter_create(&setup->forget_ms);
    rocksdb_options_set_compaction_filter(setup->rows, setup->filter);
    database_set(setup->rows, options, setup->files);
    /* Without it a flush takes a whole CPU for as long as it lasts, and the three nodes of a
     * cluster on one machine (or three engines on one disk) starve what users wait for. */
    if (options->background_bytes_per_s > 0) {
        setup->upkeep = rocksdb_upkeep_watch(setup->rows, options->background_bytes_per_s);
        setup->rate = rocksdb_upkeep_rate(setup->upkeep);
    }
    if (options->background_bytes_per_s > 0 && options->keys != NULL) {
        rocksdb_named_set(setup->rows, UNCHECKED_SIZES_OPTION);
    }
    rocksdb_named_set(setup->rows, LOGS_KNOWN_OPTION);
    rocksdb_named_set(setup->rows, NO_PREALLOCATION_OPTION);
    rocksdb_named_set(setup->rows, BOUNDED_STEPS_OPTION);
    rocksdb_named_set(setup->local, BOUNDED_STEPS_OPTION);
    rocksdb_named_set(setup->rows, MONTHLY_DESCENT_OPTION);
    rocksdb_named_set(setup->local, MONTHLY_DESCENT_OPTION);
    rocksdb_named_set(setup->rows, MONTHLY_REWRITE_OPTION);
    rocksdb_named_set(setup->rows, rocksdb_blocks_option());
}

/* Some file systems refuse it. */
static bool direct_reads_work(const char *directory)
{
    char path[PATH_MAX];
    int fd = snprintf(path, sizeof path, "%s/CURRENT", directory) < (int)sizeof path
                 ? open(path, O_RDONLY | O_DIRECT | O_CLOEXEC)
                 : -1;
    if (fd >= 0) {
        close(fd);
    }
    return fd >= 0;
}

static void files_replace(struct rocksdb_setup *setup, struct rocksdb_files *files)
{
    rocksdb_files_use(setup->rows, files);
    rocksdb_files_destroy(setup->files);
    setup->files = files;
}

void rocksdb_setup_to_read(struct rocksdb_setup *setup, const char *directory,
                           enum engine_reading reading)
{
    rocksdb_options_set_use_direct_reads(setup->rows, reading == READING_TO_CHECK &&
                                                          direct_reads_work(directory));
    /* Its cache is small, and few of its files are open. */
    tables_set(setup->rows, setup->cache, INDEXES_WITH_FILE);
    tables_set(setup->local, setup->cache, INDEXES_WITH_FILE);
    /* Else each of 64 shards keeps a table open, however few may be. */
    rocksdb_options_set_table_cache_numshardbits(setup->rows, 0);
    if (reading == READING_TO_SALVAGE) {
        files_replace(setup, rocksdb_files_create(setup->keys, FILES_EXPECT_ROT));
        /* Else a single table without an index keeps the whole database from opening. */
        rocksdb_options_set_paranoid_checks(setup->rows, 0);
        rocksdb_options_set_wal_recovery_mode(setup->rows,
                                              rocksdb_skip_any_corrupted_records_recovery);
    }
}

void rocksdb_setup_external(struct rocksdb_setup *setup, const char *directory,
                            struct external_tables *tables)
{
    files_replace(setup, rocksdb_files_create_external(setup->files, directory, tables));
    /* Nothing may read a table that no scan needs. */
    rocksdb_options_set_disable_auto_compactions(setup->rows, 1);
    rocksdb_options_set_disable_auto_compactions(setup->local, 1);
    rocksdb_options_set_skip_checking_sst_file_sizes_on_db_open(setup->rows, 1);
    rocksdb_options_set_skip_stats_update_on_db_open(setup->rows, 1);
    rocksdb_options_set_max_file_opening_threads(setup->rows, 1);
}

void rocksdb_setup_clear(struct rocksdb_setup *setup)
{
    rocksdb_options_destroy(setup->rows);
    rocksdb_options_destroy(setup->local);
    rocksdb_compactionfilter_destroy(setup->filter);
    rocksdb_cache_destroy(setup->cache);
    rocksdb_files_destroy(setup->files);
}
