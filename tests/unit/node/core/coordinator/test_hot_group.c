/*
 * A group of 1,024 is written to and read by thousands, and two others talk beside it. Time is
 * counted in rounds, in each of which everything that is under way takes one step; work in what the
 * nodes send, read and commit.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/id.h"
#include "proto/act.h"
#include "proto/content.h"
#include "tests/unit/node/core/support/race_world.h"

#define MEMBERS 1024u
#define ADDED_AT_ONCE 256u
#define ROUNDS 100u
#define READERS_A_ROUND 50u
#define ROUNDS_A_MESSAGE 5u /* of the group */
#define ROUNDS_MAX (2 * ROUNDS)

/* The others' calls are numbered by the round in which they are made. */
#define CALL_OF_GROUP ROUNDS_MAX

static struct {
    struct race_world *world;
    uint32_t round;
    uint32_t sent;
    uint32_t pages;   /* that the group's readers got */
    uint32_t answers; /* that the others got */
    uint32_t slowest; /* of those, in rounds */
    uint32_t work;
} scene;

static void answered(void *context, uint64_t call, const struct message *message)
{
    (void)context;
    assert_true(message->type == MESSAGE_HISTORY ||
                (message->type == MESSAGE_STATUS && message->status.error == COLUMBA_OK));
    if (call == CALL_OF_GROUP) {
        scene.pages += message->type == MESSAGE_HISTORY;
        return;
    }
    uint32_t took = scene.round - (uint32_t)call + 1;
    scene.slowest = took > scene.slowest ? took : scene.slowest;
    scene.answers++;
}

static void ask(uint64_t call, const struct message *message)
{
    race_ask(scene.world, (uint16_t)(scene.round % RACE_NODES), call, message);
}

static struct id conversation(const char *name)
{
    return id_of_name(ID_CONVERSATION, slice_of_text(name));
}

static void send_to(const char *name, uint64_t call)
{
    uint8_t buffer[64];
    const struct content content = {.type = CONTENT_TYPE_TEXT,
                                    .created_at_ms = RACE_START_UNIX_MS,
                                    .sender = slice_of_text("user-0"),
                                    .body = slice_of_text("hello")};
    const struct id sender = id_of_name(ID_USER, content.sender);
    content_encode(&content, buffer);
    ask(call, &(struct message){.type = MESSAGE_SEND,
                                .send = {.conversation = conversation(name),
                                         .message = message_id_make(race_unix_ms(scene.world),
                                                                    scene.sent++, &sender),
                                         .content = slice_of(buffer, content_size(&content))}});
}

static void conversation_make(const char *name, uint32_t count)
{
    static char names[MEMBERS][16];
    static struct message_member members[MEMBERS];
    for (uint32_t i = 0; i < count; i++) {
        snprintf(names[i], sizeof names[i], "user-%u", i);
        members[i].name = slice_of_text(names[i]);
    }
    ask(CALL_OF_GROUP,
        &(struct message){.type = MESSAGE_CONVERSATION_CREATE,
                          .conversation_create = {
                              .name = slice_of_text(name), .members = members, .member_count = 2}});
    race_settle(scene.world);
    for (uint32_t at = 2; at < count; at += ADDED_AT_ONCE) {
        uint32_t added = count - at < ADDED_AT_ONCE ? count - at : ADDED_AT_ONCE;
        ask(CALL_OF_GROUP, &(struct message){.type = MESSAGE_MEMBERS_CHANGE,
                                             .members_change = {.conversation = conversation(name),
                                                                .kind = ACT_ADD,
                                                                .members = members + at,
                                                                .member_count = added}});
        race_settle(scene.world);
    }
    /* Each node knows the members from now on. */
    for (scene.round = 0; scene.round < RACE_NODES; scene.round++) {
        send_to(name, CALL_OF_GROUP);
        race_settle(scene.world);
    }
}

static void round_pass(void)
{
    for (uint32_t left = race_parcels(scene.world); left > 0; left--) {
        race_deliver(scene.world, 0);
        scene.work++;
    }
    for (uint16_t node = 0; node < RACE_NODES; node++) {
        race_commit(scene.world, node);
    }
    race_wait(scene.world, 1);
}

static void group_is_busy(void)
{
    if (scene.round % ROUNDS_A_MESSAGE == 0) {
        send_to("crowd", CALL_OF_GROUP);
    }
    for (uint32_t i = 0; i < READERS_A_ROUND; i++) {
        ask(CALL_OF_GROUP,
            &(struct message){.type = MESSAGE_HISTORY_READ,
                              .history_read = {.conversation = conversation("crowd"), .limit = 5}});
    }
}

static void play(bool is_hot)
{
    memset(&scene, 0, sizeof scene);
    scene.world = race_world_create(&(struct race_options){.fanout_members_max = MEMBERS,
                                                           .recent_messages = 1024,
                                                           .handles = {0, 1, 2},
                                                           .compares_nothing = true,
                                                           .answered = answered});
    conversation_make("pair", 2);
    conversation_make("crowd", MEMBERS);
    for (scene.round = 0; scene.round < ROUNDS_MAX; scene.round++) {
        if (scene.round < ROUNDS && is_hot) {
            group_is_busy();
        }
        if (scene.round < ROUNDS) {
            send_to("pair", scene.round);
        }
        round_pass();
    }
    assert_int_equal(scene.answers, ROUNDS);
    race_world_destroy(scene.world);
}

static void others_do_not_wait_for_it(void **state)
{
    (void)state;
    play(false);
    const uint32_t slowest = scene.slowest;
    const uint32_t work = scene.work;
    play(true);
    assert_int_equal(scene.pages, ROUNDS * READERS_A_ROUND);
    assert_in_range(scene.slowest, 1, slowest * 6 / 5);
    /* A read for each reader would be four steps, and an event for each member thousands. */
    assert_in_range(scene.work, work, work + scene.pages / 5);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(others_do_not_wait_for_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
