/* Covers, their sweeps, and scans behind dead rows, on one node. */
#include "tests/unit/node/core/solo/solo.h"

#include "node/core/state.h"
#include "node/store/row/cover.h"
#include "proto/tables/wide_batch.h"
#include "proto/wide.h"

#define ROWS id_of_name(ID_WIDE, TEXT("rows"))
#define CITY column_of("city", TEXT("Lima"), 0)

constexpr unsigned END = UINT32_MAX; /* as a bound: none */
constexpr unsigned NONE = UINT32_MAX;

static struct slice key_of(unsigned number)
{
    return number == END ? NOTHING : u64_bytes(number);
}

static uint64_t stamp_next(void)
{
    solo.unix_ms += 2; /* without a tick, so that no sweep begins */
    solo.now_ms += 2;
    return hlc_of_unix_ms(solo.unix_ms);
}

static void background_finish(void)
{
    for (unsigned i = 0; i < 100; i++) {
        solo_wait(10);
    }
}

static void rows_put(unsigned first, unsigned count, struct slice columns)
{
    for (unsigned at = first; at < first + count; at += WIDE_BATCH_ROWS_MAX) {
        struct writer rows = writer_with((size_t)WIDE_BATCH_ROWS_MAX * 64);
        for (unsigned i = at; i < at + WIDE_BATCH_ROWS_MAX && i < first + count; i++) {
            wide_batch_write(&rows, &(struct wide_batch_row){key_of(i), 0, columns});
        }
        assert_asked(MESSAGE(WIDE_WRITE, .wide_write = {ROWS, .rows = writer_done(&rows),
                                                        .stamp = stamp_next()}),
                     COLUMBA_OK);
    }
}

static enum columba_error put(unsigned row, struct slice columns, uint64_t stamp)
{
    return error_of(ask(MESSAGE(WIDE_WRITE, .wide_write = {ROWS, key_of(row), columns,
                                                           .stamp = stamp, .reports_loss = true})));
}

/* As a hint does, which nothing checks. */
static void repair(unsigned row, uint64_t stamp)
{
    const struct cell cell = {.column = COLUMN_WIDE_LAST,
                              .subkey = TEXT("city"),
                              .timestamp = stamp,
                              .value = slice_of("\0Lima", 5)};
    struct message *write =
        write_of(PARTITION_WIDE, ROWS, packed_of(TABLE_WIDE, key_of(row), cell));
    write->write.is_repair = true;
    assert_peer_asked(write, COLUMBA_OK);
}

static const struct message *clear_ask(struct slice from, unsigned to, uint64_t stamp,
                                       bool reports_loss)
{
    return ask(MESSAGE(
        WIDE_CLEAR, .wide_clear = {ROWS, from, key_of(to), stamp, .reports_loss = reports_loss}));
}

static void clear(unsigned from, unsigned to, uint64_t stamp)
{
    const struct message *answer = clear_ask(key_of(from), to, stamp, false);
    assert_int_equal(answer->type, MESSAGE_WIDE_PAGE);
    assert_false(answer->wide_page.more);
}

static struct slice behind(struct slice key)
{
    struct writer writer = writer_with(key.size + 1);
    writer_bytes(&writer, key);
    writer_u8(&writer, 0);
    return writer_done(&writer);
}

static unsigned first_row(bool backwards)
{
    struct message_wide_read read = {ROWS, .backwards = backwards, .limit = 1};
    for (unsigned pages = 0; pages < 100; pages++) {
        const struct message *answer = ask(MESSAGE(WIDE_READ, .wide_read = read));
        assert_int_equal(answer->type, MESSAGE_WIDE_PAGE);
        const struct message_wide_page *page = &answer->wide_page;
        assert_in_range(page->row_count, 0, 1);
        if (page->row_count > 0 || !page->more) {
            return page->row_count > 0 ? (unsigned)bytes_get_u64_be(page->rows[0].key.data) : NONE;
        }
        *(backwards ? &read.to : &read.from) = backwards ? page->next : behind(page->next);
    }
    fail();
    return NONE;
}

static uint64_t reads_for(unsigned row, bool backwards)
{
    const uint64_t before = solo_counters().reads;
    assert_int_equal(first_row(backwards), row);
    return solo_counters().reads - before;
}

static struct slice greatest(const char *value)
{
    struct writer writer = writer_with(64);
    wide_column_write(&writer, &(struct wide_column){
                                   .kind = WIDE_GREATEST, .name = TEXT("n"), .value = TEXT(value)});
    return writer_done(&writer);
}

static struct slice first_value(unsigned row)
{
    const struct message *answer =
        ask(MESSAGE(WIDE_READ, .wide_read = {ROWS, key_of(row), .to = behind(key_of(row))}));
    assert_int_equal(answer->type, MESSAGE_WIDE_PAGE);
    struct wide_column column = {.value = TEXT("")};
    if (answer->wide_page.row_count > 0) {
        struct reader columns = reader_of(answer->wide_page.rows[0].columns);
        assert_true(wide_column_next(&columns, &column));
    }
    return column.value;
}

static bool value_is_stored(unsigned row)
{
    return stored_cell(PARTITION_WIDE, ROWS, TABLE_WIDE, key_of(row), COLUMN_WIDE_LAST).column != 0;
}

static struct cell stored_cover(void)
{
    return stored_cell(PARTITION_WIDE, ROWS, TABLE_COVER, NOTHING, COLUMN_COVER_ALL);
}

/* Until the watch is loaded, and its floor has passed. */
static void node_settle(void)
{
    for (unsigned i = 0; i < WATCH_LOAD_AFTER_MISSES; i++) {
        (void)first_value(i);
    }
    background_finish();
    solo_wait(60 * SECOND_MS);
    assert_true(solo.core->row_watch.is_complete);
}

/* ---- covers ---- */

static void a_deletion_is_one_write_whatever_its_range_holds(void **state)
{
    (void)state;
    node_settle();
    rows_put(0, 5001, CITY);
    const unsigned rows_read = solo.rows_read;
    const uint64_t writes = solo_counters().replica_writes;
    clear(0, 5000, stamp_next());
    assert_in_range(solo.rows_read - rows_read, 1, 3);
    assert_int_equal(solo_counters().replica_writes - writes, 1);
    assert_true(value_is_stored(4999));
    assert_int_equal(first_row(false), 5000);
    background_finish();
    assert_false(value_is_stored(0) || value_is_stored(4999));
    assert_true(value_is_stored(5000));
}

static void an_earlier_put_stays_deleted_and_a_later_one_shows(void **state)
{
    (void)state;
    node_settle();
    const uint64_t earlier = stamp_next();
    clear(10, 20, stamp_next());
    for (unsigned restarts = 0; restarts < 2; restarts++) {
        assert_int_equal(put(10 + restarts, CITY, earlier), ERR_TOO_LATE);
        assert_false(value_is_stored(10 + restarts));
        repair(19, earlier);
        assert_int_equal(first_row(false), NONE);
        solo_start();
        node_settle();
    }
    assert_int_equal(put(20, CITY, earlier), COLUMBA_OK);
    assert_int_equal(put(15, CITY, stamp_next()), COLUMBA_OK);
    assert_int_equal(first_row(false), 15);
    assert_int_equal(first_row(true), 20);
}

static void a_greatest_column_starts_again(void **state)
{
    (void)state;
    assert_int_equal(put(1, greatest("9"), stamp_next()), COLUMBA_OK);
    const uint64_t earlier = stamp_next();
    clear(0, END, stamp_next());
    assert_text(first_value(1), "");
    assert_int_equal(put(3, greatest("8"), earlier), ERR_TOO_LATE);
    assert_int_equal(put(1, greatest("2"), stamp_next()), COLUMBA_OK);
    assert_int_equal(put(2, greatest("3"), stamp_next()), COLUMBA_OK);
    background_finish();
    assert_text(first_value(1), "2");
    assert_text(first_value(2), "3");
    assert_text(first_value(3), "");
}

static void a_conditional_put_sees_the_cover_and_outlasts_it(void **state)
{
    (void)state;
    rows_put(1, 1, CITY);
    clear(0, END, hlc_of_unix_ms(solo.unix_ms + 3 * SECOND_MS));
    for (unsigned row = 1; row <= 2; row++) {
        const struct message *answer =
            ask(MESSAGE(WIDE_CHANGE, .wide_change = {ROWS, key_of(row), .columns = greatest("4"),
                                                     .presence = WIDE_IS_ABSENT}));
        assert_true(answer->type == MESSAGE_WIDE_PAGE && answer->wide_page.was_changed);
        assert_text(first_value(row), "4");
    }
}

static void a_later_row_anywhere_in_the_range_is_reported(void **state)
{
    (void)state;
    node_settle();
    rows_put(0, 2500, CITY);
    const uint64_t ahead = hlc_of_unix_ms(solo.unix_ms + SECOND_MS);
    assert_int_equal(put(2400, CITY, ahead), COLUMBA_OK);
    const struct message *answer = clear_ask(NOTHING, END, stamp_next(), true);
    assert_int_equal(error_of(answer), ERR_TOO_LATE);
    assert_int_equal(answer->status.newer_stamp, ahead);
    assert_int_equal(first_row(false), 0);
    assert_int_equal(clear_ask(NOTHING, 2400, stamp_next(), true)->type, MESSAGE_WIDE_PAGE);
    assert_int_equal(first_row(false), 2400);
}

static void a_delayed_deletion_spares_a_later_puts_greatest_column(void **state)
{
    (void)state;
    assert_int_equal(put(1, greatest("1"), stamp_next()), COLUMBA_OK);
    const uint64_t earlier = stamp_next();
    const uint64_t delayed = stamp_next();
    assert_int_equal(put(2, greatest("2"), stamp_next()), COLUMBA_OK);
    assert_int_equal(put(2, CITY, stamp_next()), COLUMBA_OK);
    clear(0, END, delayed);
    repair(0, earlier);
    background_finish();
    assert_int_equal(first_row(false), 2);
    assert_text(
        stored_cell(PARTITION_WIDE, ROWS, TABLE_WIDE, key_of(2), COLUMN_WIDE_GREATEST).value, "2");
}

static void a_cover_that_arrives_late_spares_the_columns_of_later_puts(void **state)
{
    (void)state;
    struct writer first = writer_with(64);
    wide_column_write(&first, &(struct wide_column){
                                  .kind = WIDE_FIRST, .name = TEXT("owner"), .value = TEXT("ann")});
    assert_int_equal(put(1, greatest("1"), stamp_next()), COLUMBA_OK);
    uint8_t buffer[COVER_ROW_BYTES];
    const struct cover cover = {.stamp = stamp_next(), .begins_generation = true};
    assert_int_equal(put(2, greatest("2"), stamp_next()), COLUMBA_OK);
    assert_int_equal(put(3, writer_done(&first), stamp_next()), COLUMBA_OK);
    assert_int_equal(put(4, writer_done(&first), stamp_next()), COLUMBA_OK);

    struct writer packed = writer_with(COVER_ROW_BYTES);
    packed_row_write(&packed,
                     &(struct packed_row){TABLE_COVER, NOTHING, cover_encode(&cover, buffer)});
    struct message *hint = write_of(PARTITION_WIDE, ROWS, writer_done(&packed));
    hint->write.is_repair = true;
    assert_peer_asked(hint, COLUMBA_OK);
    assert_int_equal(put(4, greatest("4"), stamp_next()), COLUMBA_OK);
    for (unsigned sweeps = 0; sweeps < 2; sweeps++) {
        assert_text(first_value(1), "");
        assert_text(first_value(2), "2");
        assert_text(first_value(3), "ann");
        assert_text(first_value(4), "ann");
        background_finish();
    }
}

static void a_partition_without_room_for_a_cover_deletes_row_by_row(void **state)
{
    (void)state;
    rows_put(0, 401, CITY);
    for (unsigned i = 0; i < 400; i++) {
        clear(i, i + 1, stamp_next());
    }
    assert_true(value_is_stored(0));
    assert_false(value_is_stored(399));
    assert_int_equal(first_row(false), 400);

    const uint64_t earlier = stamp_next();
    const uint64_t stamp = stamp_next();
    clear(0, 500, stamp); /* it includes all others, and so has room */
    assert_int_equal(stored_cover().timestamp, stamp);
    assert_int_equal(put(450, CITY, earlier), ERR_TOO_LATE);
}

static void covers_merge_in_any_order(void **state)
{
    (void)state;
    uint8_t buffers[4][COVER_ROW_BYTES];
    const struct slice rows[] = {
        cover_encode(&(struct cover){TEXT("b"), TEXT("d"), 5, true}, buffers[0]),
        cover_encode(&(struct cover){TEXT("a"), TEXT("e"), 7, false}, buffers[1]),
        cover_encode(&(struct cover){TEXT("b"), TEXT("c"), 4, true}, buffers[2]),
        cover_encode(&(struct cover){TEXT("c"), TEXT("e"), 6, false}, buffers[3])};
    struct slice expected;
    assert_int_equal(row_merge(TABLE_COVER, rows, 2, &solo.arena, &expected), COLUMBA_OK);
    assert_int_equal(expected.size, rows[0].size + rows[1].size - 1);
    for (unsigned first = 0; first < 4; first++) {
        struct slice pair[] = {rows[first], NOTHING};
        for (unsigned i = 0; i < 4; i++) {
            pair[1] = rows[(first + 3 * i) % 4];
            assert_int_equal(row_merge(TABLE_COVER, pair, 2, &solo.arena, &pair[0]), COLUMBA_OK);
        }
        assert_bytes_equal(pair[0], expected);
    }
    struct slice covered[3] = {};
    for (size_t i = 0; i < 3; i++) {
        assert_int_equal(covers_apply(expected, slice_of(&"cde"[i], 1), &solo.arena, &covered[i]),
                         COLUMBA_OK);
    }
    assert_true(truncation_latest(covered[0]) == 7 && truncation_generation(covered[0]) == 5);
    assert_true(truncation_latest(covered[1]) == 7 && truncation_generation(covered[1]) == 0);
    assert_int_equal(covered[2].size, 0);
}

/* ---- sweeps ---- */

static void a_sweep_outlasts_a_restart(void **state)
{
    (void)state;
    rows_put(0, 1500, CITY);
    clear(0, END, stamp_next());
    solo_start();
    assert_true(value_is_stored(1499));
    cover_sweep_start(solo.core);
    background_finish();
    assert_false(value_is_stored(1499));
}

static void trimming_a_queue_does_not_read_its_old_tombstones_again(void **state)
{
    (void)state;
    node_settle();
    rows_put(0, 3011, CITY);
    clear(0, 3000, stamp_next());
    background_finish();
    const unsigned before = solo.rows_read;
    clear(0, 3010, stamp_next());
    background_finish();
    assert_false(value_is_stored(3009));
    assert_in_range(solo.rows_read - before, 10, 100);
}

static void a_cover_is_swept_again_before_it_is_purged(void **state)
{
    (void)state;
    const uint64_t earlier = stamp_next();
    clear(0, 10, stamp_next());
    const uint64_t purged_ms = solo.unix_ms;
    background_finish();
    repair(5, earlier);
    const uint64_t younger = stamp_next();
    clear(20, 30, younger);
    const struct message_collect collect = {
        .conversation = ROWS, .ids = slice_of("", 1), .unix_ms = purged_ms, .table = TABLE_COVER};
    assert_peer_asked(MESSAGE(COLLECT, .collect = collect), COLUMBA_OK);
    background_finish();
    assert_int_equal(stored_cover().timestamp, younger);
    assert_int_equal(first_row(false), NONE);
}

/* ---- dead rows ---- */

static void a_scan_jumps_over_deleted_and_expired_rows(void **state)
{
    (void)state;
    rows_put(0, 6000, CITY);
    rows_put(6000, 1, CITY);
    rows_put(6001, 6000, column_of("city", TEXT("Lima"), 10 * SECOND_MS));
    clear(0, 6000, stamp_next());
    assert_int_equal(first_row(true), 12000);
    solo_wait(11 * SECOND_MS);
    for (unsigned backwards = 0; backwards < 2; backwards++) {
        assert_in_range(reads_for(6000, backwards), 6, 12);
        assert_int_equal(reads_for(6000, backwards), 2);
    }
    assert_int_equal(put(4000, CITY, stamp_next()), COLUMBA_OK);
    repair(9000, stamp_next());
    assert_int_equal(reads_for(4000, false), 2);
    assert_int_equal(reads_for(9000, true), 2);
}

static void the_head_of_a_queue_stays_two_reads_away(void **state)
{
    (void)state;
    rows_put(0, 1300, CITY);
    clear(0, 1000, stamp_next());
    assert_int_equal(first_row(false), 1000);
    for (unsigned head = 1000; head < 1299; head++) {
        assert_asked(MESSAGE(WIDE_WRITE, .wide_write = {ROWS, key_of(head), .stamp = stamp_next(),
                                                        .removal = WIDE_REMOVES_ROW}),
                     COLUMBA_OK);
        assert_int_equal(reads_for(head + 1, false), 2);
    }
}

static void run_tell(unsigned last, uint64_t mark)
{
    (void)solo_post(PEER, MESSAGE(DEAD_RUN, .dead_run = {ROWS, key_of(0), key_of(last),
                                                         solo.unix_ms, .mark = mark}));
}

static void a_run_that_is_told_late_hides_no_put(void **state)
{
    (void)state;
    const unsigned later_puts[] = {0, 2 * ROW_PUTS_MAX};
    rows_put(0, 200, CITY);
    for (unsigned round = 0; round < 3; round++) {
        clear(0, 200, stamp_next());
        const uint64_t mark = dead_rows_mark(solo.core, solo.core->batch.durable);
        assert_int_equal(put(100, CITY, stamp_next()), COLUMBA_OK);
        if (round < 2) {
            rows_put(1000, later_puts[round], CITY);
        } else {
            solo_start();
        }
        run_tell(199, mark);
        assert_int_equal(first_row(false), 100);
    }
}

static void keys_have_neighbours_at_every_length(void **state)
{
    (void)state;
    struct clustering longest = {.size = WIDE_KEY_MAX_BYTES, .bytes = {'a'}};
    memset(longest.bytes + 1, UINT8_MAX, WIDE_KEY_MAX_BYTES - 1);
    const struct clustering pairs[][2] = {{{1, {'a'}}, {2, {'a', 0}}}, {longest, {1, {'b'}}}};
    for (unsigned i = 0; i < 2; i++) {
        const struct clustering up = clustering_next(RUN_OF_ROWS, pairs[i][0], true);
        const struct clustering down = clustering_next(RUN_OF_ROWS, pairs[i][1], false);
        assert_bytes_equal(clustering_slice(&up), clustering_slice(&pairs[i][1]));
        assert_bytes_equal(clustering_slice(&down), clustering_slice(&pairs[i][0]));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_deletion_is_one_write_whatever_its_range_holds),
        TEST(an_earlier_put_stays_deleted_and_a_later_one_shows),
        TEST(a_greatest_column_starts_again),
        TEST(a_conditional_put_sees_the_cover_and_outlasts_it),
        TEST(a_later_row_anywhere_in_the_range_is_reported),
        TEST(a_delayed_deletion_spares_a_later_puts_greatest_column),
        TEST(a_cover_that_arrives_late_spares_the_columns_of_later_puts),
        TEST(a_partition_without_room_for_a_cover_deletes_row_by_row),
        TEST(covers_merge_in_any_order),
        TEST(a_sweep_outlasts_a_restart),
        TEST(trimming_a_queue_does_not_read_its_old_tombstones_again),
        TEST(a_cover_is_swept_again_before_it_is_purged),
        TEST(a_scan_jumps_over_deleted_and_expired_rows),
        TEST(the_head_of_a_queue_stays_two_reads_away),
        TEST(a_run_that_is_told_late_hides_no_put),
        TEST(keys_have_neighbours_at_every_length),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
