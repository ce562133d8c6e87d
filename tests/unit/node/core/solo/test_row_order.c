/* Writes of rows that lose to a stored timestamp, and conditional writes that come late or twice.
 */
#include "solo.h"

#include "node/core/coordinator/register_state.h"
#include "proto/tables/wide_batch.h"
#include "proto/wide.h"
#include "ring/consistency.h"

#define ROWS id_of_name(ID_WIDE, TEXT("rows"))

enum shape { PUT, UNSET, REPLACE, DELETE, PUT_OTHER, BATCH_PUT, BATCH_DELETE, RANGE, SHAPES };

static struct slice unset_of(const char *name)
{
    const struct wide_column column = {.kind = WIDE_LAST, .is_removed = true, .name = TEXT(name)};
    struct writer writer = writer_with(wide_column_size(&column));
    wide_column_write(&writer, &column);
    return writer_done(&writer);
}

/* Of the row "key", behind another row. */
static struct slice batch_of(uint8_t removal, struct slice columns)
{
    struct writer writer = writer_with(KIB);
    wide_batch_write(&writer, &(struct wide_batch_row){TEXT("a"), .removal = WIDE_REMOVES_ROW});
    wide_batch_write(&writer, &(struct wide_batch_row){TEXT("key"), removal, columns});
    return writer_done(&writer);
}

static struct message *write_make(enum shape shape, const char *value, uint64_t stamp)
{
    const struct slice columns = column_of("plan", TEXT(value), 0);
    struct message_wide_write write = {ROWS, TEXT("key"), .stamp = stamp, .reports_loss = true};
    switch (shape) {
    case UNSET:
        write.columns = unset_of("plan");
        break;
    case PUT_OTHER:
        write.columns = column_of("city", TEXT(value), 0);
        break;
    case BATCH_PUT:
        write.key = NOTHING;
        write.rows = batch_of(WIDE_REMOVES_NOTHING, columns);
        break;
    case BATCH_DELETE:
        write.key = NOTHING;
        write.rows = batch_of(WIDE_REMOVES_ROW, NOTHING);
        break;
    case RANGE:
        return message_kept(
            MESSAGE(WIDE_CLEAR, .wide_clear = {ROWS, .stamp = stamp, .reports_loss = true}));
    default:
        write.columns = shape == DELETE ? NOTHING : columns;
        write.removal = shape == PUT ? WIDE_REMOVES_NOTHING : WIDE_REMOVES_ROW;
    }
    return message_kept(MESSAGE(WIDE_WRITE, .wide_write = write));
}

/* The names and values of the row's columns, without their timestamps. */
static struct slice row_shown(void)
{
    const struct message *page = ask(MESSAGE(WIDE_READ, .wide_read = {ROWS, .from = TEXT("key")}));
    struct writer writer = writer_with(KIB);
    struct reader reader =
        reader_of(page->wide_page.row_count > 0 ? page->wide_page.rows->columns : NOTHING);
    struct wide_column column;
    while (wide_column_next(&reader, &column)) {
        writer_bytes(&writer, column.name);
        writer_bytes(&writer, column.value);
    }
    return writer_done(&writer);
}

/* The row has a column, and then gets a write from a clock that is 3 s fast. */
static uint64_t row_prepare(enum shape first)
{
    solo_wait(10 * SECOND_MS);
    assert_asked(write_make(REPLACE, "old", hlc_of_unix_ms(solo.unix_ms - 1)), COLUMBA_OK);
    const uint64_t fast = hlc_of_unix_ms(solo.unix_ms + 3 * SECOND_MS);
    assert_asked(write_make(first, "fast", fast), COLUMBA_OK);
    return fast;
}

static void a_write_is_too_late_exactly_if_a_later_timestamp_would_show_another_row(void **state)
{
    (void)state;
    unsigned losses = 0;
    for (unsigned pair = 0; pair < SHAPES * SHAPES; pair++) {
        const enum shape second = pair % SHAPES;
        uint64_t fast = row_prepare(pair / SHAPES);
        assert_asked(write_make(second, "new", fast + 2), COLUMBA_OK);
        const struct slice wanted = row_shown();

        fast = row_prepare(pair / SHAPES);
        const struct message *answer = ask(write_make(second, "new", hlc_of_unix_ms(solo.unix_ms)));
        const bool has_lost = !slice_equal(row_shown(), wanted);
        assert_int_equal(error_of(answer), has_lost ? ERR_TOO_LATE : COLUMBA_OK);
        if (has_lost) {
            losses++;
            assert_in_range(answer->status.newer_stamp, fast - 1, fast);
            assert_true(answer->status.moved_to_ms > hlc_unix_ms(fast));
            const uint64_t next = hlc_of_unix_ms(answer->status.moved_to_ms);
            assert_asked(write_make(second, "new", next), COLUMBA_OK);
            assert_bytes_equal(row_shown(), wanted);
        }
    }
    assert_true(losses > SHAPES * SHAPES / 2);
}

static void a_retry_does_not_lose_to_itself(void **state)
{
    (void)state;
    for (enum shape shape = PUT; shape < SHAPES; shape++) {
        const uint64_t fast = row_prepare(shape);
        assert_asked(write_make(shape, "fast", fast), COLUMBA_OK);
    }
}

static void a_write_that_does_not_ask_merges_in_silence(void **state)
{
    (void)state;
    row_prepare(PUT);
    struct message *write = write_make(PUT, "new", hlc_of_unix_ms(solo.unix_ms));
    write->wide_write.reports_loss = false;
    assert_asked(write, COLUMBA_OK);
    assert_text(row_shown(), "planfast");
}

static void a_write_that_no_timestamp_could_save_is_told_so(void **state)
{
    (void)state;
    row_prepare(PUT);
    solo.unix_ms -= DAY_MS;
    assert_asked(write_make(PUT, "new", hlc_of_unix_ms(solo.unix_ms)), ERR_CLOCK_AHEAD);
}

/* ---- deletions ---- */

static struct slice ruled_of(enum wide_kind kind, const char *value)
{
    const struct wide_column column = {
        .kind = (uint8_t)kind, .name = TEXT("n"), .value = TEXT(value)};
    struct writer writer = writer_with(wide_column_size(&column));
    wide_column_write(&writer, &column);
    return writer_done(&writer);
}

static struct message *ruled_put(enum wide_kind kind, const char *value, uint64_t stamp)
{
    struct message *put = write_make(PUT, "", stamp);
    put->wide_write.columns = ruled_of(kind, value);
    return put;
}

static uint64_t stamp_next(void)
{
    solo_wait(10);
    return hlc_of_unix_ms(solo.unix_ms);
}

static struct message *deletion_if_present(void)
{
    return message_kept(
        MESSAGE(WIDE_CHANGE, .wide_change = {ROWS, TEXT("key"), .removal = WIDE_REMOVES_ROW,
                                             .presence = WIDE_IS_PRESENT}));
}

static const enum shape deletions[] = {DELETE, BATCH_DELETE, RANGE};

static void a_deletion_removes_first_and_greatest_columns_and_they_start_again(void **state)
{
    (void)state;
    for (size_t i = 0; i <= COUNT_OF(deletions); i++) {
        for (enum wide_kind kind = WIDE_FIRST; kind <= WIDE_GREATEST; kind++) {
            const struct message *put = ruled_put(kind, "9", stamp_next());
            assert_asked(put, COLUMBA_OK);
            const uint64_t stamp = stamp_next();
            const struct message *deletion = i < COUNT_OF(deletions)
                                                 ? write_make(deletions[i], "", stamp)
                                                 : deletion_if_present();
            assert_asked(deletion, COLUMBA_OK);
            assert_text(row_shown(), "");
            assert_asked(put, ERR_TOO_LATE);
            assert_text(row_shown(), "");
            assert_asked(ruled_put(kind, "1", stamp_next()), COLUMBA_OK);
            if (i < COUNT_OF(deletions)) {
                (void)ask(deletion);
            }
            assert_text(row_shown(), "n1");
            assert_asked(write_make(DELETE, "", stamp_next()), COLUMBA_OK);
        }
    }
}

static void a_deletion_stops_a_first_or_greatest_column_that_is_on_its_way(void **state)
{
    (void)state;
    const struct message *put = ruled_put(WIDE_GREATEST, "9", stamp_next());
    const uint64_t deleted = stamp_next();
    assert_asked(write_make(DELETE, "", deleted), COLUMBA_OK);
    assert_int_equal(ask(put)->status.newer_stamp, deleted);
    assert_text(row_shown(), "");
}

static void a_delayed_deletion_keeps_the_columns_of_a_later_put(void **state)
{
    (void)state;
    for (size_t i = 0; i < COUNT_OF(deletions); i++) {
        const struct message *deletion = write_make(deletions[i], "", stamp_next());
        const uint64_t put = stamp_next();
        assert_asked(ruled_put(WIDE_FIRST, "1", put), COLUMBA_OK);
        const struct message *answer = ask(deletion);
        assert_int_equal(error_of(answer), ERR_TOO_LATE);
        assert_int_equal(answer->status.newer_stamp, put);
        assert_text(row_shown(), "n1");
        assert_asked(write_make(deletions[i], "", stamp_next()), COLUMBA_OK);
        assert_text(row_shown(), "");
    }
}

static void a_batch_deletes_one_row_and_puts_into_another_that_was_deleted(void **state)
{
    (void)state;
    assert_asked(write_make(DELETE, "", stamp_next()), COLUMBA_OK);
    struct message *batch = write_make(BATCH_PUT, "", stamp_next());
    batch->wide_write.rows = batch_of(WIDE_REMOVES_NOTHING, ruled_of(WIDE_FIRST, "1"));
    assert_asked(batch, COLUMBA_OK);
    assert_text(row_shown(), "n1");
}

static void a_put_to_a_permanently_deleted_row_fails_and_a_deletion_succeeds(void **state)
{
    (void)state;
    struct message *end = write_make(DELETE, "", stamp_next());
    end->wide_write.removal = WIDE_REMOVES_FOR_GOOD;
    assert_asked(end, COLUMBA_OK);
    for (enum shape shape = PUT; shape < SHAPES; shape++) {
        const bool is_put =
            shape == PUT || shape == REPLACE || shape == PUT_OTHER || shape == BATCH_PUT;
        const struct message *answer = ask(write_make(shape, "new", stamp_next()));
        assert_int_equal(error_of(answer), is_put ? ERR_NOT_FOUND : COLUMBA_OK);
        assert_false(is_put && answer->status.outcome_unknown);
    }
    assert_asked(ruled_put(WIDE_GREATEST, "1", stamp_next()), ERR_NOT_FOUND);
    assert_asked(end, COLUMBA_OK);
}

/* ---- conditional writes ---- */

static struct message *change_make(uint64_t operation, uint32_t presence, const char *value)
{
    solo_wait(10);
    return message_kept(
        MESSAGE(WIDE_CHANGE, .wide_change = {ROWS, TEXT("key"), column_of("plan", TEXT(value), 0),
                                             .presence = presence, .operation = operation << 32,
                                             .called = hlc_of_unix_ms(solo.unix_ms)}));
}

static bool is_applied(const struct message *change)
{
    const struct message *answer = ask(change);
    assert_int_equal(error_of(answer), COLUMBA_OK);
    return answer->wide_page.was_changed;
}

static void late_change_check(struct message *late)
{
    const struct message *answer = ask(late);
    assert_int_equal(error_of(answer), ERR_TOO_LATE);
    assert_int_equal(row_shown().size, 0);
    late->wide_change.called = hlc_of_unix_ms(answer->status.moved_to_ms);
    assert_true(is_applied(late));
}

static void a_failed_condition_stops_an_earlier_call(void **state)
{
    (void)state;
    struct message *late = change_make(1, WIDE_IS_ABSENT, "late");
    assert_false(is_applied(change_make(2, WIDE_IS_PRESENT, "never")));
    late_change_check(late);
}

static void a_serial_read_stops_an_earlier_call(void **state)
{
    (void)state;
    struct message *late = change_make(1, WIDE_IS_ABSENT, "late");
    solo_wait(10);
    assert_asked(MESSAGE(WIDE_READ, .wide_read = {ROWS, TEXT("key"), slice_of("key", 4),
                                                  .consistency = CONSISTENCY_SERIAL}),
                 COLUMBA_OK);
    late_change_check(late);
}

static void a_repeated_call_learns_that_it_was_applied_and_changes_nothing(void **state)
{
    (void)state;
    struct message *first = change_make(1, WIDE_IS_ABSENT, "first");
    struct message *rival = change_make(2, WIDE_IS_ABSENT, "first");
    assert_true(is_applied(first));
    assert_true(is_applied(change_make(3, WIDE_IS_PRESENT, "next")));
    first->wide_change.is_repeat = rival->wide_change.is_repeat = true;
    assert_true(is_applied(first));
    assert_false(is_applied(rival));
    assert_text(row_shown(), "plannext");
}

static void a_repeat_that_the_register_may_have_forgotten_is_not_called_failed(void **state)
{
    (void)state;
    struct message *first = change_make(1000, WIDE_IS_ABSENT, "first");
    assert_true(is_applied(first));
    for (uint64_t i = 1; i <= REGISTER_OPERATIONS_MAX; i++) {
        assert_true(is_applied(change_make(1000 + i, WIDE_IS_PRESENT, "next")));
    }
    first->wide_change.is_repeat = true;
    assert_asked(first, ERR_OUTCOME_UNKNOWN);
    /* Nothing was written since this call was made, so it cannot have been applied. */
    struct message *lost = change_make(999, WIDE_IS_PRESENT, "last");
    lost->wide_change.is_repeat = true;
    assert_true(is_applied(lost));
}

static void a_late_call_does_not_act_on_a_deleted_row_that_was_put_again_since(void **state)
{
    (void)state;
    assert_asked(write_make(DELETE, "", stamp_next()), COLUMBA_OK);
    const struct message *late = change_make(1, WIDE_IS_PRESENT, "late");
    assert_asked(write_make(PUT_OTHER, "new", stamp_next()), COLUMBA_OK);
    assert_asked(late, ERR_TOO_LATE);
}

static struct slice names_returned(const struct message *change)
{
    const struct message *page = ask(change);
    struct writer writer = writer_with(KIB);
    struct reader reader =
        reader_of(page->wide_page.row_count > 0 ? page->wide_page.rows->columns : NOTHING);
    struct wide_column column;
    while (wide_column_next(&reader, &column)) {
        writer_bytes(&writer, column.name);
    }
    return writer_done(&writer);
}

static void a_conditional_write_returns_only_the_columns_that_it_names(void **state)
{
    (void)state;
    static const char *const names[] = {"a", "b", "c", "d", "plan", "z"};
    for (size_t i = 0; i < COUNT_OF(names); i++) {
        struct message *put = write_make(PUT, "", stamp_next());
        put->wide_write.columns = column_of(names[i], TEXT("1"), 0);
        assert_asked(put, COLUMBA_OK);
    }
    assert_asked(ruled_put(WIDE_ELEMENT, "x", stamp_next()), COLUMBA_OK);
    assert_asked(ruled_put(WIDE_ELEMENT, "y", stamp_next()), COLUMBA_OK);
    struct message *applied = change_make(1, WIDE_IS_EITHER, "next");
    applied->wide_change.has = column_of("b", TEXT("1"), 0);
    applied->wide_change.shows_named = true;
    assert_text(names_returned(applied), "bplan");
    struct message *failed = change_make(2, WIDE_IS_EITHER, "never");
    failed->wide_change.has = column_of("d", TEXT("1"), 0);
    failed->wide_change.lacks = ruled_of(WIDE_ELEMENT, "y");
    failed->wide_change.shows_named = true;
    assert_text(names_returned(failed), "dplannn");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_write_is_too_late_exactly_if_a_later_timestamp_would_show_another_row),
        TEST(a_retry_does_not_lose_to_itself),
        TEST(a_write_that_does_not_ask_merges_in_silence),
        TEST(a_write_that_no_timestamp_could_save_is_told_so),
        TEST(a_deletion_removes_first_and_greatest_columns_and_they_start_again),
        TEST(a_deletion_stops_a_first_or_greatest_column_that_is_on_its_way),
        TEST(a_delayed_deletion_keeps_the_columns_of_a_later_put),
        TEST(a_batch_deletes_one_row_and_puts_into_another_that_was_deleted),
        TEST(a_put_to_a_permanently_deleted_row_fails_and_a_deletion_succeeds),
        TEST(a_conditional_write_returns_only_the_columns_that_it_names),
        TEST(a_late_call_does_not_act_on_a_deleted_row_that_was_put_again_since),
        TEST(a_failed_condition_stops_an_earlier_call),
        TEST(a_serial_read_stops_an_earlier_call),
        TEST(a_repeated_call_learns_that_it_was_applied_and_changes_nothing),
        TEST(a_repeat_that_the_register_may_have_forgotten_is_not_called_failed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
