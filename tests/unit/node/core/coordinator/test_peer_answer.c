/* What a peer says of a range, and of an inbox in order of activity, is held against the question.
 */
#include "tests/unit/support/rows.h"

#include <string.h>

#include "base/memory.h"
#include "node/core/coordinator/peer_answer.h"
#include "node/store/row/key.h"
#include "node/store/row/activity.h"

static uint8_t packed[4096];
static struct writer writer;
static struct message answer;
static struct message_read query;
static struct activity_place place;

static int fresh(void **state)
{
    (void)state;
    writer = writer_of(packed, sizeof(packed));
    answer = (struct message){.type = MESSAGE_ROWS};
    query = (struct message_read){.table = TABLE_INBOX,
                                  .limit_rows = 3,
                                  .limit_bytes = 2000,
                                  .flags = READ_FOLD | READ_BY_ACTIVITY};
    return 0;
}

static void table_row_add(uint8_t table, uint64_t clustering_number)
{
    uint8_t buffer[64];
    struct row_writer row;
    struct id clustering = id_of_number(clustering_number);
    row_writer_init(&row, buffer, sizeof(buffer));
    row_writer_cell(&row, &(struct cell){.column = 1, .value = slice_of_text("x")});
    packed_row_write(&writer, &(struct packed_row){.table = table,
                                                   .clustering = slice_of(clustering.bytes, 16),
                                                   .row = row_writer_done(&row)});
    answer.rows.packed = writer_done(&writer);
    answer.rows.row_count++;
}

/* The answer's next row; without a message if `last` is 0. */
static void row_add(uint64_t last, uint64_t conversation)
{
    uint8_t buffer[64];
    struct row_writer row;
    struct id id = id_of_number(last), clustering = id_of_number(conversation);
    row_writer_init(&row, buffer, sizeof(buffer));
    row_writer_cell(&row,
                    &(struct cell){.column = last == 0 ? COLUMN_INBOX_MARKER : COLUMN_INBOX_LAST,
                                   .value = slice_of(id.bytes, ID_BYTES)});
    packed_row_write(&writer,
                     &(struct packed_row){.table = TABLE_INBOX,
                                          .clustering = slice_of(clustering.bytes, ID_BYTES),
                                          .row = row_writer_done(&row)});
    answer.rows.packed = writer_done(&writer);
    answer.rows.row_count++;
}

static void ask_behind(uint64_t last, uint64_t conversation)
{
    struct id message = id_of_number(last), id = id_of_number(conversation);
    place = activity_place_of(&message, &id);
    query.begin = slice_of(place.bytes, sizeof(place.bytes));
}

static enum columba_error checked(void)
{
    return peer_rows_check(&answer, &query, false);
}

static void newest_first_is_believed(void **state)
{
    (void)state;
    row_add(9, 1);
    row_add(7, 4);
    row_add(7, 3);
    answer.rows.more = true;
    assert_int_equal(checked(), COLUMBA_OK);
    ask_behind(9, 2);
    assert_int_equal(checked(), COLUMBA_OK);
    ask_behind(10, 1);
    assert_int_equal(checked(), COLUMBA_OK);
}

static void what_was_on_an_earlier_page_is_not(void **state)
{
    (void)state;
    row_add(9, 2);
    ask_behind(9, 2);
    assert_int_equal(checked(), ERR_BAD_ANSWER);
    ask_behind(9, 1);
    assert_int_equal(checked(), ERR_BAD_ANSWER);
    ask_behind(8, 5);
    assert_int_equal(checked(), ERR_BAD_ANSWER);
}

static void another_order_is_not(void **state)
{
    row_add(7, 1);
    row_add(9, 2);
    assert_int_equal(checked(), ERR_BAD_ANSWER);
    fresh(state); /* of one newest message */
    row_add(7, 3);
    row_add(7, 4);
    assert_int_equal(checked(), ERR_BAD_ANSWER);
    fresh(state); /* one twice */
    row_add(7, 3);
    row_add(7, 3);
    assert_int_equal(checked(), ERR_BAD_ANSWER);
}

static void rows_that_nobody_asked_for_are_not(void **state)
{
    for (uint64_t i = 0; i < 4; i++) {
        row_add(9 - i, 1);
    }
    assert_int_equal(checked(), ERR_BAD_ANSWER);
    fresh(state);
    row_add(9, 1);
    answer.rows.row_count++;
    assert_int_equal(checked(), ERR_BAD_ANSWER);
    fresh(state); /* a marker alone is not listed */
    row_add(0, 1);
    assert_int_equal(checked(), ERR_BAD_ANSWER);
    fresh(state);
    row_add(9, 1);
    packed[0] = TABLE_MEMBER;
    assert_int_equal(checked(), ERR_BAD_ANSWER);
}

static enum columba_error checked_alone(uint8_t table, uint64_t clustering_number)
{
    writer = writer_of(packed, sizeof(packed));
    answer.rows.row_count = 0;
    table_row_add(table, clustering_number);
    return checked();
}

/* From 5 of the first table, which is in it, to 8 of the last one, which is not. */
static void a_range_has_two_ends(void **state)
{
    (void)state;
    struct id begin = id_of_number(5), end = id_of_number(8);
    query = (struct message_read){.table = TABLE_MEMBER,
                                  .table_last = TABLE_MESSAGE,
                                  .begin = slice_of(begin.bytes, ID_BYTES),
                                  .end = slice_of(end.bytes, ID_BYTES),
                                  .limit_rows = 3,
                                  .limit_bytes = 2000};
    assert_int_equal(checked_alone(TABLE_MEMBER, 4), ERR_BAD_ANSWER);
    assert_int_equal(checked_alone(TABLE_MEMBER, 5), COLUMBA_OK);
    assert_int_equal(checked_alone(TABLE_MEMBER, 9), COLUMBA_OK);
    assert_int_equal(checked_alone(TABLE_MESSAGE, 1), COLUMBA_OK);
    assert_int_equal(checked_alone(TABLE_MESSAGE, 7), COLUMBA_OK);
    assert_int_equal(checked_alone(TABLE_MESSAGE, 8), ERR_BAD_ANSWER);
    assert_int_equal(checked_alone(TABLE_CONVERSATION, 6), ERR_BAD_ANSWER);
    assert_int_equal(checked_alone(TABLE_USER, 6), ERR_BAD_ANSWER);
    query.end = slice_of(NULL, 0);
    assert_int_equal(checked_alone(TABLE_MESSAGE, 8), COLUMBA_OK);
    query.table_last = 0;
    assert_int_equal(checked_alone(TABLE_MEMBER, 9), COLUMBA_OK);
    assert_int_equal(checked_alone(TABLE_MESSAGE, 1), ERR_BAD_ANSWER);
}

/* There is room for as many as it says. */
static void a_page_has_as_many_rows_as_it_says(void **state)
{
    (void)state;
    for (unsigned is_by_activity = 0; is_by_activity < 2; is_by_activity++) {
        fresh(state);
        if (is_by_activity == 0) {
            query =
                (struct message_read){.table = TABLE_MEMBER, .limit_rows = 3, .limit_bytes = 2000};
            table_row_add(TABLE_MEMBER, 1);
            table_row_add(TABLE_MEMBER, 2);
        } else {
            row_add(9, 1);
            row_add(8, 1);
        }
        assert_int_equal(checked(), COLUMBA_OK);
        for (uint32_t said = 0; said < 4; said++) {
            answer.rows.row_count = said;
            assert_int_equal(checked(), said == 2 ? COLUMBA_OK : ERR_BAD_ANSWER);
        }
        answer.rows.row_count = 2;
        answer.rows.packed.size--;
        assert_int_equal(checked(), ERR_BAD_ANSWER);
    }
}

/* It would not say where to go on. */
static void an_empty_page_is_the_last_one(void **state)
{
    (void)state;
    assert_int_equal(checked(), COLUMBA_OK);
    answer.rows.more = true;
    assert_int_equal(checked(), ERR_BAD_ANSWER);
}

/* Pages of several replicas are merged in one pass, and their rows are written back to others. */
static void a_page_is_in_order_and_of_rows_that_its_table_has(void **state)
{
    static const uint64_t seconds[] = {1, 2, 3};
    for (size_t i = 0; i < COUNT_OF(seconds); i++) {
        fresh(state);
        query = (struct message_read){.table = TABLE_MEMBER, .limit_rows = 3, .limit_bytes = 2000};
        table_row_add(TABLE_MEMBER, 2);
        table_row_add(TABLE_MEMBER, seconds[i]);
        assert_int_equal(checked(), seconds[i] > 2 ? COLUMBA_OK : ERR_BAD_ANSWER);
    }
    packed[answer.rows.packed.size - 12] = 77; /* the last cell's column */
    assert_int_equal(checked(), ERR_BAD_ANSWER);
}

static void backwards_too_each_row_comes_once(void **state)
{
    for (uint64_t second = 1; second <= 3; second++) {
        fresh(state);
        query.table = TABLE_MEMBER;
        query.flags = READ_BACKWARDS;
        table_row_add(TABLE_MEMBER, 2);
        table_row_add(TABLE_MEMBER, second);
        assert_int_equal(checked(), second < 2 ? COLUMBA_OK : ERR_BAD_ANSWER);
    }
}

static void rows_that_are_asked_for_by_their_keys_have_these(void **state)
{
    (void)state;
    const uint8_t key[1 + ID_BYTES] = {ID_BYTES, [ID_BYTES] = 2};
    query.table = TABLE_MEMBER;
    query.flags = 0;
    query.keys = slice_of(key, sizeof key);
    assert_int_equal(checked_alone(TABLE_MEMBER, 2), COLUMBA_OK);
    assert_int_equal(checked_alone(TABLE_MEMBER, 3), ERR_BAD_ANSWER);
}

static void a_listed_row_is_one_that_an_inbox_can_have(void **state)
{
    (void)state;
    const struct id id = id_of_number(9);
    const struct cell cells[] = {{.column = COLUMN_INBOX_LAST, .value = slice_of(&id, ID_BYTES)},
                                 {.column = 77, .value = slice_of_text("x")}};
    uint8_t buffer[64];
    struct row_writer row;
    row_writer_init(&row, buffer, sizeof(buffer));
    row_writer_cell(&row, &cells[0]);
    row_writer_cell(&row, &cells[1]);
    packed_row_write(&writer, &(struct packed_row){.table = TABLE_INBOX,
                                                   .clustering = cells[0].value,
                                                   .row = row_writer_done(&row)});
    answer.rows = (struct message_rows){.packed = writer_done(&writer), .row_count = 1};
    assert_int_equal(checked(), ERR_BAD_ANSWER);
}

static void a_digest_is_whole_and_comes_alone(void **state)
{
    (void)state;
    query.flags |= READ_DIGEST;
    answer.rows.digest = slice_of(packed, 15);
    assert_int_equal(checked(), ERR_BAD_ANSWER);
    answer.rows.digest.size = 17;
    assert_int_equal(checked(), ERR_BAD_ANSWER);
    answer.rows.digest.size = 16;
    assert_int_equal(checked(), COLUMBA_OK);
    row_add(9, 1);
    assert_int_equal(checked(), ERR_BAD_ANSWER);
}

static void a_log_ends_no_earlier_than_it_was_read_unless_it_is_another(void **state)
{
    (void)state;
    const struct {
        struct message_log log;
        bool only_end;
        enum columba_error error;
    } cases[] = {
        {{.incarnation = 7, .up_to = 5}, false, COLUMBA_OK},
        {{.incarnation = 7, .up_to = 4}, false, ERR_BAD_ANSWER},
        {{.incarnation = 7, .up_to = 4}, true, COLUMBA_OK},
        {{.incarnation = 8, .up_to = 4}, false, COLUMBA_OK},
        {{.incarnation = 0, .up_to = 5}, false, ERR_BAD_ANSWER},
        {{.incarnation = 7, .up_to = UINT64_MAX}, false, ERR_BAD_ANSWER},
        {{.incarnation = 7, .up_to = 5, .more = true}, false, ERR_BAD_ANSWER},
    };
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        const struct message_log_read read = {
            .incarnation = 7, .after = 5, .only_end = cases[i].only_end};
        answer = (struct message){.type = MESSAGE_LOG, .log = cases[i].log};
        assert_int_equal(peer_log_check(&answer, &read), cases[i].error);
    }
}

/* Two states could be proposed under one ballot. */
static void nobody_promises_a_ballot_that_it_has_accepted_already(void **state)
{
    (void)state;
    static const uint8_t never_written[10];
    const struct message_ballot ballot = {.step = BALLOT_PREPARE, .number = 5};
    struct message vote = {.type = MESSAGE_VOTE,
                           .vote = {.is_granted = true,
                                    .promised = 5,
                                    .accepted = 4,
                                    .state = slice_of(never_written, sizeof never_written)}};
    assert_int_equal(peer_vote_check(&vote, &ballot), COLUMBA_OK);
    vote.vote.accepted = 5;
    assert_int_equal(peer_vote_check(&vote, &ballot), ERR_BAD_ANSWER);
}

static void a_vote_fits_the_ballot_and_itself(void **state)
{
    (void)state;
    static const uint8_t never_written[10];
    static const struct {
        enum ballot_step step; /* of ballot 5, or of none */
        bool is_granted;
        uint64_t promised, accepted;
        size_t state_bytes;
        bool is_believed;
    } cases[] = {{BALLOT_READ, false, 4, 4, 10, true},
                 {BALLOT_READ, false, 3, 4, 10, false},
                 {BALLOT_READ, false, 4, 4, 9, false},
                 {BALLOT_READ, false, 4, 4, 0, false},
                 {BALLOT_READ, false, 4, 0, 10, false},
                 {BALLOT_READ, true, 0, 0, 0, false},
                 {BALLOT_PREPARE, true, 6, 0, 0, false},
                 {BALLOT_PREPARE, false, BALLOT_END - 1, 0, 0, true},
                 {BALLOT_PREPARE, false, BALLOT_END, 0, 0, false},
                 {BALLOT_ACCEPT, true, 5, 5, 0, true},
                 {BALLOT_ACCEPT, true, 5, 4, 0, false},
                 {BALLOT_ACCEPT, true, 5, 5, 10, false}};
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        const struct message_ballot ballot = {.step = cases[i].step,
                                              .number = cases[i].step == BALLOT_READ ? 0 : 5};
        answer = (struct message){.type = MESSAGE_VOTE,
                                  .vote = {.is_granted = cases[i].is_granted,
                                           .promised = cases[i].promised,
                                           .accepted = cases[i].accepted,
                                           .state = slice_of(never_written, cases[i].state_bytes)}};
        assert_int_equal(peer_vote_check(&answer, &ballot),
                         cases[i].is_believed ? COLUMBA_OK : ERR_BAD_ANSWER);
    }
}

static void a_log_is_one_and_its_rows_are_whole(void **state)
{
    (void)state;
    const struct message_log_read read = {.incarnation = 7, .after = 5};
    answer = (struct message){.type = MESSAGE_STATUS};
    assert_int_equal(peer_log_check(&answer, &read), ERR_BAD_ANSWER);
    answer.status.error = ERR_DISPLACED;
    assert_int_equal(peer_log_check(&answer, &read), ERR_DISPLACED);
    answer =
        (struct message){.type = MESSAGE_LOG,
                         .log = {.incarnation = 7, .up_to = 6, .packed = slice_of_text("torn")}};
    assert_int_equal(peer_log_check(&answer, &read), ERR_BAD_ANSWER);
}

static void a_page_that_passes_over_rows_says_where_it_ends(void **state)
{
    (void)state;
    query = (struct message_read){
        .table = TABLE_MESSAGE, .limit_rows = 3, .limit_bytes = 2000, .passes = 1};
    assert_int_equal(checked(), COLUMBA_OK);
    answer.rows.more = true;
    assert_int_equal(checked(), ERR_BAD_ANSWER);
    table_row_add(TABLE_MESSAGE, 1);
    assert_int_equal(checked(), COLUMBA_OK);
    answer.rows.packed.size++; /* the beginning of one more */
    assert_int_equal(checked(), ERR_BAD_ANSWER);
}

static void tables_come_in_their_order_whatever_their_keys(void **state)
{
    (void)state;
    query = (struct message_read){
        .table = TABLE_MESSAGE, .table_last = TABLE_CHANGE, .limit_rows = 3, .limit_bytes = 2000};
    table_row_add(TABLE_MESSAGE, 2);
    table_row_add(TABLE_CHANGE, 1);
    assert_int_equal(checked(), COLUMBA_OK);
    query.table = TABLE_CHANGE;
    assert_int_equal(checked(), ERR_BAD_ANSWER);
    query.table = TABLE_MESSAGE;
    table_row_add(TABLE_MESSAGE, 3);
    assert_int_equal(checked(), ERR_BAD_ANSWER);
}

static void a_page_is_of_the_list_that_was_asked_for_and_has_nothing_besides(void **state)
{
    (void)state;
    row_add(9, 1);
    query.list = ACTIVITY_ARCHIVED;
    assert_int_equal(checked(), ERR_BAD_ANSWER);
    query.list = ACTIVITY_ALL;
    answer.rows.digest = slice_of(packed, 16);
    assert_int_equal(checked(), ERR_BAD_ANSWER);
    answer.rows.digest.size = 0;
    assert_int_equal(checked(), COLUMBA_OK);
    answer.rows.packed.size++;
    assert_int_equal(checked(), ERR_BAD_ANSWER);
}

static void a_page_passes_its_bytes_by_one_row_at_most(void **state)
{
    (void)state;
    static uint8_t bytes[INBOX_ROW_MAX_BYTES + 4 * KIB];
    answer.rows.packed = slice_of(bytes, query.limit_bytes + INBOX_ROW_MAX_BYTES + KEY_MAX_BYTES);
    assert_int_equal(peer_rows_check(&answer, &query, true), COLUMBA_OK);
    answer.rows.packed.size = sizeof bytes;
    assert_int_equal(peer_rows_check(&answer, &query, true), ERR_BAD_ANSWER);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(newest_first_is_believed, fresh),
        cmocka_unit_test_setup(what_was_on_an_earlier_page_is_not, fresh),
        cmocka_unit_test_setup(another_order_is_not, fresh),
        cmocka_unit_test_setup(rows_that_nobody_asked_for_are_not, fresh),
        cmocka_unit_test_setup(a_range_has_two_ends, fresh),
        cmocka_unit_test_setup(a_page_has_as_many_rows_as_it_says, fresh),
        cmocka_unit_test_setup(an_empty_page_is_the_last_one, fresh),
        cmocka_unit_test_setup(a_page_is_in_order_and_of_rows_that_its_table_has, fresh),
        cmocka_unit_test_setup(backwards_too_each_row_comes_once, fresh),
        cmocka_unit_test_setup(rows_that_are_asked_for_by_their_keys_have_these, fresh),
        cmocka_unit_test_setup(a_listed_row_is_one_that_an_inbox_can_have, fresh),
        cmocka_unit_test_setup(a_digest_is_whole_and_comes_alone, fresh),
        cmocka_unit_test_setup(a_log_ends_no_earlier_than_it_was_read_unless_it_is_another, fresh),
        cmocka_unit_test_setup(nobody_promises_a_ballot_that_it_has_accepted_already, fresh),
        cmocka_unit_test_setup(a_vote_fits_the_ballot_and_itself, fresh),
        cmocka_unit_test_setup(a_log_is_one_and_its_rows_are_whole, fresh),
        cmocka_unit_test_setup(a_page_that_passes_over_rows_says_where_it_ends, fresh),
        cmocka_unit_test_setup(tables_come_in_their_order_whatever_their_keys, fresh),
        cmocka_unit_test_setup(a_page_is_of_the_list_that_was_asked_for_and_has_nothing_besides,
                               fresh),
        cmocka_unit_test_setup(a_page_passes_its_bytes_by_one_row_at_most, fresh),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
