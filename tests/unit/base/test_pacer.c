#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/pacer.h"

#define BYTES_PER_S 1000000U

static void fractions_of_a_millisecond_add_up(void **state)
{
    (void)state;
    struct pacer pacer = {0};
    for (unsigned i = 0; i < 3; i++) {
        pacer_charge(&pacer, 50, 300, BYTES_PER_S);
        assert_int_equal(pacer_due_ms(&pacer), 50);
        assert_int_equal(pacer_paid_ms(&pacer), 51);
    }
    pacer_move(&pacer, 20);
    pacer_charge(&pacer, 20, 300, BYTES_PER_S);
    assert_int_equal(pacer_due_ms(&pacer), 21);
}

static void idle_time_is_no_credit_and_a_debt_stays(void **state)
{
    (void)state;
    struct pacer pacer = pacer_at(10);
    pacer_charge(&pacer, 5000, BYTES_PER_S, BYTES_PER_S);
    assert_int_equal(pacer_due_ms(&pacer), 6000);
    pacer_charge(&pacer, 5500, BYTES_PER_S, BYTES_PER_S / 2);
    assert_int_equal(pacer_due_ms(&pacer), 8000);
}

static void a_refund_stops_at_zero(void **state)
{
    (void)state;
    struct pacer pacer = pacer_at(1500);
    pacer_refund(&pacer, BYTES_PER_S, BYTES_PER_S);
    assert_int_equal(pacer_due_ms(&pacer), 500);
    pacer_refund(&pacer, BYTES_PER_S, BYTES_PER_S);
    assert_int_equal(pacer_due_ms(&pacer), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(fractions_of_a_millisecond_add_up),
        cmocka_unit_test(idle_time_is_no_credit_and_a_debt_stays),
        cmocka_unit_test(a_refund_stops_at_zero),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
