/*
 * A store that has grown: several tables in a level, more of them than are open, and few of their
 * blocks in memory. A young one has a single table in each level, and no read goes from one to the
 * next.
 */
#include "tests/unit/support/rows.h"

#include <xxhash.h>

#include "base/memory.h"
#include "engine_disk.h"
#include "node/store/rocksdb/deep_rows.h"
#include "node/store/row/key.h"

#define TABLE_ROWS 10u

static struct key_bytes arrival_key(uint64_t number)
{
    return local_sequence_key(LOCAL_ARRIVAL, number);
}

/* Tables that do not overlap are moved down as they are. It is opened anew: nothing is cached. */
static struct engine *level_make(unsigned tables)
{
    struct engine *engine = opened();
    struct engine_batch *batch = engine->table->batch_create(engine);
    for (unsigned i = 0; i < tables * TABLE_ROWS; i++) {
        const struct key_bytes key = arrival_key(i);
        engine->table->batch_put(batch, key_slice(&key), slice_of_text("value"));
        if ((i + 1) % TABLE_ROWS == 0) {
            assert_int_equal(engine->table->commit(engine, batch, false), COLUMBA_OK);
            assert_int_equal(engine->table->flush(engine), COLUMBA_OK);
            engine->table->batch_clear(batch);
        }
    }
    engine->table->batch_destroy(batch);
    assert_int_equal(engine->table->compact(engine, NULL), COLUMBA_OK);
    engine->table->close(engine);
    return opened();
}

struct seen {
    enum columba_error error;
    unsigned rows;
    uint64_t sum; /* of keys and values, in their order */
};

static bool row_see(void *context, struct slice key, struct slice value)
{
    struct seen *seen = context;
    seen->rows++;
    seen->sum = XXH3_64bits_withSeed(key.data, key.size, seen->sum);
    seen->sum = XXH3_64bits_withSeed(value.data, value.size, seen->sum);
    return true;
}

static struct seen scan_see(struct engine *engine, struct engine_scan scan)
{
    struct seen seen = {0};
    scan.visit = row_see;
    scan.context = &seen;
    seen.error = engine->table->scan(engine, &scan);
    return seen;
}

static struct seen arrivals_see(struct engine *engine, enum engine_tier tier, bool backwards,
                                uint64_t first, uint64_t behind)
{
    const struct key_bytes begin = arrival_key(first), end = arrival_key(behind);
    return scan_see(engine, (struct engine_scan){.space = SPACE_LOCAL,
                                                 .tier = tier,
                                                 .backwards = backwards,
                                                 .begin = key_slice(&begin),
                                                 .end = key_slice(&end)});
}

static void a_scan_that_leaves_memory_between_two_tables_says_so(void **state)
{
    (void)state;
    struct engine *engine = level_make(3);
    const unsigned first = TABLE_ROWS + 1, behind = 2 * TABLE_ROWS - 1;
    assert_int_equal(arrivals_see(engine, TIER_ALL, false, first, behind).error, COLUMBA_OK);
    assert_int_equal(arrivals_see(engine, TIER_MEMORY, false, first, behind).error, COLUMBA_OK);
    assert_int_equal(arrivals_see(engine, TIER_MEMORY, false, first, 3 * TABLE_ROWS).error,
                     ERR_OVERLOADED);
    assert_int_equal(arrivals_see(engine, TIER_MEMORY, true, 0, behind).error, ERR_OVERLOADED);
    engine->table->close(engine);
}

static void an_index_that_left_the_cache_is_not_taken_for_an_empty_table(void **state)
{
    (void)state;
    const struct engine_rocksdb_options options = {.directory = directory,
                                                   .memtable_bytes = MIB,
                                                   .block_cache_bytes = 1,
                                                   .background_threads = 1,
                                                   .open_files_max = 512};
    const struct key_bytes key = arrival_key(TABLE_ROWS + 1);
    const unsigned rows = 3 * TABLE_ROWS;
    struct engine *engine = level_make(3);
    struct arena arena;
    struct slice value;
    engine->table->close(engine);
    assert_int_equal(engine_rocksdb_open(&options, &engine, text), COLUMBA_OK);
    arena_init(&arena, memory_system(), MIB);
    for (int backwards = 0; backwards < 2; backwards++) {
        assert_int_equal(arrivals_see(engine, TIER_ALL, backwards, 0, rows).rows, rows);
        assert_int_equal(arrivals_see(engine, TIER_MEMORY, backwards, 0, rows).error,
                         ERR_OVERLOADED);
    }
    assert_int_equal(
        engine->table->get(engine, SPACE_LOCAL, TIER_MEMORY, key_slice(&key), &arena, &value),
        ERR_OVERLOADED);
    arena_clear(&arena);
    engine->table->close(engine);
}

static void damage_at_the_beginning_of_a_table_is_told_and_hides_no_other(void **state)
{
    (void)state;
    struct engine_damage damage;
    struct engine *engine = level_make(3);
    bits_flip(path_at("*.sst", 1), 0, 1);
    assert_int_equal(arrivals_see(engine, TIER_ALL, false, 0, 3 * TABLE_ROWS).rows, 2 * TABLE_ROWS);
    engine->table->damage(engine, &damage);
    assert_int_equal(damage.count, 1);
    assert_int_equal(arrivals_see(engine, TIER_ALL, true, 0, 3 * TABLE_ROWS).error, ERR_CORRUPT);
    engine->table->close(engine);
}

/* It runs beside the node's own store, on what is left of the limit of open files. */
static void a_check_keeps_few_tables_open(void **state)
{
    (void)state;
    enum { TABLES = 80 };
    const struct check_watch watch = {.damaged = damage_keep};
    struct check_result result;
    struct engine *engine = level_make(TABLES);
    engine->table->close(engine);
    const size_t before = files_open();
    assert_int_equal(engine_rocksdb_open_to_read(directory, NULL, READING_TO_CHECK, &engine, text),
                     COLUMBA_OK);
    assert_int_equal(check_store(engine, &watch, &result), COLUMBA_OK);
    assert_int_equal(result.rows, TABLES * TABLE_ROWS);
    assert_int_equal(result.damaged, 0);
    assert_in_range(files_open() - before, 1, 40);
    engine->table->close(engine);
}

/* ---- against the engine in memory ---- */

#define PARTITIONS 48u
#define PARTITION_ROWS 12u

static struct key_bytes message_key(uint32_t number)
{
    struct row_key key = {
        .token = number / PARTITION_ROWS, .table = TABLE_MESSAGE, .clustering_size = ID_BYTES};
    key.clustering[0] = (uint8_t)(number % PARTITION_ROWS);
    return row_key_encode(&key);
}

/* Some rows from `first` on are written or dropped; one of them so often that it is deep. */
static void rows_change(struct engine *engine, struct random random, uint32_t first, uint32_t count)
{
    static uint8_t content[4 * KIB];
    struct arena arena;
    arena_init(&arena, memory_system(), MIB);
    struct engine_batch *batch = engine->table->batch_create(engine);
    for (uint32_t i = 0; i < count + DEEP_VERSIONS; i++) {
        const struct key_bytes key = message_key(first + (i < count ? i : 0));
        const struct slice body =
            noise_bytes(content, 1 + random_below(&random, sizeof content), i);
        if (i < count && random_below(&random, 8) == 0) {
            engine->table->batch_drop(batch, key_slice(&key));
        } else {
            engine->table->batch_merge(batch, key_slice(&key),
                                       message_row(&arena, random_below(&random, 100), body));
        }
    }
    assert_int_equal(engine->table->commit(engine, batch, false), COLUMBA_OK);
    engine->table->batch_destroy(batch);
    arena_clear(&arena);
}

/* One key, a part of a partition, or several. From memory it is all there or refused. */
static void scan_compare(struct engine *engine, struct engine *model, struct random *random)
{
    const uint32_t first = random_below(random, PARTITIONS * PARTITION_ROWS);
    const uint32_t count = random_below(random, 1 + random_below(random, 4 * PARTITION_ROWS));
    struct key_bytes begin = message_key(first), end = message_key(first + count);
    if (count == 0) {
        end.bytes[end.size++] = 0;
    }
    struct engine_scan scan = {.space = SPACE_ROWS,
                               .tier = TIER_ALL,
                               .backwards = random_below(random, 2) == 0,
                               .begin = key_slice(&begin),
                               .end = key_slice(&end)};
    const struct seen expected = scan_see(model, scan);
    scan.tier = TIER_MEMORY;
    struct seen seen = scan_see(engine, scan);
    if (seen.error == ERR_OVERLOADED) {
        scan.tier = TIER_ALL;
        seen = scan_see(engine, scan);
    }
    assert_int_equal(seen.error, COLUMBA_OK);
    assert_int_equal(seen.rows, expected.rows);
    assert_int_equal(seen.sum, expected.sum);
}

/* Tables end within partitions. First they lie side by side, then over each other. */
static void every_scan_yields_what_the_engine_in_memory_does(void **state)
{
    (void)state;
    enum { STEP = 18, SIDE_BY_SIDE = PARTITIONS * PARTITION_ROWS / STEP, ROUNDS = 48 };
    struct random random = {1};
    struct engine *engine = opened(), *model = engine_memory_open(memory_system());
    for (uint32_t round = 0; round < ROUNDS; round++) {
        const uint32_t first =
            round < SIDE_BY_SIDE ? round * STEP : random_below(&random, SIDE_BY_SIDE * STEP);
        rows_change(engine, random, first, STEP);
        rows_change(model, random, first, STEP);
        for (unsigned i = 0; i < 400; i++) { /* enough for iterators to be reused */
            scan_compare(engine, model, &random);
        }
        assert_int_equal(engine->table->flush(engine), COLUMBA_OK);
        if (round % 8 == 7) {
            engine->table->close(engine);
            engine = opened();
        }
    }
    engine->table->close(engine);
    model->table->close(model);
}

/* The oldest tables move down first, so that a merge must keep the deletions that cover them. */
static void level_0_is_merged_by_reads(uint64_t block_cache_bytes)
{
    enum { ROWS = 60, TICKS_MAX = 20000 };
    const struct engine_rocksdb_options options = {.directory = directory,
                                                   .memtable_bytes = MIB,
                                                   .block_cache_bytes = block_cache_bytes,
                                                   .background_bytes_per_s = 1024 * MIB,
                                                   .level0_tables = 16,
                                                   .background_threads = 1,
                                                   .open_files_max = 512};
    struct random random = {2};
    struct engine *engine, *model = engine_memory_open(memory_system());
    assert_int_equal(engine_rocksdb_open(&options, &engine, text), COLUMBA_OK);
    for (unsigned round = 0; round < 4; round++) {
        rows_change(engine, random, 0, ROWS);
        rows_change(model, random, 0, ROWS);
        scan_compare(engine, model, &random);
        assert_int_equal(engine->table->flush(engine), COLUMBA_OK);
        if (round == 0) {
            assert_int_equal(engine->table->compact(engine, NULL), COLUMBA_OK);
        }
    }
    assert_int_equal(files_count("*.sst"), 4);
    for (unsigned tick = 0; tick < TICKS_MAX && files_count("*.sst") > 2; tick++) {
        scan_compare(engine, model, &random);
        assert_false(engine->table->is_full(engine, 0));
        engine->table->forget(engine, 0);
        usleep(500);
    }
    assert_int_equal(files_count("*.sst"), 2);
    engine->table->close(engine);
    engine = opened();
    for (unsigned i = 0; i < 400; i++) {
        scan_compare(engine, model, &random);
    }
    engine->table->close(engine);
    model->table->close(model);
}

static void reads_from_the_disk_have_level_0_merged_and_see_the_same_rows(void **state)
{
    (void)state;
    level_0_is_merged_by_reads(1);
}

static void reads_from_the_cache_have_level_0_merged_too(void **state)
{
    (void)state;
    level_0_is_merged_by_reads(UINT64_C(64) * MIB);
}

static struct key_bytes table_key(uint8_t table, uint8_t number)
{
    return row_key_encode(&(struct row_key){
        .table = table, .clustering_size = number == 0 ? 0 : ID_BYTES, .clustering = {number}});
}

/* Into a file of its own. */
static void row_flush(struct engine *engine, uint8_t table, uint8_t number)
{
    static const uint8_t row[] = {ROW_FORMAT};
    const struct key_bytes key = table_key(table, number);
    struct engine_batch *batch = engine->table->batch_create(engine);
    engine->table->batch_merge(batch, key_slice(&key), slice_of(row, sizeof row));
    assert_int_equal(engine->table->commit(engine, batch, false), COLUMBA_OK);
    assert_int_equal(engine->table->flush(engine), COLUMBA_OK);
    engine->table->batch_destroy(batch);
}

static void a_conversation_and_its_members_are_read_without_the_files_of_its_messages(void **state)
{
    (void)state;
    const struct key_bytes begin = table_key(TABLE_CONVERSATION, 0),
                           end = table_key(TABLE_MESSAGE, 0), member = table_key(TABLE_MEMBER, 5);
    struct engine_scan scan = {
        .space = SPACE_ROWS, .tier = TIER_ALL, .begin = key_slice(&begin), .end = key_slice(&end)};
    struct engine *engine = opened();
    row_flush(engine, TABLE_MEMBER, 5);
    assert_int_equal(scan_see(engine, scan).rows, 1);
    row_flush(engine, TABLE_CONVERSATION, 0);
    scan.tier = TIER_MEMORY;
    assert_int_equal(scan_see(engine, scan).error, ERR_OVERLOADED);
    scan.tier = TIER_ALL;
    assert_int_equal(scan_see(engine, scan).rows, 2);

    row_flush(engine, TABLE_MESSAGE, 1);
    scan.tier = TIER_MEMORY;
    assert_int_equal(scan_see(engine, scan).error, COLUMBA_OK);
    assert_int_equal(scan_see(engine, scan).rows, 2);
    scan.end = key_slice(&member);
    assert_int_equal(scan_see(engine, scan).rows, 1);
    engine->table->close(engine);
}

static void a_scan_that_is_read_once_leaves_the_cache_alone(void **state)
{
    (void)state;
    const struct key_bytes begin = table_key(TABLE_MEMBER, 0), end = table_key(TABLE_MESSAGE, 0);
    const struct engine_scan cached = {.space = SPACE_ROWS,
                                       .tier = TIER_MEMORY,
                                       .begin = key_slice(&begin),
                                       .end = key_slice(&end)};
    struct engine_scan scan = cached;
    struct engine *engine = opened();
    row_flush(engine, TABLE_MEMBER, 5);
    scan.tier = TIER_ALL;
    scan.is_read_once = true;
    assert_int_equal(scan_see(engine, scan).rows, 1);
    assert_int_equal(scan_see(engine, cached).error, ERR_OVERLOADED);
    scan.is_read_once = false;
    assert_int_equal(scan_see(engine, scan).rows, 1);
    assert_int_equal(scan_see(engine, cached).rows, 1);
    engine->table->close(engine);
}

static void a_scan_after_a_miss_is_whole_or_misses_too(void **state)
{
    (void)state;
    const struct key_bytes begin = table_key(TABLE_MEMBER, 0), end = table_key(TABLE_MESSAGE, 0),
                           last = table_key(TABLE_MEMBER, 6);
    const struct engine_scan cached = {.space = SPACE_ROWS,
                                       .tier = TIER_MEMORY,
                                       .begin = key_slice(&begin),
                                       .end = key_slice(&end)};
    struct engine_scan load = cached;
    struct engine *engine = opened();
    row_flush(engine, TABLE_MEMBER, 5);
    row_flush(engine, TABLE_MEMBER, 6);
    assert_int_equal(scan_see(engine, cached).error, ERR_OVERLOADED);
    assert_int_equal(scan_see(engine, cached).error, ERR_OVERLOADED);
    load.tier = TIER_ALL;
    load.begin = key_slice(&last);
    assert_int_equal(scan_see(engine, load).rows, 1);
    assert_int_equal(scan_see(engine, cached).error, ERR_OVERLOADED);
    load.begin = key_slice(&begin);
    assert_int_equal(scan_see(engine, load).rows, 2);
    assert_int_equal(scan_see(engine, cached).rows, 2);
    engine->table->close(engine);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, make_directory, remove_directory)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_scan_that_leaves_memory_between_two_tables_says_so),
        TEST(damage_at_the_beginning_of_a_table_is_told_and_hides_no_other),
        TEST(an_index_that_left_the_cache_is_not_taken_for_an_empty_table),
        TEST(a_scan_after_a_miss_is_whole_or_misses_too),
        TEST(a_check_keeps_few_tables_open),
        TEST(a_conversation_and_its_members_are_read_without_the_files_of_its_messages),
        TEST(a_scan_that_is_read_once_leaves_the_cache_alone),
        TEST(every_scan_yields_what_the_engine_in_memory_does),
        TEST(reads_from_the_disk_have_level_0_merged_and_see_the_same_rows),
        TEST(reads_from_the_cache_have_level_0_merged_too),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
