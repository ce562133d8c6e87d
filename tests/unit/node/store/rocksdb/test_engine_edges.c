/* Part of test_engine_unreadable: whole sentences, long paths, and keys and rows at their edges. */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "tests/unit/support/call_faults.h"
#include "tests/unit/support/rows.h"

#include "engine_disk.h"

#include "base/memory.h"
#include "node/store/files/data_format.h"
#include "node/store/rocksdb/deep_rows.h"
#include "node/store/rocksdb/durable_mark.h"
#include "node/store/files/file_cipher.h"
#include "node/store/row/key.h"
#include "node/store/rocksdb/rocksdb_gap.h"
#include "node/store/rocksdb/rocksdb_status.h"
#include "node/store/files/store_files.h"

#define WELL(call) assert_int_equal(call, COLUMBA_OK)

static const struct data_keys keys = {1, {{.id = {0xaa}, .secret = {1}}}};
static struct engine *engine;
static struct arena arena;

static int make(void **state)
{
    engine_keys = NULL;
    arena_init(&arena, memory_system(), 64 * MIB);
    return make_directory(state);
}

static int destroy(void **state)
{
    arena_clear(&arena);
    return remove_directory(state);
}

/* With the directory in the place of each @. */
static char *spelt(const char *words)
{
    char *whole = arena_allocate_zero(&arena, 2 * PATH_MAX);
    for (char *at = whole; *words != '\0'; words++) {
        at = stpcpy(at, *words == '@' ? directory : (const char[]){*words, '\0'});
    }
    return whole;
}

#define SAYS(call, error, words)                                                                   \
    (assert_int_equal(call, error), assert_string_equal(text, spelt(words)))
#define BEGINS(call, error, words)                                                                 \
    (assert_int_equal(call, error), assert_ptr_equal(strstr(text, spelt(words)), text))

static void file_write(const char *path, const char *content)
{
    FILE *file = fopen(spelt(path), "w");
    assert_true(fputs(content, file) >= 0 && fclose(file) == 0);
}

static void written(enum engine_space space, struct slice key, struct slice value, unsigned times)
{
    struct engine_batch *batch = engine->table->batch_create(engine);
    for (unsigned i = 0; i < times; i++) {
        (space == SPACE_ROWS ? engine->table->batch_merge : engine->table->batch_put)(batch, key,
                                                                                      value);
    }
    WELL(engine->table->commit(engine, batch, false));
    engine->table->batch_destroy(batch);
}

static void local_write(void)
{
    written(SPACE_LOCAL, slice_of_text("key"), slice_of_text("value"), 1);
}

static enum columba_error looked_at(enum engine_reading reading)
{
    struct engine *other = NULL;
    const enum columba_error error =
        engine_rocksdb_open_to_read(directory, engine_keys, reading, &other, text);
    assert_int_equal(other != NULL, error == COLUMBA_OK);
    if (other != NULL) {
        other->table->close(other);
    }
    return error;
}

/* ---- what an operator is told ---- */

static void a_call_on_the_format_or_the_mark_that_fails_is_told_with_its_file(void **state)
{
    (void)state;
    static const char *const said[] = {"cannot open @/FORMAT: Permission denied",
                                       "cannot create @/FORMAT.new: Permission denied",
                                       "cannot write @/FORMAT.new: Permission denied",
                                       "cannot write @/FORMAT.new: Permission denied",
                                       "cannot create @/FORMAT: Permission denied",
                                       "cannot open @: Permission denied",
                                       "cannot sync @: Permission denied"};
    struct durable_mark mark = {.fd = -7};
    for (unsigned k = 1; k <= COUNT_OF(said); k++) {
        unlink(spelt("@/FORMAT"));
        fault_set("open write fsync rename", k, EACCES);
        SAYS(data_format_check(directory, text), ERR_IO, said[k - 1]);
        assert_non_null(fault_end());
    }
    fault_set("read", 1, EACCES);
    SAYS(data_format_read(directory, text), ERR_IO, "cannot read @/FORMAT: Permission denied");
    for (unsigned k = 1; k <= 4; k++) {
        unlink(spelt("@/DURABLE"));
        fault_set("pwrite fsync", k, EACCES);
        SAYS(durable_mark_open(&mark, directory, false, text), ERR_IO,
             k < 4 ? "cannot write @/DURABLE: Permission denied" : said[6]);
        assert_true(fault_end() != NULL && mark.fd == -7);
    }
}

static void a_directory_of_others_is_refused_with_what_to_do(void **state)
{
    (void)state;
    char content[300];
    file_write("@/CURRENT", "");
    SAYS(open_engine(&engine), ERR_CORRUPT,
         "@ holds a database but no FORMAT file: it is not Columba's; give another data directory");
    assert_int_equal(access(spelt("@/FORMAT"), F_OK), -1);
    static const char *const damaged[] = {"columba data directory\nformat:17\nwritten by x\n",
                                          "columba data directory\nformat 17\nwritten by:x\n",
                                          "columba data directory\nformat 0x11\nwritten by x\n"};
    for (size_t i = 0; i < COUNT_OF(damaged); i++) {
        file_write("@/FORMAT", damaged[i]);
        BEGINS(looked_at(READING_TO_SALVAGE), ERR_CORRUPT,
               "@/FORMAT is corrupt: this is not a Columba data directory");
    }
    const unsigned long formats[] = {1, CLUSTER_FORMAT_MAX + (1ul << 32)};
    for (size_t i = 0; i < 2; i++) {
        snprintf(content, sizeof content,
                 "columba data directory\nformat %lu\nwritten by one\nmore\n", formats[i]);
        file_write("@/FORMAT", content);
        snprintf(content, sizeof content,
                 "@ was written by one in format %lu; this is columba " COLUMBA_VERSION
                 ", which reads %s%u: %s",
                 formats[i], i == 0 ? "formats 19 to " : "up to format ", CLUSTER_FORMAT_MAX,
                 i == 0 ? "convert the stopped cluster with columba-convert"
                        : "start that version");
        BEGINS(open_engine(&engine), i == 0 ? ERR_OLDER_FORMAT : ERR_NEWER_FORMAT, content);
    }
}

#define WITHOUT_MARK                                                                               \
    ", so the write-ahead log cannot be checked for completeness. " DATA_LOSS_ADVICE

static void each_loss_is_told_with_its_place_and_does_not_prevent_a_copy(void **state)
{
    (void)state;
    struct engine *second = NULL;
    uint64_t sequence = 7;
    engine = opened();
    SAYS(open_engine(&second), ERR_IN_USE,
         "another node uses the data directory @: stop it, or give this node a directory of its "
         "own");
    BEGINS(engine->table->snapshot(engine, spelt("@/no/where"), text), ERR_IO,
           "cannot create the snapshot @/no/where.unfinished: IO error");
    SAYS(engine->table->snapshot(engine, spelt("@/FORMAT"), text), ERR_IO,
         "cannot create the snapshot @/FORMAT: Not a directory");
    local_write();
    WELL(engine->table->sync(engine));
    engine->table->close(engine);
    for (off_t size = 9; size >= 0; size -= 9) { /* within a record, and before it */
        assert_int_equal(truncate(path_of("*.log"), size), 0);
        SAYS(looked_at(READING_TO_CHECK), ERR_CORRUPT,
             "the write-ahead log in @ ends at write 0, but write 1 had been synced: it was "
             "deleted, truncated or corrupted. " DATA_LOSS_ADVICE);
        assert_int_equal(rename(spelt("@/CURRENT"), spelt("@/kept")), 0);
        SAYS(open_engine(&engine), ERR_CORRUPT,
             "the database next to @/DURABLE is missing. " DATA_LOSS_ADVICE);
        BEGINS(looked_at(READING_TO_CHECK), ERR_IO, "cannot open the database in @: IO error");
        file_write("@/CURRENT", "no end");
        SAYS(open_engine(&engine), ERR_CORRUPT,
             "the database in @ is corrupt (Corruption: CURRENT file does not end with "
             "newline). " DATA_LOSS_ADVICE);
        assert_int_equal(rename(spelt("@/kept"), spelt("@/CURRENT")), 0);
    }
    file_write("@/DURABLE", "");
    SAYS(looked_at(READING_TO_CHECK), ERR_CORRUPT, "@/DURABLE is corrupt" WITHOUT_MARK);
    assert_int_equal(unlink(spelt("@/DURABLE")), 0);
    SAYS(durable_mark_read(directory, &sequence, text), ERR_CORRUPT,
         "cannot open @/DURABLE (No such file or directory)" WITHOUT_MARK);
    assert_true(sequence == 7 && second == NULL);
    WELL(looked_at(READING_TO_COPY));
    WELL(looked_at(READING_TO_SALVAGE));
}

static void a_want_of_descriptors_is_no_damage_and_hides_no_other_answer(void **state)
{
    (void)state;
    static const struct {
        const char *said;
        enum columba_error error;
    } cases[] = {{"Corruption: x: Too many open files", ERR_IO},
                 {"Corruption: x: Too many open files in system", ERR_IO},
                 {"IO error: While pread: Is a directory", ERR_IO},
                 {"IO error: While lock file: Permission denied", ERR_IN_USE},
                 {"IO error: While open a file: Input/output error", ERR_IO},
                 {"IO error", ERR_IO}};
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        SAYS(rocksdb_status_take(strdup(cases[i].said), text), cases[i].error, cases[i].said);
        SAYS(rocksdb_status_take(NULL, text), COLUMBA_OK, cases[i].said);
    }
    char *long_one = memset(calloc(1, 1000), 'x', 999);
    rocksdb_open_failure_tell(ERR_CORRUPT, long_one, long_one, text);
    assert_non_null(strstr(text, DATA_LOSS_ADVICE));
    rocksdb_status_take(long_one, text);
    assert_int_equal(strlen(text), sizeof text - 1);
}

/* ---- paths and files ---- */

/* A log of one write goes into the archive, with these bits changed. */
static void log_keep(off_t at, int bits)
{
    local_write();
    const char *log = path_of("*.log");
    bits_flip(log, at, bits);
    WELL(engine->table->flush(engine));
    for (unsigned tries = 0; access(log, F_OK) == 0; tries++) {
        assert_in_range(tries, 0, 60000);
        usleep(1000);
    }
}

#define ENDS(call, error, words)                                                                   \
    (assert_int_equal(call, error), assert_string_equal(text + strlen(text) - strlen(words), words))

static void a_store_with_a_long_path_works_and_its_sentences_keep_their_ends(void **state)
{
    (void)state;
    char *const outer = directory;
    struct engine_damage damage;
    for (unsigned depth = 0; depth < 6; depth++) {
        directory = spelt("@/");
        memset(directory + strlen(directory), 'd', 200);
        assert_int_equal(mkdir(directory, 0700), 0);
    }
    engine_keys = &keys;
    engine_log_kept_s = 100;
    engine = opened();
    ENDS(open_engine(&(struct engine *){NULL}), ERR_IN_USE, "a directory of its own");
    for (unsigned round = 1; round <= 2; round++) { /* each log rots, and is kept */
        log_keep(FILE_HEADER_BYTES, 1);
        WELL(engine->table->snapshot(engine, spelt(round == 1 ? "@/one" : "@/two"), text));
        engine->table->damage(engine, &damage);
        assert_int_equal(damage.kept_logs_lost, round);
    }
    local_write();
    WELL(engine->table->sync(engine));
    engine->table->close(engine);
    struct stat table;
    assert_int_equal(stat(path_of("*.sst"), &table), 0);
    ENDS(flip_is_noticed(path_of("*.sst"), table.st_size - 13, 1), true, "d has a wrong checksum");
    ENDS(flip_is_noticed(path_of("*.log"), FILE_HEADER_BYTES + 6, 4), true, DATA_LOSS_ADVICE);
    ENDS(store_files_check(directory, NULL, text), ERR_WRONG_KEY, "in the configuration)");
    ENDS(durable_mark_open(&(struct durable_mark){0}, directory, false, text), ERR_CORRUPT,
         DATA_LOSS_ADVICE);
    file_write("@/DURABLE", "");
    ENDS(open_engine(&engine), ERR_CORRUPT, DATA_LOSS_ADVICE);
    file_write("@/FORMAT", "");
    ENDS(open_engine(&engine), ERR_CORRUPT, "give another directory");
    assert_int_equal(unlink(spelt("@/FORMAT")), 0);
    ENDS(open_engine(&engine), ERR_CORRUPT, "give another data directory");
    memset(directory + strlen(directory), '/', PATH_MAX);
    errno = 0;
    ENDS(data_format_read(directory, text), ERR_IO, "d: File name too long");
    errno = 0;
    ENDS(data_format_write(directory, CLUSTER_FORMAT_MIN, text), ERR_IO, "d: File name too long");
    directory = outer;
}

static bool file_note(void *context, const char *path)
{
    assert_int_equal(access(path, F_OK), 0);
    strcat(text, strstr(path, "/archive/") != NULL ? "a" : "l");
    return strlen(text) < *(size_t *)context;
}

static void files_with_rows_are_met_once_and_the_kept_ones_last(void **state)
{
    (void)state;
    static const char *const names[] = {"@/1.sst",         "@/2.log",         "@/MANIFEST-3",
                                        "@/archive/4.log", "@/archive/5.log", "@/1.sst.tmp",
                                        "@/2.log.old",     "@/catalog",       "@/LOG",
                                        "@/MANIFEST",      "@/no-MANIFEST-1", "@/OPTIONS-6"};
    struct file_cipher cipher;
    uint8_t bytes[FILE_HEADER_BYTES + 1] = {0};
    assert_int_equal(mkdir(spelt("@/archive"), 0700), 0);
    for (size_t i = 0; i < COUNT_OF(names); i++) {
        file_write(names[i], "plain");
        assert_int_equal(store_file_holds_rows(names[i] + 2), i < 5);
    }
    for (size_t most = 1; most <= 6; most++) {
        text[0] = '\0';
        assert_int_equal(store_files_each(directory, file_note, &most), most == 6);
        assert_true(strlen(text) <= most && strncmp(text, "lllaa", most) == 0);
    }
    text[0] = '\0';
    SAYS(store_files_each_live(directory, file_note, &(size_t){9}), true, "lll");
    /* The first that lacks its key is told, also if it is only kept; and a damaged one hides none.
     */
    file_cipher_begin(&cipher, &keys, bytes);
    for (size_t i = 0; i < 3; i++) {
        FILE *file = fopen(spelt(names[i == 0 ? 4 : 0]), "w");
        bytes[20] ^= i > 0;
        assert_true(fwrite(bytes, sizeof bytes, 1, file) == 1 && fclose(file) == 0);
        BEGINS(store_files_check(directory, NULL, text), ERR_WRONG_KEY,
               i < 2 ? "@/archive/5.log is encrypted under the key aa00" : "@/1.sst is");
        WELL(store_files_check(directory, &keys, text));
    }
    SAYS(store_files_check(spelt("@/LOG"), NULL, text), ERR_IO,
         "cannot read @/LOG: Not a directory");
}

static void a_table_without_its_end_prevents_all_but_a_salvage(void **state)
{
    (void)state;
    engine = opened();
    local_write();
    WELL(engine->table->flush(engine));
    engine->table->close(engine);
    assert_int_equal(truncate(path_of("*.sst"), 100), 0);
    assert_int_equal(looked_at(READING_TO_CHECK), ERR_CORRUPT);
    assert_int_equal(looked_at(READING_TO_COPY), ERR_CORRUPT);
    WELL(looked_at(READING_TO_SALVAGE));
}

/* ---- scans ---- */

static bool row_count(void *context, struct slice key, struct slice value)
{
    (void)key, (void)value;
    return ++*(unsigned *)context > 0;
}

/* A table's filter knows the first 25 bytes of its keys, and neighbours lie in different tables. */
static void a_range_that_leaves_its_prefix_by_however_little_is_read_whole(void **state)
{
    (void)state;
    static const uint16_t ends[] = {0, 1, 2, 0xfe, 0xff, 0x100, 0x101, 0x200, 0xfffe, 0xffff};
    enum { KEYS = COUNT_OF(ends) };
    uint8_t all[KEYS][26] = {{0}};
    engine = opened();
    for (unsigned table = 0; table < 2; table++) {
        for (unsigned i = table; i < KEYS; i += 2) {
            bytes_put_u16_be(all[i] + 23, ends[i]);
            written(SPACE_LOCAL, slice_of(all[i], 25), slice_of_text("value"), 1);
        }
        WELL(engine->table->flush(engine));
    }
    for (unsigned from = 0; from < 3 * KEYS; from++) {
        for (unsigned to = 0; to < 6 * KEYS; to++) {
            unsigned count = 0;
            const struct engine_scan scan = {SPACE_LOCAL,
                                             TIER_ALL,
                                             .backwards = to % 2,
                                             slice_of(all[from / 3], 24 + from % 3),
                                             slice_of(all[to / 6], 24 + to % 3),
                                             row_count,
                                             .context = &count};
            WELL(engine->table->scan(engine, &scan));
            for (unsigned i = 0; i < KEYS; i++) {
                count -= slice_compare(scan.begin, slice_of(all[i], 25)) <= 0 &&
                         slice_compare(slice_of(all[i], 25), scan.end) < 0;
            }
            assert_int_equal(count, 0);
        }
    }
    engine->table->close(engine);
}

static enum gap_probe gap_probe(void *context, struct slice key)
{
    uint64_t *readable_and_probes = context;
    assert_true(++readable_and_probes[1] <= 2 * 64);
    return bytes_get_u64_be(key.data) >= readable_and_probes[0] ? PROBE_READABLE : PROBE_DAMAGED;
}

static void a_gap_of_any_width_is_passed_exactly_with_two_probes_a_bit(void **state)
{
    (void)state;
    struct random random = {1};
    for (unsigned i = 0; i < 1000; i++) {
        const uint64_t from = (random_next(&random) | UINT64_MAX >> i % 61) >> 2;
        uint64_t readable[2] = {from + 1 + (random_next(&random) >> (1 + i % 63))};
        struct key_bytes key = {.size = 8};
        bytes_put_u64_be(key.bytes, from);
        assert_true(gap_pass(&key, slice_of_text("\xff"), gap_probe, readable));
        assert_int_equal(bytes_get_u64_be(key.bytes), readable[0]);
    }
}

/* Of a wide row: so many bytes behind the prefix, which end with this one. */
static struct slice wide_key(uint8_t size, uint8_t last)
{
    struct row_key key = {.table = TABLE_WIDE, .clustering_size = size};
    struct key_bytes *bytes = arena_allocate(&arena, sizeof *bytes);
    key.clustering[size - 1] = last;
    *bytes = row_key_encode(&key);
    return key_slice(bytes);
}

static void rows_between_damaged_ones_are_met_once_whatever_the_length_of_their_keys(void **state)
{
    (void)state;
    const struct slice good = row_build(&arena, NULL, 0), bad = slice_of_text("no row");
    struct engine_damage damage;
    unsigned count = 0;
    engine = opened();
    written(SPACE_ROWS, wide_key(1, 0), good, 1);
    for (uint8_t i = 1; i <= 5; i++) {
        written(SPACE_ROWS, wide_key(KEY_CLUSTERING_MAX_BYTES, (uint8_t)(1u << i)),
                i == 1 || i == 4 ? bad : good, 1);
    }
    written(SPACE_ROWS, wide_key(1, 7), good, 1);
    written(SPACE_ROWS, wide_key(1, 8), bad, 1);
    written(SPACE_ROWS, wide_key(1, 15), good, 1);
    struct engine_scan scan = {SPACE_ROWS, TIER_ALL, false,       wide_key(1, 0), wide_key(1, 16),
                               row_count,  &count,   damage_keep, false};
    WELL(engine->table->scan(engine, &scan));
    engine->table->damage(engine, &damage);
    assert_int_equal(count, 6);
    assert_int_equal(damage.count, 3);
    assert_string_equal(damage.text, text);
    assert_true(strstr(text, "07000000000000 to ") != NULL &&
                strstr(text, "08000000000000)") != NULL);
    /* One key alone is told as a range of itself. */
    scan.begin = wide_key(1, 8);
    scan.end = slice_of(memcpy(arena_allocate_zero(&arena, 27), scan.begin.data, 26), 27);
    scan.damaged = NULL;
    assert_int_equal(engine->table->scan(engine, &scan), ERR_CORRUPT);
    engine->table->damage(engine, &damage);
    assert_true(count == 6 && strstr(damage.text, "08 to ") != NULL &&
                strstr(damage.text, "08)") != NULL);
    WELL(engine->table->get(engine, SPACE_ROWS, TIER_MEMORY, wide_key(1, 7), &arena,
                            &(struct slice){0}));
    engine->table->close(engine);
}

static void one_key_that_is_not_in_memory_is_not_visited_and_no_damage(void **state)
{
    (void)state;
    struct engine_damage damage;
    unsigned count = 0;
    engine = opened();
    local_write();
    WELL(engine->table->flush(engine));
    struct engine_scan scan = {
        SPACE_LOCAL, TIER_MEMORY, false, slice_of("key", 3), slice_of("key", 4), row_count,
        &count,      NULL,        false};
    for (; scan.begin.size >= 2; scan.begin.size--) {
        assert_int_equal(engine->table->scan(engine, &scan), ERR_OVERLOADED);
    }
    engine->table->damage(engine, &damage);
    assert_true(count == 0 && damage.count == 0);
    engine->table->close(engine);
}

/* ---- deep rows and the log ---- */

static struct slice message_key(uint64_t token)
{
    struct key_bytes *key = arena_allocate(&arena, sizeof *key);
    *key = row_key_encode(
        &(struct row_key){.token = token, .table = TABLE_MESSAGE, .clustering_size = ID_BYTES});
    return key_slice(key);
}

static struct slice message_get(uint64_t token)
{
    struct slice row;
    WELL(engine->table->get(engine, SPACE_ROWS, TIER_ALL, message_key(token), &arena, &row));
    return row;
}

static uint64_t flattened_by_now(void)
{
    struct engine_stats stats;
    local_write();
    engine->table->stats(engine, &stats);
    return stats.rows_flattened;
}

static void a_large_row_is_written_anew_once_its_changes_are_a_quarter_of_it(void **state)
{
    (void)state;
    static const uint8_t body[40000];
    const struct cell cells[] = {{COLUMN_MESSAGE_CONTENT, .value = {body, sizeof body}},
                                 {COLUMN_MESSAGE_EDITED, .timestamp = 1, .value = {body, 300}}};
    const struct slice edit = row_build(&arena, &cells[1], 1), whole = row_build(&arena, cells, 2),
                       none = row_build(&arena, NULL, 0);
    engine = opened();
    written(SPACE_ROWS, message_key(1), row_build(&arena, cells, 1), DEEP_VERSIONS);
    message_get(1);
    written(SPACE_ROWS, message_key(1), none, 1);
    for (size_t changes = none.size; 4 * changes < whole.size; changes += edit.size) {
        assert_int_equal(flattened_by_now(), 1);
        written(SPACE_ROWS, message_key(1), edit, 1);
        assert_true(slice_equal(message_get(1), whole));
    }
    assert_int_equal(flattened_by_now(), 2);
    engine->table->close(engine);
}

static uint64_t clock_ms(clockid_t clock)
{
    struct timespec now;
    clock_gettime(clock, &now);
    return (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000;
}

static enum columba_error commit_note(void *context, const struct engine_commit *commit)
{
    assert_in_range(commit->unix_ms, *(uint64_t *)context, clock_ms(CLOCK_REALTIME));
    sprintf(text + strlen(text), "%u ", (unsigned)commit->first);
    return COLUMBA_OK;
}

static void all_deep_rows_are_written_anew_in_one_dated_commit_of_the_log(void **state)
{
    (void)state;
    uint64_t begun_ms = clock_ms(CLOCK_REALTIME) - 1000;
    engine_log_kept_s = 1;
    engine = opened();
    for (uint64_t token = 0; token < DEEP_ROWS_MAX; token++) {
        written(SPACE_ROWS, message_key(token), message_row(&arena, token, slice_of_text("text")),
                DEEP_VERSIONS);
    }
    for (unsigned round = 0; round < 2; round++) {
        for (uint64_t token = 0; token < DEEP_ROWS_MAX; token++) {
            assert_bytes_equal(message_get(token),
                               message_row(&arena, token, slice_of_text("text")));
        }
        assert_int_equal(flattened_by_now(), DEEP_ROWS_MAX);
    }
    assert_int_equal(engine->table->log->end(engine), 1090);
    SAYS(engine->table->log->read(engine,
                                  &(struct engine_log_scan){1008, 1089, commit_note, &begun_ms}),
         COLUMBA_OK, "1009 1025 1089 ");
    /* Neither from the middle of a commit, nor from behind the end. */
    for (uint64_t after = 1009; after < 1200; after += 100) {
        SAYS(engine->table->log->read(
                 engine, &(struct engine_log_scan){after, after + 15, commit_note, &begun_ms}),
             ERR_NOT_FOUND, "1009 1025 1089 ");
    }
    engine->table->close(engine);
}

static void a_marks_second_is_counted_from_its_opening_or_its_last_sync(void **state)
{
    (void)state;
    struct durable_mark mark;
    const uint64_t begun_ms = clock_ms(CLOCK_MONOTONIC);
    for (uint64_t start = 0; start < 2; start++) {
        WELL(durable_mark_open(&mark, directory, start > 0, text));
        assert_int_equal(fcntl(mark.fd, F_GETFD), FD_CLOEXEC);
        assert_in_range(mark.synced_ns / 1000000, begun_ms, clock_ms(CLOCK_MONOTONIC));
        mark.synced_ns -= 500000000;
        durable_mark_set(&mark, start + 1);
        assert_true(mark.synced_sequence == start || clock_ms(CLOCK_MONOTONIC) - begun_ms >= 499);
        mark.synced_ns -= 1000000000;
        durable_mark_set(&mark, start + 1);
        assert_in_range(mark.synced_ns / 1000000, begun_ms, clock_ms(CLOCK_MONOTONIC));
        durable_mark_close(&mark);
    }
}

static void a_rotten_log_takes_the_older_ones_with_it_and_no_newer_one(void **state)
{
    (void)state;
    struct engine_damage damage;
    engine_log_kept_s = 1000;
    engine = opened();
    for (unsigned i = 0; i < 4; i++) {
        log_keep(0, i == 1);
    }
    WELL(engine->table->snapshot(engine, spelt("@/copy"), text));
    engine->table->damage(engine, &damage);
    assert_int_equal(damage.kept_logs_lost, 2);
    text[0] = '\0';
    SAYS(engine->table->log->read(engine,
                                  &(struct engine_log_scan){2, 4, commit_note, &(uint64_t){0}}),
         COLUMBA_OK, "3 4 ");
    engine->table->close(engine);
}

/* The shortest one, and one whose value ends nearly as a date does. */
static void a_commit_without_a_date_is_not_told(void **state)
{
    (void)state;
    engine = opened();
    for (uint64_t i = 0; i < 2; i++) {
        written(SPACE_LOCAL, slice_of("k", 1), slice_of("\3\14datE12345678", 14 * i), 1);
        SAYS(engine->table->log->read(
                 engine, &(struct engine_log_scan){i, i + 1, commit_note, &(uint64_t){0}}),
             ERR_NOT_FOUND, "");
    }
    engine->table->close(engine);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, make, destroy)

int test_engine_edges(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_call_on_the_format_or_the_mark_that_fails_is_told_with_its_file),
        TEST(a_directory_of_others_is_refused_with_what_to_do),
        TEST(each_loss_is_told_with_its_place_and_does_not_prevent_a_copy),
        TEST(a_want_of_descriptors_is_no_damage_and_hides_no_other_answer),
        TEST(a_store_with_a_long_path_works_and_its_sentences_keep_their_ends),
        TEST(files_with_rows_are_met_once_and_the_kept_ones_last),
        TEST(a_table_without_its_end_prevents_all_but_a_salvage),
        TEST(a_range_that_leaves_its_prefix_by_however_little_is_read_whole),
        TEST(a_gap_of_any_width_is_passed_exactly_with_two_probes_a_bit),
        TEST(rows_between_damaged_ones_are_met_once_whatever_the_length_of_their_keys),
        TEST(one_key_that_is_not_in_memory_is_not_visited_and_no_damage),
        TEST(a_large_row_is_written_anew_once_its_changes_are_a_quarter_of_it),
        TEST(all_deep_rows_are_written_anew_in_one_dated_commit_of_the_log),
        TEST(a_marks_second_is_counted_from_its_opening_or_its_last_sync),
        TEST(a_rotten_log_takes_the_older_ones_with_it_and_no_newer_one),
        TEST(a_commit_without_a_date_is_not_told),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
