/* An application's own rows: put, read, cleared, and changed on a condition. */
#include "solo.h"

#include <stdio.h>

#include "node/core/machine/latch.h"
#include "proto/act.h"
#include "proto/sharing.h"
#include "proto/wide.h"

#define ROWS id_of_name(ID_WIDE, TEXT("rows"))
#define CITY(name) column_of("city", TEXT(name), 0)
#define READ(...) MESSAGE(WIDE_READ, .wide_read = {.partition = ROWS, __VA_ARGS__})
#define PUT(...) MESSAGE(WIDE_WRITE, .wide_write = {.partition = ROWS, __VA_ARGS__})
#define CHANGE(...) MESSAGE(WIDE_CHANGE, .wide_change = {.partition = ROWS, __VA_ARGS__})
#define CLEAR(...) MESSAGE(WIDE_CLEAR, .wide_clear = {.partition = ROWS, __VA_ARGS__})
#define BEHIND(key) slice_of((const uint8_t *)(key), sizeof(key))
/* Reads that one request makes, at most. */
#define LOOKS 8u

static void put(const char *key)
{
    assert_asked(PUT(.key = TEXT(key), .columns = CITY("Lima")), COLUMBA_OK);
}

static void removal_put(const char *key)
{
    assert_asked(PUT(.key = TEXT(key), .removal = WIDE_REMOVES_ROW), COLUMBA_OK);
}

static const struct message_wide_page *page_of(const struct message *request)
{
    const struct message *answer = ask(request);
    assert_int_equal(answer->type, MESSAGE_WIDE_PAGE);
    return &answer->wide_page;
}

static void what_is_no_row_or_range_is_refused(void **state)
{
    (void)state;
    const struct slice home = TEXT("home"), long_key = letters(WIDE_KEY_MAX_BYTES + 2);
    const struct slice expiring = column_of("city", home, DAY_MS);
    const struct message *const requests[] = {
        PUT(.key = long_key, .columns = CITY("Lima")),
        PUT(.key = home, .columns = CITY("Lima"), .stamp = 1),
        CHANGE(.key = long_key, .columns = CITY("Lima")),
        CHANGE(.key = home, .columns = CITY("Lima"), .has = expiring),
        CHANGE(.key = home, .columns = CITY("Lima"), .has = TEXT("no column")),
        CHANGE(.key = home, .columns = CITY("Lima"), .lacks = expiring),
        CHANGE(.key = home, .columns = CITY("Lima"), .lacks = TEXT("no column")),
        CLEAR(.from = long_key, .stamp = hlc_of_unix_ms(solo.unix_ms)),
        CLEAR(.to = long_key, .stamp = hlc_of_unix_ms(solo.unix_ms)),
        CLEAR(.stamp = 1),
        READ(.from = long_key),
        READ(.to = long_key),
        READ(.names = TEXT("\5a")),
        READ(.from = home, .to = BEHIND("homf"), .consistency = CONSISTENCY_SERIAL),
        READ(.from = home, .to = TEXT("homes"), .consistency = CONSISTENCY_SERIAL),
        READ(.from = home, .to = BEHIND("home\0"), .consistency = CONSISTENCY_SERIAL),
        READ(.to = BEHIND(""), .consistency = CONSISTENCY_SERIAL),
    };
    for (size_t i = 0; i < COUNT_OF(requests); i++) {
        assert_asked(requests[i], ERR_INVALID);
    }
    assert_int_equal(solo_counters().reads, 0);
    assert_text(ask(CLEAR(.stamp = 1))->status.text, "a removal needs a timestamp");
    assert_false(
        slice_equal(ask(CLEAR(.stamp = 2))->status.text, TEXT("a removal needs a timestamp")));
}

static void a_user_reads_what_is_shared_but_not_at_serial(void **state)
{
    (void)state;
    const struct id club = conversation_make("club", "ann", NULL);
    char name[64] = "mls epoch ";
    id_to_text(&club, name + strlen(name));
    const struct id shared = sharing_id(ID_REGISTER, TEXT(name));
    const struct message *epoch =
        MESSAGE(REGISTER_READ, .register_read = {.id = shared, .name = TEXT(name)});
    solo.user = user_of("ben");
    assert_asked(epoch, ERR_NOT_A_MEMBER);
    solo.user = user_of("ann");
    assert_asked(epoch, COLUMBA_OK);
    const struct message *refusal =
        ask(MESSAGE(WIDE_READ, .wide_read = {.partition = shared,
                                             .from = TEXT("home"),
                                             .to = BEHIND("home"),
                                             .consistency = CONSISTENCY_SERIAL}));
    assert_int_equal(error_of(refusal), ERR_FORBIDDEN);
    assert_text(refusal->status.text, "SERIAL reads need a service identity, not a user identity");
}

static void a_page_goes_on_behind_rows_that_were_removed(void **state)
{
    (void)state;
    removal_put("aaz");
    removal_put("b");
    put("b0");
    removal_put("c");
    removal_put("d");
    for (unsigned backwards = 0; backwards <= 1; backwards++) {
        const struct message_wide_page *page = page_of(READ(.limit = 1, .backwards = backwards));
        assert_int_equal(page->row_count, 1);
        assert_text(page->rows[0].key, "b0");
    }
    const struct message_wide_page *all = page_of(READ(.limit = 0));
    assert_int_equal(all->row_count, 1);
    assert_false(all->more);
    assert_int_equal(all->next.size, 0);
}

static void a_page_of_nothing_but_removed_rows_says_where_to_go_on(void **state)
{
    (void)state;
    char key[16];
    for (unsigned i = 0; i < LOOKS * PAGE_MAX_ROWS + 2; i++) {
        snprintf(key, sizeof key, "k%04u", i);
        removal_put(key);
    }
    const struct message_wide_page *page = page_of(READ(.limit = PAGE_MAX_ROWS));
    assert_int_equal(page->row_count, 0);
    assert_true(page->more);
    assert_text(page->next, "k7999");
}

static void a_range_without_a_cover_is_cleared_page_by_page(void **state)
{
    (void)state;
    char key[16];
    core_format_set(solo.core, COVERS_SINCE - 1);
    for (unsigned i = 0; i <= WRITE_MAX_ROWS; i++) {
        snprintf(key, sizeof key, "k%04u", i);
        put(key);
    }
    put("z");
    struct message *clear = CLEAR(.to = TEXT("z"), .stamp = hlc_of_unix_ms(++solo.unix_ms));
    const struct message_wide_page *page = page_of(clear);
    assert_true(page->more);
    assert_text(page->next, "k0999");
    assert_int_equal(page_of(READ(.limit = 0))->row_count, 2);
    clear->wide_clear.from = page->next;
    assert_false(page_of(clear)->more);
    assert_int_equal(page_of(READ(.limit = 0))->row_count, 1);
    /* What is gone is not removed again. */
    const uint64_t writes = solo_counters().writes;
    assert_false(page_of(clear)->more);
    assert_int_equal(solo_counters().writes, writes);
}

/* Columns of so many bytes in all. */
static struct slice columns_of_bytes(size_t bytes)
{
    const struct slice first = column_of("a", letters(WIDE_VALUE_MAX_BYTES), 0);
    const struct slice second =
        column_of("b", letters(bytes - 2 * first.size + WIDE_VALUE_MAX_BYTES), 0);
    struct writer writer = writer_of(arena_allocate(&solo.arena, bytes), bytes);
    writer_bytes(&writer, first);
    writer_bytes(&writer, second);
    assert_int_equal(writer_done(&writer).size, bytes);
    return writer_done(&writer);
}

static void a_row_that_is_full_says_so(void **state)
{
    (void)state;
    const struct slice home = TEXT("home"), more = column_of("c", letters(KIB), 0);
    /* One that does not meet its condition has been let in. */
    struct message *change = CHANGE(.key = home, .presence = WIDE_IS_PRESENT);
    change->wide_change.columns = columns_of_bytes(WIDE_ROW_MAX_BYTES);
    assert_false(page_of(change)->was_changed);
    change->wide_change.columns = columns_of_bytes(WIDE_ROW_MAX_BYTES + 1);
    const struct slice sentence = ask(change)->status.text;
    assert_true(sentence.size > 0);

    assert_asked(PUT(.key = home, .columns = columns_of_bytes(WIDE_ROW_MAX_BYTES - 100)),
                 COLUMBA_OK);
    const struct message *const requests[] = {PUT(.key = home, .columns = more),
                                              CHANGE(.key = home, .columns = more)};
    for (size_t i = 0; i < COUNT_OF(requests); i++) {
        const struct message *refusal = ask(requests[i]);
        assert_int_equal(error_of(refusal), ERR_TOO_LARGE);
        assert_bytes_equal(refusal->status.text, sentence);
    }
    assert_asked(PUT(.key = TEXT("work"), .columns = more), COLUMBA_OK);
}

static void a_row_whose_time_is_over_is_absent(void **state)
{
    (void)state;
    const struct message *lease =
        CHANGE(.key = TEXT("lease"), .columns = column_of("owner", TEXT("ann"), SECOND_MS),
               .presence = WIDE_IS_ABSENT);
    assert_true(page_of(lease)->was_changed);
    assert_false(page_of(lease)->was_changed);
    solo_wait(2 * SECOND_MS);
    assert_true(page_of(lease)->was_changed);
}

static void a_row_that_was_removed_for_good_is_given_to_nobody(void **state)
{
    (void)state;
    const struct slice home = TEXT("home");
    assert_asked(PUT(.key = home, .removal = WIDE_REMOVES_FOR_GOOD), COLUMBA_OK);
    assert_asked(CHANGE(.key = home, .columns = CITY("Lima"), .presence = WIDE_IS_ABSENT),
                 ERR_NOT_FOUND);
    assert_asked(CHANGE(.key = home, .removal = WIDE_REMOVES_ROW), COLUMBA_OK);
}

static void assert_nothing_was_done(const struct message *answer, const char *why)
{
    assert_int_equal(error_of(answer), ERR_TIMEOUT);
    assert_false(answer->status.outcome_unknown);
    if (why != NULL) {
        assert_text(answer->status.text, why);
    }
}

static void a_change_whose_client_has_gone_is_not_made(void **state)
{
    (void)state;
    const struct message *change = CHANGE(.key = TEXT("home"), .columns = CITY("Lima"));
    solo.read_takes_ms = 2 * solo.config.write_timeout_ms + 1;
    const uint64_t first = solo_post(NODE_NONE, change), second = solo_post(NODE_NONE, change);
    solo_play();
    assert_nothing_was_done(solo_answer(first),
                            "the conditional write took too long: nothing was changed");
    assert_nothing_was_done(solo_answer(second),
                            "many requests are waiting for this row: nothing was changed");
    assert_int_equal(page_of(READ(.limit = 0))->row_count, 0);
}

static void so_many_wait_for_a_row_and_no_more(void **state)
{
    (void)state;
    const struct message *change = CHANGE(.key = TEXT("home"), .columns = CITY("Lima"));
    for (unsigned i = 0; i <= LATCH_WAITERS_MAX; i++) {
        assert_null(solo_answer(solo_post(NODE_NONE, change)));
    }
    assert_int_equal(error_of(solo_answer(solo_post(NODE_NONE, change))), ERR_OVERLOADED);
    assert_int_equal(solo_counters().overloaded, 1);
}

static unsigned rivals;
static uint64_t revision;

static void register_change(struct slice value)
{
    const struct id id = ROWS;
    const struct message *answer =
        ask(MESSAGE(REGISTER_CHANGE,
                    .register_change = {.id = sharing_row_id(&id, TEXT("home")),
                                        .operation = id_of_name(ID_REGISTER, u64_bytes(revision)),
                                        .revision = revision,
                                        .value = value,
                                        .is_removal = value.size == 0}));
    assert_true(answer->register_state.was_changed);
    revision++;
}

static void rival_comes_between(const struct read_query *query)
{
    if (row_key_table(query->begin) == TABLE_WIDE && rivals > 0) {
        rivals--;
        register_change(slice_of(NULL, 0));
    }
}

static void who_is_outdone_again_and_again_gives_up(void **state)
{
    (void)state;
    const struct message *read =
        READ(.from = TEXT("home"), .to = BEHIND("home"), .consistency = CONSISTENCY_SERIAL);
    solo.before_read = rival_comes_between;
    revision = 0;
    rivals = LOOKS - 1;
    assert_asked(read, COLUMBA_OK);
    assert_int_equal(rivals, 0);
    revision++; /* the read's fence */
    rivals = LOOKS;
    assert_nothing_was_done(ask(read), "too much contention on the row: nothing was changed");
}

/* Others wait for the row behind it. */
static void who_is_outdone_slowly_gives_up_when_the_client_has(void **state)
{
    (void)state;
    const struct message *read =
        READ(.from = TEXT("home"), .to = BEHIND("home"), .consistency = CONSISTENCY_SERIAL);
    solo.before_read = rival_comes_between;
    solo.read_takes_ms = solo.config.write_timeout_ms / 2;
    revision = 0;
    rivals = LOOKS - 1;
    assert_nothing_was_done(ask(read), "the conditional write took too long: nothing was changed");
    assert_true(rivals > 0);
}

static void a_doubt_about_the_change_of_another_is_none_about_this_one(void **state)
{
    (void)state;
    const struct cell city = {.column = COLUMN_WIDE_GREATEST, .subkey = TEXT("city")};
    revision = 0;
    register_change(row_build(&solo.arena, &city, 1));
    const struct message *change = CHANGE(.key = TEXT("home"), .columns = CITY("Lima"));
    solo.holds_commits = true;
    uint64_t asked = solo_post(NODE_NONE, change);
    solo_wait(2 * solo.config.write_timeout_ms);
    assert_nothing_was_done(solo_answer(asked), NULL);
    solo.holds_commits = false;
    solo.commits_fail = true;
    asked = solo_post(NODE_NONE, change);
    solo_wait(2 * solo.config.write_timeout_ms);
    assert_nothing_was_done(solo_answer(asked), NULL);
}

static void a_stamp_is_neither_of_the_future_nor_older_than_removals_are_kept(void **state)
{
    (void)state;
    const uint64_t oldest_ms = solo.unix_ms - 30 * DAY_MS,
                   latest_ms = solo.unix_ms + CLOCK_AHEAD_MAX_MS;
    const struct {
        uint64_t ms;
        enum columba_error error;
    } cases[] = {{oldest_ms - 1, ERR_INVALID},
                 {oldest_ms, COLUMBA_OK},
                 {latest_ms + 1, ERR_CLOCK_AHEAD},
                 {latest_ms, COLUMBA_OK}};
    const struct slice home = TEXT("home");
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        const uint64_t stamp = hlc_of_unix_ms(cases[i].ms);
        assert_asked(CLEAR(.stamp = stamp), cases[i].error);
        assert_asked(PUT(.key = home, .columns = CITY("Lima"), .stamp = stamp + 2), cases[i].error);
    }
    assert_int_equal(
        stored_cell(PARTITION_WIDE, ROWS, TABLE_WIDE, home, COLUMN_WIDE_LAST).timestamp,
        hlc_of_unix_ms(latest_ms) + 2);
    const struct message *removal = CHANGE(.key = home, .removal = WIDE_REMOVES_ROW);
    solo.unix_ms--;
    assert_asked(removal, ERR_CLOCK_AHEAD);
    solo.unix_ms++;
    assert_true(page_of(removal)->was_changed);
    assert_int_equal(page_of(READ(.limit = 0))->row_count, 0);
}

/* The value of a row's only column. */
static struct slice value_in(const struct message_wide_page *page)
{
    struct wide_column column;
    assert_int_equal(page->row_count, 1);
    struct reader reader = reader_of(page->rows[0].columns);
    assert_true(wide_column_next(&reader, &column));
    assert_int_equal(reader_left(&reader), 0);
    return column.value;
}

static void a_change_goes_by_its_own_row_and_tells_it_as_it_is_then(void **state)
{
    (void)state;
    const struct slice home = TEXT("home"), lima = CITY("Lima"), oslo = CITY("Oslo");
    solo_wait(60 * SECOND_MS);
    put("a");
    put("z");
    assert_false(
        page_of(CHANGE(.key = home, .columns = oslo, .presence = WIDE_IS_PRESENT))->was_changed);
    put("home");
    const struct message *const changes[] = {
        CHANGE(.key = home, .columns = oslo, .has = oslo),
        CHANGE(.key = home, .columns = oslo, .has = lima, .lacks = CITY("")),
        CHANGE(.key = home, .columns = oslo, .has = lima, .lacks = column_of("zip", NOTHING, 0))};
    for (size_t i = 0; i < COUNT_OF(changes); i++) {
        const struct message_wide_page *page = page_of(changes[i]);
        assert_int_equal(page->was_changed, i == 2);
        assert_text(value_in(page), i == 2 ? "Oslo" : "Lima");
        assert_text(page->rows[0].key, "home");
    }
    const struct message_wide_page *both =
        page_of(CHANGE(.key = home, .columns = column_of("road", TEXT("Main"), 0)));
    assert_true(both->rows[0].columns.size > 2 * oslo.size - 1);
    for (uint32_t level = 0; level <= CONSISTENCY_SERIAL; level += CONSISTENCY_SERIAL) {
        assert_text(value_in(page_of(READ(.from = home, .to = BEHIND("home"),
                                          .names = TEXT("\4road"), .consistency = level))),
                    "Main");
    }
}

static void the_rows_of_a_group_are_written_by_its_members_and_read_by_those_who_were_too(
    void **state)
{
    (void)state;
    const struct id club = conversation_make("club", "ann", "ben", NULL);
    uint8_t bytes[sizeof "mls changes" + ID_BYTES] = "mls changes";
    memcpy(bytes + sizeof "mls changes", club.bytes, ID_BYTES);
    const struct slice name = slice_of(bytes, sizeof bytes);
    const struct id shared = sharing_id(ID_WIDE, name);
    members_change(club, ACT_REMOVE, "ben");
    static const char *const users[] = {"ann", "ben", "eve"};
    for (size_t i = 0; i < COUNT_OF(users); i++) {
        solo.user = user_of(users[i]);
        assert_asked(MESSAGE(WIDE_WRITE, .wide_write = {shared, TEXT("a"), .columns = CITY("Lima"),
                                                        .name = name}),
                     i == 0 ? COLUMBA_OK : ERR_NOT_A_MEMBER);
        assert_asked(
            MESSAGE(WIDE_CLEAR,
                    .wide_clear = {shared, .stamp = hlc_of_unix_ms(solo.unix_ms), .name = name}),
            i == 0 ? COLUMBA_OK : ERR_NOT_A_MEMBER);
        assert_asked(MESSAGE(WIDE_READ, .wide_read = {shared, .name = name}),
                     i < 2 ? COLUMBA_OK : ERR_NOT_A_MEMBER);
        assert_asked(MESSAGE(WIDE_READ, .wide_read.partition = shared), ERR_FORBIDDEN);
    }
}

int test_solo_rows(void)
{
    const struct CMUnitTest tests[] = {
        TEST(what_is_no_row_or_range_is_refused),
        TEST(a_user_reads_what_is_shared_but_not_at_serial),
        TEST(a_page_goes_on_behind_rows_that_were_removed),
        TEST(a_page_of_nothing_but_removed_rows_says_where_to_go_on),
        TEST(a_range_without_a_cover_is_cleared_page_by_page),
        TEST(a_row_that_is_full_says_so),
        TEST(a_row_whose_time_is_over_is_absent),
        TEST(a_row_that_was_removed_for_good_is_given_to_nobody),
        TEST(a_change_whose_client_has_gone_is_not_made),
        TEST(so_many_wait_for_a_row_and_no_more),
        TEST(who_is_outdone_again_and_again_gives_up),
        TEST(who_is_outdone_slowly_gives_up_when_the_client_has),
        TEST(a_doubt_about_the_change_of_another_is_none_about_this_one),
        TEST(a_stamp_is_neither_of_the_future_nor_older_than_removals_are_kept),
        TEST(a_change_goes_by_its_own_row_and_tells_it_as_it_is_then),
        TEST(the_rows_of_a_group_are_written_by_its_members_and_read_by_those_who_were_too),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
