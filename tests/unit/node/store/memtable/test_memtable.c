/* A memtable is a sorted array to whoever reads it, also while it is written. */
#include <endian.h>
#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdlib.h>
#include <time.h>

#include <cmocka.h>

#include "base/bytes.h"
#include "base/random.h"
#include "node/store/memtable/memtable.h"

#define RECORDS_MAX 40000u
#define FILTER_WORDS 1000u
#define KEY_MAX 17000u

static struct memtable *table;
static struct memtable_lookahead lookahead;
static struct random dice;
static void *blocks[2 * RECORDS_MAX + 1];
static size_t block_count;
static size_t taken_bytes;

/* Each by itself and of every alignment, so that a sanitizer sees a byte too many. */
static void *block_take(void *context, size_t size)
{
    const size_t skew = random_below(context, 8);
    uint8_t *block = blocks[block_count++] = malloc(skew + size);
    taken_bytes += size;
    return memset(block + skew, 0xa5, size);
}

static void table_make(uint64_t seed)
{
    static uint32_t filter[FILTER_WORDS];
    memset(filter, 0, sizeof filter);
    const struct memtable_options options = {block_take, &dice,  seed,
                                             &lookahead, filter, FILTER_WORDS};
    random_init(&dice, 1);
    table = memtable_create(&options);
    taken_bytes = 0;
}

static void table_drop(void)
{
    while (block_count > 0) {
        free(blocks[--block_count]);
    }
}

/* NULL: it was refused. */
static const uint8_t *inserted(struct memtable_key key)
{
    uint8_t varint[5];
    size_t at = 0;
    for (size_t size = key.bytes.size + 8; size > 0; size /= 128) {
        varint[at++] = (uint8_t)(size % 128 + (size >= 128 ? 128 : 0));
    }
    uint8_t *record = memtable_reserve(table, at + key.bytes.size + 8);
    const uint64_t version = htole64(key.version);
    memcpy(mempcpy(mempcpy(record, varint, at), key.bytes.data, key.bytes.size), &version, 8);
    return memtable_insert(table, record) ? record : NULL;
}

/* Few enough to meet again, and alike up to and across the end of a prefix. */
static struct memtable_key key_drawn(uint8_t *zeros)
{
    static const size_t sizes[] = {0, 1, 9, 24, 25, 25, 26, 26, 41, 41, 119, 120, 300, KEY_MAX};
    static const size_t places[] = {0, 23, 24, 25, 40};
    static const uint64_t versions[] = {0, 1, 256, UINT64_MAX};
    for (size_t i = 0; i < sizeof places / sizeof *places; i++) {
        zeros[places[i]] = (uint8_t)(random_below(&dice, 3) - 1);
    }
    const size_t size = sizes[random_below(&dice, sizeof sizes / sizeof *sizes)];
    return (struct memtable_key){slice_of(zeros, size), versions[random_below(&dice, 4)]};
}

static bool is_before(const uint8_t *record, struct memtable_key key)
{
    const struct memtable_key its = memtable_key_of(record);
    const int order = slice_compare(its.bytes, key.bytes);
    return order < 0 || (order == 0 && its.version > key.version);
}

static bool has_key(const uint8_t *record, struct memtable_key key)
{
    return record != NULL && slice_equal(memtable_key_of(record).bytes, key.bytes) &&
           memtable_key_of(record).version == key.version;
}

static struct slice prefix_of(const uint8_t *record)
{
    const struct slice key = memtable_key_of(record).bytes;
    return slice_of(key.data, key.size < MEMTABLE_PREFIX_BYTES ? key.size : MEMTABLE_PREFIX_BYTES);
}

static void cursor_check(struct memtable_cursor cursor, const uint8_t *const *expected)
{
    assert_ptr_equal(cursor.record, expected[0]);
    if (cursor.record != NULL) {
        assert_ptr_equal(memtable_next(cursor).record, expected[1]);
        const bool goes_on =
            expected[1] != NULL && slice_equal(prefix_of(expected[0]), prefix_of(expected[1]));
        assert_ptr_equal(memtable_next_in_prefix(cursor).record, goes_on ? expected[1] : NULL);
    }
}

static void history_play(uint32_t seed)
{
    enum { STEPS = 1000 };
    static uint8_t bytes[KEY_MAX];
    const uint8_t *sorted[STEPS + 2] = {0}; /* between two NULLs */
    size_t count = 0;
    table_make(seed);
    random_init(&dice, seed);
    for (unsigned step = 0; step < STEPS; step++) {
        const struct memtable_key key = key_drawn(bytes);
        size_t at = 1;
        while (at <= count && is_before(sorted[at], key)) {
            at++;
        }
        cursor_check(memtable_first(table), sorted + 1);
        cursor_check(memtable_last(table), sorted + count);
        cursor_check(memtable_at_or_after(table, key), sorted + at);
        cursor_check(memtable_last_before(table, key), sorted + at - 1);
        const uint8_t *record = inserted(key);
        assert_int_equal(record == NULL, has_key(sorted[at], key));
        if (record != NULL) {
            assert_true(has_key(record, key));
            assert_true(memtable_may_have_prefix(table, key));
            memmove(sorted + at + 1, sorted + at, (++count - at) * sizeof *sorted);
            sorted[at] = record;
        }
    }
    assert_in_range(count, STEPS / 2, STEPS - 1);
    table_drop();
}

static void every_search_ends_where_it_would_in_a_sorted_array(void **state)
{
    (void)state;
    history_play(1);
    history_play(7);
    history_play(4096);
}

static struct memtable_key key_numbered(uint8_t bytes[32], uint32_t prefix, uint32_t rest)
{
    memset(bytes, 0, 32);
    bytes_put_u32_be(bytes, prefix);
    bytes_put_u32_be(bytes + 28, rest);
    return (struct memtable_key){.bytes = slice_of(bytes, 32)};
}

/* CPU for records whose keys go on by these steps. */
static clock_t filled(uint32_t count, uint32_t prefix_step, uint32_t rest_step)
{
    uint8_t bytes[32];
    const clock_t began = clock();
    for (uint32_t i = 1; i <= count; i++) {
        assert_non_null(inserted(key_numbered(bytes, i * prefix_step, i * rest_step)));
    }
    const clock_t took = clock() - began;
    table_drop();
    return took;
}

/* One list that is walked takes thousands of times as long. */
static void ascending_keys_do_not_make_searches_long(void **state)
{
    (void)state;
    table_make(1);
    const clock_t in_front = filled(RECORDS_MAX / 2, 0, UINT32_MAX);
    table_make(1);
    assert_in_range(filled(RECORDS_MAX / 2, 0, 1), 0, 150 * in_front);
    table_make(1);
    assert_in_range(filled(RECORDS_MAX / 2, 1, 0), 0, 150 * in_front);
}

static void a_record_takes_under_twenty_bytes_beside_itself_as_the_seed_has_it(void **state)
{
    (void)state;
    size_t taken[2];
    for (unsigned seed = 0; seed < 2; seed++) {
        table_make(seed);
        filled(2000, 0, UINT32_MAX);
        assert_in_range(taken[seed] = taken_bytes, 2000 * (41 + 17), 2000 * (41 + 19));
    }
    assert_int_not_equal(taken[0], taken[1]);
}

static void the_luckiest_record_has_no_more_levels_than_a_head(void **state)
{
    (void)state;
    table_make(-UINT64_C(0x9e3779b97f4a7c15)); /* its first number is 0 */
    memtable_reserve(table, 0);
    assert_int_equal(taken_bytes, 12 * sizeof(void *) + sizeof(void *) - 1);
    table_drop();
}

static void a_scan_reads_each_prefix_ahead_once_and_many_at_a_time(void **state)
{
    (void)state;
    enum { COUNT = 3000 };
    uint8_t bytes[32];
    size_t passed = 0;
    size_t fetched = 0;
    size_t calls = 0;
    table_make(1);
    for (uint32_t i = 0; i < COUNT; i++) {
        assert_non_null(inserted(key_numbered(bytes, 1 + i * 7919 % COUNT, 0)));
    }
    for (struct memtable_cursor at = memtable_first(table); at.record; at = memtable_next(at)) {
        if (passed == fetched) {
            fetched += memtable_read_ahead(table, at);
            calls++;
        }
        passed++;
    }
    assert_int_equal(fetched, COUNT);
    assert_in_range(calls, COUNT / 30, COUNT / 15);
    table_drop();
}

/* All else loses its size, so that to read it breaks an assertion. */
static void a_newest_message_is_compared_with_the_one_before_alone(void **state)
{
    (void)state;
    uint8_t bytes[32];
    table_make(1);
    for (uint32_t i = 2000; i-- > 0;) {
        inserted(key_numbered(bytes, i / 200, i));
    }
    const struct memtable_cursor own = memtable_at_or_after(table, key_numbered(bytes, 5, 0));
    for (struct memtable_cursor at = memtable_first(table); at.record; at = memtable_next(at)) {
        *(uint8_t *)at.record = at.record == own.record ? *at.record : 0;
    }
    const uint8_t *newest = inserted(key_numbered(bytes, 5, 1));
    cursor_check(memtable_at_or_after(table, key_numbered(bytes, 5, 0)),
                 (const uint8_t *[]){newest, own.record});
    table_drop();
}

/* A tree of several levels. At offset 6 many prefixes share a rank, and at 12 all do. */
static void each_of_many_prefixes_is_found_between_its_neighbours(void **state)
{
    (void)state;
    enum { COUNT = 1 << 14, STEP = 20 };
    static const uint8_t *sorted[COUNT + 3];
    for (size_t offset = 0; offset <= 12; offset += 6) {
        uint8_t bytes[32] = {0};
        const struct memtable_key key = {.bytes = slice_of(bytes, sizeof bytes)};
        table_make(1);
        for (uint32_t i = 0, number = 0; i < COUNT; i++, number = (number * 4093 + 7) % COUNT) {
            bytes_put_u32_be(bytes + offset, number * STEP);
            assert_non_null(sorted[number + 1] = inserted(key));
        }
        for (uint32_t i = 0; i < 2 * COUNT; i++) {
            bytes_put_u32_be(bytes + offset, i * STEP / 2);
            cursor_check(memtable_last_before(table, key), sorted + (i + 1) / 2);
            cursor_check(memtable_at_or_after(table, key), sorted + (i + 1) / 2 + 1);
        }
        table_drop();
    }
}

static atomic_uint written;

/* Each goes right in front of the last one's prefix, or of the end that its own prefix began with:
 * where the reader is just looking. */
static struct memtable_key key_raced(uint8_t bytes[32], uint32_t number)
{
    return key_numbered(bytes, ~(number / 8), number % 8 - 1);
}

static void *writer_run(void *unused)
{
    uint8_t bytes[32];
    for (uint32_t number = 1; number < RECORDS_MAX; number++) {
        inserted(key_raced(bytes, number));
        written = number;
    }
    return unused;
}

static bool is_read_right(uint32_t number)
{
    uint8_t bytes[32];
    const struct memtable_key end = key_raced(bytes, number - number % 8);
    const uint8_t *before = memtable_last_before(table, end).record;
    struct memtable_cursor cursor = memtable_first(table);
    while (cursor.record != NULL && is_before(cursor.record, end)) {
        (void)memtable_read_ahead(table, cursor);
        cursor = memtable_next(cursor);
    }
    return has_key(cursor.record, end) && has_key(memtable_at_or_after(table, end).record, end) &&
           (before != NULL ? is_before(before, end) : number % 8 == 0);
}

static void what_is_inserted_meanwhile_hides_nothing_from_a_reader(void **state)
{
    (void)state;
    uint8_t bytes[32];
    unsigned wrong = 0;
    pthread_t writer;
    table_make(1);
    inserted(key_raced(bytes, 0));
    assert_int_equal(pthread_create(&writer, NULL, writer_run, NULL), 0);
    do {
        wrong += !is_read_right(written);
    } while (written < RECORDS_MAX - 1);
    pthread_join(writer, NULL);
    table_drop();
    assert_int_equal(wrong, 0);
}

/* Ranks repeat, so that they span leaves, and every eighth is announced wrongly. */
static void the_lookahead_changes_no_order(void **state)
{
    (void)state;
    enum { COUNT = 20000 };
    static uint64_t ranks[COUNT];
    static const uint8_t *records[COUNT];
    for (uint32_t spread = 10; spread <= 100000; spread *= 10) {
        table_make(spread);
        for (unsigned i = 0; i < COUNT; i++) {
            ranks[i] = random_below(&dice, spread);
        }
        lookahead = (struct memtable_lookahead){.ranks = ranks, .count = COUNT};
        for (unsigned i = 0; i < COUNT; i++) {
            uint8_t key[16];
            bytes_put_u64_be(key, i % 8 == 0 ? random_below(&dice, spread) : ranks[i]);
            bytes_put_u64_be(key + 8, random_next(&dice));
            records[i] = inserted((struct memtable_key){slice_of(key, sizeof key), 0});
        }
        assert_int_equal(lookahead.next, COUNT);
        for (unsigned i = 0; i < COUNT; i++) {
            const struct memtable_cursor found =
                memtable_at_or_after(table, memtable_key_of(records[i]));
            const uint8_t *next = memtable_next(found).record;
            assert_ptr_equal(found.record, records[i]);
            assert_true(next == NULL || is_before(records[i], memtable_key_of(next)));
        }
        table_drop();
    }
}

static void the_filter_passes_every_prefix_and_few_other_partitions_or_tables(void **state)
{
    (void)state;
    enum { COUNT = 4 * FILTER_WORDS };
    uint8_t bytes[32];
    unsigned partitions = 0;
    unsigned tables = 0;
    table_make(1);
    for (uint32_t i = 0; i < COUNT; i++) {
        inserted(key_numbered(bytes, i, 1));
    }
    for (uint32_t i = 0; i < COUNT; i++) {
        partitions += memtable_may_have_prefix(table, key_numbered(bytes, COUNT + i, 1));
        const struct memtable_key key = key_numbered(bytes, i, 2);
        assert_true(memtable_may_have_prefix(table, key));
        bytes[MEMTABLE_PREFIX_BYTES - 1] = 3;
        tables += memtable_may_have_prefix(table, key);
    }
    table_drop();
    assert_in_range(partitions, 0, COUNT / 10);
    assert_in_range(tables, 0, COUNT / 10);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_filter_passes_every_prefix_and_few_other_partitions_or_tables),
        cmocka_unit_test(every_search_ends_where_it_would_in_a_sorted_array),
        cmocka_unit_test(each_of_many_prefixes_is_found_between_its_neighbours),
        cmocka_unit_test(the_lookahead_changes_no_order),
        cmocka_unit_test(ascending_keys_do_not_make_searches_long),
        cmocka_unit_test(a_record_takes_under_twenty_bytes_beside_itself_as_the_seed_has_it),
        cmocka_unit_test(the_luckiest_record_has_no_more_levels_than_a_head),
        cmocka_unit_test(a_scan_reads_each_prefix_ahead_once_and_many_at_a_time),
        cmocka_unit_test(a_newest_message_is_compared_with_the_one_before_alone),
        cmocka_unit_test(what_is_inserted_meanwhile_hides_nothing_from_a_reader),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
