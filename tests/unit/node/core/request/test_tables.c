/* Batches, names of partitions, and walks that list, count and clear tables, on one node. */
#include "tests/unit/node/core/solo/solo.h"

#include <stdio.h>

#include "base/cluster_format.h"
#include "node/core/machine/background.h"
#include "node/core/state.h"
#include "node/store/row/truncation.h"
#include "proto/device_keys.h"
#include "proto/report.h"
#include "proto/tables/table_name.h"
#include "proto/wide.h"
#include "proto/tables/wide_batch.h"
#include "tests/sim/model/found.h"

#define NAME(text) slice_of(text, sizeof(text) - 1)
#define ANN NAME("orders\0ann")
#define BEN NAME("orders\0ben")
#define OTHER NAME("orders2\0ann")
#define ORDERS TEXT("\6orders")
#define CITY column_of("city", TEXT("Lima"), 0)
#define WRITE(partition_name, ...)                                                                 \
    MESSAGE(WIDE_WRITE,                                                                            \
            .wide_write = {id_of(partition_name), .name = (partition_name), __VA_ARGS__})

struct totals {
    unsigned steps;
    unsigned entries;
    uint64_t rows;
};

static struct id id_of(struct slice name)
{
    return sharing_id(ID_WIDE, name);
}

static uint64_t stamp_next(void)
{
    solo_wait(2);
    const uint64_t stamp = hlc_of_unix_ms(solo.unix_ms);
    solo_wait(2);
    return stamp;
}

static struct slice ruled(enum wide_kind kind, const char *value)
{
    struct writer writer = writer_with(64);
    wide_column_write(&writer, &(struct wide_column){
                                   .kind = (uint8_t)kind, .name = TEXT("n"), .value = TEXT(value)});
    return writer_done(&writer);
}

static struct slice batch_of(const struct wide_batch_row *rows, size_t count)
{
    struct writer writer = writer_with(2 * WIDE_BATCH_MAX_BYTES);
    for (size_t i = 0; i < count; i++) {
        wide_batch_write(&writer, &rows[i]);
    }
    return writer_done(&writer);
}

static struct slice numbered(unsigned first, unsigned count)
{
    struct writer writer = writer_with((size_t)count * 64);
    for (unsigned i = first; i < first + count; i++) {
        uint8_t key[sizeof(i)];
        bytes_put_u32_be(key, i);
        wide_batch_write(&writer, &(struct wide_batch_row){slice_of(key, sizeof(key)), 0, CITY});
    }
    return writer_done(&writer);
}

/* "key=value " for each row's first column. */
static const char *shown(struct slice name)
{
    static char text[256];
    const struct message *answer = ask(MESSAGE(WIDE_READ, .wide_read = {.partition = id_of(name)}));
    assert_int_equal(answer->type, MESSAGE_WIDE_PAGE);
    struct writer writer = writer_of((uint8_t *)text, sizeof(text));
    for (uint32_t i = 0; i < answer->wide_page.row_count; i++) {
        struct reader columns = reader_of(answer->wide_page.rows[i].columns);
        struct wide_column column;
        assert_true(wide_column_next(&columns, &column));
        writer_bytes(&writer, answer->wide_page.rows[i].key);
        writer_u8(&writer, '=');
        writer_bytes(&writer, column.value);
        writer_u8(&writer, ' ');
    }
    writer_u8(&writer, 0);
    assert_false(writer.failed);
    return text;
}

/* The peer has a sliver of the ring, and no rows. */
static const struct message *peer_lists_nothing(const struct said *asked)
{
    return asked->message.type == MESSAGE_KEYS_READ ? message_kept(MESSAGE(KEYS, .keys = {0}))
                                                    : NULL;
}

static struct totals walk(struct message *request)
{
    solo.peers = peer_lists_nothing;
    struct totals totals = {0};
    for (bool more = true; more; totals.steps++) {
        const struct message *answer = ask(request);
        assert_int_equal(answer->type, MESSAGE_PARTITIONS);
        assert_in_range(totals.steps, 0, 100);
        struct reader reader = reader_of(answer->partitions.packed);
        struct partition_entry entry;
        while (partition_entry_next(&reader, &entry)) {
            totals.entries++;
            totals.rows += entry.rows;
        }
        const bool clears = request->type == MESSAGE_TABLE_CLEAR;
        *(clears ? &request->table_clear.position : &request->partitions_read.position) =
            answer->partitions.position;
        *(clears ? &request->table_clear.after : &request->partitions_read.after) =
            answer->partitions.after;
        more = answer->partitions.more;
    }
    return totals;
}

static struct totals count(uint32_t selection, struct slice tables, uint32_t limit)
{
    return walk(MESSAGE(PARTITIONS_READ,
                        .partitions_read = {selection, tables, .limit = limit, .counts = true}));
}

static struct totals clear(uint64_t stamp, bool drops)
{
    return walk(
        MESSAGE(TABLE_CLEAR, .table_clear = {TEXT("orders"), .stamp = stamp, .drops = drops}));
}

static bool is_named(struct slice name)
{
    return stored_cell(PARTITION_WIDE, id_of(name), TABLE_PARTITION, NOTHING, COLUMN_PARTITION_NAME)
               .column != 0;
}

/* ---- batches ---- */

static void a_batch_puts_and_deletes_in_one_commit(void **state)
{
    (void)state;
    assert_asked(WRITE(ANN, .key = TEXT("b"), .columns = CITY, .stamp = stamp_next()), COLUMBA_OK);
    const struct wide_batch_row rows[] = {
        {TEXT("a"), 0, CITY}, {TEXT("b"), WIDE_REMOVES_ROW, NOTHING}, {TEXT("c"), 0, CITY}};
    const uint64_t stamp = stamp_next();
    const unsigned commits = solo.commits;
    assert_asked(WRITE(ANN, .rows = batch_of(rows, 3), .stamp = stamp), COLUMBA_OK);
    assert_int_equal(solo.commits, commits + 1);
    assert_string_equal(shown(ANN), "a=Lima c=Lima ");
}

static void one_full_row_rejects_the_whole_batch(void **state)
{
    (void)state;
    const struct slice large = letters(WIDE_VALUE_MAX_BYTES);
    assert_asked(WRITE(BEN, .key = TEXT("b"), .columns = CITY), COLUMBA_OK);
    assert_asked(WRITE(BEN, .key = TEXT("b"), .columns = column_of("x", large, 0)), COLUMBA_OK);
    const struct wide_batch_row rows[] = {{TEXT("a"), 0, CITY},
                                          {TEXT("b"), 0, column_of("y", large, 0)}};
    assert_asked(WRITE(BEN, .rows = batch_of(rows, 2)), ERR_TOO_LARGE);
    assert_string_equal(shown(BEN), "b=Lima ");
    assert_asked(WRITE(BEN, .key = TEXT("a"), .columns = CITY), COLUMBA_OK); /* it is unlocked */
}

static void a_batch_and_a_put_do_not_overfill_a_row_together(void **state)
{
    (void)state;
    const struct slice large = letters(WIDE_VALUE_MAX_BYTES);
    const struct wide_batch_row rows[] = {{TEXT("a"), 0, CITY},
                                          {TEXT("b"), 0, column_of("y", large, 0)}};
    solo.holds_commits = true;
    const uint64_t batch = solo_post(NODE_NONE, WRITE(ANN, .rows = batch_of(rows, 2)));
    solo_play();
    const uint64_t put =
        solo_post(NODE_NONE, WRITE(ANN, .key = TEXT("b"), .columns = column_of("x", large, 0)));
    solo_play();
    solo.holds_commits = false;
    solo_play();
    assert_int_equal(error_of(solo_answer(batch)), COLUMBA_OK);
    assert_int_equal(error_of(solo_answer(put)), ERR_TOO_LARGE);
}

static void bad_requests_are_rejected(void **state)
{
    (void)state;
    const struct wide_batch_row twice[] = {{TEXT("a"), 0, CITY}, {TEXT("a"), 0, CITY}};
    const uint64_t stamp = stamp_next();
    const struct message *const requests[] = {
        WRITE(ANN, .rows = batch_of(twice, 2)),
        WRITE(ANN, .rows = numbered(0, WIDE_BATCH_ROWS_MAX + 1)),
        WRITE(ANN, .rows = TEXT("\7a")),
        WRITE(ANN, .rows = numbered(0, 1), .key = TEXT("a")),
        WRITE(NAME("mls files\0ann"), .only_names = true),
        MESSAGE(WIDE_WRITE, .wide_write = {id_of(ANN), .name = BEN, .only_names = true}),
        MESSAGE(TABLE_CLEAR, .table_clear = {TEXT("mls files"), .stamp = stamp}),
        MESSAGE(TABLE_CLEAR, .table_clear = {TEXT(REPORT_TABLE), .stamp = stamp}),
        MESSAGE(TABLE_CLEAR, .table_clear = {NOTHING, .stamp = stamp}),
        MESSAGE(TABLE_CLEAR, .table_clear = {.table = TEXT("orders")}),
        MESSAGE(TABLE_CLEAR, .table_clear = {TEXT("orders"), TEXT("x"), .stamp = stamp}),
        MESSAGE(PARTITIONS_READ, .partitions_read = {.selection = 0}),
    };
    for (size_t i = 0; i < COUNT_OF(requests); i++) {
        assert_asked(requests[i], ERR_INVALID);
    }
}

/* ---- names ---- */

static void a_name_costs_a_put_no_read_and_no_commit(void **state)
{
    (void)state;
    const unsigned reads = solo.reads;
    const unsigned commits = solo.commits;
    assert_asked(WRITE(ANN, .key = TEXT("a"), .columns = CITY), COLUMBA_OK);
    assert_int_equal(solo.reads, reads + 2); /* the covers and the row */
    assert_int_equal(solo.commits, commits + 1);
    assert_true(is_named(ANN));
    assert_asked(MESSAGE(WIDE_WRITE, .wide_write = {id_of(BEN), TEXT("a"), CITY, .name = OTHER}),
                 COLUMBA_OK);
    assert_false(is_named(BEN));
}

static void unnamed_partitions_are_found_page_by_page_but_not_columbas_own(void **state)
{
    (void)state;
    for (uint8_t i = 0; i < 9; i++) {
        const struct id partition = id_of(slice_of(&i, 1));
        assert_asked(MESSAGE(WIDE_WRITE, .wide_write = {partition, .rows = numbered(0, 40)}),
                     COLUMBA_OK);
    }
    assert_asked(WRITE(ANN, .rows = numbered(0, 40)), COLUMBA_OK);
    assert_asked(WRITE(NAME("mls files\0ann"), .key = TEXT("a"), .columns = CITY), COLUMBA_OK);
    assert_asked(
        MESSAGE(WIDE_WRITE, .wide_write = {report_partition(0), .key = TEXT("a"), .columns = CITY}),
        COLUMBA_OK);
    assert_asked(MESSAGE(USER_SUSPEND, .user_suspend = {TEXT("cy"), .is_suspended = true}),
                 COLUMBA_OK);
    const struct totals unnamed = count(PARTITIONS_UNNAMED, NOTHING, 2);
    assert_int_equal(unnamed.entries, 9);
    assert_int_equal(unnamed.rows, 9 * 40);
    assert_int_equal(count(PARTITIONS_OF_OTHER_TABLES, NOTHING, 0).entries, 1);
    assert_int_equal(count(PARTITIONS_OF_OTHER_TABLES, ORDERS, 0).entries, 0);
}

static uint32_t garbage_count(struct slice begin)
{
    const struct key_bytes end = tokens_end_key(UINT64_MAX);
    const struct scan_result found =
        found_create(solo.engine, &(struct read_query){.space = SPACE_ROWS,
                                                       .begin = begin,
                                                       .end = key_slice(&end),
                                                       .finds_garbage = true,
                                                       .limit_rows = 100,
                                                       .garbage.recorded_ms = solo.unix_ms});
    const uint32_t rows = found.row_count;
    found_destroy(&found);
    return rows;
}

static void a_name_is_purged_only_after_its_rows(void **state)
{
    (void)state;
    const struct id ann = id_of(ANN);
    const struct key_bytes start = tokens_begin_key(0);
    const struct key_bytes name =
        row_key_encode(&(struct row_key){.token = token_of_partition(PARTITION_WIDE, &ann),
                                         .partition = ann,
                                         .table = TABLE_PARTITION});
    assert_asked(WRITE(ANN, .key = TEXT("a"), .columns = ruled(WIDE_FIRST, "1")), COLUMBA_OK);
    assert_int_equal(garbage_count(key_slice(&start)), 0);
    assert_int_equal(garbage_count(key_slice(&name)), 0);
    clear(stamp_next(), true);
    struct message_collect collect = {
        .conversation = ann, .table = TABLE_WIDE, .ids = TEXT("\1a"), .unix_ms = solo.unix_ms};
    assert_peer_asked(MESSAGE(COLLECT, .collect = collect), COLUMBA_OK);
    assert_int_equal(garbage_count(key_slice(&start)), 1);
    collect.table = TABLE_PARTITION;
    collect.ids = slice_of("", 1);
    assert_peer_asked(MESSAGE(COLLECT, .collect = collect), COLUMBA_OK);
    assert_false(is_named(ANN));
}

/* ---- clearing ---- */

static void a_large_partition_is_counted_and_cleared_in_steps(void **state)
{
    (void)state;
    for (unsigned first = 0; first < 5000; first += WIDE_BATCH_ROWS_MAX) {
        assert_asked(WRITE(ANN, .rows = numbered(first, WIDE_BATCH_ROWS_MAX)), COLUMBA_OK);
    }
    assert_asked(WRITE(BEN, .key = TEXT("a"), .columns = CITY), COLUMBA_OK);
    assert_asked(WRITE(OTHER, .key = TEXT("a"), .columns = CITY), COLUMBA_OK);
    assert_int_equal(count(PARTITIONS_OF_TABLE, ORDERS, 0).rows, 5001);
    const struct totals cleared = clear(stamp_next(), false);
    assert_int_equal(cleared.rows, 5001);
    assert_true(cleared.steps > 1);
    const struct totals truncated = count(PARTITIONS_OF_TABLE, ORDERS, 0);
    assert_true(truncated.rows == 0 && truncated.entries > 0);
    clear(stamp_next(), true);
    assert_int_equal(count(PARTITIONS_OF_TABLE, ORDERS, 0).entries, 0);
    assert_string_equal(shown(OTHER), "a=Lima ");
}

static void first_and_greatest_columns_start_again(void **state)
{
    (void)state;
    const struct wide_batch_row old[] = {{TEXT("f"), 0, ruled(WIDE_FIRST, "9")},
                                         {TEXT("g"), 0, ruled(WIDE_GREATEST, "9")},
                                         {TEXT("h"), 0, ruled(WIDE_GREATEST, "9")},
                                         {TEXT("i"), 0, ruled(WIDE_FIRST, "9")}};
    const struct wide_batch_row new[] = {{TEXT("f"), 0, ruled(WIDE_FIRST, "1")},
                                         {TEXT("g"), 0, ruled(WIDE_GREATEST, "2")}};
    const struct message *put = WRITE(ANN, .rows = batch_of(old, 4), .stamp = stamp_next());
    assert_asked(put, COLUMBA_OK);
    const uint64_t stamp = stamp_next();
    clear(stamp, true);
    assert_asked(put, COLUMBA_OK);
    assert_string_equal(shown(ANN), "");
    assert_asked(WRITE(ANN, .rows = batch_of(new, 2)), COLUMBA_OK);
    assert_asked(WRITE(ANN, .key = TEXT("h"), .columns = ruled(WIDE_GREATEST, "3")), COLUMBA_OK);
    assert_asked(MESSAGE(WIDE_CHANGE, .wide_change = {id_of(ANN), TEXT("i"), ruled(WIDE_FIRST, "4"),
                                                      .presence = WIDE_IS_ABSENT}),
                 COLUMBA_OK);
    assert_asked(put, COLUMBA_OK);
    assert_string_equal(shown(ANN), "f=1 g=2 h=3 i=4 ");
}

static void a_put_that_one_truncation_has_dropped_does_not_return_after_the_next(void **state)
{
    (void)state;
    assert_asked(WRITE(ANN, .key = TEXT("a"), .columns = CITY, .stamp = stamp_next()), COLUMBA_OK);
    const uint64_t overtaken = stamp_next();
    const struct wide_batch_row rows[] = {{TEXT("f"), 0, ruled(WIDE_FIRST, "1")},
                                          {TEXT("g"), 0, ruled(WIDE_GREATEST, "2")}};
    const struct message *put = WRITE(ANN, .rows = batch_of(rows, 2), .stamp = stamp_next());
    assert_asked(put, COLUMBA_OK);
    assert_asked(WRITE(ANN, .key = TEXT("g"), .columns = CITY, .stamp = stamp_next()), COLUMBA_OK);
    clear(overtaken, false);
    assert_string_equal(shown(ANN), "g=Lima ");
    clear(stamp_next(), false);
    assert_asked(put, COLUMBA_OK);
    assert_string_equal(shown(ANN), "");
}

static void truncations_do_not_keep_an_empty_row_from_being_purged(void **state)
{
    (void)state;
    const struct id ann = id_of(ANN);
    assert_asked(WRITE(ANN, .key = TEXT("a"), .columns = ruled(WIDE_FIRST, "1")), COLUMBA_OK);
    clear(stamp_next(), false);
    const struct message_collect collect = {
        .conversation = ann, .table = TABLE_WIDE, .ids = TEXT("\1a"), .unix_ms = solo.unix_ms};
    clear(stamp_next(), false);
    assert_peer_asked(MESSAGE(COLLECT, .collect = collect), COLUMBA_OK);
    assert_int_equal(
        stored_cell(PARTITION_WIDE, ann, TABLE_WIDE, TEXT("a"), COLUMN_WIDE_TRUNCATED).column, 0);
}

static void a_late_copy_of_a_drop_deletes_nothing_new(void **state)
{
    (void)state;
    assert_asked(WRITE(ANN, .key = TEXT("a"), .columns = CITY), COLUMBA_OK);
    const uint64_t stamp = stamp_next();
    clear(stamp, true);
    assert_asked(WRITE(ANN, .key = TEXT("b"), .columns = ruled(WIDE_GREATEST, "1")), COLUMBA_OK);
    assert_asked(WRITE(BEN, .key = TEXT("b"), .columns = ruled(WIDE_GREATEST, "2")), COLUMBA_OK);
    clear(stamp, true);
    assert_string_equal(shown(ANN), "b=1 ");
    assert_string_equal(shown(BEN), "b=2 ");
    assert_int_equal(count(PARTITIONS_OF_TABLE, ORDERS, 0).rows, 2);
}

static struct slice merged(struct slice a, struct slice b)
{
    const struct slice versions[] = {a, b};
    struct slice row;
    assert_int_equal(row_merge(TABLE_WIDE, versions, 2, &solo.arena, &row), COLUMBA_OK);
    return row;
}

static struct slice row_with(uint8_t column, uint64_t stamp, const char *value)
{
    struct writer room = writer_with(64);
    struct row_writer row;
    row_writer_init(&row, room.begin, 64);
    row_writer_cell(&row, &(struct cell){column, TEXT("n"), stamp, 0, TEXT(value)});
    return row_writer_done(&row);
}

static void generations_merge_in_any_order(void **state)
{
    (void)state;
    uint8_t buffers[2][TRUNCATION_ROW_BYTES];
    const struct slice early = truncation_mutation(20, true, buffers[0]);
    const struct slice late = truncation_mutation(40, true, buffers[1]);
    const struct slice rows[] = {
        early,
        late,
        row_with(COLUMN_WIDE_FIRST, 10, "old"),
        row_with(COLUMN_WIDE_GREATEST, 0, "9"),
        truncation_rebase(early, row_with(COLUMN_WIDE_FIRST, 30, "middle"), 30, &solo.arena),
        truncation_rebase(late, row_with(COLUMN_WIDE_FIRST, 50, "new"), 50, &solo.arena),
        truncation_rebase(late, row_with(COLUMN_WIDE_GREATEST, 0, "1"), 50, &solo.arena)};
    const size_t n = COUNT_OF(rows);
    for (size_t i = 0; i < n * n * n; i++) {
        const struct slice a = rows[i % n];
        const struct slice b = rows[i / n % n];
        const struct slice c = rows[i / n / n];
        assert_bytes_equal(merged(merged(a, b), c), merged(a, merged(c, b)));
    }
    assert_bytes_equal(merged(rows[2], rows[5]), rows[5]);
}

static void a_walk_rests_while_clients_are_delayed(void **state)
{
    (void)state;
    assert_asked(WRITE(ANN, .rows = numbered(0, 3)), COLUMBA_OK);
    solo.peers = peer_lists_nothing;
    const struct message *drop =
        MESSAGE(TABLE_CLEAR, .table_clear = {.table = TEXT("orders"), .stamp = stamp_next()});
    for (unsigned i = 0; i < BACKGROUND_HALVINGS_MAX; i++) {
        background_slow_down(solo.core);
        solo_wait(BACKGROUND_WINDOW_MS);
    }
    const uint64_t slowed = solo_post(NODE_NONE, drop);
    solo_wait(5);
    assert_null(solo_answer(slowed));
    solo_wait(100);
    assert_int_equal(solo_answer(slowed)->type, MESSAGE_PARTITIONS);

    solo_wait(BACKGROUND_HALVINGS_MAX * BACKGROUND_RECOVERY_MS);
    const uint64_t prompt = solo_post(NODE_NONE, drop);
    solo_wait(0);
    assert_non_null(solo_answer(prompt));
}

/* ---- the index ---- */

static void partitions_put(unsigned first, unsigned count)
{
    for (unsigned i = first; i < first + count; i++) {
        char name[32];
        const int size = snprintf(name, sizeof(name), "orders2%c%u", 0, i);
        assert_asked(WRITE(slice_of(name, (size_t)size), .key = TEXT("a"), .columns = CITY),
                     COLUMBA_OK);
    }
}

static void watch_complete(void)
{
    for (unsigned i = 0; i < 100 && !solo.core->row_watch.is_complete; i++) {
        (void)shown(ANN);
        solo_wait(10);
    }
    assert_true(solo.core->row_watch.is_complete);
}

static unsigned looked_for_one_row(uint32_t selection, struct slice tables)
{
    const unsigned before = solo.rows_looked;
    assert_int_equal(count(selection, tables, 0).rows, 1);
    return solo.rows_looked - before;
}

static void a_small_table_costs_the_same_among_many_partitions(void **state)
{
    (void)state;
    assert_asked(WRITE(ANN, .key = TEXT("a"), .columns = CITY), COLUMBA_OK);
    partitions_put(0, 10);
    watch_complete();
    const unsigned of_table = looked_for_one_row(PARTITIONS_OF_TABLE, ORDERS);
    const unsigned of_others = looked_for_one_row(PARTITIONS_OF_OTHER_TABLES, TEXT("\7orders2"));
    partitions_put(10, 990);
    assert_int_equal(looked_for_one_row(PARTITIONS_OF_TABLE, ORDERS), of_table);
    assert_int_equal(looked_for_one_row(PARTITIONS_OF_OTHER_TABLES, TEXT("\7orders2")), of_others);
    assert_int_equal(count(PARTITIONS_OF_OTHER_TABLES, NOTHING, 0).rows, 1001);
    assert_int_equal(count(PARTITIONS_OF_TABLE, TEXT("\7orders2\6orders\7orders2"), 0).rows, 1001);
}

static void names_from_before_the_index_are_listed(void **state)
{
    (void)state;
    core_format_set(solo.core, ROW_WATCH_SINCE - 1);
    partitions_put(0, 30);
    assert_int_equal(count(PARTITIONS_OF_OTHER_TABLES, NOTHING, 7).rows, 30);
    core_format_set(solo.core, ROW_WATCH_SINCE);
    watch_complete();
    assert_int_equal(count(PARTITIONS_OF_OTHER_TABLES, NOTHING, 7).rows, 30);
}

static void survey_finish(void)
{
    for (unsigned i = 0; i < 50; i++) {
        solo_wait(10);
    }
}

static unsigned looked_for_unnamed(unsigned entries)
{
    const unsigned before = solo.rows_looked;
    assert_int_equal(count(PARTITIONS_UNNAMED, NOTHING, 0).entries, entries);
    return solo.rows_looked - before;
}

static void unnamed_partitions_are_looked_for_only_where_there_may_be_some(void **state)
{
    (void)state;
    partitions_put(0, 600);
    assert_asked(MESSAGE(USER_SUSPEND, .user_suspend = {TEXT("cy"), .is_suspended = true}),
                 COLUMBA_OK);
    for (unsigned starts = 0; starts < 2; starts++) {
        watch_complete();
        survey_finish();
        assert_int_equal(looked_for_unnamed(0), 0);
        solo_start();
    }
    const struct cell cell = {.column = COLUMN_WIDE_FIRST, .subkey = TEXT("n"), .timestamp = 2};
    struct message *import =
        write_of(PARTITION_WIDE, id_of(BEN), packed_of(TABLE_WIDE, TEXT("a"), cell));
    import->write.is_repair = import->write.is_import = true;
    assert_peer_asked(import, COLUMBA_OK);
    for (unsigned starts = 0; starts < 2; starts++) {
        watch_complete();
        for (unsigned listings = 0; listings < 2; listings++) {
            survey_finish();
            assert_in_range(looked_for_unnamed(1), 600, 2000);
        }
        solo_start();
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_small_table_costs_the_same_among_many_partitions),
        TEST(names_from_before_the_index_are_listed),
        TEST(unnamed_partitions_are_looked_for_only_where_there_may_be_some),
        TEST(a_batch_puts_and_deletes_in_one_commit),
        TEST(one_full_row_rejects_the_whole_batch),
        TEST(a_batch_and_a_put_do_not_overfill_a_row_together),
        TEST(bad_requests_are_rejected),
        TEST(a_name_costs_a_put_no_read_and_no_commit),
        TEST(unnamed_partitions_are_found_page_by_page_but_not_columbas_own),
        TEST(a_name_is_purged_only_after_its_rows),
        TEST(a_large_partition_is_counted_and_cleared_in_steps),
        TEST(first_and_greatest_columns_start_again),
        TEST(a_put_that_one_truncation_has_dropped_does_not_return_after_the_next),
        TEST(truncations_do_not_keep_an_empty_row_from_being_purged),
        TEST(a_late_copy_of_a_drop_deletes_nothing_new),
        TEST(generations_merge_in_any_order),
        TEST(a_walk_rests_while_clients_are_delayed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
