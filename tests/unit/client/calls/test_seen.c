/*
 * A backlog comes from each replica's log in turn, and an application is told of each event once;
 * what a session remembers for that does not grow with its age.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/bytes.h"
#include "client/calls/seen.h"

static struct seen seen;

static int begin(void **state)
{
    (void)state;
    return sodium_init() >= 0 && seen_init(&seen) ? 0 : -1;
}

static int end(void **state)
{
    (void)state;
    seen_clear(&seen);
    return 0;
}

/* How many of these events are new. */
static uint32_t told(uint32_t first, uint32_t count)
{
    uint32_t new = 0;
    for (uint32_t i = first; i < first + count; i++) {
        struct message_sync_event event = {.kind = 1};
        bytes_put_u32_be(event.message.bytes, i);
        if (!seen_has(&seen, &event)) {
            seen_add(&seen, &event);
            new ++;
        }
    }
    return new;
}

static uint32_t slots(void)
{
    return seen.sets[0].size + seen.sets[1].size;
}

static void a_long_backlog_is_told_once(void **state)
{
    (void)state;
    assert_int_equal(told(0, 10 * SEEN_MIN), 10 * SEEN_MIN);
    assert_int_equal(told(0, 10 * SEEN_MIN), 0);
    seen_rest(&seen); /* the third replica was away until now */
    seen_rest(&seen);
    assert_int_equal(told(0, 10 * SEEN_MIN + 1), 1);
}

static void its_memory_is_given_back(void **state)
{
    (void)state;
    told(0, 10 * SEEN_MIN);
    for (uint32_t i = 10; i < 13; i++) {
        seen_rest(&seen);
        told(i * SEEN_MIN, SEEN_MIN);
    }
    assert_int_equal(told(11 * SEEN_MIN, 2 * SEEN_MIN), 0);
    assert_int_equal(slots(), 4 * SEEN_MIN);
}

static void without_a_rest_the_newest_are_known(void **state)
{
    (void)state;
    told(0, 2 * SEEN_MAX + 1);
    assert_int_equal(slots(), 4 * SEEN_MAX);
    assert_int_equal(told(2 * SEEN_MAX + 1 - SEEN_MIN, SEEN_MIN), 0);
    assert_int_equal(told(SEEN_MAX, 1), 0);
    assert_int_equal(told(0, 1), 1);
}

static void each_has_a_key_of_its_own(void **state)
{
    (void)state;
    struct seen other;
    assert_true(seen_init(&other));
    assert_memory_not_equal(seen.key, other.key, sizeof(seen.key));
    seen_clear(&other);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_long_backlog_is_told_once, begin, end),
        cmocka_unit_test_setup_teardown(its_memory_is_given_back, begin, end),
        cmocka_unit_test_setup_teardown(without_a_rest_the_newest_are_known, begin, end),
        cmocka_unit_test_setup_teardown(each_has_a_key_of_its_own, begin, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
