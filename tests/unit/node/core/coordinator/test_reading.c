/* What members may read: windows between versions. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "node/core/coordinator/members/reading.h"

static uint8_t bytes[2][READING_BYTES];

static struct slice opened(struct slice windows, uint64_t from)
{
    uint8_t *out = windows.data == bytes[0] ? bytes[1] : bytes[0];
    return slice_of(out, reading_open(windows, from, out));
}

static struct slice closed(struct slice windows, uint64_t until)
{
    uint8_t *out = windows.data == bytes[0] ? bytes[1] : bytes[0];
    return slice_of(out, reading_close(windows, until, out));
}

static const struct slice since_ever = {NULL, 0};

static void who_was_always_in_reads_everything(void **state)
{
    (void)state;
    assert_true(reading_includes(since_ever, 0));
    assert_true(reading_includes(since_ever, UINT64_MAX - 1));
}

static void who_leaves_reads_what_came_before(void **state)
{
    (void)state;
    struct slice windows = closed(since_ever, 100);
    assert_true(reading_includes(windows, 99));
    assert_false(reading_includes(windows, 100));
}

static void who_comes_back_does_not_read_what_came_between(void **state)
{
    (void)state;
    struct slice windows = opened(closed(since_ever, 100), 200);
    assert_true(reading_includes(windows, 99));
    assert_false(reading_includes(windows, 150));
    assert_true(reading_includes(windows, 200));
    assert_true(reading_includes(windows, 1000));
}

static void who_comes_back_from_the_start_reads_everything(void **state)
{
    (void)state;
    struct slice windows = opened(closed(since_ever, 100), 0);
    assert_int_equal(windows.size, 16);
    assert_true(reading_includes(windows, 0));
    assert_true(reading_includes(windows, 150));
}

static void the_oldest_window_goes_when_there_are_too_many(void **state)
{
    (void)state;
    struct slice windows = since_ever;
    for (uint64_t i = 0; i <= READING_WINDOWS_MAX; i++) {
        windows = closed(opened(windows, 100 * i + 1), 100 * i + 50);
    }
    assert_int_equal(windows.size, READING_BYTES);
    assert_false(reading_includes(windows, 10));
    assert_true(reading_includes(windows, 110));
    assert_true(reading_includes(windows, 100 * READING_WINDOWS_MAX + 10));
    assert_false(reading_includes(windows, 100 * READING_WINDOWS_MAX + 60));
}

static void a_window_that_reaches_to_the_new_one_becomes_a_part_of_it(void **state)
{
    (void)state;
    for (uint64_t from = 99; from <= 100; from++) {
        struct slice windows = opened(closed(opened(since_ever, 50), 100), from);
        assert_int_equal(windows.size, 16);
        assert_false(reading_includes(windows, 49));
        assert_true(reading_includes(windows, 50));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(who_was_always_in_reads_everything),
        cmocka_unit_test(who_leaves_reads_what_came_before),
        cmocka_unit_test(who_comes_back_does_not_read_what_came_between),
        cmocka_unit_test(who_comes_back_from_the_start_reads_everything),
        cmocka_unit_test(the_oldest_window_goes_when_there_are_too_many),
        cmocka_unit_test(a_window_that_reaches_to_the_new_one_becomes_a_part_of_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
