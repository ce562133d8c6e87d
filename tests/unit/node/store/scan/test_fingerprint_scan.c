/* What a fingerprint depends on, and how a scan divides the store. */
#include "tests/unit/support/rows.h"

#include "node/store/scan/fingerprint_scan.h"

static const struct id hash_key = {{7}};
static struct arena arena;
static struct engine *engine;

static int store_open(void **state)
{
    (void)state;
    arena_init(&arena, memory_system(), UINT64_C(256) * MIB);
    engine = engine_memory_open(memory_system());
    return 0;
}

static int store_close(void **state)
{
    (void)state;
    engine->table->close(engine);
    arena_clear(&arena);
    return 0;
}

static struct key_bytes key_of(uint32_t partition, uint8_t table, uint8_t clustering)
{
    struct row_key key = {.token = partition,
                          .table = table,
                          .clustering_size = (uint8_t)table_clustering_bytes(table),
                          .clustering = {clustering}};
    memcpy(key.partition.bytes, &partition, sizeof partition);
    return row_key_encode(&key);
}

static uint64_t cell_add(uint64_t sum, struct key_bytes key, struct cell cell)
{
    return fingerprint_add_row(sum, &hash_key, key_slice(&key), row_build(&arena, &cell, 1));
}

static void cell_store(struct key_bytes key, struct cell cell)
{
    struct engine_batch *batch = engine->table->batch_create(engine);
    engine->table->batch_merge(batch, key_slice(&key), row_build(&arena, &cell, 1));
    assert_int_equal(engine->table->commit(engine, batch, true), COLUMBA_OK);
    engine->table->batch_destroy(batch);
}

static struct cell text_cell(uint8_t column, const char *text)
{
    return (struct cell){.column = column, .value = slice_of_text(text)};
}

static uint64_t conversation_store(uint32_t partition)
{
    static const uint8_t version[8] = {[7] = 42};
    const struct cell cell = {.column = COLUMN_CONVERSATION_MEMBERSHIP_VERSION,
                              .value = {version, sizeof version}};
    cell_store(key_of(partition, TABLE_CONVERSATION, 0), cell);
    return cell_add(FINGERPRINT_EMPTY, key_of(partition, TABLE_CONVERSATION, 0), cell);
}

static struct fingerprint_chunk scan_from(struct key_bytes begin, uint32_t limit_bytes)
{
    const struct key_bytes end = tokens_end_key(UINT64_MAX);
    const struct read_query query = {.begin = key_slice(&begin),
                                     .end = key_slice(&end),
                                     .fingerprint_key = hash_key,
                                     .limit_bytes = limit_bytes};
    struct fingerprint_chunk chunk = {0};
    assert_int_equal(scan_run(engine, &query, TIER_ALL, (uint8_t *)&chunk).error, COLUMBA_OK);
    return chunk;
}

static void the_sum_depends_on_the_hash_key_the_row_and_all_of_a_cell(void **state)
{
    (void)state;
    const struct key_bytes key = key_of(1, TABLE_MESSAGE, 1);
    const struct cell cell = text_cell(1, "a");
    const uint64_t once = cell_add(FINGERPRINT_EMPTY, key, cell);
    const uint64_t others[] = {
        cell_add(once, key, cell),
        cell_add(FINGERPRINT_EMPTY, key, text_cell(1, "b")),
        cell_add(FINGERPRINT_EMPTY, key, text_cell(2, "a")),
        cell_add(FINGERPRINT_EMPTY, key, (struct cell){1, .timestamp = 1, .value = cell.value}),
        cell_add(FINGERPRINT_EMPTY, key_of(1, TABLE_MESSAGE, 2), cell),
        cell_add(FINGERPRINT_EMPTY, key_of(1, TABLE_MEMBER, 1), cell),
        fingerprint_add_row(FINGERPRINT_EMPTY, &(struct id){{8}}, key_slice(&key),
                            row_build(&arena, &cell, 1)),
    };
    for (size_t i = 0; i < sizeof others / sizeof *others; i++) {
        assert_true(others[i] > FINGERPRINT_EMPTY && others[i] != once);
    }
}

static void a_scan_equals_the_sum_of_the_writes_without_watermarks(void **state)
{
    (void)state;
    uint64_t sum = conversation_store(1);
    for (uint8_t table = TABLE_MEMBER; table <= (uint8_t)TABLE_MESSAGE; table++) {
        for (uint8_t column = 1; column <= 2; column++) {
            cell_store(key_of(1, table, 1), text_cell(column, "a"));
            sum = cell_add(sum, key_of(1, table, 1), text_cell(column, "a"));
        }
    }
    cell_store(key_of(1, TABLE_MEMBER, 1), text_cell(COLUMN_MEMBER_READ_UP_TO, "0123456789abcdef"));
    cell_store(key_of(1, TABLE_PIN, 1), text_cell(COLUMN_PIN_PINNED, ""));
    cell_store(key_of(2, TABLE_MESSAGE, 1), text_cell(1, "its conversation's row is missing"));
    const uint32_t limits[] = {1, MIB};
    for (size_t i = 0; i < 2; i++) {
        const struct fingerprint_chunk chunk = scan_from(tokens_begin_key(0), limits[i]);
        assert_int_equal(chunk.count, 1);
        assert_int_equal(chunk.conversations[0].fingerprint, sum);
        assert_int_equal(chunk.conversations[0].membership_version, 42);
        assert_int_equal(chunk.next.size == 0, limits[i] == MIB);
    }
}

static void a_sweep_skips_a_long_conversation_and_meets_each_other_once(void **state)
{
    (void)state;
    static uint8_t body[60000];
    const uint32_t count = 2 * FINGERPRINT_SCAN_CONVERSATIONS;
    uint64_t sum = 0;
    for (uint32_t i = 0; i < count; i++) {
        sum = conversation_store(i);
    }
    for (size_t i = 0; i <= FINGERPRINT_CONVERSATION_MAX_BYTES / sizeof body; i++) {
        cell_store(key_of(3, TABLE_MESSAGE, (uint8_t)i),
                   (struct cell){COLUMN_MESSAGE_CONTENT, .value = {body, sizeof body}});
    }
    uint32_t met = 0;
    for (struct key_bytes next = tokens_begin_key(0); next.size > 0;) {
        const struct fingerprint_chunk chunk = scan_from(next, MIB);
        for (uint32_t i = 0; i < chunk.count; i++, met++) {
            assert_memory_equal(chunk.conversations[i].id.bytes, &met, sizeof met);
            assert_int_equal(chunk.conversations[i].fingerprint,
                             met == 3 ? FINGERPRINT_TOO_LONG : sum);
        }
        next = chunk.next;
    }
    assert_int_equal(met, count);
}

#define STORE_TEST(name) cmocka_unit_test_setup_teardown(name, store_open, store_close)

int main(void)
{
    const struct CMUnitTest tests[] = {
        STORE_TEST(the_sum_depends_on_the_hash_key_the_row_and_all_of_a_cell),
        STORE_TEST(a_scan_equals_the_sum_of_the_writes_without_watermarks),
        STORE_TEST(a_sweep_skips_a_long_conversation_and_meets_each_other_once),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
