/* The history cache against a store that gets the same writes. */
#include "tests/unit/support/rows.h"

#include "node/core/replica/page/history_cache.h"
#include "node/store/row/message_end.h"
#include "tests/sim/model/found.h"

#define ROW_LIMIT 12u
#define MEBIBYTE (UINT64_C(1) << 20)

static struct history_cache cache;
static struct engine *store;
static struct arena arena;
static unsigned failing_allocation; /* counts down; the one that reaches 0 fails */

static void *allocate(struct memory *memory, size_t size)
{
    (void)memory;
    const bool fails = failing_allocation == 1;
    failing_allocation -= failing_allocation > 0 ? 1 : 0;
    return fails ? NULL : memory_allocate(memory_system(), size);
}

static void open_with(uint64_t max_bytes)
{
    static struct memory memory = {.allocate = allocate};
    memory.release = memory_system()->release;
    failing_allocation = 0;
    assert_int_equal(history_cache_init(&cache, &memory, max_bytes, 1), 0);
    store = engine_memory_open(memory_system());
    arena_init(&arena, memory_system(), 256 * MEBIBYTE);
}

static void close_all(void)
{
    history_cache_clear(&cache);
    store->table->close(store);
    arena_clear(&arena);
}

static struct key_bytes table_key(uint32_t conversation, uint8_t table)
{
    return row_key_encode(
        &(struct row_key){.partition = id_of_number(conversation), .table = table});
}

/* Message `number` was sent at that second. */
static struct key_bytes key_of(uint32_t conversation, uint32_t number)
{
    struct key_bytes key = table_key(conversation, TABLE_MESSAGE);
    const struct id sender = id_of_number(1);
    const struct id message = message_id_make(number * UINT64_C(1000), 0, &sender);
    clustering_of_id(TABLE_MESSAGE, &message, key.bytes + key.size);
    key.size += ID_BYTES;
    return key;
}

static struct slice text_row(size_t bytes)
{
    return message_row(&arena, 1, slice_of(arena_allocate_zero(&arena, bytes), bytes));
}

static void write_both(struct key_bytes key, struct slice row, uint64_t batch_number)
{
    struct engine_batch *batch = store->table->batch_create(store);
    if (row.size == 0) {
        store->table->batch_drop(batch, key_slice(&key));
    } else {
        store->table->batch_merge(batch, key_slice(&key), row);
    }
    assert_int_equal(store->table->commit(store, batch, true), COLUMBA_OK);
    store->table->batch_destroy(batch);
    history_cache_write(&cache, key_slice(&key), row, batch_number);
}

static void load(uint32_t conversation)
{
    const struct key_bytes begin = table_key(conversation, TABLE_MESSAGE);
    const struct key_bytes end = table_key(conversation, TABLE_MESSAGE + 1);
    const struct scan_result found =
        found_view(store, &(struct read_query){.begin = key_slice(&begin),
                                               .end = key_slice(&end),
                                               .limit_rows = ROW_LIMIT,
                                               .limit_bytes = PAGE_MAX_BYTES});
    history_cache_load(&cache, begin.bytes, (struct newest_rows){found.packed, !found.more},
                       ROW_LIMIT, 0);
}

static const struct cached_page *get(uint32_t conversation, uint64_t durable)
{
    const struct key_bytes key = table_key(conversation, TABLE_MESSAGE);
    return history_cache_get(&cache, key.bytes, durable);
}

static struct slice random_row(struct random *random)
{
    struct kept kept;
    struct cell cells[2] = {{.column = COLUMN_MESSAGE_CONTENT,
                             .timestamp = 1 + random_below(random, 9),
                             .value = slice_of("0123456789", 1 + random_below(random, 10))}};
    const uint32_t kind = random_below(random, 100);
    if (kind < 4) {
        return kind < 2 ? slice_of(NULL, 0) : text_row(BODY_MAX_BYTES - random_below(random, 200));
    }
    if (kind < 40) {
        cells[0].column = kind < 20 ? COLUMN_MESSAGE_DELETED : COLUMN_MESSAGE_EDITED;
    }
    cells[1] = kept_cell(cells[0].value, 5, &kept);
    return row_build(&arena, cells, kind < 80 ? 1 : 2);
}

/* False: a miss. */
static bool random_read(struct random *random, uint32_t conversation, uint32_t newest)
{
    const struct key_bytes begin = random_below(random, 4) > 0
                                       ? table_key(conversation, TABLE_MESSAGE)
                                       : key_of(conversation, newest - random_below(random, 20));
    const struct key_bytes end = random_below(random, 4) > 0
                                     ? table_key(conversation, TABLE_MESSAGE + 1)
                                     : key_of(conversation, newest - random_below(random, 40));
    struct read_query query = {.begin = key_slice(&begin), .end = key_slice(&end), .run_min = 2};
    query.limit_rows = 1 + random_below(random, ROW_LIMIT + 4);
    query.limit_bytes = random_below(random, 4) > 0 ? PAGE_MAX_BYTES : newest;
    query.passes = (uint8_t)random_below(random, PASSES_DEAD + 1);
    query.unix_ms = (newest - random_below(random, 20)) * UINT64_C(1000);
    const struct cached_page *page = get(conversation, 1);
    if (page == NULL) {
        load(conversation);
        return false;
    }
    const struct scan_result cached = page_scan_run(page->rows, &query, cache.scratch);
    if (cached.error == ERR_OVERLOADED) {
        return false;
    }
    const struct scan_result stored = found_view(store, &query);
    assert_int_equal(cached.error, COLUMBA_OK);
    assert_bytes_equal(cached.packed, stored.packed);
    assert_int_equal(cached.row_count, stored.row_count);
    assert_int_equal(cached.looked, stored.looked);
    assert_int_equal(cached.more, stored.more);
    return true;
}

static void a_hit_equals_the_store_after_any_writes_and_failed_allocations(void **state)
{
    (void)state;
    unsigned hits = 0;
    for (uint64_t seed = 0; seed < 40; seed++) {
        struct random random = {seed};
        open_with(seed % 2 == 0 ? MEBIBYTE : 2500);
        for (uint32_t newest = 100; newest < 600; newest++) {
            const uint32_t age = random_below(&random, 2) == 0 ? 0 : random_below(&random, 40);
            const struct key_bytes key = key_of(random_below(&random, 3), newest - age);
            failing_allocation = newest % 25 == 0 ? 1 + random_below(&random, 2) : 0;
            write_both(key, random_row(&random), 1);
            hits += random_read(&random, random_below(&random, 3), newest) ? 1 : 0;
            assert_true(cache.bytes <= cache.max_bytes);
        }
        close_all();
    }
    assert_in_range(hits, 10000, 19000); /* of 20,000 reads */
}

/* Number 0 is the conversation's own row, which shares a page with the members. */
static struct key_bytes membership_key(uint32_t number)
{
    struct key_bytes key = table_key(0, number == 0 ? TABLE_CONVERSATION : TABLE_MEMBER);
    if (number > 0) {
        memset(key.bytes + key.size, (int)number, ID_BYTES);
        key.size += ID_BYTES;
    }
    return key;
}

static void membership_write(struct random *random, uint32_t number)
{
    const uint8_t value[8] = {(uint8_t)random_below(random, 200)};
    const struct cell cell = {.column = number == 0 ? COLUMN_CONVERSATION_CREATED_AT
                                                    : COLUMN_MEMBER_JOINED_AT,
                              .timestamp = 1 + random_below(random, 9),
                              .value = slice_of(value, sizeof value)};
    write_both(membership_key(number), row_build(&arena, &cell, 1), 1);
}

static void members_equal_the_store_from_an_empty_page_to_beyond_its_limit(void **state)
{
    (void)state;
    const struct key_bytes begin = membership_key(0);
    const struct key_bytes end = table_key(0, TABLE_MESSAGE);
    struct random random = {1};
    unsigned hits = 0;
    open_with(MEBIBYTE);
    history_cache_load(&cache, begin.bytes, (struct newest_rows){.is_complete = true}, ROW_LIMIT,
                       0);
    for (unsigned i = 0; i < 400; i++) {
        const struct key_bytes key = membership_key(random_below(&random, 2 * ROW_LIMIT));
        uint8_t listed[1 + KEY_MAX_BYTES] = {key.size};
        memcpy(listed + 1, key.bytes, key.size);
        const struct read_query query = {.begin = key_slice(&key),
                                         .end = key_slice(&end),
                                         .keys = slice_of(listed, i % 2 * (1u + key.size)),
                                         .limit_rows = 2,
                                         .limit_bytes = PAGE_MAX_BYTES};
        const struct cached_page *page = history_cache_get(&cache, begin.bytes, 1);
        const struct scan_result cached = page_scan_run(page->rows, &query, cache.scratch);
        if (cached.error == COLUMBA_OK) {
            const struct scan_result stored = found_view(store, &query);
            assert_bytes_equal(cached.packed, stored.packed);
            assert_int_equal(cached.more, stored.more);
            hits++;
        }
        membership_write(&random, random_below(&random, 2 * ROW_LIMIT));
    }
    assert_in_range(hits, 130, 250); /* the page ends with half of the rows */
    close_all();
}

static void a_page_is_not_loaded_until_the_writes_to_its_own_tables_are_committed(void **state)
{
    (void)state;
    const uint8_t tables[] = {TABLE_CONVERSATION, TABLE_MEMBER, TABLE_MESSAGE};
    const struct key_bytes begin = table_key(7, TABLE_CONVERSATION);
    struct page_span members;
    struct last_writes writes;
    assert_true(page_span_of(key_slice(&begin), &members));
    assert_int_equal(last_writes_init(&writes, memory_system(), 1), 0);
    for (uint64_t batch = 1; batch <= sizeof tables; batch++) {
        const struct key_bytes key = table_key(7, tables[batch - 1]);
        last_writes_note(&writes, key.bytes, batch);
        assert_int_equal(history_cache_may_load(&writes, &members, batch - 1),
                         tables[batch - 1] == TABLE_MESSAGE);
        assert_true(history_cache_may_load(&writes, &members, batch));
    }
    last_writes_clear(&writes, memory_system());
}

static void a_page_is_not_served_until_its_writes_are_committed(void **state)
{
    (void)state;
    open_with(MEBIBYTE);
    const struct key_bytes key = key_of(0, 1);
    write_both(key, text_row(10), 1);
    load(0);
    for (uint32_t batch = 2; batch < 40; batch++) {
        write_both(key_of(0, batch), text_row(10), batch);
        assert_null(get(0, batch - 1));
        assert_non_null(get(0, batch));
    }
    close_all();
}

static void the_page_read_least_recently_is_evicted_even_if_it_is_written_to(void **state)
{
    (void)state;
    open_with(3000); /* two pages, because such short ones get no spare room */
    for (uint32_t conversation = 0; conversation < 3; conversation++) {
        write_both(key_of(conversation, 1), text_row(1000), 1);
    }
    load(0);
    load(1);
    assert_non_null(get(0, 1));
    write_both(key_of(1, 1), text_row(1000), 1);
    load(2);
    assert_null(get(1, 1));
    assert_non_null(get(0, 1));
    assert_non_null(get(2, 1));
    close_all();
}

static void a_second_copy_of_an_expiring_message_removes_the_page(void **state)
{
    (void)state;
    struct kept kept;
    const struct slice text = slice_of_text("text");
    const struct cell cells[] = {{COLUMN_MESSAGE_CONTENT, .value = text},
                                 kept_cell(text, 5, &kept)};
    open_with(MEBIBYTE);
    load(0);
    write_both(key_of(0, 1), row_build(&arena, cells, 2), 1);
    assert_non_null(get(0, 1));
    write_both(key_of(0, 1), row_build(&arena, cells, 2), 1);
    assert_null(get(0, 1));
    close_all();
}

static void a_restart_keeps_the_committed_pages_and_counts_batches_anew(void **state)
{
    (void)state;
    open_with(MEBIBYTE);
    for (uint32_t conversation = 0; conversation < 2; conversation++) {
        load(conversation);
        write_both(key_of(conversation, 1), text_row(10), 7 + conversation);
    }
    history_cache_restart(&cache, 7);
    assert_non_null(get(0, 0));
    assert_null(get(1, UINT64_MAX));
    write_both(key_of(0, 2), text_row(10), 1);
    assert_null(get(0, 0));
    assert_non_null(get(0, 1));
    assert_non_null(get(0, UINT64_MAX));
    close_all();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_restart_keeps_the_committed_pages_and_counts_batches_anew),
        cmocka_unit_test(a_page_is_not_loaded_until_the_writes_to_its_own_tables_are_committed),
        cmocka_unit_test(a_hit_equals_the_store_after_any_writes_and_failed_allocations),
        cmocka_unit_test(members_equal_the_store_from_an_empty_page_to_beyond_its_limit),
        cmocka_unit_test(a_page_is_not_served_until_its_writes_are_committed),
        cmocka_unit_test(the_page_read_least_recently_is_evicted_even_if_it_is_written_to),
        cmocka_unit_test(a_second_copy_of_an_expiring_message_removes_the_page),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
