/* Several replicas' stores read as one: every row once, merged of what each of them has. */
#include "tests/unit/support/rows.h"

#include "base/memory.h"
#include "node/store/engine/engine.h"
#include "node/store/row/key.h"
#include "node/store/scan/union.h"
#include "tests/unit/support/scarce_memory.h"

#define STORES 3u
#define ROWS 6000u

static struct engine *stores[STORES];

static struct key_bytes key_of(uint64_t number)
{
    const struct row_key key = {.token = number << 32, .table = TABLE_CONVERSATION};
    return row_key_encode(&key);
}

/* Each store has its own columns of a row. */
static void row_write(struct engine *store, struct engine_batch *batch, uint64_t number,
                      uint8_t column)
{
    struct arena arena;
    uint8_t version[8] = {0};
    arena_init(&arena, memory_system(), MIB);
    const struct cell cell = {.column = column,
                              .timestamp = column == COLUMN_CONVERSATION_EPOCH ? 0 : 1,
                              .value = slice_of(version, sizeof version)};
    struct key_bytes key = key_of(number);
    store->table->batch_merge(batch, key_slice(&key), row_build(&arena, &cell, 1));
    arena_clear(&arena);
}

static int make(void **state)
{
    static const uint8_t columns[STORES] = {COLUMN_CONVERSATION_CREATED_AT,
                                            COLUMN_CONVERSATION_EPOCH, COLUMN_CONVERSATION_EPOCH};
    (void)state;
    for (unsigned i = 0; i < STORES; i++) {
        stores[i] = engine_memory_open(memory_system());
        struct engine_batch *batch = stores[i]->table->batch_create(stores[i]);
        for (uint64_t number = 1; number <= ROWS; number++) {
            /* Every third row is missing in one of them, and the last store ends early. */
            if (number % STORES != i && (i < 2 || number < ROWS / 2)) {
                row_write(stores[i], batch, number, columns[i]);
            }
        }
        assert_int_equal(stores[i]->table->commit(stores[i], batch, true), COLUMBA_OK);
        stores[i]->table->batch_destroy(batch);
    }
    return 0;
}

static int destroy(void **state)
{
    (void)state;
    for (unsigned i = 0; i < STORES; i++) {
        stores[i]->table->close(stores[i]);
    }
    return 0;
}

struct seen {
    uint64_t rows;
    uint64_t both; /* with both columns */
    uint64_t last;
};

static bool see(void *context, struct slice key, struct slice row)
{
    struct seen *seen = context;
    struct cell cell;
    uint64_t number = bytes_get_u64_be(key.data) >> 32;
    assert_true(number > seen->last);
    assert_int_equal(row_check(TABLE_CONVERSATION, row), COLUMBA_OK);
    seen->last = number;
    seen->rows++;
    seen->both += row_find(row, COLUMN_CONVERSATION_CREATED_AT, &cell) &&
                          row_find(row, COLUMN_CONVERSATION_EPOCH, &cell)
                      ? 1
                      : 0;
    return true;
}

/* Stores are larger than memory: what one row took serves the next. */
#define BLOCKS_MAX 16u

static void every_row_comes_once_and_merged(void **state)
{
    struct scarce_memory memory = scarce_memory(BLOCKS_MAX);
    struct seen seen = {0};
    struct key_bytes begin = key_of(0);
    struct key_bytes end = key_of(ROWS + 1);
    (void)state;
    const struct union_scan scan = {.engines = stores,
                                    .count = STORES,
                                    .begin = key_slice(&begin),
                                    .end = key_slice(&end),
                                    .visit = see,
                                    .context = &seen};
    assert_int_equal(union_run(&memory.memory, &scan), COLUMBA_OK);
    assert_int_equal(memory.out, 0);
    assert_int_equal(seen.rows, ROWS);
    /* Of three rows in a row the first store lacks one, the second one; the last store has that one
     * up to the middle. */
    assert_int_equal(seen.both, ROWS / 3 + ROWS / 2 / 3);
}

static void a_row_that_cannot_be_read_ends_it(void **state)
{
    struct seen seen = {0};
    struct key_bytes begin = key_of(0);
    struct key_bytes end = key_of(ROWS + 1);
    struct key_bytes damaged = key_of(10);
    (void)state;
    engine_memory_damage(stores[0], SPACE_ROWS, key_slice(&damaged));
    const struct union_scan scan = {.engines = stores,
                                    .count = STORES,
                                    .begin = key_slice(&begin),
                                    .end = key_slice(&end),
                                    .visit = see,
                                    .context = &seen};
    assert_int_equal(union_run(memory_system(), &scan), ERR_CORRUPT);
}

static const struct engine *failing;

/* As many rows as a page takes, and then no more. */
static enum columba_error page_scan(struct engine *store, const struct engine_scan *scan)
{
    static const uint8_t row[60000];
    bool goes_on = scan->begin.size == 1;
    for (uint64_t number = 1; goes_on; number++) {
        const struct key_bytes key = key_of(number);
        goes_on = scan->visit(scan->context, key_slice(&key), slice_of(row, sizeof row));
    }
    return store == failing && scan->begin.size > 1 ? ERR_IO : COLUMBA_OK;
}

static bool see_any(void *context, struct slice key, struct slice row)
{
    (void)context;
    return key.size > 0 && row.size > 0;
}

static void so_does_a_later_page_of_whichever_store(void **state)
{
    (void)state;
    const struct engine_table table = {.scan = page_scan};
    struct engine *two[] = {&(struct engine){.table = &table}, &(struct engine){.table = &table}};
    const struct union_scan scan = {two, 2, slice_of("", 1), slice_of_text("\xff"), see_any, NULL};
    for (unsigned i = 0; i < 2; i++) {
        failing = two[i];
        assert_int_equal(union_run(memory_system(), &scan), ERR_IO);
    }
}

static bool see_one(void *context, struct slice key, struct slice row)
{
    return !see(context, key, row);
}

static void it_ends_where_it_is_told_to_or_memory_is_short_and_keeps_nothing(void **state)
{
    (void)state;
    const struct key_bytes begin = key_of(2), end = key_of(ROWS);
    enum columba_error error = ERR_NO_MEMORY;
    for (unsigned blocks = 0; error == ERR_NO_MEMORY; blocks++) {
        struct scarce_memory memory = scarce_memory(blocks);
        struct seen seen = {0};
        const struct union_scan scan = {stores,          STORES,  key_slice(&begin),
                                        key_slice(&end), see_one, &seen};
        error = union_run(&memory.memory, &scan);
        assert_int_equal(memory.out, 0);
        assert_int_equal(seen.both, error == COLUMBA_OK);
        assert_int_equal(seen.rows, error == COLUMBA_OK);
    }
    assert_int_equal(error, COLUMBA_OK);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, make, destroy)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(every_row_comes_once_and_merged),
        TEST(a_row_that_cannot_be_read_ends_it),
        TEST(so_does_a_later_page_of_whichever_store),
        TEST(it_ends_where_it_is_told_to_or_memory_is_short_and_keeps_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
