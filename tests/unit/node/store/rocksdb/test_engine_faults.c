/* Part of test_engine_unreadable: each of a store's own calls fails in turn, and nothing is left.
 */
#include <errno.h>
#include <malloc.h>
#include <sys/stat.h>

#include "tests/unit/support/call_faults.h"
#include "tests/unit/support/rows.h"

#include "engine_disk.h"

#include "base/memory.h"
#include "node/store/rocksdb/deep_rows.h"
#include "node/store/rocksdb/durable_mark.h"
#include "node/store/files/file_cipher.h"
#include "node/store/row/key.h"
#include "node/store/rocksdb/rocksdb_status.h"

static const struct data_keys keys = {1, {{.id = {0xaa}, .secret = {1}}}};
static struct engine *engine;

static struct key_bytes key_of(uint64_t token)
{
    return row_key_encode(&(struct row_key){.token = token, .table = TABLE_CONVERSATION});
}

static void versions_write(uint64_t token, unsigned count)
{
    const struct key_bytes key = key_of(token);
    struct engine_batch *batch = engine->table->batch_create(engine);
    struct arena arena;
    arena_init(&arena, memory_system(), MIB);
    for (unsigned i = 1; i <= count; i++) {
        const struct cell cell = {COLUMN_CONVERSATION_KIND, .timestamp = i,
                                  .value = slice_of_text("2")};
        engine->table->batch_merge(batch, key_slice(&key), row_build(&arena, &cell, 1));
    }
    assert_int_equal(engine->table->commit(engine, batch, true), COLUMBA_OK);
    engine->table->batch_destroy(batch);
    arena_clear(&arena);
}

static enum columba_error row_get(uint64_t token)
{
    const struct key_bytes key = key_of(token);
    struct arena arena;
    arena_init(&arena, memory_system(), MIB);
    const enum columba_error error = engine->table->get(
        engine, SPACE_ROWS, TIER_ALL, key_slice(&key), &arena, &(struct slice){0});
    arena_clear(&arena);
    return error;
}

static bool row_pass(void *context, struct slice key, struct slice value)
{
    return context == NULL && key.size > 0 && value.size > 0;
}

static void rows_scan(uint64_t token, bool is_one)
{
    const struct key_bytes begin = key_of(token);
    struct key_bytes end = key_of(is_one ? token : UINT64_MAX);
    end.bytes[end.size++] = 0;
    const struct engine_scan scan = {
        .tier = TIER_ALL, .begin = key_slice(&begin), .end = key_slice(&end), .visit = row_pass};
    assert_int_equal(engine->table->scan(engine, &scan), COLUMBA_OK);
}

/* One row in a table, and a deep one in the log. */
static void store_make(const struct data_keys *given)
{
    engine_keys = given;
    engine_log_kept_s = 100;
    engine = opened();
    versions_write(1, 1);
    assert_int_equal(engine->table->flush(engine), COLUMBA_OK);
    versions_write(2, DEEP_VERSIONS);
}

/* For damage a store would be written anew. */
static void a_call_that_fails_while_a_store_opens_is_told_and_is_no_damage(void **state)
{
    (void)state;
    store_make(&keys);
    engine->table->close(engine);
    for (unsigned is_node = 0; is_node < 2; is_node++) {
        for (unsigned k = 1; fault_is_due("open read calloc", k, EMFILE); k++) {
            text[0] = '\0';
            engine = NULL;
            const enum columba_error error =
                is_node ? open_engine(&engine)
                        : engine_rocksdb_open_to_read(directory, &keys, READING_TO_CHECK, &engine,
                                                      text);
            const char *call = fault_end();
            if (error == COLUMBA_OK) {
                assert_true(row_get(1) == COLUMBA_OK && row_get(2) == COLUMBA_OK);
                engine->table->close(engine);
                continue;
            }
            assert_null(engine);
            assert_int_equal(error, strcmp(call, "calloc") == 0 ? ERR_NO_MEMORY : ERR_IO);
            assert_non_null(strstr(text, error == ERR_IO ? strerror(EMFILE) : "out of memory"));
        }
    }
}

static void nor_is_a_file_whose_header_cannot_be_looked_at_just_now(void **state)
{
    (void)state;
    store_make(&keys);
    engine->table->close(engine);
    for (unsigned k = 1; fault_is_due("fopen", k, EMFILE); k++) {
        enum columba_error error =
            engine_rocksdb_open_to_read(directory, &keys, READING_TO_CHECK, &engine, text);
        fault_end();
        if (error == COLUMBA_OK) {
            assert_true(row_get(1) == COLUMBA_OK && row_get(2) == COLUMBA_OK);
            engine->table->close(engine);
        } else if (error != ERR_IO || !strstr(text, "cannot open the database in") ||
                   !strstr(text, strerror(EMFILE))) {
            fail_msg("%s: %s", error_name(error), text);
        }
    }
    fault_set("fopen", 1, EIO); /* but that is the disk */
    assert_int_equal(file_cipher_open(&(struct file_cipher){0}, &keys, path_of("*.sst"), text),
                     ERR_CORRUPT);
    fault_end();
}

static void a_kept_log_that_cannot_be_read_just_now_does_not_go_with_a_rotten_one(void **state)
{
    for (unsigned k = 1, is_met = true; is_met; k++) {
        char snapshot[4096];
        struct engine_damage damage;
        remove_directory(state);
        make_directory(state);
        store_make(&keys);
        assert_int_equal(engine->table->flush(engine), COLUMBA_OK);
        engine->table->close(engine);
        engine = opened();
        bits_flip(path_at("archive/*.log", 0), FILE_HEADER_BYTES, 1);
        snprintf(snapshot, sizeof snapshot, "%s/snapshot", directory);
        fault_set("fopen", k, EMFILE);
        const enum columba_error error = engine->table->snapshot(engine, snapshot, text);
        is_met = fault_end() != NULL;
        engine->table->damage(engine, &damage);
        engine->table->close(engine);
        assert_in_range(damage.kept_logs_lost, error == COLUMBA_OK, 1);
    }
}

static void a_first_start_that_fails_anywhere_does_not_spoil_the_second(void **state)
{
    engine_keys = NULL;
    for (unsigned k = 1; fault_is_due("write pwrite fsync rename", k, ENOSPC); k++) {
        const enum columba_error error = open_engine(&engine);
        if (fault_end() != NULL) {
            assert_true(error == ERR_IO && strstr(text, strerror(ENOSPC)) != NULL);
            engine = opened();
        }
        engine->table->close(engine);
        assert_int_equal(remove_directory(state), 0);
        make_directory(state);
    }
}

static void without_memory_or_word_of_its_disk_a_store_goes_on(void **state)
{
    (void)state;
    store_make(NULL);
    for (unsigned k = 1; fault_is_due("malloc", k, ENOMEM); k++) {
        const enum columba_error error = row_get(2);
        assert_int_equal(error == COLUMBA_OK, fault_end() == NULL);
    }
    fault_set("malloc", 1, ENOMEM);
    assert_null(engine->table->batch_create(engine));
    engine->table->batch_destroy(NULL);
    fault_set("statvfs", 1, EIO);
    assert_false(engine->table->is_full(engine, 0));
    fault_end();
    engine->table->close(engine);
}

static void all_deep_rows_that_a_scan_has_met_are_written_anew_once(void **state)
{
    (void)state;
    struct engine_stats stats;
    store_make(NULL);
    versions_write(3, DEEP_VERSIONS);
    versions_write(4, DEEP_VERSIONS - 1);
    for (unsigned round = 1; round <= 2; round++) {
        rows_scan(0, false);
        versions_write(5, 1);
        engine->table->stats(engine, &stats);
        assert_int_equal(stats.rows_flattened, 2);
        assert_int_equal(stats.commits, 4 + round);
        assert_int_equal(stats.rows_written, 3 * DEEP_VERSIONS + round);
    }
    assert_true(stats.bytes_in_memory > 0 && stats.compaction_pending_bytes == 0);
    engine->table->close(engine);
}

static enum columba_error commit_pass(void *context, const struct engine_commit *commit)
{
    (void)context;
    return engine->table->log->apply(engine, commit);
}

static void everyday_work(void)
{
    const uint64_t end = engine->table->log->end(engine);
    assert_true(row_get(1) == COLUMBA_OK && row_get(2) == COLUMBA_OK &&
                row_get(9) == ERR_NOT_FOUND);
    rows_scan(2, true);
    rows_scan(0, false);
    assert_int_equal(
        engine->table->log->read(engine, &(struct engine_log_scan){1, end, commit_pass, NULL}),
        COLUMBA_OK);
    assert_int_equal(commit_pass(NULL, &(struct engine_commit){end + 1, 0, {(uint8_t[12]){0}, 12}}),
                     COLUMBA_OK);
    engine->table->batch_destroy(engine->table->batch_create(engine));
    assert_int_equal(rocksdb_status_take(strdup("Corruption"), NULL), ERR_CORRUPT);
}

static void whole_check(void)
{
    assert_false(flip_is_noticed(path_of("*.sst"), 0, 0));
}

static void upkeep(void)
{
    versions_write(2, DEEP_VERSIONS);
    assert_int_equal(row_get(2), COLUMBA_OK);
}

static void idle_upkeep(void)
{
    assert_int_equal(engine->table->flush(engine), COLUMBA_OK);
    assert_int_equal(engine->table->snapshot(engine, "/dev/null/x", text), ERR_IO);
}

static void refused_check(void)
{
    assert_true(flip_is_noticed(path_of("*.log"), FILE_HEADER_BYTES + 6, 4));
}

/* What leaks grows in all rounds but those few in which another thread gives something back. */
static void keeps_no_memory(void (*work)(void), unsigned times)
{
    size_t before = 0;
    for (unsigned round = 0, calm = 0; round < 500; round++) {
        for (unsigned i = 0; i < times; i++) {
            work();
        }
        const struct mallinfo2 heap = mallinfo2();
        if (heap.uordblks + heap.hblkhd <= before && ++calm == 4) {
            return;
        }
        before = heap.uordblks + heap.hblkhd;
    }
    fail();
}

static void a_node_reads_and_checks_for_ever_in_the_same_memory(void **state)
{
    (void)state;
    store_make(&keys);
    keeps_no_memory(everyday_work, 8);
    engine->table->close(engine);
    keeps_no_memory(whole_check, 1);
}

static void what_rocksdb_says_is_told_apart_by_its_beginning_and_its_cause(void **state)
{
    (void)state;
    static const struct {
        const char *said;
        enum columba_error error;
        const char *told;
    } cases[] = {
        {"IO error: While lock file: x", ERR_IN_USE,
         "another node uses the data directory /d: stop"},
        {"IO error: While reading: Input/output error", ERR_CORRUPT,
         "in /d is corrupt (IO error: While reading"},
        {"IO error: While reading: Is a directory", ERR_IO,
         "cannot open the database in /d: IO error"},
        {"IO error: While appending: Input/output error", ERR_IO, "cannot open"},
        {"Corruption: Can't access x: Permission denied", ERR_IO, "cannot open"},
        {"Corruption: Can't access x: Cannot allocate memory", ERR_IO, "cannot open"},
        {"Corruption: Can't access x: No such file or directory", ERR_CORRUPT, "is corrupt"},
        {"Invalid argument: Corruption", ERR_IO, "cannot open"}};
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        assert_int_equal(rocksdb_status_take(strdup(cases[i].said), text), cases[i].error);
        assert_string_equal(text, cases[i].said);
        rocksdb_open_failure_tell(cases[i].error, "/d", cases[i].said, text);
        assert_non_null(strstr(text, cases[i].told));
    }
}

static void a_mark_that_was_written_by_half_leaves_the_one_before_alone(void **state)
{
    (void)state;
    struct durable_mark mark;
    uint64_t sequence;
    assert_int_equal(durable_mark_open(&mark, directory, false, text), COLUMBA_OK);
    for (uint64_t i = 1; i <= 3; i++) {
        mark.synced_ns -= UINT64_C(2000000000); /* a sync is due */
        fault_set("pwrite", i > 1, FAULT_SHORT);
        durable_mark_set(&mark, i << 40);
        fault_end();
    }
    durable_mark_close(&mark);
    assert_int_equal(durable_mark_read(directory, &sequence, text), COLUMBA_OK);
    assert_int_equal(sequence, UINT64_C(1) << 40);
}

static bool bytes_sum(void *context, uint64_t bytes, uint64_t all_bytes)
{
    uint64_t *sums = context;
    sums[0] += bytes;
    sums[1] = all_bytes;
    return true;
}

static void a_check_of_files_reads_as_much_as_it_says_or_fails(void **state)
{
    (void)state;
    store_make(&keys);
    assert_int_equal(engine->table->flush(engine), COLUMBA_OK);
    for (unsigned k = 1; fault_is_due("fopen", k, EMFILE); k++) {
        uint64_t sums[2] = {0};
        const enum columba_error error = engine->table->files_check(
            engine, &(struct engine_files_watch){sums, damage_keep, bytes_sum});
        assert_true((fault_end() != NULL && error == ERR_IO) ||
                    (error == COLUMBA_OK && sums[0] == sums[1] && sums[0] > 0));
        assert_string_equal(text, "");
    }
    engine->table->close(engine);
}

static void each_read_of_damage_counts_and_only_one_that_may_wait_passes_over_it(void **state)
{
    (void)state;
    const struct key_bytes bad = key_of(2), end = key_of(3);
    struct engine_damage damage;
    store_make(NULL);
    struct engine_batch *batch = engine->table->batch_create(engine);
    engine->table->batch_merge(batch, key_slice(&bad), slice_of_text("no row"));
    assert_int_equal(engine->table->commit(engine, batch, false), COLUMBA_OK);
    engine->table->batch_destroy(batch);
    for (unsigned i = 0; i < 3; i++) {
        const struct engine_scan scan = {.tier = i == 1 ? TIER_MEMORY : TIER_ALL,
                                         .begin = key_slice(&bad),
                                         .end = key_slice(&end),
                                         .visit = row_pass,
                                         .damaged = i < 2 ? damage_keep : NULL};
        assert_int_equal(engine->table->scan(engine, &scan), i == 0 ? COLUMBA_OK : ERR_CORRUPT);
        engine->table->damage(engine, &damage);
        assert_int_equal(damage.count, i + 1);
    }
    assert_true(strstr(damage.text, "keys 0000000000000002") &&
                strstr(damage.text, " to 0000000000000003"));
    versions_write(5, 1); /* it is deep, but cannot be written anew */
    assert_int_equal(row_get(2), ERR_CORRUPT);
    engine->table->close(engine);
}

static void deep_rows_are_noted_once_among_others_and_with_keys_that_fit(void **state)
{
    (void)state;
    static const uint8_t key[KEY_MAX_BYTES + 1];
    static struct deep_rows rows;
    deep_rows_init(&rows);
    for (unsigned i = 0; i < 8; i++) {
        deep_rows_tell(
            &rows, &(struct merged_row){slice_of(key, sizeof key - i % 4), 1, DEEP_VERSIONS, 1});
    }
    assert_int_equal(rows.count, 3);
    deep_rows_clear(&rows);
}

static void nor_do_upkeep_and_a_check_that_is_refused_keep_any(void **state)
{
    (void)state;
    store_make(&keys);
    keeps_no_memory(idle_upkeep, 4);
    keeps_no_memory(upkeep, 2);
    engine->table->close(engine);
    keeps_no_memory(refused_check, 1);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, make_directory, remove_directory)

int test_engine_faults(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_call_that_fails_while_a_store_opens_is_told_and_is_no_damage),
        TEST(nor_is_a_file_whose_header_cannot_be_looked_at_just_now),
        TEST(a_kept_log_that_cannot_be_read_just_now_does_not_go_with_a_rotten_one),
        TEST(a_first_start_that_fails_anywhere_does_not_spoil_the_second),
        TEST(without_memory_or_word_of_its_disk_a_store_goes_on),
        TEST(all_deep_rows_that_a_scan_has_met_are_written_anew_once),
        TEST(a_node_reads_and_checks_for_ever_in_the_same_memory),
        TEST(what_rocksdb_says_is_told_apart_by_its_beginning_and_its_cause),
        TEST(a_mark_that_was_written_by_half_leaves_the_one_before_alone),
        TEST(a_check_of_files_reads_as_much_as_it_says_or_fails),
        TEST(each_read_of_damage_counts_and_only_one_that_may_wait_passes_over_it),
        TEST(deep_rows_are_noted_once_among_others_and_with_keys_that_fit),
        TEST(nor_do_upkeep_and_a_check_that_is_refused_keep_any),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
