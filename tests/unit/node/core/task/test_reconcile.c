/*
 * Two replicas find out where they differ: all of it, and nothing else, with few questions,
 * whatever they hold and whatever one of them says.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "tests/unit/support/key_set.h"

#define SETS_TRIED 300u

static const uint8_t everything_begin[8];
static const uint8_t everything_end[KEY_MAX_BYTES] = {[0 ... KEY_MAX_BYTES - 1] = 0xff};

static struct key_set ours;
static struct key_set theirs;
static struct key_set differing;
static struct reconcile reconcile;

/* What it took. */
static struct {
    uint32_t rounds; /* questions to the other replica */
    size_t bytes;
    uint32_t wholes; /* of them, for one sum of a range */
    uint32_t own;    /* questions to ourselves */
    uint32_t found;
} cost;

/* What happens before each question; NULL: nothing. */
static void (*meanwhile)(const struct reconcile_question *question);

static uint64_t random_state;

static uint64_t random_next(void)
{
    random_state = random_state * 6364136223846793005u + 1442695040888963407u;
    return random_state >> 20;
}

static void sets_clear(void)
{
    struct key_set *sets[] = {&ours, &theirs, &differing};
    for (unsigned i = 0; i < 3; i++) {
        free(sets[i]->rows);
        *sets[i] = (struct key_set){.limit = UINT32_MAX};
    }
}

static int clear(void **state)
{
    (void)state;
    sets_clear();
    meanwhile = NULL;
    return 0;
}

static void found_check(void)
{
    for (uint32_t i = 0; i < reconcile.found_count; i++) {
        struct slice key = key_slice(&reconcile.found[i]);
        assert_true(cost.found < differing.count);
        assert_true(slice_equal(key, slice_of(differing.rows[cost.found++].key, SET_KEY_BYTES)));
    }
}

static void compare(void)
{
    uint8_t buffer[SUMMARY_MAX_BYTES];
    struct reconcile_question question;
    set_sort(&ours);
    set_sort(&theirs);
    set_sort(&differing);
    memset(&cost, 0, sizeof cost);
    reconcile_begin(&reconcile, slice_of(everything_begin, sizeof everything_begin),
                    slice_of(everything_end, sizeof everything_end));
    while (reconcile_next(&reconcile, &question)) {
        if (meanwhile != NULL) {
            meanwhile(&question);
        }
        struct slice answer =
            set_summary(question.is_for_them ? &theirs : &ours, &question, buffer);
        cost.own += question.is_for_them ? 0 : 1;
        if (question.is_for_them) {
            cost.rounds++;
            cost.wholes += question.has_bounds && question.bounds.size == 0 ? 1 : 0;
            cost.bytes += question.begin.size + question.end.size + question.bounds.size;
            cost.bytes += answer.size;
        }
        assert_int_equal(reconcile_answer(&reconcile, answer), COLUMBA_OK);
        found_check();
    }
    assert_int_equal(cost.found, differing.count);
}

/* So many rows, and of a thousand so many that one of them lacks or has in an older version. */
static void sets_fill(uint32_t rows, uint32_t differ_permille, uint64_t spread)
{
    uint64_t number = 0;
    for (uint32_t i = 0; i < rows; i++) {
        number += 1 + random_next() % spread;
        uint64_t kind = random_next() % 1000 < differ_permille ? 1 + random_next() % 3 : 0;
        if (kind != 1) {
            set_add(&ours, number, 1);
        }
        if (kind != 2) {
            set_add(&theirs, number, kind == 3 ? 2 : 1);
        }
        if (kind != 0) {
            set_add(&differing, number, 0);
        }
    }
}

static void random_sets_differ_where_they_are_found_to(void **state)
{
    (void)state;
    for (uint32_t i = 0; i < SETS_TRIED; i++) {
        const uint32_t shares[] = {0, 1, 10, 300, 1000};
        random_state = i;
        sets_clear();
        ours.limit = 100 + (uint32_t)random_next() % 3000;
        theirs.limit = 100 + (uint32_t)random_next() % 3000;
        sets_fill((uint32_t)random_next() % 6000, shares[i % 5], UINT64_C(1) << (i % 40));
        compare();
    }
}

static void equal_sets_take_one_question(void **state)
{
    (void)state;
    sets_fill(100000, 0, 1000);
    compare();
    assert_int_equal(cost.rounds, 1);
    assert_true(cost.bytes < 4096);
}

static void one_row_among_many_takes_as_many_rounds_as_levels(void **state)
{
    (void)state;
    sets_fill(200000, 0, 1000);
    ours.rows[123456].value = 9;
    set_add(&differing, bytes_get_u64_be(ours.rows[123456].key), 0);
    compare();
    assert_true(cost.rounds <= 5);
    assert_true(cost.bytes < 16 * 1024);
}

/* As nodes ask: an answer is about so many rows at most (core_config.compare_rows_max). */
#define ANSWER_ROWS 2048u
#define MANY 1000000u
#define ROW_BYTES 300u

static void one_message_of_a_million_costs_less_than_200_kb(void **state)
{
    (void)state;
    ours.limit = theirs.limit = ANSWER_ROWS;
    sets_fill(MANY, 0, 1000);
    ours.rows[MANY / 3].value = 9;
    set_add(&differing, bytes_get_u64_be(ours.rows[MANY / 3].key), 0);
    compare();
    print_message("%zu bytes, %u questions\n", cost.bytes, cost.rounds);
    assert_true(cost.bytes < 200 * 1000);
}

static void a_thousandth_that_differs_costs_less_than_three_hundredths(void **state)
{
    (void)state;
    ours.limit = theirs.limit = ANSWER_ROWS;
    sets_fill(MANY, 1, 1000);
    compare();
    /* Each row is read from three replicas, and written to one. */
    size_t bytes = cost.bytes + differing.count * 4u * ROW_BYTES;
    print_message("%zu bytes, %zu of them to find %u rows\n", bytes, cost.bytes, differing.count);
    assert_true(bytes < (size_t)MANY * ROW_BYTES * 3 / 100);
}

static void whoever_has_nothing_finds_everything(void **state)
{
    (void)state;
    ours.limit = theirs.limit = 2048;
    for (uint32_t i = 0; i < 20000; i++) {
        set_add(&theirs, i * 3, 1);
        set_add(&differing, i * 3, 0);
    }
    compare();
    /* A question for each list, and few to find the lists. */
    assert_true(cost.rounds <= 20000 / 64 * 5 / 4);
    sets_clear();
    for (uint32_t i = 0; i < 20000; i++) {
        set_add(&ours, i * 3, 1);
        set_add(&differing, i * 3, 0);
    }
    ours.limit = theirs.limit = 2048;
    compare();
    assert_true(cost.rounds <= 20000 / 64 * 5 / 4);
}

/* An answer in the right form that has nothing to do with any rows. */
static struct slice lie(const struct reconcile_question *question, uint8_t *buffer)
{
    struct key_set made = {.limit = UINT32_MAX};
    uint64_t begin = bytes_get_u64_be(question->begin.data);
    uint64_t room = bytes_get_u64_be(question->end.data) - begin;
    uint32_t rows = (uint32_t)random_next() % 200;
    for (uint32_t i = 0; i < rows && room > 2 * rows; i++) {
        set_add(&made, begin + 1 + room / (rows + 1) * i, random_next());
    }
    made.limit = random_next() % 2 == 0 ? 1 + (uint32_t)random_next() % 100 : UINT32_MAX;
    struct slice answer = set_summary(&made, question, buffer);
    free(made.rows);
    return answer;
}

static void a_liar_is_left_after_a_while(void **state)
{
    (void)state;
    uint8_t buffer[SUMMARY_MAX_BYTES];
    for (uint32_t i = 0; i < SETS_TRIED; i++) {
        struct reconcile_question question;
        uint32_t in_vain = 0;
        random_state = i;
        sets_clear();
        ours.limit = 2048;
        sets_fill(5000, 0, 1u << 30);
        reconcile_begin(&reconcile, slice_of(everything_begin, sizeof everything_begin),
                        slice_of(everything_end, sizeof everything_end));
        enum columba_error error = COLUMBA_OK;
        while (error == COLUMBA_OK && in_vain < 64 && reconcile_next(&reconcile, &question)) {
            struct slice answer = question.is_for_them ? lie(&question, buffer)
                                                       : set_summary(&ours, &question, buffer);
            error = reconcile_answer(&reconcile, answer);
            in_vain += reconcile.found_count > 0 ? 1 : 0; /* a read would show it */
            assert_true(reconcile.fruitless <= RECONCILE_FRUITLESS_MAX + 1);
        }
    }
}

static void answers_out_of_order_or_range_are_refused(void **state)
{
    (void)state;
    uint8_t buffer[SUMMARY_MAX_BYTES];
    struct reconcile_question question;
    const uint8_t begin[8] = {0, 0, 0, 0, 0, 0, 1, 0};
    const uint8_t end[8] = {0, 0, 0, 0, 0, 0, 2, 0};
    const uint64_t outside[] = {0xff, 0x200, 0x300};
    for (unsigned i = 0; i < 3; i++) {
        reconcile_begin(&reconcile, slice_of(begin, 8), slice_of(end, 8));
        assert_true(reconcile_next(&reconcile, &question));
        sets_clear();
        set_add(&ours, outside[i], 1);
        struct reconcile_question all = question;
        all.begin = slice_of(everything_begin, sizeof everything_begin);
        all.end = slice_of(everything_end, sizeof everything_end);
        assert_int_equal(reconcile_answer(&reconcile, set_summary(&ours, &all, buffer)),
                         ERR_BAD_ANSWER);
    }
    reconcile_begin(&reconcile, slice_of(begin, 8), slice_of(end, 8));
    assert_true(reconcile_next(&reconcile, &question));
    sets_clear();
    set_add(&ours, 0x120, 1);
    set_add(&ours, 0x110, 1); /* not sorted */
    assert_int_equal(reconcile_answer(&reconcile, set_summary(&ours, &question, buffer)),
                     ERR_BAD_ANSWER);
}

static void row_differs(uint32_t at)
{
    ours.rows[at].value = 9;
    set_add(&differing, bytes_get_u64_be(ours.rows[at].key), 0);
}

static void a_range_is_asked_for_as_a_whole_unless_the_one_before_differed(void **state)
{
    (void)state;
    ours.limit = 1000;
    sets_fill(6000, 0, 1000);
    row_differs(1500);
    row_differs(2500);
    row_differs(5500);
    for (unsigned i = 0; i < 2; i++) { /* nothing is left of the comparison before */
        reconcile.is_of_some_tables = true;
        compare();
        assert_int_equal(cost.wholes, 4); /* all but the third and the fourth */
        assert_false(reconcile.is_of_some_tables);
    }
}

static void any_number_of_ranges_may_be_alike(void **state)
{
    (void)state;
    ours.limit = 10;
    sets_fill(10 * RECONCILE_FRUITLESS_MAX, 0, 1000);
    compare();
    assert_int_equal(cost.rounds, RECONCILE_FRUITLESS_MAX);
}

static void who_has_more_splits_and_who_has_none_lists_none(void **state)
{
    (void)state;
    const uint32_t lists = 8;
    for (uint32_t i = 0; i < lists * SUMMARY_PARTS_MAX; i++) {
        set_add(&theirs, i, 1);
        set_add(&differing, i, 0);
    }
    compare();
    assert_int_equal(cost.rounds, 2 + lists);
    assert_int_equal(cost.own, 2);
}

static void only_we_split(const struct reconcile_question *question)
{
    assert_true(!question->is_for_them || question->has_bounds ||
                reconcile.now.splitter == SPLIT_TO_ROWS);
}

static void of_equally_many_rows_no_keys_travel_but_those_of_lists(void **state)
{
    (void)state;
    sets_fill(20000, 0, 1000);
    row_differs(777);
    meanwhile = only_we_split;
    compare();
}

static struct key_set *growing;

static void rows_come_before_the_lists(const struct reconcile_question *question)
{
    (void)question;
    if (cost.rounds == 1 && growing->count == 1) {
        for (uint32_t i = 1; i <= 3 * SUMMARY_PARTS_MAX; i++) {
            set_add(growing, 10 + i, 1);
            set_add(&differing, 10 + i, 0);
        }
    }
}

static void rows_that_come_after_they_were_counted_are_found(void **state)
{
    (void)state;
    struct key_set *const sides[] = {&ours, &theirs};
    meanwhile = rows_come_before_the_lists;
    for (unsigned i = 0; i < 2; i++) {
        sets_clear();
        set_add(&ours, 1, 1);
        set_add(&theirs, 1, 1);
        row_differs(0);
        growing = sides[i];
        compare();
    }
}

/* How many answers are taken before one is too many. */
static uint32_t answers_taken(struct slice (*liar)(const struct reconcile_question *, uint8_t *))
{
    uint8_t buffer[SUMMARY_MAX_BYTES];
    struct reconcile_question question;
    reconcile_begin(&reconcile, slice_of(everything_begin, sizeof everything_begin),
                    slice_of(everything_end, sizeof everything_end));
    for (uint32_t count = 0;; count++) {
        assert_true(reconcile_next(&reconcile, &question));
        const struct slice answer =
            question.is_for_them ? liar(&question, buffer) : set_summary(&ours, &question, buffer);
        if (reconcile_answer(&reconcile, answer) != COLUMBA_OK) {
            return count;
        }
    }
}

static struct slice only_sums_differ(const struct reconcile_question *question, uint8_t *buffer)
{
    return set_summary(question->has_bounds ? &theirs : &ours, question, buffer);
}

static void so_many_answers_in_a_row_may_find_nothing(void **state)
{
    (void)state;
    sets_fill(20000, 0, 1000);
    for (uint32_t i = 0; i < theirs.count; i++) {
        theirs.rows[i].value++;
    }
    assert_int_equal(answers_taken(only_sums_differ), RECONCILE_FRUITLESS_MAX);
}

static struct slice two_rows_are_never_listed(const struct reconcile_question *question,
                                              uint8_t *buffer)
{
    struct writer writer = writer_of(buffer, SUMMARY_MAX_BYTES);
    writer_u32(&writer, 0);
    writer_sized(&writer, slice_of(NULL, 0));
    writer_sized(&writer, question->has_bounds ? slice_of(NULL, 0) : question->begin);
    writer_u32(&writer, 2);
    writer_u64(&writer, 1);
    writer_u64(&writer, 1);
    return writer_done(&writer);
}

static void there_is_an_end_to_levels(void **state)
{
    (void)state;
    set_add(&ours, 1, 1);
    assert_int_equal(answers_taken(two_rows_are_never_listed), 2 * RECONCILE_LEVELS_MAX + 1);
}

static void lists_are_of_one_row(const struct reconcile_question *question)
{
    assert_true(!question->is_for_them || question->has_bounds ||
                bytes_get_u64_be(question->end.data) == bytes_get_u64_be(question->begin.data) + 1);
}

static void only_parts_that_differ_are_listed_and_as_many_as_fit_at_once(void **state)
{
    (void)state;
    sets_fill(SUMMARY_PARTS_MAX, 0, 1);
    row_differs(50);
    meanwhile = lists_are_of_one_row;
    compare();
    const uint32_t rounds = cost.rounds;
    meanwhile = NULL;
    row_differs(0);
    row_differs(SUMMARY_PARTS_MAX - 1);
    compare();
    assert_int_equal(cost.rounds, rounds);
}

static void eight_parts_are_worth_asking_for_their_sum(void **state)
{
    (void)state;
    for (uint32_t rows = 7; rows <= 8; rows++) {
        sets_clear();
        sets_fill(rows, 0, 1000);
        compare();
        assert_int_equal(cost.wholes, rows == 8);
    }
}

static void any_number_of_answers_may_find_something(void **state)
{
    (void)state;
    sets_fill(RECONCILE_FRUITLESS_MAX * SUMMARY_PARTS_MAX, 1000, 1000);
    compare();
    assert_true(cost.rounds + cost.own > RECONCILE_FRUITLESS_MAX);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(random_sets_differ_where_they_are_found_to, clear, clear),
        cmocka_unit_test_setup_teardown(equal_sets_take_one_question, clear, clear),
        cmocka_unit_test_setup_teardown(one_row_among_many_takes_as_many_rounds_as_levels, clear,
                                        clear),
        cmocka_unit_test_setup_teardown(one_message_of_a_million_costs_less_than_200_kb, clear,
                                        clear),
        cmocka_unit_test_setup_teardown(a_thousandth_that_differs_costs_less_than_three_hundredths,
                                        clear, clear),
        cmocka_unit_test_setup_teardown(whoever_has_nothing_finds_everything, clear, clear),
        cmocka_unit_test_setup_teardown(a_liar_is_left_after_a_while, clear, clear),
        cmocka_unit_test_setup_teardown(answers_out_of_order_or_range_are_refused, clear, clear),
        cmocka_unit_test_setup_teardown(
            a_range_is_asked_for_as_a_whole_unless_the_one_before_differed, clear, clear),
        cmocka_unit_test_setup_teardown(any_number_of_ranges_may_be_alike, clear, clear),
        cmocka_unit_test_setup_teardown(who_has_more_splits_and_who_has_none_lists_none, clear,
                                        clear),
        cmocka_unit_test_setup_teardown(of_equally_many_rows_no_keys_travel_but_those_of_lists,
                                        clear, clear),
        cmocka_unit_test_setup_teardown(rows_that_come_after_they_were_counted_are_found, clear,
                                        clear),
        cmocka_unit_test_setup_teardown(so_many_answers_in_a_row_may_find_nothing, clear, clear),
        cmocka_unit_test_setup_teardown(there_is_an_end_to_levels, clear, clear),
        cmocka_unit_test_setup_teardown(
            only_parts_that_differ_are_listed_and_as_many_as_fit_at_once, clear, clear),
        cmocka_unit_test_setup_teardown(eight_parts_are_worth_asking_for_their_sum, clear, clear),
        cmocka_unit_test_setup_teardown(any_number_of_answers_may_find_something, clear, clear),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
