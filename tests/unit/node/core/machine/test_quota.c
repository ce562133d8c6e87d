/*
 * Quotas: ten seconds' worth at once, then as much as the limit says; each user for itself; a table
 * that is full forgets who owes least, and never lets one through that has just been refused.
 */
#include "tests/unit/support/rows.h"

#include "node/core/machine/quota.h"

#define PER_S 5u
#define BURST (PER_S * QUOTA_BURST_MS / 1000u)
/* A node is up for longer than 32 bits count. */
#define START_MS ((UINT64_C(1) << 32) - 1000)

static struct quota quota;

static void begin(uint64_t requests, uint64_t bytes)
{
    struct quota_limits limits = {{[QUOTA_USER] = {requests, bytes}}};
    assert_int_equal(quota_init(&quota, memory_system(), &limits), 0);
}

static uint32_t take(uint64_t who, uint32_t bytes, uint64_t now_ms)
{
    return quota_take(&quota, QUOTA_USER, who, bytes, now_ms);
}

static void a_burst_is_taken_at_once_and_then_the_rate(void **state)
{
    (void)state;
    begin(PER_S, 0);
    for (unsigned i = 0; i < BURST; i++) {
        assert_int_equal(take(7, 0, START_MS), 0);
    }
    uint32_t wait_ms = take(7, 0, START_MS);
    assert_in_range(wait_ms, 1, 1000 / PER_S);
    assert_int_not_equal(take(7, 0, START_MS), 0); /* asking again makes it no longer */
    assert_int_equal(take(7, 0, START_MS + wait_ms), 0);

    unsigned taken = 0;
    for (uint64_t ms = START_MS + wait_ms; ms < START_MS + wait_ms + 20000; ms += 10) {
        taken += take(7, 0, ms) == 0;
    }
    assert_in_range(taken, 20 * PER_S - 1, 20 * PER_S + 1);
    quota_clear(&quota, memory_system());
}

static void who_is_silent_has_the_whole_burst_again_and_no_more(void **state)
{
    (void)state;
    begin(PER_S, 0);
    for (unsigned i = 0; i < BURST; i++) {
        assert_int_equal(take(7, 0, START_MS), 0);
    }
    uint64_t next_day_ms = START_MS + 86400000u;
    for (unsigned i = 0; i < BURST; i++) {
        assert_int_equal(take(7, 0, next_day_ms), 0);
    }
    assert_int_not_equal(take(7, 0, next_day_ms), 0);
    quota_clear(&quota, memory_system());
}

static void bytes_count_too_and_one_large_message_is_possible(void **state)
{
    (void)state;
    begin(0, 1000);
    assert_int_equal(take(7, 60000, START_MS), 0);
    uint32_t wait_ms = take(7, 1, START_MS);
    assert_in_range(wait_ms, 50000, 50002);
    assert_int_equal(take(8, 1, START_MS), 0);
    assert_int_equal(take(7, 1, START_MS + wait_ms), 0);
    quota_clear(&quota, memory_system());
}

/* Far more users than there is room for: the one that sends all the time stays known. */
static void a_crowd_does_not_wash_out_who_sends_too_much(void **state)
{
    (void)state;
    begin(PER_S, 0);
    for (unsigned i = 0; i <= BURST; i++) {
        take(7, 0, START_MS);
    }
    for (uint64_t who = 1000; who < 1000 + 8 * QUOTA_ENTRIES; who++) {
        assert_int_equal(take(who, 0, START_MS), 0);
    }
    assert_int_not_equal(take(7, 0, START_MS), 0);
    quota_clear(&quota, memory_system());
}

static void without_limits_nothing_is_kept(void **state)
{
    (void)state;
    begin(0, 0);
    assert_null(quota.entries);
    for (unsigned i = 0; i < 100000; i++) {
        assert_int_equal(take(7, UINT32_MAX, START_MS), 0);
    }
    quota_clear(&quota, memory_system());
}

static uint32_t invite(uint32_t created, uint32_t invited, uint64_t now_ms)
{
    const struct quota_cost costs[] = {{QUOTA_CREATED, 7, created}, {QUOTA_INVITED, 7, invited}};
    enum quota_of lacking;
    return quota_take_all(&quota, costs, 2, now_ms, &lacking);
}

static void costs_are_taken_together_or_not_at_all(void **state)
{
    (void)state;
    const struct quota_limits limits = {{[QUOTA_CREATED] = {2}, [QUOTA_INVITED] = {60}}};
    assert_int_equal(quota_init(&quota, memory_system(), &limits), 0);
    assert_int_equal(invite(1, 61, START_MS), QUOTA_NEVER);
    assert_int_equal(invite(1, 58, START_MS), 0);
    assert_int_equal(invite(1, 3, START_MS), 60000);
    assert_int_equal(invite(1, 3, START_MS + 59999), 1);
    assert_int_equal(invite(1, 3, START_MS + 60000), 0);
    assert_int_equal(invite(1, 1, START_MS + 60000), 29 * 60000); /* the longer of the two */
    quota_clear(&quota, memory_system());
}

static void who_owes_bytes_is_not_forgotten_first_and_nobody_inherits_a_debt(void **state)
{
    (void)state;
    begin(0, 1000);
    for (uint64_t i = 1; i <= 20; i++) { /* all of one set */
        assert_int_equal(take(i * QUOTA_ENTRIES, i == 1 ? 30000 : 20000, START_MS), 0);
    }
    assert_int_not_equal(take(QUOTA_ENTRIES, 1, START_MS), 0);
    quota_clear(&quota, memory_system());
}

static void the_wait_is_the_longer_of_that_for_requests_and_that_for_bytes(void **state)
{
    (void)state;
    begin(1, 1000);
    for (unsigned i = 0; i < QUOTA_BURST_MS / 1000; i++) {
        assert_int_equal(take(7, 1000, START_MS), 0);
    }
    assert_int_equal(take(7, 100, START_MS + 1), 0);
    assert_int_equal(take(7, 0, START_MS + 1), 1000);
    quota_clear(&quota, memory_system());
}

static void a_cost_that_is_none_or_has_no_limit_spares_no_other(void **state)
{
    (void)state;
    const struct quota_cost costs[] = {
        {QUOTA_CREATED, 7, 1}, {QUOTA_INVITED, 7, 0}, {QUOTA_USER, 7, BURST + 1}};
    enum quota_of lacking = QUOTA_KINDS;
    begin(PER_S, 0);
    assert_int_equal(quota_take_all(&quota, costs, 3, START_MS, &lacking), QUOTA_NEVER);
    assert_int_equal(lacking, QUOTA_USER);
    quota_clear(&quota, memory_system());
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_burst_is_taken_at_once_and_then_the_rate),
        cmocka_unit_test(who_is_silent_has_the_whole_burst_again_and_no_more),
        cmocka_unit_test(bytes_count_too_and_one_large_message_is_possible),
        cmocka_unit_test(a_crowd_does_not_wash_out_who_sends_too_much),
        cmocka_unit_test(costs_are_taken_together_or_not_at_all),
        cmocka_unit_test(without_limits_nothing_is_kept),
        cmocka_unit_test(who_owes_bytes_is_not_forgotten_first_and_nobody_inherits_a_debt),
        cmocka_unit_test(the_wait_is_the_longer_of_that_for_requests_and_that_for_bytes),
        cmocka_unit_test(a_cost_that_is_none_or_has_no_limit_spares_no_other),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
