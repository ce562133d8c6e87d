/* Two devices that listen to a conversation on three nodes, for the files of test_sync. */
#ifndef COLUMBA_TESTS_UNIT_SYNC_SCENE_H
#define COLUMBA_TESTS_UNIT_SYNC_SCENE_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/id.h"
#include "base/random.h"
#include "proto/content.h"
#include "tests/unit/node/core/support/race_world.h"

#define MESSAGES_MAX 64u
#define DEVICES 2u
#define CALLS_MAX 4096u
#define ROUNDS_MAX 200u

struct device {
    struct id id;
    uint64_t session;
    struct message_position positions[POSITIONS_MAX];
    uint32_t position_count;
    bool has_cursor;
    uint64_t has;  /* a bit a message */
    uint64_t call; /* under way; 0: none */
    bool is_complete;
    uint16_t node;
    uint32_t signals;
};

struct call {
    uint32_t message; /* of a send */
    struct device *device;
    uint64_t session;
};

struct scene {
    struct race_world *world;
    struct random random;
    struct id conversation;
    struct id user;
    struct id messages[MESSAGES_MAX];
    uint32_t message_count;
    uint64_t acked;
    struct device devices[DEVICES];
    struct call calls[CALLS_MAX];
    uint64_t call_count;
    uint64_t sessions;
    bool stores; /* false: devices stop before they have stored what they got */
    bool is_made;
    const char *violation;
};

static struct scene scene;
/* More members make a channel: the conversation has two. */
static uint32_t group_max = 100;

static inline uint32_t chance(uint32_t bound)
{
    return (uint32_t)random_below(&scene.random, bound);
}

static inline void expect(bool holds, const char *otherwise)
{
    if (!holds && scene.violation == NULL) {
        scene.violation = otherwise;
        race_note(scene.world, "VIOLATION: %s", otherwise);
    }
}

static inline uint64_t call_make(struct call call)
{
    assert_true(scene.call_count + 1 < CALLS_MAX);
    scene.calls[++scene.call_count] = call;
    return scene.call_count;
}

static inline struct slice content_of(uint32_t number, uint8_t *buffer)
{
    char text[16];
    snprintf(text, sizeof text, "text %u", number);
    struct content content = {.type = CONTENT_TYPE_TEXT,
                              .created_at_ms = RACE_START_UNIX_MS,
                              .sender = slice_of_text("alice"),
                              .body = slice_of_text(text)};
    content_encode(&content, buffer);
    return slice_of(buffer, content_size(&content));
}

/* By a sender whose clock is so far behind. */
static inline void message_send_late(uint16_t node, uint32_t behind_ms)
{
    if (scene.message_count == MESSAGES_MAX) {
        return;
    }
    uint8_t buffer[128];
    uint32_t number = scene.message_count++;
    struct id sender = id_of_name(ID_USER, slice_of_text("alice"));
    scene.messages[number] =
        message_id_make(race_unix_ms(scene.world) - behind_ms, number, &sender);
    struct message message = {.type = MESSAGE_SEND};
    message.send = (struct message_send){.conversation = scene.conversation,
                                         .message = scene.messages[number],
                                         .content = content_of(number, buffer)};
    race_ask(scene.world, node, call_make((struct call){.message = number}), &message);
}

static inline void message_send_through(uint16_t node)
{
    message_send_late(node, 0);
}

static inline void message_send(void)
{
    message_send_through((uint16_t)chance(RACE_NODES));
}

static inline void device_ask(struct device *device)
{
    struct message message = {.type = MESSAGE_SYNC};
    device->call = call_make((struct call){.device = device, .session = device->session});
    message.sync = (struct message_sync){.user = scene.user,
                                         .device = device->id,
                                         .session = device->session,
                                         .has_cursor = device->has_cursor,
                                         .positions = device->positions,
                                         .position_count = device->position_count,
                                         .limit = 1 + chance(4)};
    race_ask(scene.world, device->node, device->call, &message);
}

static inline void device_open(struct device *device, uint16_t node)
{
    device->session = ++scene.sessions;
    device->node = node;
    device->is_complete = false;
    device->call = 0;
    device_ask(device);
}

static inline uint32_t message_find(const struct id *message)
{
    uint32_t number = 0;
    while (number < scene.message_count && !id_equal(&scene.messages[number], message)) {
        number++;
    }
    return number;
}

static inline void events_take(struct device *device, const struct message_sync_events *answer)
{
    uint64_t has = device->has;
    for (uint32_t i = 0; i < answer->event_count; i++) {
        if (answer->events[i].kind == HAPPENED_TYPING) {
            expect(i + 1 == answer->event_count, "a signal stands before an event");
            device->signals++;
            continue;
        }
        if (answer->events[i].kind == HAPPENED_JOINED) {
            continue;
        }
        uint8_t buffer[128];
        uint32_t number = message_find(&answer->events[i].message);
        expect(number < scene.message_count, "a message that was never sent");
        if (number == scene.message_count) {
            return;
        }
        uint32_t row = answer->events[i].row;
        struct slice body = row == 0 ? slice_of(NULL, 0) : answer->rows[row - 1].content;
        expect(body.size == 0 || slice_equal(body, content_of(number, buffer)), "another body");
        has |= UINT64_C(1) << number;
    }
    if (!scene.stores) {
        return; /* it stops here, and comes again with what it had */
    }
    device->has = has;
    memcpy(device->positions, answer->positions,
           answer->position_count * sizeof(device->positions[0]));
    device->position_count = answer->position_count;
    device->has_cursor = true;
    if (answer->is_complete) {
        device->is_complete = true;
    }
}

static inline void answered(void *context, uint64_t number, const struct message *message)
{
    (void)context;
    const struct call *call = &scene.calls[number];
    if (number == 0 || call->device == NULL) {
        if (message->type == MESSAGE_STATUS && message->status.error == COLUMBA_OK) {
            scene.is_made = true;
            scene.acked |= number == 0 ? 0 : UINT64_C(1) << call->message;
        }
        return;
    }
    struct device *device = call->device;
    if (device->call != number) {
        return; /* the connection that it was to come on is gone */
    }
    device->call = 0;
    if (message->type == MESSAGE_SYNC_EVENTS) {
        events_take(device, &message->sync_events);
    }
}

static inline void typing_tell(const char *who)
{
    struct message message = {.type = MESSAGE_TYPING};
    message.typing =
        (struct message_typing){.conversation = scene.conversation, .from = slice_of_text(who)};
    race_ask(scene.world, (uint16_t)chance(RACE_NODES), 0, &message);
}

static inline void conversation_create(void)
{
    const struct message_member members[] = {{slice_of_text("alice")}, {slice_of_text("bob")}};
    struct message message = {.type = MESSAGE_CONVERSATION_CREATE};
    message.conversation_create.name = slice_of_text("garden");
    message.conversation_create.members = members;
    message.conversation_create.member_count = 2;
    race_ask(scene.world, 0, 0, &message);
    race_settle(scene.world);
    assert_true(scene.is_made);
}

static inline void device_catch_up(struct device *device, uint16_t node)
{
    device_open(device, node);
    for (uint32_t round = 0; round < ROUNDS_MAX && !device->is_complete; round++) {
        race_settle(scene.world);
        if (device->call == 0) {
            race_wait(scene.world, 100);
            device_ask(device);
        }
    }
    race_settle(scene.world);
    expect(device->is_complete, "a device does not get to the end of a calm cluster");
}

static inline int follow_a_channel(void **state)
{
    (void)state;
    group_max = 1;
    return 0;
}

/* The other files of the program: each runs its tests, and says how many have failed. */
int test_sync_calm(void);

#endif
