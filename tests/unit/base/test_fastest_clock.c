/* The fastest clock that was heard goes on unheard, and is forgotten in time. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "base/clocks/fastest_clock.h"

#define UNIX_MS 1700000000000u
#define NODE 3

static void it_goes_on_while_nobody_hears_it(void **state)
{
    (void)state;
    struct fastest_clock fastest = {0};
    assert_int_equal(fastest_clock_unix_ms(&fastest, 1000), 0);
    fastest_clock_hear(&fastest, 1000, NODE, UNIX_MS + 4000);
    fastest_clock_hear(&fastest, 1500, NODE, UNIX_MS + 500);
    assert_int_equal(fastest_clock_unix_ms(&fastest, 3000), UNIX_MS + 6000);
}

static void it_is_remembered_for_a_span_and_forgotten_after_two(void **state)
{
    (void)state;
    struct fastest_clock fastest = {0};
    uint64_t span_ms = FASTEST_CLOCK_SPAN_MS;
    fastest_clock_hear(&fastest, span_ms - 1, NODE, UNIX_MS + span_ms + 4000);
    fastest_clock_hear(&fastest, span_ms, NODE, UNIX_MS + span_ms);
    fastest_clock_hear(&fastest, 2 * span_ms - 1, NODE, UNIX_MS + 2 * span_ms - 1);
    assert_int_equal(fastest_clock_unix_ms(&fastest, 2 * span_ms - 1),
                     UNIX_MS + 2 * span_ms + 4000);
    assert_int_equal(fastest_clock_unix_ms(&fastest, 2 * span_ms), UNIX_MS + 2 * span_ms);
    assert_int_equal(fastest_clock_unix_ms(&fastest, 3 * span_ms), 0);
    fastest_clock_hear(&fastest, 2 * span_ms, NODE, UNIX_MS + 2 * span_ms);
    assert_int_equal(fastest_clock_unix_ms(&fastest, 2 * span_ms), UNIX_MS + 2 * span_ms);
    /* Nobody was heard for long. */
    fastest_clock_hear(&fastest, 9 * span_ms, NODE, UNIX_MS);
    assert_int_equal(fastest_clock_unix_ms(&fastest, 9 * span_ms), UNIX_MS);
}

static void a_faster_one_counts_at_once_and_one_that_was_never_set_not_at_all(void **state)
{
    (void)state;
    struct fastest_clock fastest = {0};
    fastest_clock_hear(&fastest, 1000, NODE, UNIX_MS);
    fastest_clock_hear(&fastest, 1000, NODE, UNIX_MS + 1);
    fastest_clock_hear(&fastest, 1000, NODE, 5);
    assert_int_equal(fastest_clock_unix_ms(&fastest, 1000), UNIX_MS + 1);
}

static void it_is_forgotten_at_once_when_its_own_node_says_less(void **state)
{
    (void)state;
    for (uint64_t now_ms = 0; now_ms <= FASTEST_CLOCK_SPAN_MS; now_ms += FASTEST_CLOCK_SPAN_MS) {
        const uint64_t fast_ms = UNIX_MS + now_ms + 4000;
        struct fastest_clock fastest = {0};
        fastest_clock_hear(&fastest, 0, NODE, UNIX_MS + 4000);
        fastest_clock_hear(&fastest, now_ms, NODE + 1, UNIX_MS + now_ms);
        fastest_clock_bound(&fastest, now_ms, NODE + 1, fast_ms - 1);
        fastest_clock_bound(&fastest, now_ms, NODE, fast_ms);
        assert_int_equal(fastest_clock_unix_ms(&fastest, now_ms), fast_ms);
        fastest_clock_bound(&fastest, now_ms, NODE, fast_ms - 1);
        assert_true(fastest_clock_unix_ms(&fastest, now_ms) <= UNIX_MS + now_ms);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(it_goes_on_while_nobody_hears_it),
        cmocka_unit_test(it_is_remembered_for_a_span_and_forgotten_after_two),
        cmocka_unit_test(a_faster_one_counts_at_once_and_one_that_was_never_set_not_at_all),
        cmocka_unit_test(it_is_forgotten_at_once_when_its_own_node_says_less),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
