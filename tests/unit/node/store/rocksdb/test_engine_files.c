/* The files of a store beside its rows, and what becomes of calls on them that fail. */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "tests/unit/support/rows.h"

#include "engine_disk.h"

#include "base/memory.h"
#include "node/store/files/data_format.h"
#include "node/store/rocksdb/deep_rows.h"
#include "node/store/rocksdb/durable_mark.h"
#include "node/store/row/message_end.h"
#include "node/store/rocksdb/rocksdb_gap.h"
#include "node/store/files/store_files.h"

static unsigned data_syncs;
static bool data_sync_fails;
static unsigned failing_sync; /* from now; 0: none */
static int read_errno;
static bool has_no_memory;
static int refused_flags;      /* by the file system */
static unsigned direct_tables; /* that were to be opened past the page cache */

int __real_open(const char *path, int flags, ...);
int __wrap_open(const char *path, int flags, ...);
int __wrap_open(const char *path, int flags, ...)
{
    va_list arguments;
    va_start(arguments, flags);
    const mode_t mode = (flags & O_CREAT) != 0 ? va_arg(arguments, mode_t) : 0;
    va_end(arguments);
    direct_tables += (flags & O_DIRECT) != 0 && store_file_is_table(path);
    errno = EINVAL;
    return (flags & refused_flags) != 0 ? -1 : __real_open(path, flags, mode);
}

int __real_fsync(int fd);
int __wrap_fsync(int fd);
int __wrap_fsync(int fd)
{
    if (failing_sync > 0 && --failing_sync == 0) {
        errno = EIO;
        return -1;
    }
    return __real_fsync(fd);
}

int __real_fdatasync(int fd);
int __wrap_fdatasync(int fd);
int __wrap_fdatasync(int fd)
{
    data_syncs++;
    return data_sync_fails ? -1 : __real_fdatasync(fd);
}

ssize_t __real_pread(int fd, void *bytes, size_t size, off_t at);
ssize_t __wrap_pread(int fd, void *bytes, size_t size, off_t at);
ssize_t __wrap_pread(int fd, void *bytes, size_t size, off_t at)
{
    errno = read_errno;
    return read_errno != 0 ? -1 : __real_pread(fd, bytes, size, at);
}

void *__real_aligned_alloc(size_t alignment, size_t size);
void *__wrap_aligned_alloc(size_t alignment, size_t size);
void *__wrap_aligned_alloc(size_t alignment, size_t size)
{
    return has_no_memory ? NULL : __real_aligned_alloc(alignment, size);
}

#define assert_said(part) assert_non_null(strstr(text, part))

static const char *path_in(const char *name)
{
    static char path[PATH_MAX];
    snprintf(path, sizeof path, "%s/%s", directory, name);
    return path;
}

/* The directory, spelt so that with `rest` behind it it is one byte too long for a path. */
static const char *too_long_with(const char *rest)
{
    static char path[PATH_MAX];
    const size_t size = PATH_MAX - strlen(rest);
    memset(path, '/', size);
    strcpy(path + size - strlen(directory), directory);
    return path;
}

static void local_put(struct engine *engine, const char *key, struct slice value)
{
    struct engine_batch *batch = engine->table->batch_create(engine);
    engine->table->batch_put(batch, slice_of_text(key), value);
    assert_in_range(engine->table->batch_bytes(batch), value.size + 1, value.size + KIB);
    assert_int_equal(engine->table->commit(engine, batch, false), COLUMBA_OK);
    engine->table->batch_destroy(batch);
}

/* Returns its key. */
static struct key_bytes message_write(struct engine *engine, struct slice row)
{
    const struct key_bytes key =
        row_key_encode(&(struct row_key){.table = TABLE_MESSAGE, .clustering_size = ID_BYTES});
    struct engine_batch *batch = engine->table->batch_create(engine);
    engine->table->batch_merge(batch, key_slice(&key), row);
    assert_int_equal(engine->table->commit(engine, batch, false), COLUMBA_OK);
    engine->table->batch_destroy(batch);
    return key;
}

static void table_write(struct engine *engine, const char *key, size_t bytes)
{
    static uint8_t value[2 * MIB];
    local_put(engine, key, noise_bytes(value, bytes, 0));
    assert_int_equal(engine->table->flush(engine), COLUMBA_OK);
}

/* Some file systems refuse it. */
static bool has_direct_io(void)
{
    const int fd = open(path_in(DATA_FORMAT_FILE), O_RDONLY | O_DIRECT);
    return fd >= 0 && close(fd) == 0;
}

static const char *content_of(const char *path)
{
    static char content[128 * KIB];
    FILE *file = fopen(path, "r");
    assert_non_null(file);
    content[fread(content, 1, sizeof content - 1, file)] = '\0';
    fclose(file);
    return content;
}

/* ---- settings ---- */

/* So many of RocksDB's threads have this name; all are nicer than what users wait for. */
static unsigned nice_threads(const char *name)
{
    glob_t found;
    unsigned count = 0;
    assert_int_equal(glob("/proc/self/task/*/comm", 0, NULL, &found), 0);
    for (size_t i = 0; i < found.gl_pathc; i++) {
        char its[32] = "";
        FILE *file = fopen(found.gl_pathv[i], "r");
        if (file != NULL && fgets(its, sizeof its, file) != NULL && strstr(its, name) == its) {
            const id_t thread = (id_t)atoi(found.gl_pathv[i] + strlen("/proc/self/task/"));
            count += getpriority(PRIO_PROCESS, thread) >= 10;
        }
        assert_true(file == NULL || fclose(file) == 0);
    }
    globfree(&found);
    return count;
}

static unsigned times_in(const char *whole, const char *part)
{
    unsigned count = 0;
    for (const char *at = whole; (at = strstr(at, part)) != NULL; at++) {
        count++;
    }
    return count;
}

/* Its threads are the process's, so this comes first. */
static void rocksdb_works_by_the_configuration_and_by_what_was_decided(void **state)
{
    (void)state;
    enum { ONCE = 1, IN_EACH_SPACE = 2 };
    static const struct {
        const char *line;
        unsigned times;
    } settings[] = {
        /* The operator's, and the bounds of memory and disk that follow from them. */
        {" write_buffer_size=2097152\n", IN_EACH_SPACE},
        {" max_write_buffer_number=3\n", IN_EACH_SPACE},
        {" target_file_size_base=2097152\n", IN_EACH_SPACE},
        {" max_bytes_for_level_base=8388608\n", IN_EACH_SPACE},
        {" max_total_wal_size=8388608\n", ONCE},
        {" WAL_ttl_seconds=99\n", ONCE},
        {" compression=kLZ4Compression\n", IN_EACH_SPACE},
        {" bottommost_compression=kZSTD\n", IN_EACH_SPACE},
        {" allow_fallocate=false\n", ONCE},
        {" max_background_jobs=3\n", ONCE},
        {" max_open_files=77\n", ONCE},
        {" max_log_file_size=4194304\n", ONCE},
        {" keep_log_file_num=2\n", ONCE},
        {" level_compaction_dynamic_level_bytes=true\n", IN_EACH_SPACE},
        /* Damage is noticed. */
        {" track_and_verify_wals_in_manifest=true\n", ONCE},
        {" paranoid_checks=true\n", ONCE},
        {" wal_recovery_mode=kTolerateCorruptedTailRecords\n", ONCE},
        /* Other releases read it. */
        {" format_version=5\n", IN_EACH_SPACE},
        {"columba.row.1", ONCE},
        /* Neither a commit nor a read waits for upkeep. */
        {" bytes_per_sync=1048576\n", ONCE},
        {" writable_file_max_buffer_size=131072\n", ONCE},
        {" avoid_unnecessary_blocking_io=true\n", ONCE},
        {" stats_dump_period_sec=0\n", ONCE},
        {" stats_persist_period_sec=0\n", ONCE},
        /* One thread writes, beside the newest row of a prefix; all is read by prefix. */
        {" allow_concurrent_memtable_write=false\n", ONCE},
        {" enable_write_thread_adaptive_yield=false\n", ONCE},
        {" memtable_factory=columba.memtable\n", IN_EACH_SPACE},
        {" prefix_extractor=rocksdb.FixedPrefix.25\n", IN_EACH_SPACE},
        {" filter_policy=ribbonfilter", IN_EACH_SPACE},
        {" whole_key_filtering=false\n", IN_EACH_SPACE},
        {" cache_index_and_filter_blocks=true\n", IN_EACH_SPACE},
        {" block_size=16384\n", IN_EACH_SPACE},
    };
    const struct engine_rocksdb_options options = {.directory = directory,
                                                   .memtable_bytes = 2 * MIB,
                                                   .block_cache_bytes = 8 * MIB,
                                                   .background_bytes_per_s = 64 * MIB,
                                                   .log_kept_s = 99,
                                                   .background_threads = 3,
                                                   .open_files_max = 77};
    struct engine *engine;
    assert_int_equal(engine_rocksdb_open(&options, &engine, text), COLUMBA_OK);
    assert_int_equal(nice_threads("rocksdb:low"), 3);
    assert_int_equal(nice_threads("rocksdb:high"), 1);
    engine->table->close(engine);

    assert_int_equal(times_in(content_of(path_in("LOG")), " capacity : 8388608\n"), IN_EACH_SPACE);
    const char *written = content_of(path_of("OPTIONS-*"));
    assert_int_equal(times_in(written, " use_direct_io_for_flush_and_compaction=true\n"),
                     has_direct_io());
    for (size_t i = 0; i < COUNT_OF(settings); i++) {
        if (times_in(written, settings[i].line) != settings[i].times) {
            fail_msg("not in force:%s", settings[i].line);
        }
    }
    assert_int_equal(access(path_in("direct-io.probe"), F_OK), -1);
}

static void what_was_read_of_a_table_lies_in_the_cache_that_is_counted(void **state)
{
    (void)state;
    struct engine *engine = opened();
    struct engine_stats stats;
    struct arena arena;
    struct slice value;
    arena_init(&arena, memory_system(), MIB);
    table_write(engine, "a", 10000);
    assert_int_equal(
        engine->table->get(engine, SPACE_LOCAL, TIER_ALL, slice_of_text("a"), &arena, &value),
        COLUMBA_OK);
    engine->table->stats(engine, &stats);
    assert_true(stats.block_cache_bytes >= 10000);
    assert_in_range(stats.bytes_on_disk, 10000, 20000);
    assert_true(stats.disk_free_bytes > 0);
    /* What is written over takes room until it is compacted; and both spaces count. */
    table_write(engine, "a", 10000);
    message_write(engine, row_build(&arena, NULL, 0));
    engine->table->stats(engine, &stats);
    assert_in_range(stats.bytes_on_disk, 20000, 30000);
    assert_int_equal(stats.keys_estimate, 3);
    arena_clear(&arena);
    engine->table->close(engine);
}

/* What the block cache takes in to read one of 4,000 rows, with so many in each partition. */
static uint64_t block_bytes(uint32_t partition_rows)
{
    static const uint8_t name[200];
    struct engine *engine = opened();
    struct engine_batch *batch = engine->table->batch_create(engine);
    struct arena arena;
    arena_init(&arena, memory_system(), MIB);
    struct cell cell = {.column = COLUMN_MEMBER_NAME, .value = slice_of(name, sizeof name)};
    struct slice row = row_build(&arena, &cell, 1);
    struct key_bytes sought[2];
    for (uint32_t i = 0; i < 4000; i++) {
        const struct key_bytes key =
            row_key_encode(&(struct row_key){.token = 10000 * partition_rows + i / partition_rows,
                                             .table = TABLE_MEMBER,
                                             .clustering_size = ID_BYTES,
                                             .clustering = {(uint8_t)(i >> 8), (uint8_t)i}});
        engine->table->batch_merge(batch, key_slice(&key), row);
        if (i % 2000 == 0) {
            sought[i / 2000] = key;
        }
    }
    assert_int_equal(engine->table->commit(engine, batch, false), COLUMBA_OK);
    assert_int_equal(engine->table->flush(engine), COLUMBA_OK);
    struct engine_stats stats[2]; /* the first read may also load the index */
    for (unsigned i = 0; i < 2; i++) {
        assert_int_equal(
            engine->table->get(engine, SPACE_ROWS, TIER_ALL, key_slice(&sought[i]), &arena, &row),
            COLUMBA_OK);
        engine->table->stats(engine, &stats[i]);
    }
    arena_clear(&arena);
    engine->table->batch_destroy(batch);
    engine->table->close(engine);
    return stats[1].block_cache_bytes - stats[0].block_cache_bytes;
}

static void small_partitions_lie_in_small_blocks(void **state)
{
    (void)state;
    assert_in_range(block_bytes(2), 3 * KIB, 6 * KIB);
    assert_in_range(block_bytes(2000), 4 * KIB, 11 * KIB); /* the head of a long one */
    assert_in_range(block_bytes(4000), 12 * KIB, 18 * KIB);
}

static void a_message_that_was_compacted_before_its_end_is_forgotten_all_the_same(void **state)
{
    (void)state;
    const struct row_key message = {.table = TABLE_MESSAGE, .clustering_size = ID_BYTES};
    const struct key_bytes key = row_key_encode(&message);
    const struct slice body = slice_of_text("body");
    struct kept room;
    const struct cell cells[] = {{COLUMN_MESSAGE_CONTENT, .timestamp = 1, .value = body},
                                 kept_cell(body, 1, &room)};
    struct engine *engine = opened();
    struct engine_batch *batch = engine->table->batch_create(engine);
    struct arena arena;
    struct slice row;
    arena_init(&arena, memory_system(), MIB);
    engine->table->batch_merge(batch, key_slice(&key), row_build(&arena, cells, 2));
    for (unsigned table = 0; table < 2; table++) { /* which become one whole value */
        assert_int_equal(engine->table->commit(engine, batch, false), COLUMBA_OK);
        assert_int_equal(engine->table->flush(engine), COLUMBA_OK);
    }
    for (unsigned round = 0; round < 3; round++) {
        engine->table->forget(engine, round == 2 ? UINT64_MAX : 0);
        assert_int_equal(engine->table->compact(engine, NULL), COLUMBA_OK);
        engine->table->forget(engine, 0); /* so that the read shows what is stored */
        assert_int_equal(
            engine->table->get(engine, SPACE_ROWS, TIER_ALL, key_slice(&key), &arena, &row),
            COLUMBA_OK);
        assert_int_equal(message_is_left(row), round == 2);
    }
    engine->table->batch_destroy(batch);
    arena_clear(&arena);
    engine->table->close(engine);
}

/* Without the body, which lies in an older table, they look like what is left of one. */
static void later_versions_of_a_message_that_lasts_are_flushed_whole(void **state)
{
    (void)state;
    const struct slice body = slice_of_text("body");
    struct kept room;
    const struct cell later[] = {{COLUMN_MESSAGE_EDITED, .timestamp = 2, .value = body},
                                 kept_cell(body, 1000, &room)};
    struct engine *engine = opened();
    struct arena arena;
    struct slice row;
    arena_init(&arena, memory_system(), MIB);
    engine->table->forget(engine, 1);
    const struct key_bytes key = message_write(engine, message_row(&arena, 1, body));
    assert_int_equal(engine->table->flush(engine), COLUMBA_OK);
    message_write(engine, row_build(&arena, &later[0], 1));
    message_write(engine, row_build(&arena, &later[1], 1));
    assert_int_equal(engine->table->flush(engine), COLUMBA_OK);
    assert_int_equal(
        engine->table->get(engine, SPACE_ROWS, TIER_ALL, key_slice(&key), &arena, &row),
        COLUMBA_OK);
    assert_true(row_find(row, COLUMN_MESSAGE_EDITED, &(struct cell){0}));
    arena_clear(&arena);
    engine->table->close(engine);
}

/* ---- the format file and the mark ---- */

static void a_directory_that_is_only_looked_at_gets_no_format_file(void **state)
{
    (void)state;
    struct engine *engine;
    assert_int_equal(engine_rocksdb_open_to_read(directory, NULL, READING_TO_COPY, &engine, text),
                     ERR_IO);
    assert_int_equal(data_format_read(directory, text), ERR_IO);
    assert_int_equal(access(path_in(DATA_FORMAT_FILE), F_OK), -1);
}

static void a_writers_name_has_63_bytes_at_most(void **state)
{
    (void)state;
    for (int size = 63; size <= 64; size++) {
        FILE *file = fopen(path_in(DATA_FORMAT_FILE), "w");
        fprintf(file, "columba data directory\nformat %u\nwritten by %*s\n", CLUSTER_FORMAT_MAX,
                size, "x");
        fclose(file);
        assert_int_equal(data_format_read(directory, text), size == 63 ? COLUMBA_OK : ERR_CORRUPT);
    }
}

static void a_file_that_cannot_be_synced_or_named_is_not_taken_for_written(void **state)
{
    (void)state;
    struct durable_mark mark;
    for (unsigned k = 1; k <= 2; k++) { /* the file, then its name */
        failing_sync = k;
        assert_int_equal(durable_mark_open(&mark, directory, false, text), ERR_IO);
        assert_said(k == 1 ? DURABLE_MARK_FILE ": Input/output error" : "cannot sync");
        assert_int_equal(unlink(path_in(DURABLE_MARK_FILE)), 0);
        failing_sync = k;
        assert_int_equal(data_format_write(directory, CLUSTER_FORMAT_MIN, text), ERR_IO);
        assert_said(k == 1 ? "cannot write" : "cannot sync");
        assert_int_equal(unlink(path_in(DATA_FORMAT_FILE)), k == 1 ? -1 : 0);
    }
    assert_int_equal(mkdir(path_in(DATA_FORMAT_FILE), 0700), 0);
    assert_int_equal(data_format_write(directory, CLUSTER_FORMAT_MIN, text), ERR_IO);
    assert_said("cannot create");
    assert_int_equal(data_format_check(directory, text), ERR_IO);
    assert_said("cannot read");
    assert_true(rmdir(path_in(DATA_FORMAT_FILE)) == 0 &&
                symlink(DATA_FORMAT_FILE, path_in(DATA_FORMAT_FILE)) == 0);
    assert_int_equal(data_format_check(directory, text), ERR_IO); /* and it is not replaced */
    assert_said("cannot open");
    assert_int_equal(data_directory_sync("/nonexistent", text), ERR_IO);
    assert_said("cannot open /nonexistent: No such file");
}

static void a_path_that_is_too_long_is_refused_and_not_cut(void **state)
{
    (void)state;
    struct durable_mark mark;
    assert_int_equal(
        data_format_write(too_long_with("/" DATA_FORMAT_FILE ".new"), CLUSTER_FORMAT_MIN, text),
        ERR_IO);
    assert_int_equal(data_format_read(too_long_with("/" DATA_FORMAT_FILE), text), ERR_IO);
    assert_said("cannot use");
    assert_int_equal(durable_mark_open(&mark, too_long_with("/" DURABLE_MARK_FILE), false, text),
                     ERR_IO);
    assert_said("is too long");
    struct engine *engine = opened();
    text[0] = '\0';
    assert_int_equal(engine->table->snapshot(engine, too_long_with(SNAPSHOT_UNFINISHED), text),
                     ERR_IO);
    assert_said("is too long");
    engine->table->close(engine);
}

static void a_mark_is_synced_once_a_second_and_at_the_end_if_it_has_moved(void **state)
{
    (void)state;
    enum { SETS = 1000 };
    struct durable_mark mark;
    struct stat status;
    uint64_t sequence;
    assert_int_equal(durable_mark_open(&mark, directory, false, text), COLUMBA_OK);
    mark.synced_ns -= UINT64_C(2000000000); /* a sync is due */
    data_syncs = 0;
    for (uint64_t i = 1; i <= SETS; i++) {
        durable_mark_set(&mark, i);
    }
    assert_in_range(data_syncs, 1, SETS / 10);
    durable_mark_close(&mark);
    assert_in_range(data_syncs, 2, SETS / 10);

    const int other = open("/dev/null", O_RDONLY); /* under the number that it had */
    durable_mark_close(&mark);
    assert_int_equal(close(other), 0);

    data_syncs = 0;
    assert_int_equal(durable_mark_open(&mark, directory, true, text), COLUMBA_OK);
    durable_mark_close(&mark);
    assert_int_equal(data_syncs, 0);
    assert_int_equal(durable_mark_read(directory, &sequence, text), COLUMBA_OK);
    assert_int_equal(sequence, SETS);
    assert_int_equal(stat(path_in(DURABLE_MARK_FILE), &status), 0);
    assert_true(status.st_size < 2 * 4096);
}

static void after_a_sync_that_fails_the_slot_that_was_synced_before_is_left_alone(void **state)
{
    (void)state;
    struct durable_mark mark;
    assert_int_equal(durable_mark_open(&mark, directory, false, text), COLUMBA_OK);
    const unsigned slot = mark.slot;
    mark.synced_ns -= UINT64_C(1000000000); /* a sync is due */
    data_syncs = 0;
    data_sync_fails = true;
    durable_mark_set(&mark, 1);
    data_sync_fails = false;
    assert_int_equal(mark.slot, slot);
    durable_mark_close(&mark);
    assert_int_equal(data_syncs, 2);
}

static void a_store_of_which_nothing_was_synced_may_be_made_anew(void **state)
{
    (void)state;
    struct durable_mark mark;
    for (unsigned start = 0; start < 2; start++) {
        assert_int_equal(durable_mark_open(&mark, directory, false, text), COLUMBA_OK);
        durable_mark_close(&mark);
    }
}

/* ---- tables, snapshots and logs ---- */

static void a_store_that_is_looked_at_takes_no_writes_and_closes_nothing_of_others(void **state)
{
    (void)state;
    struct engine *engine = opened();
    engine->table->close(engine);
    const size_t files = files_open();
    assert_int_equal(engine_rocksdb_open_to_read(directory, NULL, READING_TO_COPY, &engine, text),
                     COLUMBA_OK);
    engine->table->failure(engine, text);
    assert_said("open for reading only");
    assert_int_not_equal(engine->table->flush(engine), COLUMBA_OK);
    engine->table->close(engine);
    assert_int_equal(files_open(), files);
}

static void a_snapshot_does_not_take_the_place_of_what_is_there(void **state)
{
    (void)state;
    struct engine *engine = opened();
    assert_int_equal(engine->table->snapshot(engine, path_in("copy"), text), COLUMBA_OK);
    assert_int_equal(engine->table->snapshot(engine, path_in("copy"), text), ERR_IO);
    /* Nor does what an earlier attempt has left pass for one. */
    assert_int_equal(mkdir(path_in("next" SNAPSHOT_UNFINISHED), 0700), 0);
    assert_int_equal(engine->table->snapshot(engine, path_in("next"), text), ERR_IO);
    assert_said("cannot create the snapshot");
    assert_int_equal(access(path_in("next"), F_OK), -1);
    engine->table->close(engine);
}

static void a_snapshot_of_which_anything_was_not_synced_does_not_get_its_name(void **state)
{
    (void)state;
    struct engine *engine = opened();
    for (unsigned k = 1; k <= 4; k++) { /* the format file and the mark, each with its name */
        const char *copy = path_in((const char[]){(char)('0' + k), '\0'});
        failing_sync = k;
        assert_int_equal(engine->table->snapshot(engine, copy, text), ERR_IO);
        assert_int_equal(access(copy, F_OK), -1);
    }
    engine->table->close(engine);
}

static struct {
    unsigned damages;
    uint64_t bytes;
    bool stops;
} seen;

static void file_damaged(void *context, const char *said)
{
    seen.damages++;
    damage_keep(context, said);
}

static bool file_read(void *context, uint64_t bytes, uint64_t all_bytes)
{
    (void)context;
    (void)all_bytes;
    seen.bytes += bytes;
    return !seen.stops;
}

static enum columba_error files_checked(struct engine *engine)
{
    seen.damages = 0;
    seen.bytes = 0;
    return engine->table->files_check(
        engine, &(struct engine_files_watch){.damaged = file_damaged, .read = file_read});
}

static void every_table_is_read_to_its_end_and_what_stops_that_is_told(void **state)
{
    (void)state;
    struct engine *engine = opened();
    char first[PATH_MAX];
    table_write(engine, "a", 100);
    table_write(engine, "b", 3 * MIB / 2);
    table_write(engine, "c", 100);
    assert_int_equal(files_checked(engine), COLUMBA_OK);
    assert_int_equal(seen.damages, 0);
    assert_true(seen.bytes > 3 * MIB / 2);

    seen.stops = true;
    assert_int_equal(files_checked(engine), ERR_CANCELLED);
    seen.stops = false;
    read_errno = EIO;
    assert_int_equal(files_checked(engine), COLUMBA_OK);
    assert_int_equal(seen.damages, 3);
    assert_said(".sst has a wrong checksum");
    read_errno = ENOMEM;
    assert_int_equal(files_checked(engine), ERR_IO);
    read_errno = 0;
    has_no_memory = true;
    assert_int_equal(files_checked(engine), ERR_NO_MEMORY);
    has_no_memory = false;
    assert_int_equal(truncate(path_of("*.sst"), 0), 0);
    assert_int_equal(files_checked(engine), COLUMBA_OK);
    assert_int_equal(seen.damages, 1);

    /* Those that have gone meanwhile are passed over. */
    snprintf(first, sizeof first, "%s", path_at("*.sst", 0));
    assert_int_equal(unlink(first), 0);
    assert_int_equal(unlink(path_of("*.sst")), 0);
    assert_int_equal(files_checked(engine), COLUMBA_OK);
    assert_true(seen.damages == 0 && seen.bytes > 3 * MIB / 2);
    assert_int_equal(symlink(first, first), 0);
    assert_int_equal(files_checked(engine), ERR_IO);
    assert_int_equal(unlink(first), 0);

    assert_int_equal(symlink("archive", path_in("archive")), 0);
    assert_int_equal(files_checked(engine), ERR_IO);
    assert_int_equal(store_files_check(directory, NULL, text), ERR_IO);
    assert_said("cannot read");
    assert_true(store_file_holds_rows(path_of("MANIFEST-*")));
    engine->table->close(engine);
}

static bool has_direct_descriptor(void)
{
    bool has = false;
    for (int fd = 0; fd < 256; fd++) {
        const int flags = fcntl(fd, F_GETFL);
        has = has || (flags >= 0 && (flags & O_DIRECT) != 0);
    }
    return has;
}

/* The page cache may hold whole what has rotted below it. */
static void a_check_reads_the_disk_itself_where_it_can_and_need_not_write_to_it(void **state)
{
    (void)state;
    struct engine *engine = opened();
    table_write(engine, "a", 100);
    engine->table->close(engine);
    for (unsigned i = 0; i < 2; i++) {
        refused_flags = O_WRONLY | O_RDWR | (i == 0 ? O_DIRECT : 0);
        direct_tables = 0;
        assert_int_equal(
            engine_rocksdb_open_to_read(directory, NULL, READING_TO_CHECK, &engine, text),
            COLUMBA_OK);
        assert_int_equal(has_direct_descriptor(), has_direct_io());
        assert_int_equal(files_checked(engine), COLUMBA_OK);
        assert_true(direct_tables == 1 && seen.bytes > 0 && seen.damages == 0);
        engine->table->close(engine);
    }
    refused_flags = 0;
}

static enum columba_error commit_count(void *context, const struct engine_commit *commit)
{
    (void)commit;
    ++*(unsigned *)context;
    return COLUMBA_OK;
}

static void the_log_is_read_from_one_end_to_the_other_and_no_further(void **state)
{
    (void)state;
    engine_log_kept_s = 100;
    struct engine *engine = opened();
    local_put(engine, "a", slice_of_text("1"));
    local_put(engine, "b", slice_of_text("2"));
    for (uint64_t after = 0; after <= 2; after++) {
        unsigned count = 0;
        const struct engine_log_scan scan = {after, 2, commit_count, &count};
        assert_int_equal(engine->table->log->read(engine, &scan), COLUMBA_OK);
        assert_int_equal(count, 2 - after);
    }
    static const uint8_t of_nothing[12];
    struct engine_commit commit = {.first = 3, .bytes = slice_of(of_nothing, sizeof of_nothing)};
    assert_int_equal(engine->table->log->apply(engine, &commit), COLUMBA_OK);
    commit.first++;
    assert_int_equal(engine->table->log->apply(engine, &commit), ERR_CORRUPT);
    commit.first--;
    commit.bytes.size--;
    assert_int_equal(engine->table->log->apply(engine, &commit), ERR_CORRUPT);
    static const uint8_t of_no_kind[13] = {[8] = 1, [12] = 0x70};
    commit.bytes = slice_of(of_no_kind, sizeof of_no_kind);
    assert_int_equal(engine->table->log->apply(engine, &commit), ERR_CORRUPT);
    engine->table->close(engine);
}

static enum columba_error commit_refuse(void *context, const struct engine_commit *commit)
{
    commit_count(context, commit);
    return ERR_DISK_FULL;
}

static void a_log_that_cannot_be_told_whole_is_not_taken_for_told(void **state)
{
    (void)state;
    unsigned count = 0;
    struct engine *engine = opened();
    local_put(engine, "no date", slice_of_text("\3\14dat_and time"));
    assert_int_equal(
        engine->table->log->read(engine, &(struct engine_log_scan){0, 1, commit_count, &count}),
        ERR_NOT_FOUND);
    engine->table->close(engine);
    engine_log_kept_s = 100;
    engine = opened();
    local_put(engine, "a", slice_of_text("1"));
    local_put(engine, "b", slice_of_text("2"));
    struct engine_log_scan scan = {1, 3, commit_refuse, &count};
    assert_int_equal(engine->table->log->read(engine, &scan), ERR_DISK_FULL);
    assert_int_equal(count, 1);
    scan = (struct engine_log_scan){1, 4, commit_count, &count};
    assert_int_equal(engine->table->log->read(engine, &scan), ERR_NOT_FOUND);
    scan.after = 5;
    assert_int_equal(engine->table->log->read(engine, &scan), ERR_NOT_FOUND);
    engine->table->close(engine);
}

static bool row_pass(void *context, struct slice key, struct slice value)
{
    (void)key;
    (void)value;
    return context == NULL;
}

static void a_scan_that_may_pass_over_damage_does_so_for_a_single_key_too(void **state)
{
    (void)state;
    struct engine *engine = opened();
    table_write(engine, "a", 10000);
    engine->table->close(engine);
    bits_flip(path_of("*.sst"), 5000, 1);
    engine = opened();
    struct engine_scan scan = {.space = SPACE_LOCAL,
                               .tier = TIER_ALL,
                               .begin = slice_of("a", 1),
                               .end = slice_of("a", 2),
                               .visit = row_pass,
                               .damaged = damage_keep};
    assert_int_equal(engine->table->scan(engine, &scan), COLUMBA_OK);
    assert_said("(keys 61 to 6100)");
    scan.begin = slice_of("", 0); /* from which no gap can be searched */
    assert_int_equal(engine->table->scan(engine, &scan), ERR_CORRUPT);
    engine->table->close(engine);
}

/* ---- gaps and deep rows ---- */

struct gap {
    unsigned readable_from;
    struct slice end;
};

static enum gap_probe gap_probe(void *context, struct slice key)
{
    const struct gap *gap = context;
    assert_true(slice_compare(key, gap->end) < 0);
    return key.data[0] >= gap->readable_from ? PROBE_READABLE : PROBE_DAMAGED;
}

static void a_gap_ends_at_the_least_key_that_can_be_read_before_the_end(void **state)
{
    (void)state;
    static const uint8_t ends[] = {128, 0xff, 0xff};
    for (unsigned end = 128; end <= 256; end += 128) {
        for (unsigned from = 0; from < end; from++) {
            for (unsigned readable = from + 1; readable <= 256; readable++) {
                struct gap gap = {readable, end == 128 ? slice_of(ends, 1) : slice_of(ends + 1, 2)};
                struct key_bytes key = {1, {(uint8_t)from}};
                assert_int_equal(gap_pass(&key, gap.end, gap_probe, &gap), readable < end);
                assert_true(readable >= end || key.bytes[0] == readable);
            }
        }
    }
}

static void deep_rows_that_are_worth_writing_anew_are_noted_once_and_only_so_many(void **state)
{
    (void)state;
    static struct deep_rows rows;
    struct key_bytes key;
    uint8_t name = 0;
    const struct slice named = slice_of(&name, 1);
    const struct merged_row deep = {named, 400, DEEP_VERSIONS, 100};
    deep_rows_init(&rows);
    deep_rows_tell(&rows, &(struct merged_row){named, 401, DEEP_VERSIONS, 100});
    deep_rows_tell(&rows, &(struct merged_row){named, 400, DEEP_VERSIONS - 1, 100});
    assert_false(deep_rows_has_any(&rows));
    deep_rows_tell(&rows, &deep);
    deep_rows_tell(&rows, &deep);
    assert_true(deep_rows_take(&rows, &key));
    assert_false(deep_rows_take(&rows, &key));
    for (; name <= DEEP_ROWS_MAX; name++) {
        deep_rows_tell(&rows, &deep);
    }
    for (unsigned i = 0; i <= DEEP_ROWS_MAX; i++) {
        assert_int_equal(deep_rows_take(&rows, &key), i < DEEP_ROWS_MAX);
    }
    deep_rows_clear(&rows);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, make_directory, remove_directory)

static void without_a_standard_input_the_first_descriptor_is_one_like_all(void **state)
{
    (void)state;
    const int input = dup(STDIN_FILENO);
    close(STDIN_FILENO);
    struct engine *engine = opened();
    table_write(engine, "a", 100);
    engine->table->close(engine);
    assert_int_equal(engine_rocksdb_open_to_read(directory, NULL, READING_TO_CHECK, &engine, text),
                     COLUMBA_OK);
    engine->table->close(engine);
    assert_int_equal(open("/dev/null", O_RDONLY), STDIN_FILENO);

    engine = opened();
    close(STDIN_FILENO);
    assert_int_equal(files_checked(engine), COLUMBA_OK);
    assert_true(seen.bytes > 0);
    engine->table->close(engine);
    assert_int_equal(fcntl(STDIN_FILENO, F_GETFD), -1);
    dup2(input, STDIN_FILENO);
    close(input);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(rocksdb_works_by_the_configuration_and_by_what_was_decided),
        TEST(what_was_read_of_a_table_lies_in_the_cache_that_is_counted),
        TEST(small_partitions_lie_in_small_blocks),
        TEST(a_message_that_was_compacted_before_its_end_is_forgotten_all_the_same),
        TEST(later_versions_of_a_message_that_lasts_are_flushed_whole),
        TEST(a_directory_that_is_only_looked_at_gets_no_format_file),
        TEST(a_writers_name_has_63_bytes_at_most),
        TEST(a_file_that_cannot_be_synced_or_named_is_not_taken_for_written),
        TEST(a_path_that_is_too_long_is_refused_and_not_cut),
        TEST(a_mark_is_synced_once_a_second_and_at_the_end_if_it_has_moved),
        TEST(after_a_sync_that_fails_the_slot_that_was_synced_before_is_left_alone),
        TEST(a_store_of_which_nothing_was_synced_may_be_made_anew),
        TEST(a_store_that_is_looked_at_takes_no_writes_and_closes_nothing_of_others),
        TEST(a_snapshot_does_not_take_the_place_of_what_is_there),
        TEST(a_snapshot_of_which_anything_was_not_synced_does_not_get_its_name),
        TEST(every_table_is_read_to_its_end_and_what_stops_that_is_told),
        TEST(a_check_reads_the_disk_itself_where_it_can_and_need_not_write_to_it),
        TEST(the_log_is_read_from_one_end_to_the_other_and_no_further),
        TEST(a_log_that_cannot_be_told_whole_is_not_taken_for_told),
        TEST(a_scan_that_may_pass_over_damage_does_so_for_a_single_key_too),
        TEST(a_gap_ends_at_the_least_key_that_can_be_read_before_the_end),
        TEST(deep_rows_that_are_worth_writing_anew_are_noted_once_and_only_so_many),
        TEST(without_a_standard_input_the_first_descriptor_is_one_like_all),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
