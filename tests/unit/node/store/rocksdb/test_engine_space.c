/* The disk space that a store takes. */
#include "tests/unit/support/rows.h"

#include <sys/stat.h>

#include "engine_disk.h"
#include "node/store/row/key.h"

#define MESSAGES 4000u
#define TEXT_BYTES 200u

/* LZ4 removes the zeros in one half of each text, and Zstandard also halves the 16 letters. */
static void messages_flush(struct engine *engine)
{
    struct random random = {1};
    struct arena arena;
    arena_init(&arena, memory_system(), SIZE_MAX);
    struct engine_batch *batch = engine->table->batch_create(engine);
    for (uint32_t i = 0; i < MESSAGES; i++) {
        uint8_t body[TEXT_BYTES] = {0};
        struct row_key key = {.table = TABLE_MESSAGE, .clustering_size = ID_BYTES};
        bytes_put_u32_be(key.clustering, i);
        for (size_t at = 0; at < TEXT_BYTES / 2; at++) {
            body[at] = (uint8_t)('a' + random_below(&random, 16));
        }
        const struct key_bytes bytes = row_key_encode(&key);
        engine->table->batch_merge(batch, key_slice(&bytes),
                                   message_row(&arena, 1, slice_of(body, sizeof body)));
    }
    assert_int_equal(engine->table->commit(engine, batch, true), COLUMBA_OK);
    assert_int_equal(engine->table->flush(engine), COLUMBA_OK);
    engine->table->batch_destroy(batch);
    arena_clear(&arena);
}

static uint64_t newest_table_bytes_per_message(void)
{
    struct stat table;
    assert_int_equal(stat(path_of("*.sst"), &table), 0);
    return (uint64_t)table.st_size / MESSAGES;
}

static void a_flush_compresses_and_a_compaction_compresses_more(void **state)
{
    (void)state;
    struct engine *engine = opened();
    messages_flush(engine);
    assert_in_range(newest_table_bytes_per_message(), 90, 130);
    assert_int_equal(engine->table->compact(engine, NULL), COLUMBA_OK);
    assert_in_range(newest_table_bytes_per_message(), 50, 75);
    engine->table->close(engine);
}

static void a_copy_is_as_small_as_a_compacted_store_from_its_first_flush(void **state)
{
    (void)state;
    const struct engine_rocksdb_options options = {.directory = directory,
                                                   .memtable_bytes = UINT64_C(4) * MIB,
                                                   .background_threads = 1,
                                                   .open_files_max = 100,
                                                   .is_copy = true};
    struct engine *engine = NULL;
    assert_int_equal(engine_rocksdb_open(&options, &engine, text), COLUMBA_OK);
    messages_flush(engine);
    assert_in_range(newest_table_bytes_per_message(), 50, 75);
    engine->table->close(engine);
}

static void trash_make(const char *name)
{
    char path[4096];
    (void)snprintf(path, sizeof path, "%s/%s", directory, name);
    FILE *file = fopen(path, "we");
    assert_true(file != NULL && fclose(file) == 0);
}

static void trash_outlasts_neither_a_stop_nor_the_start_after_a_crash(void **state)
{
    (void)state;
    engine_bytes_per_s = UINT64_C(1) << 30;
    engine_log_kept_s = 3600;
    struct engine *engine = opened();
    messages_flush(engine);
    trash_make("000001.sst.trash");
    engine->table->close(engine);
    assert_int_equal(files_count("*.trash"), 0);
    assert_int_equal(files_count("*.sst"), 1);

    trash_make("archive/000001.log.trash");
    engine = opened();
    assert_int_equal(files_count("archive/000001*"), 0);
    engine->table->close(engine);
}

struct trash_watch {
    unsigned calls;
    char path[4096];
};

/* Plays a slow RocksDB: the file goes only after the compaction has reported for a while. */
static bool trash_remove_late(void *context, uint64_t bytes, uint64_t all_bytes)
{
    struct trash_watch *trash = context;
    trash->calls += bytes == all_bytes;
    if (trash->calls == 20) {
        assert_int_equal(remove(trash->path), 0);
    }
    return true;
}

static void a_compaction_waits_for_trash_and_leaves_its_deletion_to_rocksdb(void **state)
{
    (void)state;
    engine_bytes_per_s = UINT64_C(1) << 30;
    struct engine *engine = opened();
    struct trash_watch trash = {0};
    messages_flush(engine);
    trash_make("999999.sst.trash");
    (void)snprintf(trash.path, sizeof trash.path, "%s/999999.sst.trash", directory);
    const struct engine_compact_watch watch = {&trash, trash_remove_late};
    assert_int_equal(engine->table->compact(engine, &watch), COLUMBA_OK);
    assert_true(trash.calls >= 20);
    assert_int_equal(files_count("*.trash"), 0);
    engine->table->close(engine);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, make_directory, remove_directory)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_flush_compresses_and_a_compaction_compresses_more),
        TEST(a_copy_is_as_small_as_a_compacted_store_from_its_first_flush),
        TEST(a_compaction_waits_for_trash_and_leaves_its_deletion_to_rocksdb),
        TEST(trash_outlasts_neither_a_stop_nor_the_start_after_a_crash),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
