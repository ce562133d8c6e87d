/* Of test_sync: what is handed on, and when, where the test chooses the order. */
#include "sync_scene.h"

#define MANY 20u

/* Where begin_calm's world says what happens; NULL: nowhere. */
static FILE *calm_trace;

static void begin_calm(void)
{
    memset(&scene, 0, sizeof scene);
    random_init(&scene.random, 7);
    scene.stores = true;
    scene.conversation = id_of_name(ID_CONVERSATION, slice_of_text("garden"));
    scene.user = id_of_name(ID_USER, slice_of_text("bob"));
    struct race_options options = {.fanout_members_max = group_max,
                                   .recent_messages = 1024,
                                   .answered = answered,
                                   .trace = calm_trace};
    for (uint16_t i = 0; i < RACE_NODES; i++) {
        options.handles[i] = i;
    }
    scene.world = race_world_create(&options);
    conversation_create();
    race_wait(scene.world, 1000);
    scene.devices[0].id.bytes[0] = 1;
    scene.devices[1].id.bytes[0] = 2;
}

static void what_comes_is_handed_on_at_once(void **state)
{
    (void)state;
    begin_calm();
    struct device *device = &scene.devices[0];
    device_catch_up(device, 1);
    for (uint32_t i = 0; i < 20; i++) {
        device_ask(device);
        race_settle(scene.world);
        assert_int_not_equal(device->call, 0); /* nothing there: it waits */
        message_send();
        race_settle(scene.world);
        assert_int_equal(device->call, 0);
        assert_true(device->has == scene.acked);
    }
    assert_null(scene.violation);
    race_world_destroy(scene.world);
}

/* The message is on all disks, and its event on none yet. */
static void a_message_is_handed_on_before_its_event_is_durable(void **state)
{
    (void)state;
    begin_calm();
    struct device *device = &scene.devices[0];
    device_catch_up(device, 1);
    device_ask(device);
    race_settle(scene.world);
    message_send_through(0);
    for (uint32_t i = 0; i < 100 && scene.acked == 0; i++) {
        while (scene.acked == 0 && race_parcels(scene.world) > 0) {
            race_deliver(scene.world, 0);
        }
        for (uint16_t node = 0; node < RACE_NODES && scene.acked == 0; node++) {
            race_commit(scene.world, node);
        }
    }
    race_commit(scene.world, device->node);
    assert_int_equal(scene.acked, 1);
    while (race_parcels(scene.world) > 0) {
        race_deliver(scene.world, 0);
    }
    assert_int_equal(device->call, 0);
    assert_int_equal(device->has, 1);
    race_settle(scene.world);
    device_ask(device); /* and where it is then lies behind the event: it does not come again */
    race_settle(scene.world);
    assert_int_not_equal(device->call, 0);
    race_world_destroy(scene.world);
}

/* Two of three nodes have the message and its events for good, the device's has not. */
static void nothing_is_handed_on_before_it_is_durable(void **state)
{
    (void)state;
    begin_calm();
    struct device *device = &scene.devices[0];
    device_catch_up(device, 1);
    device_ask(device);
    race_settle(scene.world);
    message_send();
    for (uint32_t i = 0; i < 100; i++) {
        while (race_parcels(scene.world) > 0) {
            race_deliver(scene.world, 0);
        }
        race_commit(scene.world, (uint16_t)((device->node + 1) % RACE_NODES));
        race_commit(scene.world, (uint16_t)((device->node + 2) % RACE_NODES));
    }
    assert_int_equal(scene.acked, 1);
    assert_int_not_equal(device->call, 0);
    race_settle(scene.world);
    assert_int_equal(device->call, 0);
    assert_int_equal(device->has, 1);
    race_world_destroy(scene.world);
}

static void a_new_device_gets_nothing_of_before_and_is_known_from_then_on(void **state)
{
    (void)state;
    begin_calm();
    message_send();
    race_settle(scene.world);
    struct device *device = &scene.devices[0];
    device_catch_up(device, 1);
    assert_true(device->has == 0);
    /* It goes without a word, and forgets all; what comes meanwhile is its. */
    message_send();
    message_send();
    race_settle(scene.world);
    device->has_cursor = false;
    device->position_count = 0;
    device_catch_up(device, 1);
    assert_true(device->has == 6);
    assert_null(scene.violation);
    race_world_destroy(scene.world);
}

static uint32_t lines_with(const char *text, const char *words)
{
    uint32_t count = 0;
    for (const char *at = text; (at = strstr(at, words)) != NULL; at++) {
        count++;
    }
    return count;
}

/* A message is read once on the node that so many listen on, and stored once for all. */
static void many_who_listen_cost_one_read(void **state)
{
    (void)state;
    struct device devices[MANY] = {{.node = 1}};
    char *text = NULL;
    size_t size = 0;
    calm_trace = open_memstream(&text, &size);
    begin_calm();
    race_wait(scene.world, CLOCK_AHEAD_MAX_MS + 1); /* a channel is one for long */
    for (uint8_t i = 0; i < MANY; i++) {
        devices[i].id.bytes[0] = (uint8_t)(i + 1);
        device_catch_up(&devices[i], 1);
        assert_int_not_equal(devices[i].call, 0); /* it waits */
    }
    fflush(calm_trace);
    size_t before = size;
    message_send_through(0);
    race_settle(scene.world);
    for (uint8_t i = 0; i < MANY; i++) {
        assert_int_equal(devices[i].has, 1);
    }
    fflush(calm_trace);
    assert_int_equal(lines_with(text + before, " MESSAGE, 17 B of keys"), 1);
    race_world_destroy(scene.world);
    fclose(calm_trace);
    free(text);
    calm_trace = NULL;
}

/* One write hangs for nearly two seconds, and another sender's clock is five behind: what comes
 * last has ids below what the device has. */
static void late_writers_are_told_of(void **state)
{
    (void)state;
    begin_calm();
    race_wait(scene.world, 10000);
    struct device *device = &scene.devices[0];
    device_catch_up(device, 2);
    message_send_through(0);
    uint32_t held = race_parcels(scene.world);
    assert_true(held > 0);
    message_send_through(1);
    for (uint32_t i = 0; i < 200; i++) {
        while (race_parcels(scene.world) > held) {
            race_deliver(scene.world, held);
        }
        race_commit(scene.world, (uint16_t)(i % RACE_NODES));
    }
    assert_int_equal(scene.acked, 2);
    race_wait(scene.world, 1900);
    message_send_late(1, 5000);
    for (uint32_t i = 0; i < 8; i++) {
        race_settle(scene.world);
        if (device->call == 0) {
            device_ask(device);
        }
        race_wait(scene.world, 100);
    }
    assert_int_equal(scene.acked, 7);
    assert_int_equal(device->has, 7);
    assert_null(scene.violation);
    race_world_destroy(scene.world);
}

static void others_hear(uint16_t node, bool is_alive)
{
    race_gossip(scene.world, (uint16_t)((node + 1) % RACE_NODES), node, is_alive);
    race_gossip(scene.world, (uint16_t)((node + 2) % RACE_NODES), node, is_alive);
    race_settle(scene.world);
}

/* Linked by 0 and 1; the message is on 1 and 2; and then it asks 0 and 2. */
static void a_device_that_was_linked_without_a_node_gets_what_that_one_has(void **state)
{
    (void)state;
    begin_calm();
    struct device *device = &scene.devices[0];
    others_hear(2, false);
    device_catch_up(device, 1);
    others_hear(2, true);
    others_hear(0, false);
    scene.stores = false;
    message_send_through(1);
    race_settle(scene.world);
    assert_int_equal(scene.acked, 1);
    scene.stores = true;
    others_hear(0, true);
    others_hear(1, false);
    device->has_cursor = false;
    device->position_count = 0;
    device_catch_up(device, 2);
    assert_int_equal(device->has, 1);
    assert_null(scene.violation);
    race_world_destroy(scene.world);
}

/* The answer is lost with its connection, or the device stops before it has stored it. */
static void what_was_not_confirmed_comes_again(void **state)
{
    (void)state;
    begin_calm();
    struct device *device = &scene.devices[0];
    device_catch_up(device, 1);
    scene.stores = false;
    for (uint32_t i = 0; i < 3; i++) {
        message_send();
        race_settle(scene.world);
        device_ask(device);
        race_settle(scene.world);
        assert_int_equal(device->call, 0);
        assert_int_equal(device->has, 0);
    }
    scene.stores = true;
    for (uint32_t i = 0; i < 8 && device->has != 7; i++) {
        device_ask(device);
        race_settle(scene.world);
    }
    assert_int_equal(device->has, 7);
    race_world_destroy(scene.world);
}

static void typing_is_told_to_those_who_are_there(void **state)
{
    (void)state;
    begin_calm();
    struct device *device = &scene.devices[0];
    device_catch_up(device, 1);
    typing_tell("alice"); /* between two questions */
    race_settle(scene.world);
    device_ask(device);
    race_settle(scene.world);
    assert_int_equal(device->signals, 1);
    race_wait(scene.world, 1000);
    device_ask(device); /* as it waits */
    race_settle(scene.world);
    assert_int_not_equal(device->call, 0);
    typing_tell("alice");
    race_settle(scene.world);
    assert_int_equal(device->call, 0);
    assert_int_equal(device->signals, 2);
    assert_int_equal(scene.devices[1].signals, 0);
    race_world_destroy(scene.world);
}

/* Five within the pause after one that was told; one that nobody asked for in time; the user's
 * own. */
static void signals_are_few_and_fresh(void **state)
{
    (void)state;
    begin_calm();
    struct device *device = &scene.devices[0];
    device_catch_up(device, 1);
    typing_tell("alice");
    race_settle(scene.world);
    device_ask(device);
    race_settle(scene.world);
    device_ask(device);
    for (uint32_t i = 0; i < 5; i++) {
        typing_tell("alice");
        race_settle(scene.world);
    }
    assert_int_equal(device->signals, 1);
    race_wait(scene.world, 300);
    race_settle(scene.world);
    assert_int_equal(device->signals, 2);
    typing_tell("alice");
    race_settle(scene.world);
    race_wait(scene.world, 10100);
    typing_tell("bob");
    race_settle(scene.world);
    device_ask(device);
    race_settle(scene.world);
    assert_int_not_equal(device->call, 0);
    assert_int_equal(device->signals, 2);
    race_world_destroy(scene.world);
}

/* A message that comes while a signal waits is answered at once, and first. */
static void signals_are_not_in_the_way_of_messages(void **state)
{
    (void)state;
    begin_calm();
    struct device *device = &scene.devices[0];
    device_catch_up(device, 1);
    typing_tell("alice");
    race_settle(scene.world);
    device_ask(device);
    race_settle(scene.world);
    device_ask(device);
    typing_tell("alice");
    race_settle(scene.world);
    assert_int_not_equal(device->call, 0);
    message_send();
    race_settle(scene.world);
    assert_int_equal(device->call, 0);
    assert_int_equal(device->has, 1);
    assert_null(scene.violation);
    race_world_destroy(scene.world);
}

static enum columba_error displaced_error;

static void displaced_answered(void *context, uint64_t number, const struct message *message)
{
    if (number == 1 && message->type == MESSAGE_STATUS && scene.devices[0].session == 2) {
        displaced_error = message->status.error;
    }
    answered(context, number, message);
}

static void a_later_session_displaces_on_every_node(void **state)
{
    (void)state;
    begin_calm();
    race_world_destroy(scene.world);
    struct race_options options = {
        .fanout_members_max = group_max, .recent_messages = 1024, .answered = displaced_answered};
    for (uint16_t i = 0; i < RACE_NODES; i++) {
        options.handles[i] = i;
    }
    for (uint16_t node = 0; node < RACE_NODES; node++) {
        scene.call_count = 0;
        scene.sessions = 0;
        displaced_error = COLUMBA_OK;
        scene.world = race_world_create(&options);
        conversation_create();
        struct device *device = &scene.devices[0];
        *device = (struct device){.session = 1, .node = 0};
        device->id.bytes[0] = 1;
        device_ask(device); /* complete */
        race_settle(scene.world);
        scene.call_count = 0;
        device_ask(device); /* waits */
        race_settle(scene.world);
        assert_int_equal(device->call, 1);
        device->session = 2;
        device->node = node;
        device_ask(device);
        race_settle(scene.world);
        assert_int_equal(displaced_error, ERR_DISPLACED);
        /* And the earlier one is refused from now on. */
        struct device before = *device;
        before.session = 1;
        before.node = 0;
        struct call *refused = &scene.calls[scene.call_count + 1];
        device_ask(&before);
        refused->device = &before;
        race_settle(scene.world);
        assert_int_equal(before.call, 0);
        race_world_destroy(scene.world);
    }
}

int test_sync_calm(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_comes_is_handed_on_at_once),
        cmocka_unit_test(a_message_is_handed_on_before_its_event_is_durable),
        cmocka_unit_test(nothing_is_handed_on_before_it_is_durable),
        cmocka_unit_test(a_new_device_gets_nothing_of_before_and_is_known_from_then_on),
        cmocka_unit_test(a_device_that_was_linked_without_a_node_gets_what_that_one_has),
        cmocka_unit_test(many_who_listen_cost_one_read),
        cmocka_unit_test(late_writers_are_told_of),
        cmocka_unit_test(what_was_not_confirmed_comes_again),
        cmocka_unit_test(typing_is_told_to_those_who_are_there),
        cmocka_unit_test(signals_are_few_and_fresh),
        cmocka_unit_test(signals_are_not_in_the_way_of_messages),
        cmocka_unit_test(a_later_session_displaces_on_every_node),
    };
    /* The same of messages that stand in the log of a channel. */
    const struct CMUnitTest of_a_channel[] = {
        cmocka_unit_test(what_comes_is_handed_on_at_once),
        cmocka_unit_test(a_message_is_handed_on_before_its_event_is_durable),
        cmocka_unit_test(nothing_is_handed_on_before_it_is_durable),
        cmocka_unit_test(a_new_device_gets_nothing_of_before_and_is_known_from_then_on),
        cmocka_unit_test(many_who_listen_cost_one_read),
        cmocka_unit_test(late_writers_are_told_of),
        cmocka_unit_test(what_was_not_confirmed_comes_again),
        cmocka_unit_test(a_later_session_displaces_on_every_node),
    };
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    return failed + cmocka_run_group_tests(of_a_channel, follow_a_channel, NULL);
}
