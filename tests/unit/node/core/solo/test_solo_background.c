/*
 * Background work follows the queueing delay of clients, and nothing else.
 */
#include "solo.h"

#include "node/core/state.h"
#include "proto/happening.h"

static struct id club;

static void commit_after(uint64_t commit_ms)
{
    solo_wait(commit_ms);
    solo.holds_commits = false;
    solo_play();
}

static void sends_take(uint64_t commit_ms, unsigned count)
{
    solo.holds_commits = true;
    for (unsigned i = 0; i < count; i++) {
        solo_post(NODE_NONE, MESSAGE(SEND, .send = {.conversation = club,
                                                    .message = id_at(solo.unix_ms, "ann"),
                                                    .content = text_of("ann", "hello")}));
    }
    commit_after(commit_ms);
}

static void window_passes(uint64_t commit_ms)
{
    solo_wait(BACKGROUND_WINDOW_MS);
    sends_take(commit_ms, BACKGROUND_SAMPLES);
}

static void club_begin(void)
{
    club = conversation_make("club", "ann", NULL);
    send_text(club, "ann", "hello");
    solo.core->background = (struct background){0};
}

static uint32_t slowdown(void)
{
    return background_slowdown(solo.core, BACKGROUND_REPAIR);
}

static void each_delayed_window_halves_the_rate_and_each_calm_second_doubles_it(void **state)
{
    (void)state;
    club_begin();
    window_passes(BACKGROUND_TARGET_MS);
    assert_int_equal(slowdown(), 1);
    for (uint32_t expected = 2; expected <= 8; expected *= 2) {
        window_passes(BACKGROUND_TARGET_MS + 1);
        assert_int_equal(slowdown(), expected);
        assert_true(background_is_congested(solo.core));
    }
    assert_int_equal(solo_counters().background_yield_percent, 87);
    for (uint32_t expected = 4; expected >= 1; expected /= 2) {
        solo_wait(BACKGROUND_RECOVERY_MS);
        assert_int_equal(slowdown(), expected);
        assert_false(background_is_congested(solo.core));
    }
}

static void every_task_yields_and_none_stops(void **state)
{
    (void)state;
    club_begin();
    for (unsigned i = 0; i < 40; i++) {
        window_passes(100);
    }
    for (enum background_task task = 0; task < BACKGROUND_TASKS; task++) {
        assert_in_range(background_rate(solo.core, task, 6400), 100, 3200);
        assert_int_equal(background_rate(solo.core, task, 1), 1);
        assert_int_equal(background_rate(solo.core, task, 0), 0);
    }
}

static void one_slow_response_slows_nothing(void **state)
{
    (void)state;
    club_begin();
    sends_take(500, 1);
    sends_take(1, BACKGROUND_SAMPLES);
    assert_int_equal(slowdown(), 1);
}

static void writes_that_no_client_waits_for_slow_nothing(void **state)
{
    (void)state;
    club_begin();
    sends_take(0, 1);
    solo.holds_commits = true;
    for (unsigned i = 0; i < 100; i++) {
        solo_post(PEER, fanout_of(user_of("ann"), HAPPENED_ACT, club, club));
    }
    commit_after(500);
    assert_int_equal(slowdown(), 1);
    assert_int_equal(solo.core->background.samples, 1); /* not that of the send's fan-out */
}

static void distance_is_no_delay_even_after_the_route_has_changed(void **state)
{
    (void)state;
    struct base_delay far = {0};
    for (unsigned second = 0; second < 400; second++) {
        solo_wait(SECOND_MS);
        for (unsigned i = 0; i < BACKGROUND_SAMPLES; i++) {
            background_sample(solo.core, &far, second < 10 ? 100 : 150);
        }
        assert_int_equal(background_is_congested(solo.core), second >= 10 && second < 359);
    }
}

static void a_peers_congestion_counts_once_a_window_and_is_not_passed_on(void **state)
{
    (void)state;
    background_slow_down(solo.core);
    background_slow_down(solo.core);
    assert_int_equal(slowdown(), 2);
    assert_false(background_is_congested(solo.core));
}

int test_solo_background(void)
{
    const struct CMUnitTest tests[] = {
        TEST(each_delayed_window_halves_the_rate_and_each_calm_second_doubles_it),
        TEST(every_task_yields_and_none_stops),
        TEST(one_slow_response_slows_nothing),
        TEST(writes_that_no_client_waits_for_slow_nothing),
        TEST(distance_is_no_delay_even_after_the_route_has_changed),
        TEST(a_peers_congestion_counts_once_a_window_and_is_not_passed_on),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
