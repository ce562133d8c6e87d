/* Blocks that reads have missed are requested together, before any thread waits for one. */
#include <fcntl.h>
#include <pthread.h>
#include <sys/syscall.h>

#include "base/memory.h"
#include "engine_disk.h"
#include "node/store/row/row.h"
#include "node/store/row/key.h"

/* A block for each row. */
#define ROWS 1100u
#define VALUE_BYTES 17000u

static _Atomic unsigned prefetches;

__attribute__((visibility("default"))) ssize_t readahead(int fd, off64_t offset, size_t count)
{
    prefetches++;
    return syscall(SYS_readahead, fd, offset, count);
}

/* Its memtable is so large that no compaction reads beside the test. */
static struct engine *opened_quiet(void)
{
    const struct engine_rocksdb_options options = {.directory = directory,
                                                   .memtable_bytes = UINT64_C(64) * MIB,
                                                   .block_cache_bytes = UINT64_C(4) * MIB,
                                                   .background_threads = 1,
                                                   .open_files_max = 100};
    struct engine *engine;
    assert_int_equal(engine_rocksdb_open(&options, &engine, text), COLUMBA_OK);
    return engine;
}

/* How many of them were read with the right value. */
static unsigned rows_read(struct engine *engine, enum engine_tier tier, unsigned first,
                          unsigned count)
{
    unsigned right = 0;
    for (unsigned i = first; i < first + count; i++) {
        const struct key_bytes key = tokens_begin_key(i);
        uint8_t written[VALUE_BYTES];
        struct slice value = {0};
        struct arena arena;
        arena_init(&arena, memory_system(), MIB);
        (void)engine->table->get(engine, SPACE_LOCAL, tier, key_slice(&key), &arena, &value);
        right += slice_equal(value, noise_bytes(written, sizeof written, i));
        arena_clear(&arena);
    }
    return right;
}

/* A key this short has no filter, so every read needs the newer table's first block. It is cached.
 */
static struct engine *reopened(struct engine *engine)
{
    engine->table->close(engine);
    engine = opened_quiet();
    (void)rows_read(engine, TIER_ALL, ROWS / 2 - 1, 1);
    prefetches = 0;
    return engine;
}

static void batch_flush(struct engine *engine, struct engine_batch *batch)
{
    assert_int_equal(engine->table->commit(engine, batch, false), COLUMBA_OK);
    assert_int_equal(engine->table->flush(engine), COLUMBA_OK);
    engine->table->batch_destroy(batch);
}

/* Two tables, whose blocks have the same offsets and sizes. */
static struct engine *store_make(void)
{
    uint8_t value[VALUE_BYTES];
    struct engine *engine = opened_quiet();
    for (unsigned first = 0; first < ROWS; first += ROWS / 2) {
        struct engine_batch *batch = engine->table->batch_create(engine);
        for (unsigned i = first; i < first + ROWS / 2; i++) {
            const struct key_bytes key = tokens_begin_key(i);
            engine->table->batch_put(batch, key_slice(&key), noise_bytes(value, sizeof value, i));
        }
        batch_flush(engine, batch);
    }
    return reopened(engine);
}

static void missed_blocks_of_two_tables_come_in_one_batch(void **state)
{
    (void)state;
    struct engine *engine = store_make();
    assert_int_equal(rows_read(engine, TIER_MEMORY, 0, 100), 0);
    assert_int_equal(rows_read(engine, TIER_MEMORY, ROWS / 2 + 1, 20), 0);
    assert_int_equal(prefetches, 0);
    assert_int_equal(rows_read(engine, TIER_ALL, 0, 1), 1);
    assert_int_equal(prefetches, 120);
    assert_int_equal(rows_read(engine, TIER_ALL, 0, 100), 100);
    assert_int_equal(rows_read(engine, TIER_ALL, ROWS / 2 + 1, 20), 20);
    engine->table->close(engine);
}

static bool row_count(void *context, struct slice key, struct slice value)
{
    (void)key;
    (void)value;
    *(unsigned *)context += 1;
    return true;
}

static void a_conversation_and_its_members_come_in_one_batch(void **state)
{
    (void)state;
    static const uint8_t row[] = {ROW_FORMAT};
    const struct key_bytes keys[] = {
        row_key_encode(&(struct row_key){.table = TABLE_CONVERSATION}),
        row_key_encode(&(struct row_key){.table = TABLE_MEMBER, .clustering_size = ID_BYTES}),
        row_key_encode(&(struct row_key){.table = TABLE_MESSAGE})};
    struct engine *engine = opened_quiet();
    for (unsigned i = 0; i < 2; i++) {
        struct engine_batch *batch = engine->table->batch_create(engine);
        engine->table->batch_merge(batch, key_slice(&keys[i]), slice_of(row, sizeof row));
        batch_flush(engine, batch);
    }
    engine = reopened(engine);
    unsigned rows = 0;
    struct engine_scan scan = {.space = SPACE_ROWS,
                               .tier = TIER_MEMORY,
                               .begin = key_slice(&keys[0]),
                               .end = key_slice(&keys[2]),
                               .visit = row_count,
                               .context = &rows};
    assert_int_equal(engine->table->scan(engine, &scan), ERR_OVERLOADED);
    scan.tier = TIER_ALL;
    assert_int_equal(engine->table->scan(engine, &scan), COLUMBA_OK);
    assert_int_equal(rows, 2);
    assert_int_equal(prefetches, 2);
    engine->table->close(engine);
}

static void *all_read(void *engine)
{
    (void)rows_read(engine, TIER_MEMORY, 0, ROWS);
    return rows_read(engine, TIER_ALL, 0, ROWS) == ROWS ? engine : NULL;
}

static void threads_read_their_rows_among_blocks_of_closed_tables(void **state)
{
    (void)state;
    pthread_t threads[4];
    struct engine *engine = store_make();
    assert_int_equal(rows_read(engine, TIER_MEMORY, 0, 20), 0);
    engine = reopened(engine);
    assert_int_equal(rows_read(engine, TIER_MEMORY, 0, 1), 0);
    assert_int_equal(rows_read(engine, TIER_ALL, 0, 1), 1);
    for (unsigned i = 0; i < 4; i++) {
        assert_int_equal(pthread_create(&threads[i], NULL, all_read, engine), 0);
    }
    for (unsigned i = 0; i < 4; i++) {
        void *result;
        assert_int_equal(pthread_join(threads[i], &result), 0);
        assert_non_null(result);
    }
    engine->table->close(engine);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, make_directory, remove_directory)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(missed_blocks_of_two_tables_come_in_one_batch),
        TEST(a_conversation_and_its_members_come_in_one_batch),
        TEST(threads_read_their_rows_among_blocks_of_closed_tables),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
