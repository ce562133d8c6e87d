/* Of test_devices: a device that is unlinked hears of it, gets nothing, and stays so. */
#include "devices_scene.h"

static void unlink_begin(const struct device *device)
{
    struct message message = {.type = MESSAGE_DEVICE_UNLINK};
    message.device_unlink =
        (struct message_device_unlink){.user = scene.user, .device = device->id};
    race_ask(scene.world, 2, ++scene.call, &message);
}

static enum columba_error unlink_ask(const struct device *device)
{
    struct device asker = device_make(0);
    scene.asking = &asker;
    unlink_begin(device);
    race_settle(scene.world);
    assert_true(asker.is_answered);
    return asker.error;
}

static void a_device_whose_clock_is_ahead_is_unlinked_too(void **state)
{
    (void)state;
    struct device phone = device_make(1);
    phone.session = (race_unix_ms(scene.world) + CLOCK_AHEAD_MAX_MS / 2) << 16;
    assert_true(device_ask(&phone, 0, false));
    assert_int_equal(unlink_ask(&phone), COLUMBA_OK);
    assert_true(device_ask(&phone, 1, false));
    assert_int_equal(phone.error, ERR_UNLINKED);
    assert_int_equal(unlink_ask(&phone), ERR_NOT_FOUND);
}

static uint64_t sessions_at(uint16_t node)
{
    struct core_counters counters;
    race_counters(scene.world, node, &counters);
    return counters.sessions;
}

static void an_unlinked_device_hears_of_it_and_gets_nothing(void **state)
{
    (void)state;
    struct device phone = device_make(1);
    device_sync(&phone, 0);
    phone.session = race_unix_ms(scene.world) << 16;
    assert_true(device_ask(&phone, 0, false));
    assert_false(device_ask(&phone, 0, false)); /* waits */
    assert_int_equal(sessions_at(0), 1);
    assert_int_equal(unlink_ask(&phone), COLUMBA_OK);
    assert_int_equal(sessions_at(0), 0); /* its question is not answered with the next message */
    messages_send(3);
    assert_true(device_ask(&phone, 1, false));
    assert_int_equal(phone.error, ERR_UNLINKED);
    assert_int_equal(unlink_ask(&phone), ERR_NOT_FOUND);
    /* Under another name it begins where it is. */
    struct device again = device_make(2);
    device_sync(&again, 1);
    assert_got(&again, 0, 0);
    messages_send(2);
    device_sync(&again, 0);
    assert_got(&again, 3, 2);
    assert_false(again.has_gap);
}

static void all_but_commits_happen(void)
{
    while (race_parcels(scene.world) > 0) {
        race_deliver(scene.world, 0);
    }
}

static void a_session_that_comes_while_the_unlinking_waits_for_the_disk_ends_too(void **state)
{
    (void)state;
    struct device phone = device_make(1);
    device_sync(&phone, 0);
    scene.asking = NULL;
    unlink_begin(&phone);
    all_but_commits_happen();
    device_begin(&phone, 0, false);
    all_but_commits_happen();
    race_settle(scene.world);
    assert_int_equal(phone.error, ERR_UNLINKED);
    assert_int_equal(sessions_at(0), 0);
}

/* It is not told that another session has taken its place. */
static void a_question_under_way_hears_of_the_unlinking(void **state)
{
    (void)state;
    struct device phone = device_make(1);
    device_sync(&phone, 0);
    scene.asking = NULL;
    unlink_begin(&phone);
    device_begin(&phone, 0, true); /* waits for the disks */
    all_but_commits_happen();
    race_settle(scene.world);
    assert_int_equal(phone.error, ERR_UNLINKED);
}

static void a_device_that_was_unlinked_while_it_was_away_stays_so(void **state)
{
    (void)state;
    struct device phone = device_make(1);
    device_sync(&phone, 0);
    assert_int_equal(unlink_ask(&phone), COLUMBA_OK);
    for (uint16_t node = 0; node < 3; node++) {
        race_wait(scene.world, 2 * SESSION_IDLE_MS);
        phone.session = race_unix_ms(scene.world) << 16;
        phone.has_cursor = node == 0;
        assert_true(device_ask(&phone, node, false));
        assert_int_equal(phone.error, ERR_UNLINKED);
        assert_int_equal(sessions_at(node), 0);
    }
    assert_int_equal(unlink_ask(&phone), ERR_NOT_FOUND);
}

int test_devices_unlinking(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_question_under_way_hears_of_the_unlinking),
        TEST(a_device_whose_clock_is_ahead_is_unlinked_too),
        TEST(an_unlinked_device_hears_of_it_and_gets_nothing),
        TEST(a_session_that_comes_while_the_unlinking_waits_for_the_disk_ends_too),
    };
    /* Of a channel, which its members' devices follow. */
    const struct CMUnitTest of_a_channel[] = {
        cmocka_unit_test_setup_teardown(an_unlinked_device_hears_of_it_and_gets_nothing,
                                        begin_channel, end),
        TEST(a_device_that_was_unlinked_while_it_was_away_stays_so),
    };
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    return failed + cmocka_run_group_tests(of_a_channel, NULL, NULL);
}
