/* Tables whose indexes and filters exceed the cache, and tables that are deleted whole. */
#include <sys/syscall.h>

#include "engine_disk.h"
#include "node/store/row/key.h"
#include "node/store/row/row.h"

#define ROWS 100000U
#define VALUE_BYTES 200U

static _Thread_local uint64_t read_bytes;

/* NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name) */
__attribute__((visibility("default"))) ssize_t pread(int fd, void *buffer, size_t size, off_t at)
{
    read_bytes += size;
    return syscall(SYS_pread64, fd, buffer, size, at);
}

static struct engine *opened_with(uint64_t table_bytes)
{
    const struct engine_rocksdb_options options = {.directory = directory,
                                                   .memtable_bytes = table_bytes,
                                                   .block_cache_bytes = UINT64_C(64) * KIB,
                                                   .background_threads = 1,
                                                   .open_files_max = 1000};
    struct engine *engine;
    assert_int_equal(engine_rocksdb_open(&options, &engine, text), COLUMBA_OK);
    return engine;
}

static struct key_bytes key_of(uint64_t token)
{
    return row_key_encode(
        &(struct row_key){.token = token, .table = TABLE_MESSAGE, .clustering_size = ID_BYTES});
}

static void every_other_row_write(struct engine *engine, uint32_t first)
{
    struct engine_batch *batch = engine->table->batch_create(engine);
    for (uint32_t i = first; i < ROWS; i += 2) {
        uint8_t value[VALUE_BYTES];
        uint8_t buffer[2 * VALUE_BYTES];
        struct row_writer row;
        const struct key_bytes key = key_of(i);
        row_writer_init(&row, buffer, sizeof buffer);
        row_writer_cell(&row, &(struct cell){.column = COLUMN_MESSAGE_CONTENT,
                                             .timestamp = 1,
                                             .value = noise_bytes(value, sizeof value, i)});
        engine->table->batch_merge(batch, key_slice(&key), row_writer_done(&row));
    }
    assert_int_equal(engine->table->commit(engine, batch, true), COLUMBA_OK);
    engine->table->batch_destroy(batch);
    assert_int_equal(engine->table->flush(engine), COLUMBA_OK);
}

/* A row for each token, in the last level. A single flush could move there without being split. */
static struct engine *store_make(uint64_t table_bytes)
{
    struct engine *engine = opened_with(table_bytes);
    every_other_row_write(engine, 0);
    every_other_row_write(engine, 1);
    assert_int_equal(engine->table->compact(engine, NULL), COLUMBA_OK);
    return engine;
}

static bool row_count(void *context, struct slice key, struct slice value)
{
    (void)key;
    (void)value;
    *(int *)context += 1;
    return true;
}

/* -1: they are not in memory. */
static int rows_scan(struct engine *engine, struct engine_scan scan)
{
    int rows = 0;
    scan.visit = row_count;
    scan.context = &rows;
    const enum columba_error error = engine->table->scan(engine, &scan);
    assert_true(error == COLUMBA_OK || error == ERR_OVERLOADED);
    return error == COLUMBA_OK ? rows : -1;
}

static int messages_of(struct engine *engine, uint64_t token, struct engine_scan scan)
{
    const struct key_bytes begin = key_of(token);
    struct key_bytes end = begin;
    end.bytes[KEY_PREFIX_BYTES] = UINT8_MAX;
    scan.begin = slice_of(begin.bytes, KEY_PREFIX_BYTES);
    scan.end = key_slice(&end);
    return rows_scan(engine, scan);
}

static int rows_between(struct engine *engine, uint64_t first, uint64_t last)
{
    const struct key_bytes begin = tokens_begin_key(first);
    const struct key_bytes end = tokens_end_key(last);
    return rows_scan(
        engine,
        (struct engine_scan){.tier = TIER_ALL, .begin = key_slice(&begin), .end = key_slice(&end)});
}

static const struct engine_scan from_disk = {.tier = TIER_ALL};
static const struct engine_scan from_memory = {.tier = TIER_MEMORY};
static const struct engine_scan backwards = {.tier = TIER_ALL, .backwards = true};

static void a_miss_reads_a_few_pages_and_never_on_the_memory_tier(void **state)
{
    (void)state;
    const unsigned reads = 500;
    struct engine *engine = store_make(UINT64_C(64) * MIB);
    read_bytes = 0;
    for (unsigned i = 0; i < reads; i++) {
        const uint64_t token = i * 38197 % ROWS;
        const uint64_t before = read_bytes;
        assert_int_equal(messages_of(engine, token, from_memory), -1);
        assert_int_equal(read_bytes, before);
        assert_int_equal(messages_of(engine, token, from_disk), 1);
    }
    print_message("a miss read %u bytes\n", (unsigned)(read_bytes / reads));
    assert_in_range(read_bytes / reads, 4 * KIB, 16 * KIB);
    /* Across the ends of several partitions. */
    for (uint64_t token = 0; token < ROWS / 5; token++) {
        assert_int_not_equal(messages_of(engine, token, from_memory), 0);
        assert_int_equal(messages_of(engine, token, from_disk), 1);
        assert_int_equal(messages_of(engine, token, from_memory), 1);
        assert_int_equal(messages_of(engine, token, backwards), 1);
    }
    engine->table->close(engine);
}

static void tables_within_a_range_go_without_a_write(void **state)
{
    (void)state;
    const unsigned edge = ROWS / 10;
    const int table_rows = MIB / VALUE_BYTES;
    const struct key_bytes begin = tokens_begin_key(edge);
    const struct key_bytes end = tokens_end_key(ROWS - edge - 1);
    struct engine *engine = store_make(MIB);
    const uint64_t writes = engine->table->log->end(engine);
    uint64_t rows = 0;
    assert_int_equal(messages_of(engine, ROWS / 2, from_disk), 1);
    assert_int_equal(engine->table->tables_drop(engine, key_slice(&begin), key_slice(&end), &rows),
                     COLUMBA_OK);
    assert_int_equal(messages_of(engine, ROWS / 2, from_disk), 0);
    assert_int_equal(engine->table->log->end(engine), writes);
    engine->table->close(engine);

    engine = opened_with(MIB);
    const int rest = rows_between(engine, edge, ROWS - edge - 1);
    assert_in_range(rest, 0, 2 * table_rows);
    assert_in_range(rows + (unsigned)rest, 7 * edge, 9 * edge);
    assert_int_equal(rows_between(engine, 0, edge - 1), edge);
    assert_int_equal(rows_between(engine, ROWS - edge, UINT64_MAX), edge);
    engine->table->close(engine);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, make_directory, remove_directory)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_miss_reads_a_few_pages_and_never_on_the_memory_tier),
        TEST(tables_within_a_range_go_without_a_write),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
