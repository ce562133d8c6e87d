/* Whoever shrinks a failing seed is left with the faults that matter, and can name them again. */
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "tests/sim/shrink.h"

static bool needs_three(const void *context, struct fault_list *list)
{
    (void)context;
    list->count = 40;
    return !list->faults[0].is_left_out && !list->faults[16].is_left_out &&
           !list->faults[39].is_left_out;
}

static bool dies_of_three(const void *context, struct fault_list *list)
{
    return needs_three(context, list) && raise(SIGKILL) != 0;
}

static void assert_kept(const struct fault_list *list, const char *numbers)
{
    char text[256] = "";
    FILE *file = fmemopen(text, sizeof text, "w");
    shrink_numbers_print(list, file);
    fclose(file);
    assert_string_equal(text, numbers);
}

static void only_the_faults_that_are_needed_stay(void **state)
{
    (void)state;
    shrink_trial *const trials[] = {needs_three, dies_of_three};
    for (unsigned i = 0; i < 2; i++) {
        bool fails;
        struct fault_list *list = shrink_list_create(trials[i], NULL, &fails);
        assert_true(fails);
        shrink_run(list, trials[i], NULL);
        assert_kept(list, "1,17,40");
        shrink_list_destroy(list);
    }
}

static void faults_are_named_by_their_numbers(void **state)
{
    (void)state;
    static const char *const wrong[] = {"", "0", "41", "1,", "1;2", "-1"};
    bool fails;
    struct fault_list *list = shrink_list_create(needs_three, NULL, &fails);
    assert_true(shrink_numbers_keep(list, "40,2"));
    assert_kept(list, "2,40");
    assert_true(shrink_numbers_keep(list, "none"));
    assert_kept(list, "none");
    for (unsigned i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        assert_false(shrink_numbers_keep(list, wrong[i]));
    }
    shrink_list_destroy(list);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_the_faults_that_are_needed_stay),
        cmocka_unit_test(faults_are_named_by_their_numbers),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
