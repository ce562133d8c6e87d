/*
 * After a restore, a device may not join a group by itself. Its message waits, and leaves once
 * another member's device is online, although that one sends nothing. It joins if none is left.
 */
#include <stdlib.h>
#include <sys/wait.h>

#include "tests/unit/client/model/model_device.h"
#include "tests/unit/node/shell/stepped_cluster.h"
#include "tests/unit/support/directory.h"

enum : unsigned { ANN, BEN, CAT };

static void say(const struct device *device)
{
    const struct columba_message_send send = {.to = "club", .body = "hello", .body_bytes = 5};
    assert_int_equal(columba_store_send(device->store, &send, nullptr), COLUMBA_ERROR_OK);
    world_pass(MINUTE_MS);
}

static void assert_queued(const struct device *device, unsigned count)
{
    assert_int_equal(device_status(device).failed, 0);
    assert_int_equal(device_status(device).queued, count);
}

/* Ann writes to Ben. The restore loses the commit that has added Cat. */
static struct device *club_loses_commit(struct device *ann)
{
    const struct columba_conversation_new create = {
        .name = "club", .by = "ann", .members = user_names, .member_count = USERS};
    device_close(device_install(BEN, nullptr), DEVICE_GONE);
    world_call("creating", columba_conversation_create(ann->client, &create, nullptr));
    say(ann);
    device_close(ann, DEVICE_OFFLINE);
    struct device *cat = device_install(CAT, nullptr);
    world_back_up();
    device_open(ann);
    say(ann);
    device_close(ann, DEVICE_OFFLINE);
    world_restore();
    return cat;
}

static void ann_lets_in(struct device *ann, const struct device *outsider)
{
    say(outsider);
    assert_queued(outsider, 1);
    device_open(ann);
    world_pass(2 * MINUTE_MS);
    assert_queued(outsider, 0);
}

static void a_lost_addition_is_given_back(void)
{
    struct device *ann = device_install(ANN, nullptr);
    ann_lets_in(ann, club_loses_commit(ann));
}

static void a_restored_phone_adds_a_new_device(void)
{
    struct device *ann = device_install(ANN, nullptr);
    device_close(club_loses_commit(ann), DEVICE_GONE);
    device_copy_files(ann);
    device_open(ann);
    say(ann);
    say(ann);
    device_close(ann, DEVICE_OFFLINE);
    device_restore_files(ann);
    const struct device *ben = device_install(BEN, nullptr);
    world_call("resetting", columba_secure_reset(ben->secure, nullptr));
    ann_lets_in(ann, ben);
}

static struct device *laptop_link(const struct device *sponsor)
{
    struct device *laptop = device_install(sponsor->user, nullptr);
    struct columba_future *own = columba_secure_person(laptop->secure, nullptr, nullptr);
    assert_int_equal(world_await(own)->code, COLUMBA_ERROR_OK);
    world_call("linking", columba_secure_link(sponsor->secure, laptop->name,
                                              columba_future_secure_person(own)->digits, nullptr));
    columba_future_destroy(own);
    return laptop;
}

/* Ann's laptop is the only device left in the group, and has had no message there. */
static void a_device_that_has_not_taken_its_welcome_adds_one(void)
{
    struct device *ann = device_install(ANN, nullptr);
    device_close(club_loses_commit(ann), DEVICE_GONE);
    device_open(ann);
    say(ann);
    struct device *laptop = laptop_link(ann);
    device_close(laptop, DEVICE_OFFLINE);
    device_close(ann, DEVICE_GONE);
    const struct device *ben = device_install(BEN, nullptr);
    world_call("resetting", columba_secure_reset(ben->secure, nullptr));
    ann_lets_in(laptop, ben);
}

static void a_group_without_a_linked_device_is_joined(void)
{
    struct device *ann = device_install(ANN, nullptr);
    device_close(club_loses_commit(ann), DEVICE_GONE);
    device_open(ann);
    say(ann);
    device_close(ann, DEVICE_GONE);
    const struct device *device = nullptr;
    for (unsigned user = ANN; user <= CAT; user++) {
        device = device_install(user, nullptr);
        world_call("resetting", columba_secure_reset(device->secure, nullptr));
    }
    say(device);
    assert_queued(device, 0);
}

/* The restore loses the group with Ben's welcome. Ann gives the group back, and is then replaced.
 */
static struct device *ann_is_replaced(const struct columba_message_send *send)
{
    struct device *ann = device_install(ANN, nullptr);
    world_back_up();
    uint64_t number = 0;
    for (unsigned round = 0; round < 2; round++) {
        assert_int_equal(columba_store_send(ann->store, send, &number), COLUMBA_ERROR_OK);
        world_pass(MINUTE_MS);
        assert_queued(ann, 0);
        if (round == 0) {
            device_close(ann, DEVICE_OFFLINE);
            world_restore();
            device_open(ann);
        }
    }
    assert_int_equal(columba_store_delete(ann->store, number, false), COLUMBA_ERROR_OK);
    world_pass(MINUTE_MS);
    device_close(ann, DEVICE_GONE);
    ann = device_install(ANN, nullptr);
    world_call("resetting", columba_secure_reset(ann->secure, nullptr));
    assert_int_equal(columba_store_send(ann->store, send, nullptr), COLUMBA_ERROR_OK);
    world_pass(MINUTE_MS);
    return ann;
}

static void a_device_whose_welcome_is_lost_adds_one(void)
{
    const struct columba_conversation_new create = {
        .name = "club", .by = "ben", .members = user_names, .member_count = 2};
    const struct columba_message_send send = {.to = "club", .body = "hello", .body_bytes = 5};
    struct device *ben = device_install(BEN, nullptr);
    world_call("creating", columba_conversation_create(ben->client, &create, nullptr));
    device_close(ben, DEVICE_OFFLINE);
    const struct device *ann = ann_is_replaced(&send);
    assert_queued(ann, 1);
    device_open(ben);
    world_pass(6 * MINUTE_MS);
    assert_queued(ann, 0);
}

static void a_direct_conversation_that_lacks_no_device_is_joined(void)
{
    const struct columba_message_send send = {.to_user = "ben", .body = "hello", .body_bytes = 5};
    device_close(device_install(BEN, nullptr), DEVICE_OFFLINE);
    assert_queued(ann_is_replaced(&send), 0);
}

/* The nodes list Ben's laptop again, which only his and Ann's old devices know to be unlinked. */
static void a_direct_conversation_with_a_doubtful_device_waits(void)
{
    const struct columba_message_send send = {.to_user = "ben", .body = "hello", .body_bytes = 5};
    struct device *ben = device_install(BEN, nullptr), *ann = device_install(ANN, nullptr);
    struct device *laptop = laptop_link(ben);
    device_close(laptop, DEVICE_UNLINKED);
    world_back_up();
    world_call("unlinking", columba_secure_unlink(ben->secure, laptop->name, nullptr));
    device_close(ben, DEVICE_OFFLINE);
    assert_int_equal(columba_store_send(ann->store, &send, nullptr), COLUMBA_ERROR_OK);
    world_pass(MINUTE_MS);
    device_close(ann, DEVICE_OFFLINE);
    world_restore();
    device_open(ann);
    assert_int_equal(columba_store_send(ann->store, &send, nullptr), COLUMBA_ERROR_OK);
    world_pass(MINUTE_MS);
    device_close(ann, DEVICE_GONE);
    ann = device_install(ANN, nullptr);
    world_call("resetting", columba_secure_reset(ann->secure, nullptr));
    assert_int_equal(columba_store_send(ann->store, &send, nullptr), COLUMBA_ERROR_OK);
    world_pass(MINUTE_MS);
    assert_queued(ann, 1);
}

/* A world needs a process of its own. */
static bool scene_passes(const char *name, void (*scene)(void))
{
    char *folder = directory_create();
    int status = -1;
    fflush(nullptr);
    const pid_t child = fork();
    if (child == 0) {
        setenv("CMOCKA_TEST_ABORT", "1", 1);
        devices.folder = folder;
        world_open(1, folder, false);
        scene();
        _Exit(EXIT_SUCCESS);
    }
    waitpid(child, &status, 0);
    directory_destroy(folder);
    printf("%s: %s\n", name, status == 0 ? "passes" : "FAILS");
    return status == 0;
}

#define SCENE_PASSES(scene) scene_passes(#scene, scene)

int main(void)
{
    bool all_pass = SCENE_PASSES(a_lost_addition_is_given_back);
    all_pass &= SCENE_PASSES(a_restored_phone_adds_a_new_device);
    all_pass &= SCENE_PASSES(a_device_that_has_not_taken_its_welcome_adds_one);
    all_pass &= SCENE_PASSES(a_group_without_a_linked_device_is_joined);
    all_pass &= SCENE_PASSES(a_device_whose_welcome_is_lost_adds_one);
    all_pass &= SCENE_PASSES(a_direct_conversation_that_lacks_no_device_is_joined);
    all_pass &= SCENE_PASSES(a_direct_conversation_with_a_doubtful_device_waits);
    return all_pass ? EXIT_SUCCESS : EXIT_FAILURE;
}
