/* Which puts a replica stores without reading their rows, and that no check is lost by it. */
#include "solo.h"

#include "base/cluster_format.h"
#include "node/core/task/watch_load.h"
#include "node/store/scan/chunk.h"
#include "node/store/scan/salvage.h"
#include "proto/tables/wide_batch.h"
#include "proto/wide.h"

#define ROWS id_of_name(ID_WIDE, TEXT("rows"))

static uint64_t stamp_in(uint64_t ms)
{
    return hlc_of_unix_ms(solo.unix_ms + ms);
}

static struct slice key_of(unsigned number)
{
    return u64_bytes(number);
}

static enum columba_error put(struct slice key, struct slice columns)
{
    solo_wait(1);
    return error_of(ask(MESSAGE(WIDE_WRITE, .wide_write = {ROWS, key, columns, .stamp = stamp_in(0),
                                                           .reports_loss = true})));
}

static enum columba_error small_put(struct slice key)
{
    return put(key, column_of("a", TEXT("new"), 0));
}

/* Of so many puts with a value of that size, to a hundred rows. */
static unsigned reads_of_puts(unsigned count, size_t bytes)
{
    const unsigned before = solo.reads;
    const struct slice columns = column_of("a", letters(bytes), 0);
    for (unsigned i = 0; i < count; i++) {
        assert_int_equal(put(key_of(i % 100), columns), COLUMBA_OK);
    }
    return solo.reads - before;
}

/* Puts make the replica load its watch. */
static void watch_load(void)
{
    (void)reads_of_puts(WATCH_LOAD_AFTER_MISSES, 1);
    for (unsigned i = 0; i < 50; i++) {
        solo_wait(10);
    }
}

/* Also waits until the floor of a restart has passed. */
static void blind_puts_begin(void)
{
    watch_load();
    solo_wait(40 * SECOND_MS);
    const uint64_t before = solo_counters().row_writes_blind;
    (void)reads_of_puts(10, 1);
    assert_true(solo_counters().row_writes_blind > before);
}

enum arrival { BY_REPAIR, BEFORE_RESTART, WITHOUT_WATCH, ARRIVALS };

/* As a restore or an older release leaves it. */
static void store_without_watch(struct slice key, struct slice packed)
{
    struct packed_reader reader;
    struct packed_row row;
    packed_reader_init(&reader, packed);
    assert_true(packed_reader_next(&reader, &row));
    struct row_key place = {.partition = ROWS, .table = TABLE_WIDE};
    place.token = token_of_partition(PARTITION_WIDE, &place.partition);
    place.clustering_size = (uint8_t)key.size;
    memcpy(place.clustering, key.data, key.size);
    const struct key_bytes bytes = row_key_encode(&place);
    struct engine_batch *batch = solo.engine->table->batch_create(solo.engine);
    solo.engine->table->batch_merge(batch, key_slice(&bytes), row.row);
    assert_int_equal(solo.engine->table->commit(solo.engine, batch, true), COLUMBA_OK);
    solo.engine->table->batch_destroy(batch);
}

static void node_prepare(enum arrival arrival)
{
    solo_reopen(0, 1);
    solo_start();
    if (arrival != WITHOUT_WATCH) {
        blind_puts_begin();
    }
}

/* The row "key" gets the cell, and afterwards the replica has its watch. */
static void cell_store(enum arrival arrival, struct cell cell)
{
    const struct slice packed = packed_of(TABLE_WIDE, TEXT("key"), cell);
    if (arrival == WITHOUT_WATCH) {
        store_without_watch(TEXT("key"), packed);
    } else {
        struct message *repair = write_of(PARTITION_WIDE, ROWS, packed);
        repair->write.is_repair = true;
        assert_peer_asked(repair, COLUMBA_OK);
    }
    if (arrival != BY_REPAIR) {
        solo_start();
        watch_load();
    }
}

static struct cell cell_at(uint64_t stamp)
{
    return (struct cell){COLUMN_WIDE_LAST, TEXT("a"), stamp, .value = slice_of("\0old", 4)};
}

static void few_small_puts_read_and_all_large_ones(void **state)
{
    (void)state;
    assert_int_equal(reads_of_puts(10, 1), 2 * 10); /* the covers and the row */
    blind_puts_begin();
    const struct core_counters before = solo_counters();
    const unsigned reads = reads_of_puts(2000, 200);
    print_message("%u of 2,000 puts of 200 bytes read their rows\n", reads);
    assert_in_range(reads, 60, 160); /* 215 bytes in 4,096 */
    assert_int_equal(solo_counters().row_writes_read - before.row_writes_read, reads);
    assert_int_equal(solo_counters().row_writes_blind - before.row_writes_blind, 2000 - reads);
    assert_int_equal(reads_of_puts(20, 4 * KIB), 20);
}

static void a_batch_reads_only_the_rows_that_need_it(void **state)
{
    (void)state;
    blind_puts_begin();
    cell_store(BY_REPAIR, cell_at(stamp_in(3 * SECOND_MS)));
    struct writer rows = writer_with(16 * KIB);
    for (unsigned i = 0; i < WIDE_BATCH_ROWS_MAX - 1; i++) {
        wide_batch_write(&rows, &(struct wide_batch_row){key_of(i), .removal = WIDE_REMOVES_ROW});
    }
    wide_batch_write(&rows, &(struct wide_batch_row){TEXT("key"), .removal = WIDE_REMOVES_ROW});
    solo_wait(1);
    const unsigned before = solo.reads;
    assert_asked(MESSAGE(WIDE_WRITE, .wide_write = {ROWS, .rows = writer_done(&rows),
                                                    .stamp = stamp_in(0), .reports_loss = true}),
                 ERR_TOO_LATE);
    assert_int_equal(solo.reads - before, 1);
}

static void a_put_is_told_that_it_lost_however_the_later_timestamp_came(void **state)
{
    (void)state;
    for (enum arrival arrival = BY_REPAIR; arrival < ARRIVALS; arrival++) {
        node_prepare(arrival);
        cell_store(arrival, cell_at(stamp_in(3 * SECOND_MS)));
        assert_int_equal(small_put(TEXT("key")), ERR_TOO_LATE);
        node_prepare(arrival);
        cell_store(arrival, cell_at(stamp_in(100 * SECOND_MS)));
        blind_puts_begin();
        assert_int_equal(small_put(TEXT("key")), ERR_CLOCK_AHEAD);
    }
}

static void a_put_stays_behind_a_fence_however_that_came(void **state)
{
    (void)state;
    for (enum arrival arrival = BY_REPAIR; arrival < ARRIVALS; arrival++) {
        node_prepare(arrival);
        cell_store(arrival, (struct cell){COLUMN_WIDE_FENCE, .timestamp = stamp_in(3 * SECOND_MS)});
        assert_int_equal(small_put(TEXT("key")), ERR_TOO_LATE);
    }
}

static void a_put_to_a_permanently_deleted_row_fails_however_the_deletion_came(void **state)
{
    (void)state;
    for (enum arrival arrival = BY_REPAIR; arrival < ARRIVALS; arrival++) {
        node_prepare(arrival);
        cell_store(arrival, (struct cell){COLUMN_WIDE_GONE, .timestamp = stamp_in(0)});
        for (unsigned starts = 0; starts < 2; starts++) {
            blind_puts_begin();
            assert_int_equal(small_put(TEXT("key")), ERR_NOT_FOUND);
            solo_start();
            assert_int_equal(small_put(TEXT("key")), ERR_NOT_FOUND);
        }
    }
}

static void a_greatest_column_is_put_in_the_generation_of_its_row(void **state)
{
    (void)state;
    blind_puts_begin();
    assert_asked(
        MESSAGE(WIDE_WRITE, .wide_write = {ROWS, TEXT("key"), .removal = WIDE_REMOVES_ROW}),
        COLUMBA_OK);
    for (enum wide_kind kind = WIDE_FIRST; kind <= WIDE_GREATEST; kind++) {
        const struct wide_column column = {
            .kind = (uint8_t)kind, .name = TEXT("n"), .value = TEXT("1")};
        struct writer columns = writer_with(KIB);
        wide_column_write(&columns, &column);
        assert_int_equal(put(TEXT("key"), writer_done(&columns)), COLUMBA_OK);
        const uint8_t stored = kind == WIDE_FIRST ? COLUMN_WIDE_FIRST : COLUMN_WIDE_GREATEST;
        assert_text(stored_cell(PARTITION_WIDE, ROWS, TABLE_WIDE, TEXT("key"), stored).value, "1");
    }
}

static enum columba_error column_add(unsigned number)
{
    char name[8];
    snprintf(name, sizeof(name), "%05u", number);
    return put(TEXT("key"), column_of(name, letters(200), 0));
}

static void a_row_that_grows_by_small_puts_stops_at_its_limit_also_after_a_restart(void **state)
{
    (void)state;
    const struct cell cell = {COLUMN_WIDE_LAST, TEXT("00000"), .value = letters(201)};
    const unsigned fitting = (unsigned)(WIDE_ROW_MAX_BYTES / cell_size(&cell));
    blind_puts_begin();
    for (unsigned i = 0; i < fitting; i++) {
        assert_int_equal(column_add(i), COLUMBA_OK);
    }
    assert_int_equal(column_add(fitting), ERR_TOO_LARGE);
    solo_start();
    blind_puts_begin();
    for (unsigned i = 0; i < 10; i++) {
        assert_int_equal(column_add(fitting + i), ERR_TOO_LARGE);
    }
}

static void every_put_reads_while_an_older_release_may_open_the_store(void **state)
{
    (void)state;
    core_format_set(solo.core, ROW_WATCH_SINCE - 1);
    watch_load();
    assert_int_equal(reads_of_puts(100, 1), 2 * 100); /* the covers and the row */
}

static unsigned chunks_read;

static void chunk_count(const struct read_query *query)
{
    chunks_read += query->is_chunk;
}

static void a_store_is_scanned_once_and_all_its_bits_are_loaded(void **state)
{
    (void)state;
    enum { GONE_ROWS = 5000 };
    const struct cell gone = {COLUMN_WIDE_GONE, .timestamp = stamp_in(0)};
    for (unsigned i = 0; i < GONE_ROWS; i++) {
        store_without_watch(key_of(100 + i), packed_of(TABLE_WIDE, key_of(100 + i), gone));
    }
    chunks_read = 0;
    solo.before_read = chunk_count;
    blind_puts_begin();
    const unsigned scanned = chunks_read;
    assert_true(scanned > GONE_ROWS / CHUNK_ROWS_MAX);
    solo_start();
    blind_puts_begin();
    assert_int_equal(chunks_read, scanned);
    for (unsigned i = 0; i < GONE_ROWS; i++) {
        assert_int_equal(small_put(key_of(100 + i)), ERR_NOT_FOUND);
    }
}

/* The stored bits may be among what was lost. */
static void a_salvaged_store_is_scanned_again(void **state)
{
    (void)state;
    const struct key_bytes key = local_meta_key(WATCH_SCAN_NAME);
    struct engine *fresh = engine_memory_open(memory_system());
    struct salvaged salvaged;
    struct slice value;
    blind_puts_begin();
    assert_int_equal(
        salvage_run(&(struct salvage){.damaged = solo.engine, .fresh = fresh}, &salvaged),
        COLUMBA_OK);
    struct engine *const engines[] = {solo.engine, fresh};
    for (size_t i = 0; i < COUNT_OF(engines); i++) {
        assert_int_equal(engines[i]->table->get(engines[i], SPACE_LOCAL, TIER_ALL, key_slice(&key),
                                                &solo.arena, &value),
                         engines[i] == fresh ? ERR_NOT_FOUND : COLUMBA_OK);
    }
    fresh->table->close(fresh);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(few_small_puts_read_and_all_large_ones),
        TEST(a_batch_reads_only_the_rows_that_need_it),
        TEST(a_put_is_told_that_it_lost_however_the_later_timestamp_came),
        TEST(a_put_stays_behind_a_fence_however_that_came),
        TEST(a_put_to_a_permanently_deleted_row_fails_however_the_deletion_came),
        TEST(a_greatest_column_is_put_in_the_generation_of_its_row),
        TEST(a_row_that_grows_by_small_puts_stops_at_its_limit_also_after_a_restart),
        TEST(every_put_reads_while_an_older_release_may_open_the_store),
        TEST(a_store_is_scanned_once_and_all_its_bits_are_loaded),
        TEST(a_salvaged_store_is_scanned_again),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
