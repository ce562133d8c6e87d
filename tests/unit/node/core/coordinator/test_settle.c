/*
 * Different bodies under one id: which one stays. What a quorum holds may have been acknowledged
 * and always stays; what is settled stays; where a vote that is not known could decide, nobody
 * guesses; and all readers decide alike, in whatever order the replicas come.
 */
#include "tests/unit/support/rows.h"

#include <string.h>

#include "node/core/coordinator/read/settle.h"
#include "node/store/row/message_end.h"

#define QUORUM 2u

static struct arena arena;

static int make_arena(void **state)
{
    (void)state;
    arena_init(&arena, memory_system(), 1u << 20);
    return 0;
}

static int clear_arena(void **state)
{
    (void)state;
    arena_clear(&arena);
    return 0;
}

static struct vote vote_for(const char *body, uint64_t stamp)
{
    struct slice text = slice_of_text(body);
    return (struct vote){
        .row = message_row(&arena, stamp, text),
        .content = {.column = COLUMN_MESSAGE_CONTENT, .timestamp = stamp, .value = text},
        .has_content = true};
}

/* It holds nothing, or has not answered. */
static struct vote vote_none(void)
{
    return (struct vote){.has_content = false};
}

/* Of a message with this body, which is over, as far as the replica knows. */
static struct vote vote_left(const char *body)
{
    struct kept kept;
    struct cell cell = kept_cell(slice_of_text(body), 20, &kept);
    return (struct vote){.row = row_build(&arena, &cell, 1), .is_over = true};
}

static enum settle_verdict settle(const struct vote *votes, unsigned count, unsigned quorum,
                                  unsigned *out_leader)
{
    const struct votes all = {.votes = votes, .count = count, .voters = count, .quorum = quorum};
    return settle_votes(&all, out_leader);
}

/* In every order of the three replicas: the same verdict, and the same body leads. */
static void expect(enum settle_verdict verdict, const char *body, struct vote a, struct vote b,
                   struct vote c)
{
    const struct vote orders[][3] = {{a, b, c}, {a, c, b}, {b, a, c},
                                     {b, c, a}, {c, a, b}, {c, b, a}};
    for (size_t i = 0; i < COUNT_OF(orders); i++) {
        unsigned leader = 99;
        assert_int_equal(settle(orders[i], 3, QUORUM, &leader), verdict);
        if (verdict == SETTLE_ALIKE) {
            assert_int_equal(leader, 99);
        } else {
            assert_true(leader < 3);
            assert_bytes_equal(orders[i][leader].content.value, slice_of_text(body));
        }
    }
}

static void one_body_is_nothing_to_settle(void **state)
{
    (void)state;
    expect(SETTLE_ALIKE, NULL, vote_for("a", 5), vote_for("a", 5), vote_for("a", 7));
    expect(SETTLE_ALIKE, NULL, vote_for("a", 5), vote_none(), vote_none());
    expect(SETTLE_ALIKE, NULL, vote_none(), vote_none(), vote_none());
}

/* Even if the other one has the lower stamp: a clock that was behind does not take anything back.
 */
static void what_a_quorum_holds_stays(void **state)
{
    (void)state;
    expect(SETTLE_SETTLED, "b", vote_for("a", 1), vote_for("b", 9), vote_for("b", 9));
    expect(SETTLE_SETTLED, "b", vote_for("a", 1), vote_for("b", 9), vote_for("b", 3));
    expect(SETTLE_SETTLED, "a", vote_for("a", 1), vote_for("b", 9), vote_for("a", 2));
}

static void what_was_settled_stays_though_others_could_have_a_quorum(void **state)
{
    (void)state;
    expect(SETTLE_SETTLED, "b", vote_for("a", 1), vote_for("b", CONTENT_SETTLED), vote_none());
}

/* The vote that is missing could be the second for either. */
static void a_vote_that_could_decide_is_waited_for(void **state)
{
    (void)state;
    expect(SETTLE_UNDECIDED, "a", vote_for("a", 1), vote_for("b", 2), vote_none());
}

static void an_empty_body_is_a_vote_and_none_is_not(void **state)
{
    (void)state;
    expect(SETTLE_UNDECIDED, "", vote_for("", 1), vote_for("b", 2), vote_none());
}

/* A body that is sent again may get a lower stamp: who reads after that settles the same one. */
static void when_none_has_a_quorum_the_stamps_do_not_matter(void **state)
{
    (void)state;
    expect(SETTLE_SETTLED, "a", vote_for("a", 4), vote_for("b", 3), vote_for("c", 2));
    expect(SETTLE_SETTLED, "a", vote_for("a", 1), vote_for("b", 3), vote_for("c", 2));
}

static void of_one_stamp_the_lesser_body_leads(void **state)
{
    (void)state;
    expect(SETTLE_SETTLED, "a", vote_for("c", 4), vote_for("b", 4), vote_for("a", 4));
    expect(SETTLE_UNDECIDED, "b", vote_for("c", 4), vote_for("b", 4), vote_none());
}

/* Five replicas, quorum three: the two that hold the later body may yet be joined by one. */
static void of_five_a_pair_can_still_win(void **state)
{
    (void)state;
    unsigned leader = 99;
    struct vote votes[5] = {vote_for("a", 1), vote_for("b", 2), vote_for("b", 2), vote_for("c", 3),
                            vote_none()};
    assert_int_equal(settle(votes, 5, 3, &leader), SETTLE_UNDECIDED);
    votes[4] = vote_for("b", 8);
    assert_int_equal(settle(votes, 5, 3, &leader), SETTLE_SETTLED);
    assert_bytes_equal(votes[leader].content.value, slice_of_text("b"));
    votes[4] = vote_for("d", 8);
    assert_int_equal(settle(votes, 5, 3, &leader), SETTLE_SETTLED);
    assert_bytes_equal(votes[leader].content.value, slice_of_text("a"));
}

/* No body can have a quorum, but who reads the fifth and not the first would settle another one. */
static void of_five_that_differ_all_are_heard(void **state)
{
    (void)state;
    unsigned leader = 99;
    struct vote votes[5] = {vote_for("b", 1), vote_for("c", 2), vote_for("d", 3), vote_for("e", 4),
                            vote_none()};
    assert_int_equal(settle(votes, 5, 3, &leader), SETTLE_UNDECIDED);
    votes[4] = vote_for("a", 5);
    assert_int_equal(settle(votes, 5, 3, &leader), SETTLE_SETTLED);
    assert_int_equal(leader, 4);
}

/* Two are missing and two agree on nothing: neither can be told to have lost. */
static void of_five_with_two_missing_nothing_is_decided(void **state)
{
    (void)state;
    unsigned leader = 99;
    const struct vote votes[5] = {vote_for("a", 1), vote_for("b", 2), vote_for("c", 3), vote_none(),
                                  vote_none()};
    assert_int_equal(settle(votes, 5, 3, &leader), SETTLE_UNDECIDED);
    assert_int_equal(leader, 0);
}

/* The fourth is still being given what is its: what it took meanwhile is no vote. */
static void who_is_still_being_given_the_rows_does_not_vote(void **state)
{
    (void)state;
    unsigned leader = 99;
    struct vote votes[4] = {vote_for("acknowledged", 9), vote_for("acknowledged", 9), vote_none(),
                            vote_for("another", 1)};
    const struct votes all = {.votes = votes, .count = 4, .voters = 3, .quorum = 2};
    assert_int_equal(settle_votes(&all, &leader), SETTLE_SETTLED);
    assert_int_equal(leader, 0);
    votes[1] = vote_none();
    assert_int_equal(settle_votes(&all, &leader), SETTLE_UNDECIDED);
    assert_int_equal(leader, 0);
    votes[0] = votes[1] = vote_none();
    assert_int_equal(settle_votes(&all, &leader), SETTLE_ALIKE);
}

/* It is given to those who have none, whoever holds what of whichever. */
static void what_leads_while_nothing_is_decided_is_a_body(void **state)
{
    (void)state;
    const struct vote kinds[] = {vote_none(), vote_for("a", 1), vote_for("b", 2), vote_left("a"),
                                 vote_left("b")};
    for (unsigned choice = 0; choice < 5 * 5 * 5 * 5; choice++) {
        const struct vote votes[] = {kinds[choice % 5], kinds[choice / 5 % 5],
                                     kinds[choice / 25 % 5], kinds[choice / 125]};
        const struct votes all = {.votes = votes, .count = 4, .voters = 3, .quorum = 2};
        unsigned leader;
        assert_true(settle_votes(&all, &leader) != SETTLE_UNDECIDED || votes[leader].has_content);
    }
}

/* A factor above the number of nodes: its quorum is more than there are replicas. */
static void where_no_quorum_can_be_the_lesser_body_is_settled(void **state)
{
    (void)state;
    const struct vote votes[] = {vote_for("b", 5), vote_for("a", 6)};
    unsigned leader = 99;
    assert_int_equal(settle(votes, 2, 3, &leader), SETTLE_SETTLED);
    assert_int_equal(leader, 1);
}

/* One replica had missed the message and taken another body, whose time is over. */
static void what_is_left_of_one_body_is_one_vote(void **state)
{
    (void)state;
    expect(SETTLE_SETTLED, "b", vote_left("a"), vote_for("b", 9), vote_for("b", 9));
    expect(SETTLE_UNDECIDED, "b", vote_left("a"), vote_for("b", 9), vote_none());
    expect(SETTLE_SETTLED, "b", vote_left("a"), vote_for("b", CONTENT_SETTLED), vote_none());
    expect(SETTLE_SETTLED, "b", vote_left("a"), vote_for("b", 4), vote_for("c", 5));
}

static void what_is_over_needs_no_settling(void **state)
{
    (void)state;
    expect(SETTLE_ALIKE, NULL, vote_left("a"), vote_left("a"), vote_left("a"));
    expect(SETTLE_ALIKE, NULL, vote_left("a"), vote_left("b"), vote_none());
}

/* Its time was shorter there, or a clock was ahead: the merge of both tells. */
static void what_is_over_for_one_replica_is_one_vote_for_it(void **state)
{
    (void)state;
    expect(SETTLE_SETTLED, "a", vote_left("a"), vote_left("a"), vote_for("a", 5));
    expect(SETTLE_SETTLED, "a", vote_left("a"), vote_for("a", 5), vote_none());
}

/* A quorum has seen the message end: what the third one took is over with it. */
static void what_a_quorum_knows_to_be_over_is_over(void **state)
{
    (void)state;
    unsigned leader = 99;
    const struct vote votes[3] = {vote_left("a"), vote_for("b", 1), vote_left("a")};
    assert_int_equal(settle(votes, 3, QUORUM, &leader), SETTLE_SETTLED);
    assert_true(votes[leader].is_over);
    struct slice row = settle_row_over(&votes[1], &arena);
    assert_int_equal(row_check(TABLE_MESSAGE, row), COLUMBA_OK);
    assert_true(message_is_left(row));
    assert_false(message_left_had(row, slice_of_text("b")));
    const struct slice versions[] = {votes[1].row, row};
    assert_int_equal(row_merge(TABLE_MESSAGE, versions, 2, &arena, &row), COLUMBA_OK);
    assert_int_equal(kept_of(row), 1);
}

static struct vote vote_with_a_reaction(void)
{
    struct id user = id_of_number(3);
    const struct cell cells[] = {
        {.column = COLUMN_MESSAGE_CONTENT, .timestamp = 5, .value = slice_of_text("body")},
        {.column = COLUMN_MESSAGE_REACTION,
         .subkey = slice_of(user.bytes, ID_BYTES),
         .timestamp = 6,
         .value = slice_of_text("!")}};
    return (struct vote){
        .row = row_build(&arena, cells, 2), .content = cells[0], .has_content = true};
}

static void the_body_that_stays_is_stamped_and_the_rest_kept(void **state)
{
    (void)state;
    struct vote vote = vote_with_a_reaction();
    struct slice row = settle_row(&vote, true, &arena);
    struct cell cell;
    assert_int_equal(row_check(TABLE_MESSAGE, row), COLUMBA_OK);
    assert_true(row_find(row, COLUMN_MESSAGE_CONTENT, &cell));
    assert_int_equal(cell.timestamp, CONTENT_SETTLED);
    assert_bytes_equal(cell.value, slice_of_text("body"));
    assert_true(row_find(row, COLUMN_MESSAGE_REACTION, &cell));
    assert_int_equal(cell.timestamp, 6);
}

static void of_the_others_only_the_body_goes(void **state)
{
    (void)state;
    struct vote vote = vote_with_a_reaction();
    struct slice row = settle_row(&vote, false, &arena);
    struct cell cell;
    assert_int_equal(row_check(TABLE_MESSAGE, row), COLUMBA_OK);
    assert_false(row_find(row, COLUMN_MESSAGE_CONTENT, &cell));
    assert_true(row_find(row, COLUMN_MESSAGE_REACTION, &cell));
}

static void without_memory_there_is_no_row(void **state)
{
    (void)state;
    struct vote vote = vote_with_a_reaction();
    struct arena small;
    arena_init(&small, memory_system(), 1);
    assert_int_equal(settle_row(&vote, true, &small).size, 0);
    arena_clear(&small);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, make_arena, clear_arena)

static void a_body_that_was_settled_leads_though_only_a_replica_without_a_vote_has_it(void **state)
{
    (void)state;
    const struct vote votes[] = {vote_for("a", 1), vote_none(), vote_none(),
                                 vote_for("b", CONTENT_SETTLED)};
    const struct votes all = {.votes = votes, .count = 4, .voters = 3, .quorum = QUORUM};
    unsigned leader = 99;
    assert_int_equal(settle_votes(&all, &leader), SETTLE_SETTLED);
    assert_int_equal(leader, 3);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(one_body_is_nothing_to_settle),
        TEST(what_a_quorum_holds_stays),
        TEST(what_was_settled_stays_though_others_could_have_a_quorum),
        TEST(a_vote_that_could_decide_is_waited_for),
        TEST(an_empty_body_is_a_vote_and_none_is_not),
        TEST(when_none_has_a_quorum_the_stamps_do_not_matter),
        TEST(of_one_stamp_the_lesser_body_leads),
        TEST(of_five_a_pair_can_still_win),
        TEST(of_five_that_differ_all_are_heard),
        TEST(of_five_with_two_missing_nothing_is_decided),
        TEST(who_is_still_being_given_the_rows_does_not_vote),
        TEST(what_leads_while_nothing_is_decided_is_a_body),
        TEST(where_no_quorum_can_be_the_lesser_body_is_settled),
        TEST(what_is_left_of_one_body_is_one_vote),
        TEST(what_is_over_needs_no_settling),
        TEST(what_is_over_for_one_replica_is_one_vote_for_it),
        TEST(what_a_quorum_knows_to_be_over_is_over),
        TEST(the_body_that_stays_is_stamped_and_the_rest_kept),
        TEST(of_the_others_only_the_body_goes),
        TEST(without_memory_there_is_no_row),
        TEST(a_body_that_was_settled_leads_though_only_a_replica_without_a_vote_has_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
