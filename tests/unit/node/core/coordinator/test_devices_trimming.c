/* Of test_devices: what is kept for whom, and what a device hears that was away too long. */
#include "devices_scene.h"

static int begin_brief(void **state)
{
    (void)state;
    return begin_with(100, HOUR_MS);
}

/* ---- what is kept ---- */

static uint64_t rows_trimmed(uint16_t node)
{
    struct core_counters counters;
    race_counters(scene.world, node, &counters);
    return counters.log_rows_trimmed;
}

static void kept_until_both_have_it(struct device phone, struct device laptop)
{
    device_sync(&phone, 0);
    device_sync(&laptop, 1);
    messages_send(10);
    device_sync(&phone, 0);
    time_pass(HOUR_MS);
    uint64_t before = rows_trimmed(0);
    device_sync(&laptop, 1); /* it lacked them: they were there */
    assert_got(&laptop, 0, 10);
    time_pass(HOUR_MS);
    assert_true(rows_trimmed(0) > before);
    messages_send(5);
    device_sync(&phone, 2);
    device_sync(&laptop, 2);
    assert_got(&phone, 0, 15);
    assert_got(&laptop, 0, 15);
}

static void what_every_device_has_is_kept_no_longer(void **state)
{
    kept_until_both_have_it(device_make(1), device_make(2));
    end(state); /* whichever of their rows comes first */
    begin(state);
    kept_until_both_have_it(device_make(2), device_make(1));
}

/* Rows that the nodes visit for a new session of a device that has everything. */
static uint64_t sync_looks(struct device *device)
{
    device_sync(device, 0);
    uint64_t before = race_looked(scene.world);
    device_sync(device, 0);
    return race_looked(scene.world) - before;
}

/* All of it is still there, for the other device. */
static void a_log_that_was_read_to_its_end_costs_what_a_short_one_does(void **state)
{
    (void)state;
    struct device phone = device_make(1);
    struct device laptop = device_make(2);
    device_sync(&laptop, 1);
    device_sync(&phone, 0);
    messages_send(1);
    uint64_t of_short = sync_looks(&phone);
    for (unsigned i = 0; i < 100; i++) {
        messages_send(2);
        device_sync(&phone, 0); /* each makes a row of the log */
    }
    assert_in_range(sync_looks(&phone), 1, 2 * of_short);
    device_sync(&laptop, 1);
    assert_got(&laptop, 0, 201);
}

static void a_node_that_is_never_up_for_long_keeps_no_more(void **state)
{
    (void)state;
    struct device phone = device_make(1);
    device_sync(&phone, 0);
    messages_send(10);
    device_sync(&phone, 0);
    time_pass(20000); /* what was confirmed is in the device's row */
    for (unsigned start = 0; start < 3 && rows_trimmed(0) == 0; start++) {
        race_restart(scene.world, 0, true, 0);
        time_pass(20000);
    }
    assert_true(rows_trimmed(0) > 0);
}

static void the_log_of_a_channel_goes_by_its_age_alone(void **state)
{
    (void)state;
    struct device phone = device_make(1);
    device_sync(&phone, 0);
    messages_send(10);
    device_sync(&phone, 0);
    time_pass(HOUR_MS);
    uint64_t before = rows_trimmed(0);
    time_pass(HOUR_MS);
    assert_true(rows_trimmed(0) == before);
    struct device laptop = device_make(2);
    device_sync(&laptop, 0);
    time_pass(RETENTION_MS + RETENTION_MS / 2);
    assert_true(rows_trimmed(0) > before);
}

/* To replicas whose clocks were set back the channel's members have come in the future. */
static void rows_of_a_channel_without_a_time_go_however_many_they_are(void **state)
{
    (void)state;
    struct device phone = device_make(1);
    for (uint16_t node = 1; node < RACE_NODES; node++) {
        race_restart(scene.world, node, true, -9000);
    }
    race_settle(scene.world);
    device_sync(&phone, 1);
    for (unsigned i = 0; i < 300; i++) {
        messages_send(1);
        device_sync(&phone, 1);
    }
    time_pass(2 * RETENTION_MS);
    assert_true(rows_trimmed(1) > 200);
}

static void a_device_that_was_away_too_long_is_told_of_the_gap(void **state)
{
    (void)state;
    struct device phone = device_make(1);
    struct device laptop = device_make(2);
    device_sync(&phone, 0);
    device_sync(&laptop, 1);
    uint64_t left_ms = race_unix_ms(scene.world);
    messages_send(10);
    time_pass(RETENTION_MS - HOUR_MS);
    device_sync(&phone, 0); /* in time */
    assert_false(phone.has_gap);
    assert_got(&phone, 0, 10);
    time_pass(RETENTION_MS / 4 + 2 * HOUR_MS); /* it is kept for a quarter longer than promised */
    messages_send(3);
    laptop.session = race_unix_ms(scene.world) << 16;
    assert_true(device_ask(&laptop, 1, false)); /* before what follows it */
    assert_true(laptop.has_gap);
    assert_in_range(laptop.gap_since_ms + SYNC_GAP_MARGIN_MS, left_ms - 999, left_ms);
    while (!laptop.is_complete) {
        assert_true(device_ask(&laptop, 1, false));
    }
    assert_got(&laptop, 10, 3);
    messages_send(1);
    assert_true(device_ask(&laptop, 1, false));
    assert_false(laptop.has_gap); /* once is enough: an application reads everything anew */
    device_sync(&laptop, 1);
    assert_false(laptop.has_gap);
    device_sync(&phone, 0);
    assert_false(phone.has_gap);
    assert_got(&phone, 0, 14);
}

/* It has had everything; then comes more than it takes in hours, though it keeps asking. */
static struct device device_left_behind(void)
{
    struct device bot = device_make(1);
    bot.limit = 1;
    bot.session = race_unix_ms(scene.world) << 16;
    assert_true(device_ask(&bot, 0, false));
    assert_true(bot.is_complete);
    messages_send(200);
    return bot;
}

static void device_plods(struct device *device, uint32_t minutes)
{
    for (uint32_t i = 0; i < 2 * minutes && !device->has_gap; i++) {
        assert_true(device_ask(device, 0, false));
        race_wait(scene.world, 30000);
        race_settle(scene.world);
    }
}

static void a_device_that_listens_and_lags_too_long_is_told_of_the_gap(void **state)
{
    (void)state;
    uint64_t had_all_ms = race_unix_ms(scene.world);
    struct device bot = device_left_behind();
    device_plods(&bot, 59);
    assert_false(bot.has_gap);
    device_plods(&bot, 2);
    assert_true(bot.has_gap);
    assert_in_range(bot.gap_since_ms + SYNC_GAP_MARGIN_MS, had_all_ms, had_all_ms + 999);
    assert_true(device_ask(&bot, 0, false));
    assert_false(bot.has_gap); /* so that the next one can be told */
}

static void the_time_that_a_device_lagged_counts_as_away(void **state)
{
    (void)state;
    struct device bot = device_left_behind();
    device_plods(&bot, 40);
    struct device last = bot;
    assert_true(device_ask(&last, 0, true));
    time_pass(HOUR_MS - 60000);
    device_sync(&bot, 1);
    assert_true(bot.has_gap);
}

static void a_device_that_has_caught_up_again_has_no_gap(void **state)
{
    (void)state;
    struct device bot = device_left_behind();
    device_plods(&bot, 40);
    bot.limit = 256;
    while (device_ask(&bot, 0, false)) {
    }
    struct device last = bot;
    assert_true(device_ask(&last, 0, true));
    time_pass(HOUR_MS - 60000);
    device_sync(&bot, 1);
    assert_false(bot.has_gap);
    assert_got(&bot, 0, 200);
}

/* From a backup, say: what it had confirmed is gone for it. */
static void an_old_cursor_is_a_gap(void **state)
{
    (void)state;
    struct device phone = device_make(1);
    device_sync(&phone, 0);
    struct device backup = phone;
    messages_send(10);
    device_sync(&phone, 0);
    time_pass(HOUR_MS);
    backup.session = race_unix_ms(scene.world) << 16;
    assert_true(device_ask(&backup, 0, false));
    assert_true(backup.has_gap);
    assert_int_equal(backup.gap_since_ms, 0);
}

/* Its session before had compared this log, and had said so to a node that was slow to tell the
 * others: every message is in the logs of a quorum, and of two of three it has everything. */
static void one_log_that_the_device_had_read_further_is_no_gap(void **state)
{
    (void)state;
    for (uint32_t behind = 0; behind < RACE_NODES; behind++) {
        struct device phone = device_make((uint8_t)(behind + 1));
        device_sync(&phone, 0);
        const struct message_position before = phone.positions[behind];
        messages_send(10);
        device_sync(&phone, 0);
        phone.positions[behind] = before;
        phone.session = race_unix_ms(scene.world) << 16;
        assert_true(device_ask(&phone, 1, false));
        assert_false(phone.has_gap);
    }
}

/* A session without a cursor begins while what the one before has confirmed is still on its way
 * into the device's row. It goes on at another node, which finds it there. */
static void what_the_session_before_confirms_late_is_no_gap(void **state)
{
    (void)state;
    struct device phone = device_make(1);
    device_sync(&phone, 0);
    messages_send(10);
    struct device before = phone, after = device_make(1);
    before.session = race_unix_ms(scene.world) << 16;
    do {
        assert_true(device_ask(&before, 0, false));
    } while (!before.is_complete);
    after.was_placed = true;
    after.limit = 1;
    after.session = before.session + 1;
    assert_true(device_ask(&after, 1, false));
    assert_int_equal(after.got_count, 1);
    assert_false(device_ask(&before, 0, false)); /* it waits, and is written down */
    after.limit = 256;
    assert_true(device_ask(&after, 2, false));
    assert_false(after.has_gap);
    assert_int_equal(after.got_count, 10);
    /* Of one that was opened with a cursor nobody knows how old that is. */
    after.was_placed = false;
    after.session++;
    after.position_count = phone.position_count;
    memcpy(after.positions, phone.positions, sizeof after.positions);
    assert_true(device_ask(&after, 2, false));
    assert_true(after.has_gap);
}

/* The device was cut off, and asks again before its row was read for the first question: what that
 * one finds later, in whatever order, is of no concern. */
static void a_gap_is_told_though_an_earlier_question_is_under_way(void **state)
{
    (void)state;
    struct random random;
    struct device phone = device_make(1);
    random_init(&random, 1);
    device_sync(&phone, 0);
    const struct device backup = phone;
    messages_send(10);
    device_sync(&phone, 0);
    for (uint32_t i = 0; i < 100; i++) {
        struct device first = backup, second = backup;
        race_wait(scene.world, 1);
        first.session = second.session = race_unix_ms(scene.world) << 16;
        first.has_cursor = false;
        device_begin(&first, 0, false);
        device_begin(&second, 0, false);
        while (race_parcels(scene.world) > 0 && !second.is_answered) {
            race_deliver(scene.world, (uint32_t)random_below(&random, race_parcels(scene.world)));
        }
        race_settle(scene.world);
        assert_true(second.is_answered && second.has_gap);
    }
}

/* Success would be taken for an answer that nobody gives. */
static void a_farewell_that_another_question_overtakes_is_refused(void **state)
{
    (void)state;
    struct device phone = device_make(1);
    device_sync(&phone, 0);
    phone.session = race_unix_ms(scene.world) << 16;
    assert_true(device_ask(&phone, 0, false));
    const struct message again = {.type = MESSAGE_SYNC,
                                  .sync = {.user = scene.user,
                                           .device = phone.id,
                                           .session = phone.session,
                                           .name = slice_of_text(phone.name)}};
    device_begin(&phone, 0, true);
    race_ask(scene.world, 0, scene.call + 1, &again);
    race_settle(scene.world);
    assert_true(phone.is_answered);
    assert_int_equal(phone.error, ERR_OVERLOADED);
}

int test_devices_trimming(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_log_that_was_read_to_its_end_costs_what_a_short_one_does),
        TEST(what_every_device_has_is_kept_no_longer),
        TEST(a_node_that_is_never_up_for_long_keeps_no_more),
        TEST(a_device_that_was_away_too_long_is_told_of_the_gap),
        cmocka_unit_test_setup_teardown(a_device_that_listens_and_lags_too_long_is_told_of_the_gap,
                                        begin_brief, end),
        cmocka_unit_test_setup_teardown(the_time_that_a_device_lagged_counts_as_away, begin_brief,
                                        end),
        cmocka_unit_test_setup_teardown(a_device_that_has_caught_up_again_has_no_gap, begin_brief,
                                        end),
        TEST(an_old_cursor_is_a_gap),
        TEST(one_log_that_the_device_had_read_further_is_no_gap),
        TEST(what_the_session_before_confirms_late_is_no_gap),
        TEST(a_gap_is_told_though_an_earlier_question_is_under_way),
        TEST(a_farewell_that_another_question_overtakes_is_refused),
    };
    /* Of a channel, which its members' devices follow. */
    const struct CMUnitTest of_a_channel[] = {
        cmocka_unit_test_setup_teardown(rows_of_a_channel_without_a_time_go_however_many_they_are,
                                        begin_channel, end),
        cmocka_unit_test_setup_teardown(the_log_of_a_channel_goes_by_its_age_alone, begin_channel,
                                        end),
    };
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    return failed + cmocka_run_group_tests(of_a_channel, NULL, NULL);
}
