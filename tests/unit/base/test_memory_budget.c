/* Memory with an end: what is given back can be had again, and no sum passes the limit. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/memory_budget.h"

static void what_is_out_stays_below_the_limit(void **state)
{
    (void)state;
    struct memory_budget budget;
    memory_budget_init(&budget, memory_system(), 10000);
    void *first = memory_allocate(&budget.memory, 5000);
    assert_non_null(first);
    memset(first, 1, 5000);
    assert_false(memory_budget_is_over(&budget, 3));
    void *second = memory_allocate(&budget.memory, 4000);
    assert_non_null(second);
    assert_true(memory_budget_is_over(&budget, 3));
    assert_null(memory_allocate(&budget.memory, 2000));
    assert_null(memory_allocate(&budget.memory, SIZE_MAX - 8));
    assert_in_range(budget.held_bytes, 9000, 10000);
    memory_release(&budget.memory, first);
    void *third = memory_allocate(&budget.memory, 2000);
    assert_non_null(third);
    memory_release(&budget.memory, second);
    memory_release(&budget.memory, third);
    memory_release(&budget.memory, NULL);
    assert_int_equal(budget.held_bytes, 0);
}

static void all_that_is_left_can_be_had(void **state)
{
    (void)state;
    struct memory_budget budget;
    memory_budget_init(&budget, memory_system(), 10000);
    void *first = memory_allocate(&budget.memory, 5000);
    size_t head = budget.held_bytes - 5000;
    size_t left = 10000 - budget.held_bytes - head;
    assert_null(memory_allocate(&budget.memory, left + 1));
    void *second = memory_allocate(&budget.memory, left);
    assert_non_null(second);
    assert_int_equal(budget.held_bytes, 10000);
    memory_release(&budget.memory, second);
    memory_release(&budget.memory, first);
}

static void what_its_source_refuses_is_not_counted_and_all_goes_back_there(void **state)
{
    (void)state;
    struct memory_budget source, budget;
    memory_budget_init(&source, memory_system(), 1000);
    memory_budget_init(&budget, &source.memory, 10000);
    assert_null(memory_allocate(&budget.memory, 5000));
    memory_release(&budget.memory, memory_allocate(&budget.memory, 500));
    assert_int_equal(budget.held_bytes + source.held_bytes, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_is_out_stays_below_the_limit),
        cmocka_unit_test(all_that_is_left_can_be_had),
        cmocka_unit_test(what_its_source_refuses_is_not_counted_and_all_goes_back_there),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
