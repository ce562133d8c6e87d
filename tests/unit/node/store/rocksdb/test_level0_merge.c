/* Which tables of level 0 are merged, and when. test_engine_grown.c reads what a merge wrote. */
#include "engine_disk.h"

#include "node/store/rocksdb/compaction/level0_merge.h"
#include "node/store/rocksdb/rocksdb_options.h"

/* Each of three flushed tables is a little larger than this. */
#define VALUE_BYTES (100u * KIB)
#define RUN_SEEKS (UINT64_C(3) * VALUE_BYTES / LEVEL0_BYTES_PER_SEEK)

static size_t picked(const uint64_t *sizes, size_t count, uint64_t bytes_max)
{
    struct upkeep_table tables[8];
    for (size_t i = 0; i < count; i++) {
        tables[i] = (struct upkeep_table){.number = count - i, .bytes = sizes[i]};
    }
    return level0_run_pick(tables, count, bytes_max).count;
}

static void a_run_has_three_tables_and_ends_before_a_larger_tier(void **state)
{
    (void)state;
    assert_int_equal(picked((const uint64_t[]){10, 10}, 2, 1000), 0);
    assert_int_equal(picked((const uint64_t[]){10, 10, 31}, 3, 1000), 0);
    assert_int_equal(picked((const uint64_t[]){10, 10, 30}, 3, 1000), 3);
    assert_int_equal(picked((const uint64_t[]){1, 10, 10}, 3, 1000), 3);
    assert_int_equal(picked((const uint64_t[]){10, 10, 10, 30, 200, 10}, 6, 1000), 4);
    assert_int_equal(picked((const uint64_t[]){10, 10, 10, 30}, 4, 59), 3);
    assert_int_equal(picked((const uint64_t[]){10, 10, 10}, 3, 29), 0);
}

struct store {
    struct rocksdb_setup setup;
    rocksdb_t *database;
    struct level0_merge merge;
};

static void store_open(struct store *store)
{
    const struct engine_rocksdb_options options = {.directory = directory,
                                                   .memtable_bytes = MIB,
                                                   .block_cache_bytes = MIB,
                                                   .background_bytes_per_s = 1024 * MIB,
                                                   .level0_tables = 16,
                                                   .background_threads = 1,
                                                   .open_files_max = 100};
    char *errptr = NULL;
    rocksdb_setup_init(&store->setup, &options);
    store->database = rocksdb_open(store->setup.rows, directory, &errptr);
    assert_null(errptr);
    store->merge.options = store->setup.rows;
    store->merge.upkeep = store->setup.upkeep;
}

static void store_close(struct store *store)
{
    rocksdb_close(store->database);
    rocksdb_setup_clear(&store->setup);
}

static void tables_add(struct store *store, unsigned count)
{
    static uint8_t value[VALUE_BYTES];
    static uint8_t key[ROCKSDB_PREFIX_BYTES];
    char *errptr = NULL;
    rocksdb_writeoptions_t *write = rocksdb_writeoptions_create();
    rocksdb_flushoptions_t *flush = rocksdb_flushoptions_create();
    const uint64_t changes = rocksdb_upkeep_changes(store->setup.upkeep);
    for (unsigned i = 0; i < count; i++) {
        key[0]++;
        noise_bytes(value, sizeof value, key[0]);
        rocksdb_put(store->database, write, (const char *)key, sizeof key, (const char *)value,
                    sizeof value, &errptr);
        rocksdb_flush(store->database, flush, &errptr);
    }
    assert_null(errptr);
    /* Listeners hear of a flush after its caller does. */
    while (rocksdb_upkeep_changes(store->setup.upkeep) < changes + count) {
        usleep(1000);
    }
    rocksdb_flushoptions_destroy(flush);
    rocksdb_writeoptions_destroy(write);
}

static size_t tables_after_tick(struct store *store, uint64_t seeks, uint64_t room_bytes)
{
    struct upkeep_table tables[16];
    level0_merge_tick(&store->merge, seeks, room_bytes);
    level0_merge_join(&store->merge);
    assert_int_equal(rocksdb_upkeep_use(store->setup.upkeep).claimed_bytes, 0);
    return rocksdb_upkeep_level0(store->setup.upkeep, tables, 16);
}

static void a_merge_waits_until_reads_have_paid_for_it_and_it_fits(void **state)
{
    (void)state;
    static struct store store;
    store_open(&store);
    level0_merge_tick(&store.merge, 1, UINT64_MAX);
    assert_false(store.merge.has_thread);

    tables_add(&store, 3);
    assert_int_equal(tables_after_tick(&store, RUN_SEEKS, UINT64_MAX), 3);
    assert_int_equal(tables_after_tick(&store, RUN_SEEKS + 10, UINT64_C(3) * VALUE_BYTES), 3);
    assert_int_equal(tables_after_tick(&store, RUN_SEEKS + 10, UINT64_MAX), 1);

    /* The credit is spent, and the next merge takes the merged table too. */
    tables_add(&store, 3);
    assert_int_equal(tables_after_tick(&store, 3 * RUN_SEEKS, UINT64_MAX), 4);
    assert_int_equal(tables_after_tick(&store, 3 * RUN_SEEKS + 30, UINT64_MAX), 1);

    /* Nothing is left to merge, so further reads start no thread. */
    assert_int_equal(tables_after_tick(&store, 4 * RUN_SEEKS, UINT64_MAX), 1);
    level0_merge_tick(&store.merge, 9 * RUN_SEEKS, UINT64_MAX);
    assert_false(store.merge.has_thread);
    store_close(&store);
}

static const char OLD_KEYS[3][ROCKSDB_PREFIX_BYTES] = {"old 1", "old 2", "old 3"};
static const char NEW_KEY[ROCKSDB_PREFIX_BYTES] = "new";

static void row_put(struct store *store, const char *key)
{
    char *errptr = NULL;
    rocksdb_writeoptions_t *write = rocksdb_writeoptions_create();
    rocksdb_put(store->database, write, key, ROCKSDB_PREFIX_BYTES, "", 0, &errptr);
    rocksdb_writeoptions_destroy(write);
    assert_null(errptr);
}

static void table_ingest(struct store *store, const char *key)
{
    char path[PATH_MAX];
    char *errptr = NULL;
    snprintf(path, sizeof path, "%s/ingest.sst", directory);
    rocksdb_envoptions_t *file = rocksdb_envoptions_create();
    rocksdb_sstfilewriter_t *writer = rocksdb_sstfilewriter_create(file, store->setup.rows);
    rocksdb_ingestexternalfileoptions_t *ingest = rocksdb_ingestexternalfileoptions_create();
    rocksdb_sstfilewriter_open(writer, path, &errptr);
    rocksdb_sstfilewriter_put(writer, key, ROCKSDB_PREFIX_BYTES, "", 0, &errptr);
    rocksdb_sstfilewriter_finish(writer, &errptr);
    rocksdb_ingest_external_file(store->database, (const char *[]){path}, 1, ingest, &errptr);
    rocksdb_ingestexternalfileoptions_destroy(ingest);
    rocksdb_sstfilewriter_destroy(writer);
    rocksdb_envoptions_destroy(file);
    assert_null(errptr);
}

/* As when a restored node streams while clients write. Each ingested table overlaps the last level,
 * so it goes to level 0, with a sequence number between those of two rows in the memtable. */
static void ingested_tables_are_merged_only_after_the_rows_before_them_are_flushed(void **state)
{
    (void)state;
    static struct store store;
    store_open(&store);
    for (unsigned i = 0; i < 3; i++) {
        row_put(&store, OLD_KEYS[i]);
    }
    tables_add(&store, 1);
    rocksdb_compact_range(store.database, NULL, 0, NULL, 0);

    row_put(&store, NEW_KEY);
    for (unsigned i = 0; i < 3; i++) {
        table_ingest(&store, OLD_KEYS[i]);
    }
    (void)tables_after_tick(&store, 4 * RUN_SEEKS, UINT64_MAX);
    tables_add(&store, 1);
    assert_int_equal(tables_after_tick(&store, 8 * RUN_SEEKS, UINT64_MAX), 1);
    store_close(&store);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_run_has_three_tables_and_ends_before_a_larger_tier),
        cmocka_unit_test_setup_teardown(a_merge_waits_until_reads_have_paid_for_it_and_it_fits,
                                        make_directory, remove_directory),
        cmocka_unit_test_setup_teardown(
            ingested_tables_are_merged_only_after_the_rows_before_them_are_flushed, make_directory,
            remove_directory),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
