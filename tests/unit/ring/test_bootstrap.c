#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "ring/bootstrap.h"

/* The order of the answers must not matter. */
static enum bootstrap_action decided(bool is_founder, enum bootstrap_standing one,
                                     uint64_t one_version, enum bootstrap_standing other,
                                     uint64_t other_version)
{
    struct bootstrap_survey forward = {0};
    struct bootstrap_survey backward = {0};
    bootstrap_note(&forward, one, one_version);
    bootstrap_note(&forward, other, other_version);
    bootstrap_note(&backward, other, other_version);
    bootstrap_note(&backward, one, one_version);
    assert_int_equal(bootstrap_decide(&forward, is_founder, false),
                     bootstrap_decide(&backward, is_founder, false));
    return bootstrap_decide(&forward, is_founder, false);
}

static void founding_needs_a_founder_and_every_answer(void **state)
{
    (void)state;
    assert_int_equal(decided(true, STANDING_EMPTY, 0, STANDING_EMPTY, 0), BOOTSTRAP_FOUND);
    assert_int_equal(decided(true, STANDING_AWAITED, 1, STANDING_EMPTY, 0), BOOTSTRAP_FOUND);
    assert_int_equal(decided(false, STANDING_EMPTY, 0, STANDING_EMPTY, 0), BOOTSTRAP_WAIT);
    assert_int_equal(decided(true, STANDING_EMPTY, 0, STANDING_SILENT, 0), BOOTSTRAP_WAIT);
    assert_int_equal(decided(true, STANDING_AWAITED, 1, STANDING_SILENT, 0), BOOTSTRAP_WAIT);
}

static void one_witness_is_enough_for_a_rebuild(void **state)
{
    (void)state;
    assert_int_equal(decided(true, STANDING_COVERED, 1, STANDING_AWAITED, 1), BOOTSTRAP_REBUILD);
    assert_int_equal(decided(true, STANDING_COVERED, 1, STANDING_EMPTY, 0), BOOTSTRAP_REBUILD);
    assert_int_equal(decided(true, STANDING_COVERED, 1, STANDING_SILENT, 0), BOOTSTRAP_REBUILD);
}

static void the_newest_ring_decides_membership(void **state)
{
    (void)state;
    assert_int_equal(decided(true, STANDING_COVERED, 5, STANDING_OUTSIDER, 6), BOOTSTRAP_JOIN);
    assert_int_equal(decided(false, STANDING_COVERED, 7, STANDING_OUTSIDER, 6), BOOTSTRAP_REBUILD);
}

static void a_rebuild_that_may_lose_writes_needs_the_operator(void **state)
{
    (void)state;
    assert_int_equal(decided(true, STANDING_COVERED, 1, STANDING_NEEDED, 1), BOOTSTRAP_WAIT);
    assert_int_equal(decided(true, STANDING_MEMBER, 1, STANDING_EMPTY, 0), BOOTSTRAP_WAIT);
    struct bootstrap_survey survey = {0};
    assert_int_equal(bootstrap_decide(&survey, true, true), BOOTSTRAP_WAIT);
    bootstrap_note(&survey, STANDING_NEEDED, 1);
    assert_int_equal(bootstrap_decide(&survey, true, true), BOOTSTRAP_REBUILD);
}

static enum bootstrap_standing standing(uint64_t version, bool has_met, bool is_original)
{
    const struct topology topology = {.version = version, .node_count = 3};
    return bootstrap_standing_of(&(struct bootstrap_witness){
        .topology = &topology, .has_met = has_met, .is_original = is_original});
}

static void only_an_original_founder_awaits_another(void **state)
{
    (void)state;
    assert_int_equal(standing(1, false, true), STANDING_AWAITED);
    assert_int_equal(standing(1, true, true), STANDING_MEMBER);
    assert_int_equal(standing(1, false, false), STANDING_MEMBER);
    assert_int_equal(standing(2, false, true), STANDING_MEMBER);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_rebuild_that_may_lose_writes_needs_the_operator),
        cmocka_unit_test(founding_needs_a_founder_and_every_answer),
        cmocka_unit_test(one_witness_is_enough_for_a_rebuild),
        cmocka_unit_test(the_newest_ring_decides_membership),
        cmocka_unit_test(only_an_original_founder_awaits_another),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
