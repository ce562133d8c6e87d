/*
 * A user's devices on three nodes, when nothing goes wrong but that they are away: who gets what,
 * in which order, how often; what is kept for whom, and what a device hears that was away too long.
 */
#include "devices_scene.h"

static void message_change(uint32_t number, enum change_kind kind, struct slice actor,
                           struct slice content)
{
    const struct id by = id_of_name(ID_USER, actor);
    struct message message = {.type = MESSAGE_CHANGE};
    race_wait(scene.world, 1);
    message.change =
        (struct message_change){.conversation = scene.conversation,
                                .message = scene.messages[number],
                                .change = message_id_make(race_unix_ms(scene.world), number, &by),
                                .kind = kind,
                                .actor = actor,
                                .content = content};
    scene.asking = NULL;
    race_ask(scene.world, 0, ++scene.call, &message);
    race_settle(scene.world);
}

static void member_change(enum act_kind kind, struct slice name)
{
    const struct message_member member = {name};
    struct message message = {.type = MESSAGE_MEMBERS_CHANGE};
    message.members_change = (struct message_members_change){
        .conversation = scene.conversation, .kind = kind, .members = &member, .member_count = 1};
    scene.asking = NULL;
    race_ask(scene.world, 0, ++scene.call, &message);
    race_settle(scene.world);
}

static uint64_t refused_since(uint64_t before)
{
    struct core_counters counters;
    race_counters(scene.world, 0, &counters);
    return counters.refused - before;
}

/* At once, and after a look at the store. */
static void what_is_refused_is_counted(void **state)
{
    (void)state;
    uint64_t before = refused_since(0);
    member_change((enum act_kind)77, slice_of_text("carol"));
    assert_int_equal(refused_since(before), 1);
    scene.conversation = id_of_name(ID_CONVERSATION, slice_of_text("nowhere"));
    member_change(ACT_ADD, slice_of_text("carol"));
    assert_int_equal(refused_since(before), 2);
}

/* ---- who gets what ---- */

static void each_device_gets_all_of_it_in_order(void **state)
{
    (void)state;
    struct device phone = device_make(1);
    struct device laptop = device_make(2);
    struct device tablet = device_make(3);
    device_sync(&phone, 0);
    device_sync(&laptop, 1);
    messages_send(100);
    device_sync(&phone, 0);
    assert_got(&phone, 0, 100);
    /* The laptop is cut off after forty, and goes on elsewhere. */
    laptop.limit = 40;
    laptop.session = race_unix_ms(scene.world) << 16;
    assert_true(device_ask(&laptop, 1, false));
    assert_got(&laptop, 0, 40);
    assert_false(laptop.is_complete);
    laptop.limit = 256;
    device_sync(&laptop, 1);
    assert_got(&laptop, 0, 100);
    device_sync(&tablet, 2); /* linked anew */
    assert_got(&tablet, 0, 0);
}

static void complete_is_said_after_everything_that_was_there(void **state)
{
    (void)state;
    struct device phone = device_make(1);
    device_sync(&phone, 0);
    messages_send(30);
    phone.limit = 7;
    phone.session = race_unix_ms(scene.world) << 16;
    do {
        assert_true(device_ask(&phone, 0, false));
        assert_true(!phone.is_complete || phone.got_count == 30);
    } while (!phone.is_complete);
    assert_got(&phone, 0, 30);
}

static const uint8_t large_body[60u * KIB];

/* More of them than one read brings. */
static void messages_that_are_over_are_passed(void **state)
{
    (void)state;
    struct content content =
        content_make(slice_of_text("alice"), slice_of(large_body, sizeof large_body));
    content.lifetime_s = 60;
    struct device phone = device_make(1);
    device_sync(&phone, 0);
    messages_send_as(20, &content);
    race_wait(scene.world, 61000);
    messages_send(1);
    device_sync(&phone, 0);
    assert_got(&phone, 0, 21);
}

/* An answer ends before the log's page does: the next one goes on from there, in each log. */
static void large_messages_do_not_come_again(void **state)
{
    (void)state;
    struct content content =
        content_make(slice_of_text("alice"), slice_of(large_body, sizeof large_body));
    struct device phone = device_make(1);
    device_sync(&phone, 0);
    messages_send_as(60, &content);
    device_sync(&phone, 0);
    assert_got(&phone, 0, 60);
    for (uint32_t i = 0; i < 60; i++) {
        assert_true(phone.came[i] <= RACE_NODES);
    }
}

/* Of a deleted message its sender's name is left, which may be long. */
static void an_answer_has_room_for_the_names_of_deleted_messages(void **state)
{
    (void)state;
    char name[NAME_MAX_BYTES];
    memset(name, 'd', sizeof name);
    const struct slice dora = slice_of(name, sizeof name);
    member_change(ACT_ADD, dora);
    struct content small = content_make(dora, slice_of_text("hello"));
    struct content large =
        content_make(slice_of_text("alice"), slice_of(large_body, sizeof large_body));
    struct device phone = device_make(1);
    device_sync(&phone, 0);
    messages_send_as(100, &small);
    for (uint32_t i = 0; i < 100; i++) {
        message_change(i, CHANGE_DELETION, dora, slice_of(NULL, 0));
    }
    messages_send_as(12, &large);
    device_sync(&phone, 0); /* each answer is checked */
    assert_got(&phone, 0, 112);
}

/* ---- what is seen of it ---- */

static void message_edit(uint32_t number)
{
    uint8_t buffer[128];
    struct content content = content_make(slice_of_text("alice"), slice_of_text("hello again"));
    content_encode(&content, buffer);
    message_change(number, CHANGE_EDIT, slice_of_text("alice"),
                   slice_of(buffer, content_size(&content)));
}

/* Members see nothing of the time before they came. */
static void history_close(void)
{
    struct message message = {.type = MESSAGE_CONVERSATION_SET};
    message.conversation_set = (struct message_conversation_set){.conversation = scene.conversation,
                                                                 .history = HISTORY_FROM_JOINING};
    race_ask(scene.world, 0, ++scene.call, &message);
    race_settle(scene.world);
}

static void who_came_later_is_not_brought_what_was_before(void **state)
{
    (void)state;
    history_close();
    messages_send(2);
    scene.user = id_of_name(ID_USER, slice_of_text("carol"));
    struct device phone = device_make(1);
    device_sync(&phone, 0);
    member_change(ACT_ADD, slice_of_text("carol"));
    message_edit(0);
    message_change(1, CHANGE_PIN, slice_of_text("alice"), slice_of(NULL, 0));
    device_sync(&phone, 0);
    assert_int_equal(phone.rows, 0);
    messages_send(1);
    message_edit(2);
    device_sync(&phone, 0);
    assert_got(&phone, 2, 1);
    assert_int_equal(phone.edits, 1);
}

static void who_has_left_is_not_brought_later_edits(void **state)
{
    (void)state;
    struct device phone = device_make(1);
    device_sync(&phone, 0);
    messages_send(1);
    member_change(ACT_REMOVE, slice_of_text("bob"));
    message_edit(0);
    device_sync(&phone, 0);
    assert_got(&phone, 0, 1);
    assert_int_equal(phone.rows, 1);
    assert_int_equal(phone.edits, 0);
    /* Nor by the inbox. */
    struct message message = {.type = MESSAGE_INBOX_READ};
    message.inbox_read = (struct message_inbox_read){.user = scene.user, .with_previews = true};
    scene.asking = &phone;
    race_ask(scene.world, 0, ++scene.call, &message);
    race_settle(scene.world);
    assert_int_equal(phone.rows, 2);
    assert_int_equal(phone.edits, 0);
}

/* So many that they are not all gone through. */
static void of_a_long_log_is_told_what_came_since_the_user_did(void **state)
{
    (void)state;
    struct device phone = device_make(1);
    scene.user = id_of_name(ID_USER, slice_of_text("carol"));
    device_sync(&phone, 0);
    for (uint32_t i = 0; i < 400; i++) {
        struct message message = {.type = MESSAGE_INBOX_READ};
        message.inbox_read.user = id_of_name(ID_USER, slice_of_text("bob"));
        messages_send(1);
        race_ask(scene.world, 0, ++scene.call, &message); /* each is a row of the log */
        race_settle(scene.world);
    }
    time_pass(HOUR_MS);
    member_change(ACT_ADD, slice_of_text("carol"));
    messages_send(5);
    device_sync(&phone, 0);
    assert_got(&phone, 400, 5);
}

static void who_has_left_a_channel_is_not_told_of_later_changes(void **state)
{
    (void)state;
    struct device phone = device_make(1);
    device_sync(&phone, 0);
    messages_send(1);
    member_change(ACT_REMOVE, slice_of_text("bob"));
    message_change(0, CHANGE_DELETION, slice_of_text("alice"), slice_of(NULL, 0));
    device_sync(&phone, 0);
    assert_int_equal(phone.changes, 0);
}

static void who_leaves_a_channel_is_told_what_came_before(void **state)
{
    (void)state;
    struct device phone = device_make(1);
    device_sync(&phone, 0);
    messages_send(3);
    member_change(ACT_REMOVE, slice_of_text("bob"));
    messages_send(3);
    device_sync(&phone, 0);
    assert_got(&phone, 0, 3);
    member_change(ACT_ADD, slice_of_text("bob"));
    messages_send(2);
    device_sync(&phone, 0);
    assert_int_equal(phone.got_count, 5);
    assert_int_equal(phone.got[3], 6);
}

/* The device was away all the while; and of what came in between it is not told later either. */
static void who_comes_back_to_a_channel_is_not_told_of_the_time_between(void **state)
{
    (void)state;
    history_close();
    struct device phone = device_make(1);
    device_sync(&phone, 0);
    messages_send(1);
    member_change(ACT_REMOVE, slice_of_text("bob"));
    messages_send(2);
    message_edit(0);
    member_change(ACT_ADD, slice_of_text("bob"));
    messages_send(1);
    message_edit(1);
    device_sync(&phone, 0);
    assert_int_equal(phone.came[1] + phone.came[2], 0);
    assert_true(phone.came[3] > 0);
    assert_int_equal(phone.edits, 0);
    assert_int_equal(phone.changes, 0);
    message_edit(3);
    device_sync(&phone, 0);
    assert_int_equal(phone.edits, 1);
    assert_true(phone.changes > 0);
}

/* A removal that was seen to late is told after the act by which the user came back. */
static void an_older_act_takes_nobody_out_of_a_channel(void **state)
{
    (void)state;
    struct core *core = race_core(scene.world, 0);
    struct device phone = device_make(1);
    const struct id channel = id_of_name(ID_CONVERSATION, slice_of_text("news"));
    phone.session = race_unix_ms(scene.world) << 16;
    assert_true(device_ask(&phone, 0, false));
    struct session *session = session_find(&core->sessions, &scene.user, &phone.id);
    assert_non_null(session);
    assert_true(session_follow(core, session, &channel, 20, 20, true));
    assert_true(session_follow(core, session, &channel, 10, 10, false));
    assert_true(follow_find(&session->follows, &channel)->is_in);
    assert_true(session_follow(core, session, &channel, 30, 30, false));
    assert_false(follow_find(&session->follows, &channel)->is_in);
}

/* Everything but commits. */
static void parcels_deliver(void)
{
    while (race_parcels(scene.world) > 0) {
        race_deliver(scene.world, 0);
    }
}

/* In the session that it has. */
static void device_go_on(struct device *device, uint16_t node)
{
    uint32_t questions = 0;
    while (device_ask(device, node, false)) {
        assert_int_equal(device->error, COLUMBA_OK);
        assert_true(questions++ < MESSAGES_MAX);
    }
}

/* The first node had found that it is new, and not yet where the logs end. */
static void a_new_device_is_placed_once(void **state)
{
    (void)state;
    const struct core *core = race_core(scene.world, 0);
    struct device phone = device_make(1);
    phone.session = race_unix_ms(scene.world) << 16;
    device_begin(&phone, 0, false);
    const struct session *session = session_find(&core->sessions, &scene.user, &phone.id);
    while (!session->is_known) {
        if (race_parcels(scene.world) > 0) {
            race_deliver(scene.world, 0);
        } else {
            assert_true(race_commit(scene.world, 0) || race_commit(scene.world, 1) ||
                        race_commit(scene.world, 2));
        }
    }
    while (race_parcels(scene.world) > 0) {
        if (!race_lose(scene.world, 0)) {
            race_deliver(scene.world, 0);
        }
    }
    assert_true(device_ask(&phone, 1, false) && phone.is_complete);
    messages_send(1);
    device_go_on(&phone, 0);
    assert_got(&phone, 0, 1);
}

static void a_channel_that_another_node_told_of_is_followed(void **state)
{
    (void)state;
    struct device phone = device_make(1);
    scene.user = id_of_name(ID_USER, slice_of_text("carol"));
    phone.session = race_unix_ms(scene.world) << 16;
    assert_true(device_ask(&phone, 0, false) && phone.is_complete);
    member_change(ACT_ADD, slice_of_text("carol"));
    device_go_on(&phone, 1);
    messages_send(1);
    device_go_on(&phone, 0);
    assert_got(&phone, 0, 1);
}

/* Should the device move on then, it would never be told of the choice by this log. */
static void a_position_lies_in_front_of_what_waits_for_the_disk(void **state)
{
    (void)state;
    const struct message choice = {.type = MESSAGE_INBOX_SET,
                                   .inbox_set = {.user = scene.user,
                                                 .conversation = scene.conversation,
                                                 .choices = INBOX_CHOICE_MUTED,
                                                 .muted_until_ms = UINT64_MAX}};
    const struct message inbox = {
        .type = MESSAGE_INBOX_READ,
        .inbox_read = {.user = scene.user, .consistency = CONSISTENCY_ONE}};
    const struct core *core = race_core(scene.world, 0);
    struct device phone = device_make(1);
    phone.session = race_unix_ms(scene.world) << 16;
    assert_true(device_ask(&phone, 0, false) && phone.is_complete);
    messages_send(1);
    uint64_t durable = core->user_log.sequence;
    race_ask(scene.world, 0, ++scene.call, &choice);
    parcels_deliver();
    race_ask(scene.world, 0, ++scene.call, &inbox); /* both become a row of the log */
    parcels_deliver();
    assert_true(core->user_log.sequence > durable);
    device_begin(&phone, 0, false);
    parcels_deliver();
    assert_got(&phone, 0, 1);
    uint32_t own = 0;
    while (phone.positions[own].incarnation != core->config.log_incarnation) {
        assert_true(++own < phone.position_count);
    }
    assert_in_range(phone.positions[own].sequence, 1, durable);
}

/* ---- is the user there? ---- */

static struct message_presence presence_ask(void)
{
    struct message message = {.type = MESSAGE_PRESENCE_READ};
    message.presence_read.user = scene.user;
    scene.asking = NULL;
    scene.presence = (struct message_presence){.seen_ms = 1};
    race_ask(scene.world, 2, ++scene.call, &message);
    race_settle(scene.world);
    assert_int_not_equal(scene.presence.seen_ms, 1);
    return scene.presence;
}

static void who_goes_without_a_word_is_not_there_for_long(void **state)
{
    (void)state;
    struct device phone = device_make(1);
    assert_false(presence_ask().is_online);
    assert_int_equal(presence_ask().seen_ms, 0);
    phone.session = race_unix_ms(scene.world) << 16;
    assert_true(device_ask(&phone, 0, false));
    struct message_presence there = presence_ask();
    assert_true(there.is_online);
    time_pass(DEVICE_AWAY_MS + 1);
    struct message_presence away = presence_ask();
    assert_false(away.is_online);
    assert_int_equal(away.seen_ms, there.seen_ms);
}

/* It could not be displaced. */
static void confirming_what_was_never_told_is_refused_and_loses_nothing(void **state)
{
    (void)state;
    struct device phone = device_make(1);
    device_sync(&phone, 0);
    messages_send(3);
    struct device liar = phone;
    for (uint32_t i = 0; i < liar.position_count; i++) {
        liar.positions[i].sequence += 1000;
    }
    liar.session = race_unix_ms(scene.world) << 16;
    assert_true(device_ask(&liar, 1, true));
    assert_int_equal(liar.error, ERR_INVALID);
    time_pass(HOUR_MS);
    phone.has_cursor = false;
    phone.position_count = 0;
    device_sync(&phone, 0);
    assert_got(&phone, 0, 3);
}

static void a_session_from_the_future_is_refused(void **state)
{
    (void)state;
    struct device phone = device_make(1);
    phone.session = UINT64_MAX;
    assert_true(device_ask(&phone, 0, false));
    assert_int_equal(phone.error, ERR_CLOCK_AHEAD);
    phone.session = (race_unix_ms(scene.world) + CLOCK_AHEAD_MAX_MS + 1) << 16;
    assert_true(device_ask(&phone, 0, false));
    assert_int_equal(phone.error, ERR_CLOCK_AHEAD);
    device_sync(&phone, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(what_is_refused_is_counted),
        TEST(each_device_gets_all_of_it_in_order),
        TEST(complete_is_said_after_everything_that_was_there),
        TEST(messages_that_are_over_are_passed),
        TEST(large_messages_do_not_come_again),
        TEST(an_older_act_takes_nobody_out_of_a_channel),
        TEST(an_answer_has_room_for_the_names_of_deleted_messages),
        TEST(who_came_later_is_not_brought_what_was_before),
        TEST(who_has_left_is_not_brought_later_edits),
        TEST(who_goes_without_a_word_is_not_there_for_long),
        TEST(confirming_what_was_never_told_is_refused_and_loses_nothing),
        TEST(a_position_lies_in_front_of_what_waits_for_the_disk),
        TEST(a_session_from_the_future_is_refused),
    };
    /* Of a channel, which its members' devices follow. */
    const struct CMUnitTest of_a_channel[] = {
        cmocka_unit_test_setup_teardown(each_device_gets_all_of_it_in_order, begin_channel, end),
        cmocka_unit_test_setup_teardown(complete_is_said_after_everything_that_was_there,
                                        begin_channel, end),
        cmocka_unit_test_setup_teardown(messages_that_are_over_are_passed, begin_channel, end),
        cmocka_unit_test_setup_teardown(who_came_later_is_not_brought_what_was_before,
                                        begin_channel, end),
        cmocka_unit_test_setup_teardown(of_a_long_log_is_told_what_came_since_the_user_did,
                                        begin_channel, end),
        cmocka_unit_test_setup_teardown(who_has_left_a_channel_is_not_told_of_later_changes,
                                        begin_channel, end),
        cmocka_unit_test_setup_teardown(who_leaves_a_channel_is_told_what_came_before,
                                        begin_channel, end),
        cmocka_unit_test_setup_teardown(who_comes_back_to_a_channel_is_not_told_of_the_time_between,
                                        begin_channel, end),
        cmocka_unit_test_setup_teardown(a_new_device_is_placed_once, begin_channel, end),
        cmocka_unit_test_setup_teardown(a_channel_that_another_node_told_of_is_followed,
                                        begin_channel, end),
    };
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    failed += cmocka_run_group_tests(of_a_channel, NULL, NULL);
    failed += test_devices_trimming();
    failed += test_devices_unlinking();
    return failed > 0;
}
