/*
 * Devices that listen, on three nodes, in any order of everything that is under way: messages are
 * sent, frames lost, nodes started anew, devices cut off, moved to other nodes, stopped between the
 * receipt of an answer and the storing of it, and displaced by later sessions of their own.
 *
 *   - a device that has heard that it is complete, when all is calm, has every message that was
 *     acknowledged (before, a fan-out may still be under way);
 *   - it is given nothing that was never sent, and no other body;
 *   - a session that a later one has displaced is told so, and gets nothing any more.
 *
 *     test_sync [SEED [SCHEDULES [channel]]]
 */
#include "sync_scene.h"

#define STEPS 220u
#define SCHEDULES 150u

/* ---- what happens ---- */

static struct device *some_device(void)
{
    return &scene.devices[chance(DEVICES)];
}

static void some_device_asks(void)
{
    struct device *device = some_device();
    if (device->call == 0) {
        device_ask(device);
    }
}

/* Its connection breaks: it asks again, here or elsewhere, in the same session. */
static void some_device_is_cut_off(void)
{
    struct device *device = some_device();
    device->node = (uint16_t)chance(RACE_NODES);
    device_ask(device);
}

static void some_device_starts_anew(void)
{
    device_open(some_device(), (uint16_t)chance(RACE_NODES));
}

static void devices_stop_storing(void)
{
    scene.stores = !scene.stores;
}

static void alice_is_writing(void)
{
    typing_tell("alice");
}

static void some_parcel(void)
{
    uint32_t count = race_parcels(scene.world);
    if (count > 0) {
        race_deliver(scene.world, chance(count));
    }
}

static void some_loss(void)
{
    uint32_t count = race_parcels(scene.world);
    if (count > 0) {
        race_lose(scene.world, chance(count));
    }
}

static void some_commit(void)
{
    race_commit(scene.world, (uint16_t)chance(RACE_NODES));
}

static void some_time(void)
{
    static const uint32_t ms[] = {1, 60, 500, 2100, 5100, 15100, 61000};
    race_wait(scene.world, ms[chance(sizeof ms / sizeof ms[0])]);
}

static void some_restart(void)
{
    uint16_t node = (uint16_t)chance(RACE_NODES);
    for (uint32_t i = 0; i < DEVICES; i++) {
        if (scene.devices[i].node == node) {
            scene.devices[i].call = 0;
        }
    }
    race_restart(scene.world, node, chance(2) == 1, 0);
}

static void some_gossip(void)
{
    uint16_t node = (uint16_t)chance(RACE_NODES);
    race_gossip(scene.world, node, (uint16_t)((node + 1 + chance(RACE_NODES - 1)) % RACE_NODES),
                chance(2) == 1);
}

static void some_step(void)
{
    static const struct {
        uint32_t weight;
        void (*happens)(void);
    } acts[] = {{60, some_parcel},      {24, some_commit},           {16, message_send},
                {20, some_device_asks}, {8, some_device_is_cut_off}, {2, some_device_starts_anew},
                {10, some_loss},        {4, devices_stop_storing},   {6, alice_is_writing},
                {3, some_time},         {1, some_restart},           {4, some_gossip}};
    uint32_t pick = chance(158);
    for (size_t i = 0; i < sizeof acts / sizeof acts[0]; i++) {
        if (pick < acts[i].weight) {
            acts[i].happens();
            return;
        }
        pick -= acts[i].weight;
    }
}

/* ---- from the beginning to the end ---- */

static void calm(void)
{
    scene.stores = true;
    for (uint16_t node = 0; node < RACE_NODES; node++) {
        for (uint16_t peer = 0; peer < RACE_NODES; peer++) {
            if (node != peer) {
                race_gossip(scene.world, node, peer, true);
            }
        }
    }
    for (uint32_t i = 0; i < 8; i++) {
        race_settle(scene.world);
        race_wait(scene.world, 5100);
    }
    race_settle(scene.world);
}

static const char *scene_play(uint64_t seed, FILE *trace)
{
    memset(&scene, 0, sizeof scene);
    random_init(&scene.random, seed);
    scene.stores = true;
    scene.conversation = id_of_name(ID_CONVERSATION, slice_of_text("garden"));
    scene.user = id_of_name(ID_USER, slice_of_text("bob"));
    struct race_options options = {.fanout_members_max = group_max,
                                   .recent_messages = 1024,
                                   .answered = answered,
                                   .trace = trace};
    for (uint16_t i = 0; i < RACE_NODES; i++) {
        options.handles[i] = i;
    }
    scene.world = race_world_create(&options);
    conversation_create();
    for (uint8_t i = 0; i < DEVICES; i++) {
        scene.devices[i].id.bytes[0] = (uint8_t)(i + 1);
        device_catch_up(&scene.devices[i], (uint16_t)chance(RACE_NODES));
    }
    for (uint32_t step = 0; step < STEPS && scene.violation == NULL; step++) {
        some_step();
    }
    calm();
    /* With one node gone a quorum is two, and what one of them alone has must come from it. */
    uint16_t gone = (uint16_t)chance(RACE_NODES);
    race_gossip(scene.world, (uint16_t)((gone + 1) % RACE_NODES), gone, false);
    race_gossip(scene.world, (uint16_t)((gone + 2) % RACE_NODES), gone, false);
    for (uint8_t i = 0; i < DEVICES && scene.violation == NULL; i++) {
        device_catch_up(&scene.devices[i], (uint16_t)((gone + 1 + chance(2)) % RACE_NODES));
        expect((scene.acked & ~scene.devices[i].has) == 0,
               "a device is complete and lacks what was acknowledged");
    }
    race_world_destroy(scene.world);
    return scene.violation;
}

static void in_any_order_nothing_is_missed(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= SCHEDULES; seed++) {
        const char *violation = scene_play(seed, NULL);
        if (violation != NULL) {
            scene_play(seed, stderr);
            fail_msg("seed %llu: %s", (unsigned long long)seed, violation);
        }
    }
}

int main(int argc, char **argv)
{
    if (argc > 3) {
        group_max = 1;
    }
    if (argc > 1) {
        uint64_t seed = strtoull(argv[1], NULL, 10);
        uint64_t count = argc > 2 ? strtoull(argv[2], NULL, 10) : 1;
        for (uint64_t i = 0; i < count; i++) {
            const char *violation = scene_play(seed + i, count == 1 ? stdout : NULL);
            if (violation != NULL) {
                printf("seed %llu: %s\n", (unsigned long long)(seed + i), violation);
                return 1;
            }
        }
        return 0;
    }
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(in_any_order_nothing_is_missed),
    };
    /* The same of messages that stand in the log of a channel. */
    const struct CMUnitTest of_a_channel[] = {
        cmocka_unit_test(in_any_order_nothing_is_missed),
    };
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    failed += cmocka_run_group_tests(of_a_channel, follow_a_channel, NULL);
    return failed + test_sync_calm();
}
