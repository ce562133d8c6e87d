/* Bounds on how long something takes. They are of CPU time, which a busy machine changes little. */
#ifndef COLUMBA_TESTS_UNIT_CPU_TIME_H
#define COLUMBA_TESTS_UNIT_CPU_TIME_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <time.h>

#include <cmocka.h>

static inline long cpu_ms(void)
{
    return clock() / (CLOCKS_PER_SEC / 1000);
}

static inline void cpu_assert_within(long began_ms, long max_ms)
{
    const long taken_ms = cpu_ms() - began_ms;
    print_message("%ld ms of CPU time, of %ld at most\n", taken_ms, max_ms);
    assert_true(taken_ms <= max_ms);
}

#endif
