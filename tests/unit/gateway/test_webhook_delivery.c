/* When webhooks are sent, by which gateway, and what is saved. Times are virtual. */
#include "base/random.h"
#include "tests/unit/gateway/webhook_world.h"

#define ROOT "columba.webhooks"
#define FIRST_PART "columba.webhooks.0"
#define SECOND_MS UINT64_C(1000)
#define MINUTE_MS (60 * SECOND_MS)
/* Both are in the first part. */
#define BUSY 0U
#define CALM WEBHOOK_PARTS

static struct conversation *const busy = &world.conversations[BUSY];
static struct conversation *const calm = &world.conversations[CALM];

static unsigned parts_of(unsigned gateway)
{
    return webhooks_metrics(world.gateways[gateway]).parts;
}

static void sender_start(void)
{
    gateway_start(0);
    world_run(2 * SECOND_MS);
    assert_int_equal(parts_of(0), WEBHOOK_PARTS);
}

static size_t parked_count(void)
{
    return json_array_size(json_object_get(value_get(FIRST_PART), "feeds")) - 1;
}

static void calm_is_served_promptly(void)
{
    world_write(CALM);
    world_run(SECOND_MS);
    assert_int_equal(calm->accepted, calm->written);
}

static void delivery_await(uint64_t within_ms)
{
    for (uint64_t waited_ms = 0; !world_is_delivered(); waited_ms += SECOND_MS) {
        assert_true(waited_ms < within_ms);
        world_run(SECOND_MS);
    }
}

static void a_hanging_conversation_holds_up_no_other_even_after_a_crash(void **state)
{
    (void)state;
    sender_start();
    busy->hangs = true;
    for (unsigned i = 0; i < 300; i++) {
        world_write(BUSY);
        calm_is_served_promptly();
    }
    assert_int_equal(parked_count(), 1);
    assert_in_range(webhooks_metrics(world.gateways[0]).backlog_s, 295, 305);
    assert_in_range(lease_number(value_get(ROOT), "caught_up_ms") - START_MS, 0, 3 * SECOND_MS);
    gateway_kill(0);
    gateway_start(0);
    world_run(13 * SECOND_MS);
    calm_is_served_promptly();
    assert_in_range(world.repeats, 0, 2);

    busy->hangs = false;
    delivery_await(2 * MINUTE_MS);
    world_run(3 * SECOND_MS);
    assert_int_equal(parked_count(), 0);
    assert_in_range(webhooks_metrics(world.gateways[0]).backlog_s, 0, 2);
}

static void a_backlog_that_exceeds_the_memory_holds_up_no_other_conversation(void **state)
{
    (void)state;
    sender_start();
    for (unsigned i = 0; i < 3000; i++) {
        world_write(BUSY)->bytes = 10000;
    }
    calm_is_served_promptly();
    delivery_await(6 * MINUTE_MS);
    assert_int_equal(world.repeats, 0);
}

static void busy_park(void)
{
    busy->fails = true;
    for (unsigned i = 0; i < 10; i++) {
        world_write(BUSY);
        calm_is_served_promptly();
    }
    assert_int_equal(parked_count(), 1);
}

static void a_parked_conversation_keeps_its_place_in_a_log_that_cannot_be_read(void **state)
{
    (void)state;
    sender_start();
    busy_park();
    world.nodes_unread = 1;
    world.is_log_hidden = true;
    busy->fails = false;
    world_run(MINUTE_MS);
    world.nodes_unread = 0;
    world.is_log_hidden = false;
    delivery_await(5 * SECOND_MS);
}

static void a_parked_conversation_returns_while_a_node_stays_down(void **state)
{
    (void)state;
    sender_start();
    world.nodes_unread = 1;
    busy_park();
    busy->fails = false;
    delivery_await(MINUTE_MS);
    world_run(3 * SECOND_MS);
    assert_int_equal(parked_count(), 0);
}

static void more_hanging_conversations_than_calls_hold_up_no_other(void **state)
{
    (void)state;
    sender_start();
    for (unsigned i = 100; i < 140; i++) {
        world.conversations[i].hangs = true;
        world_write(i);
    }
    world_run(3 * SECOND_MS);
    calm_is_served_promptly();
}

static void retries_wait_longer_each_time_or_as_long_as_the_backend_asks(void **state)
{
    (void)state;
    const unsigned pauses_s[] = {1, 2, 4, 8, 16, 30, 30, 120, 3600};
    const unsigned asked_s[] = {0, 0, 0, 3, 0, 0, 0, 120, 99999999};
    sender_start();
    busy->fails = true;
    world_write(BUSY);
    while (busy->calls == 0) {
        world_run(1);
    }
    for (unsigned i = 0; i < sizeof pauses_s / sizeof pauses_s[0]; i++) {
        const uint64_t called_ms = busy->called_ms;
        busy->retry_after_s = asked_s[i];
        while (busy->called_ms == called_ms) {
            world_run(1);
        }
        assert_int_equal((busy->called_ms - called_ms) / SECOND_MS, pauses_s[i]);
    }
    calm_is_served_promptly();
}

static void a_prompt_backend_gets_hundreds_of_calls_at_once(void **state)
{
    (void)state;
    sender_start();
    for (unsigned i = 0; i < 10 * CONVERSATIONS; i++) {
        world_write(i % CONVERSATIONS);
    }
    delivery_await(7 * SECOND_MS);
    assert_int_equal(world.calls_at_once_max, 512);
}

static void a_backend_that_handles_one_call_at_a_time_is_not_swamped(void **state)
{
    (void)state;
    sender_start();
    world.is_serial = true;
    for (unsigned i = 0; i < CONVERSATIONS; i++) {
        world_write(i);
    }
    delivery_await(4 * MINUTE_MS);
    assert_int_equal(world.timeouts, 0);
}

static void an_outage_causes_few_calls_and_sends_no_text_that_was_deleted_meanwhile(void **state)
{
    (void)state;
    sender_start();
    world.is_down = true;
    for (unsigned i = 1; i < CONVERSATIONS; i++) {
        world_write(i);
    }
    struct entry *deleted = world_write(BUSY);
    world_run(10 * SECOND_MS);
    assert_in_range(world.calls, 1, 250);
    deleted->is_deleted = true;
    busy->written = 0;
    world_run(MINUTE_MS);
    assert_int_equal(parked_count(), 0);
    world.is_down = false;
    delivery_await(35 * SECOND_MS);
    world_run(MINUTE_MS);
    assert_int_equal(busy->accepted, 0);
}

static void a_reply_waits_for_a_message_that_appears_one_page_later(void **state)
{
    (void)state;
    sender_start();
    struct entry *first = world_write(BUSY);
    world_run(1);
    struct entry *second = world_write(BUSY);
    const struct entry question = *first;
    *first = *second;
    *second = question;
    world.log_end--;
    world.has_late_entry = true;
    delivery_await(SECOND_MS);
}

static void a_change_that_an_old_record_shows_waits_for_the_events_before_it(void **state)
{
    (void)state;
    sender_start();
    gateway_stop(0);
    const struct entry *record = world_write(BUSY);
    struct entry *shown_early = &world.log[world.log_end];
    world.log_end++;
    for (unsigned i = 0; i < 2000; i++) {
        world_run(50);
        world_write(i % 100 == 0 ? BUSY : 1 + i % 1000);
    }
    *shown_early = *world_write(BUSY);
    shown_early->logged_ms = record->logged_ms;
    gateway_start(0);
    delivery_await(10 * SECOND_MS);
}

static void gateways_share_the_parts_and_hand_them_over_without_repeats(void **state)
{
    (void)state;
    sender_start();
    for (unsigned i = 0; i < 2000; i++) {
        world_write(i % 100);
        world_run(1);
        if (i == 200 || i == 500) {
            gateway_start(i == 200 ? 1 : 2);
        } else if (i == 1000) {
            assert_int_equal(parts_of(0) * parts_of(1) * parts_of(2), 3 * 3 * 2);
            gateway_stop(0);
        }
    }
    delivery_await(SECOND_MS);
    assert_int_equal(parts_of(1), WEBHOOK_PARTS / 2);
    assert_int_equal(parts_of(2), WEBHOOK_PARTS / 2);
    assert_int_equal(world.repeats, 0);
}

static void by_default_all_gateways_together_make_sixteen_calls_at_once(void **state)
{
    (void)state;
    world.has_default_calls = true;
    sender_start();
    gateway_start(1);
    gateway_start(2);
    for (unsigned i = 0; i < 2 * CONVERSATIONS; i++) {
        world_write(i % CONVERSATIONS);
    }
    world_run(5 * SECOND_MS);
    assert_int_equal(parts_of(0), WEBHOOK_PARTS);
    gateway_stop(0);
    world_run(3 * SECOND_MS);
    const unsigned sender = parts_of(1) > 0 ? 1 : 2;
    assert_int_equal(parts_of(sender), WEBHOOK_PARTS);
    gateway_kill(sender);
    world_run(13 * SECOND_MS);
    assert_int_equal(parts_of(3 - sender), WEBHOOK_PARTS);
    delivery_await(MINUTE_MS);
    assert_int_equal(world.calls_at_once_max, 16);
}

static void a_gateway_that_wakes_without_the_root_leaves_all_parts_to_its_holder(void **state)
{
    (void)state;
    world.has_default_calls = true;
    sender_start();
    gateway_start(1);
    world.is_frozen[0] = true;
    const uint64_t holder = lease_number(value_get(ROOT), "holder");
    while (lease_number(value_get(ROOT), "holder") == holder) {
        assert_true(world.now_ms < MINUTE_MS);
        world_run(1);
    }
    world.is_frozen[0] = false;
    world_run(3 * SECOND_MS);
    assert_int_equal(parts_of(0), 0);
    assert_int_equal(parts_of(1), WEBHOOK_PARTS);
}

static void a_gateway_that_cannot_renew_its_leases_stops_sending(void **state)
{
    (void)state;
    sender_start();
    world.is_serial = true;
    for (unsigned i = 0; i < 500; i++) {
        world_write(i);
    }
    world_run(SECOND_MS);
    world.is_unavailable = true;
    world_run(11 * SECOND_MS);
    const unsigned calls = world.calls;
    world_run(5 * SECOND_MS);
    assert_int_equal(world.calls, calls);
    world.is_unavailable = false;
    delivery_await(MINUTE_MS);
}

/* As 0.4.0 writes it. */
static void undivided_value_set(unsigned holder)
{
    char text[256];
    (void)snprintf(text, sizeof text,
                   "{\"format\":1,\"holder\":%u,\"position\":\"1\",\"caught_up_ms\":1800000000000,"
                   "\"floor_ms\":1799999400000,\"gap_from_ms\":0,\"gap_until_ms\":1800000000000}",
                   holder);
    value_set(ROOT, text);
}

static void a_stored_position_of_format_1_is_continued(void **state)
{
    (void)state;
    world_write(BUSY);
    busy->accepted = 1;
    for (unsigned i = 0; i < 20; i++) {
        world_write(i);
    }
    gateway_start(0);
    for (unsigned i = 0; i < 20; i++) {
        undivided_value_set(7);
        world_run(SECOND_MS);
    }
    assert_int_equal(world.calls, 0);
    undivided_value_set(0);
    delivery_await(3 * SECOND_MS);
    assert_int_equal(lease_number(value_get(ROOT), "format"), 2);
    assert_int_equal(world.repeats, 0);
}

static void a_stored_gap_of_format_1_is_reported_once(void **state)
{
    (void)state;
    world_run(MINUTE_MS);
    value_set(ROOT, "{\"format\":1,\"holder\":0,\"position\":\"0\",\"caught_up_ms\":1800000010000,"
                    "\"gap_from_ms\":1800000005000,\"gap_until_ms\":1800000020000}");
    sender_start();
    calm_is_served_promptly();
    assert_int_equal(world.gaps, 1);
}

static void removing_the_root_value_restarts_every_part_from_the_present(void **state)
{
    (void)state;
    sender_start();
    gateway_stop(0);
    world_write(BUSY);
    value_set(ROOT, NULL);
    sender_start();
    calm_is_served_promptly();
    assert_int_equal(busy->calls, 0);
}

static void a_value_of_a_later_release_is_left_alone(void **state)
{
    (void)state;
    value_set(FIRST_PART, "{\"format\":3,\"holder\":7}");
    value_set("columba.webhooks.1", "{\"format\":3,\"holder\":7}");
    gateway_start(0);
    world_run(MINUTE_MS);
    assert_int_equal(parts_of(0), WEBHOOK_PARTS - 2);
    assert_int_equal(json_object_size(value_get(FIRST_PART)), 2);
}

static void a_gap_survives_handovers_and_a_second_gap_until_it_is_delivered(void **state)
{
    (void)state;
    world_run(MINUTE_MS);
    sender_start();
    world.is_down = true;
    for (unsigned i = 0; i < 2; i++) {
        gateway_stop(0);
        world_write(BUSY);
        world.log_floor = world.log_end;
        world_run(100 * SECOND_MS);
        sender_start();
    }
    const uint64_t resumed_ms = world.now_ms;
    gateway_stop(0);
    world.is_down = false;
    sender_start();
    assert_true(world.gaps > 0);
    assert_in_range(world.gap_from_ms, 50 * SECOND_MS, 52 * SECOND_MS);
    assert_in_range(world.gap_until_ms, resumed_ms, resumed_ms + 10 * SECOND_MS);
    const unsigned gaps = world.gaps;
    gateway_stop(0);
    sender_start();
    calm_is_served_promptly();
    assert_int_equal(world.gaps, gaps);
}

static void the_floor_rises_only_after_ten_minutes_with_all_logs(void **state)
{
    (void)state;
    sender_start();
    world.nodes_unread = 1;
    world_run(11 * MINUTE_MS);
    world.nodes_unread = 0;
    world_run(9 * MINUTE_MS);
    world_write(BUSY)->written_ms = 0;
    delivery_await(SECOND_MS);
    world_run(2 * MINUTE_MS);
    world_write(BUSY)->written_ms = 0;
    calm_is_served_promptly();
    assert_int_equal(busy->calls, 1);
}

static void fault_inject(struct random *random)
{
    const unsigned gateway = random_below(random, GATEWAYS);
    struct conversation *conversation = &world.conversations[random_below(random, 40)];
    const uint64_t fault = random_below(random, 8);
    world.is_down = fault == 0;
    world.is_unavailable = fault == 1;
    conversation->fails = fault == 2;
    conversation->hangs = fault == 3;
    world.is_frozen[gateway] = fault == 4;
    if (world.gateways[gateway] == NULL) {
        gateway_start(gateway);
    } else if (fault == 5) {
        gateway_kill(gateway);
    } else if (fault == 6) {
        gateway_stop(gateway);
    }
}

static void every_event_arrives_in_order_through_random_faults(void **state)
{
    for (uint64_t seed = 1; seed <= 4; seed++) {
        struct random random;
        random_init(&random, seed);
        world_teardown(state);
        world_setup(state);
        sender_start();
        for (unsigned i = 0; i < 3000; i++) {
            if (random_below(&random, 60) == 0) {
                fault_inject(&random);
            }
            world_write(random_below(&random, 40))->bytes = i % 7 == 0 ? 60000 : 0;
            world_run(random_below(&random, 200));
        }
        world.is_down = false;
        world.is_unavailable = false;
        for (unsigned i = 0; i < CONVERSATIONS; i++) {
            world.conversations[i].fails = false;
            world.conversations[i].hangs = false;
        }
        gateway_kill(0);
        gateway_start(0);
        delivery_await(2 * MINUTE_MS);
    }
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, world_setup, world_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_hanging_conversation_holds_up_no_other_even_after_a_crash),
        TEST(a_backlog_that_exceeds_the_memory_holds_up_no_other_conversation),
        TEST(a_parked_conversation_keeps_its_place_in_a_log_that_cannot_be_read),
        TEST(a_parked_conversation_returns_while_a_node_stays_down),
        TEST(more_hanging_conversations_than_calls_hold_up_no_other),
        TEST(retries_wait_longer_each_time_or_as_long_as_the_backend_asks),
        TEST(a_prompt_backend_gets_hundreds_of_calls_at_once),
        TEST(a_backend_that_handles_one_call_at_a_time_is_not_swamped),
        TEST(an_outage_causes_few_calls_and_sends_no_text_that_was_deleted_meanwhile),
        TEST(a_reply_waits_for_a_message_that_appears_one_page_later),
        TEST(a_change_that_an_old_record_shows_waits_for_the_events_before_it),
        TEST(gateways_share_the_parts_and_hand_them_over_without_repeats),
        TEST(by_default_all_gateways_together_make_sixteen_calls_at_once),
        TEST(a_gateway_that_wakes_without_the_root_leaves_all_parts_to_its_holder),
        TEST(a_gateway_that_cannot_renew_its_leases_stops_sending),
        TEST(a_stored_position_of_format_1_is_continued),
        TEST(a_stored_gap_of_format_1_is_reported_once),
        TEST(removing_the_root_value_restarts_every_part_from_the_present),
        TEST(a_value_of_a_later_release_is_left_alone),
        TEST(a_gap_survives_handovers_and_a_second_gap_until_it_is_delivered),
        TEST(the_floor_rises_only_after_ten_minutes_with_all_logs),
        TEST(every_event_arrives_in_order_through_random_faults),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
