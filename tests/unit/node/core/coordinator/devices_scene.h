/* A user, her devices and a conversation on three nodes, for the files of test_devices. */
#ifndef COLUMBA_TESTS_UNIT_DEVICES_SCENE_H
#define COLUMBA_TESTS_UNIT_DEVICES_SCENE_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/id.h"
#include "base/random.h"
#include "node/core/coordinator/sync/device_row.h"
#include "node/core/state.h"
#include "proto/act.h"
#include "proto/change.h"
#include "proto/content.h"
#include "proto/happening.h"
#include "tests/unit/node/core/support/race_world.h"
#include "ring/consistency.h"

#define MESSAGES_MAX 512u
#define HOUR_MS 3600000u
#define RETENTION_MS (24u * HOUR_MS)

struct device {
    struct id id;
    char name[8];
    uint64_t session;
    struct message_position positions[POSITIONS_MAX];
    uint32_t position_count;
    bool has_cursor;
    bool was_placed;
    uint32_t limit;
    /* What the last question brought. */
    bool is_answered;
    bool is_complete;
    bool has_gap;
    uint64_t gap_since_ms;
    enum columba_error error;
    uint32_t came[MESSAGES_MAX]; /* how often each message has */
    uint32_t got[MESSAGES_MAX];  /* in the order in which they came first */
    uint32_t got_count;
    uint32_t rows;    /* messages that came along … */
    uint32_t edits;   /* … and those of them that were edited */
    uint32_t changes; /* of messages; each replica's log tells of them */
};

static struct {
    struct race_world *world;
    struct id conversation;
    struct id user;
    struct id messages[MESSAGES_MAX];
    uint32_t message_count;
    struct device *asking;
    uint64_t call;
    struct message_presence presence; /* as it was last told */
} scene;

static inline uint32_t number_of(const struct id *message)
{
    uint32_t number = 0;
    while (number < scene.message_count && !id_equal(&scene.messages[number], message)) {
        number++;
    }
    assert_true(number < scene.message_count);
    return number;
}

/* More than a page only where a single one is larger. */
static inline void rows_check(const struct message_sync_events *answer)
{
    size_t bytes = 0;
    for (uint32_t i = 0; i < answer->row_count; i++) {
        const struct message_history_row *row = &answer->rows[i];
        bytes += row->content.size + row->edited.size + row->marks.size + row->deleted_sender.size;
    }
    assert_true(bytes <= PAGE_MAX_BYTES || answer->row_count == 1);
}

static inline void rows_count(struct device *device, const struct message_history_row *rows,
                              uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        device->rows++;
        device->edits += rows[i].edited.size > 0;
    }
}

static inline void answered(void *context, uint64_t call, const struct message *message)
{
    (void)context;
    struct device *device = scene.asking;
    if (message->type == MESSAGE_PRESENCE) {
        scene.presence = message->presence;
    }
    if (device == NULL || call != scene.call) {
        return;
    }
    device->is_answered = true;
    device->error = message->type == MESSAGE_STATUS ? message->status.error : COLUMBA_OK;
    if (message->type == MESSAGE_INBOX) {
        rows_count(device, message->inbox.previews, message->inbox.preview_count);
    }
    if (message->type != MESSAGE_SYNC_EVENTS) {
        return;
    }
    const struct message_sync_events *answer = &message->sync_events;
    rows_check(answer);
    for (uint32_t i = 0; i < answer->event_count; i++) {
        if (answer->events[i].kind != HAPPENED_MESSAGE) {
            device->changes += answer->events[i].kind == HAPPENED_CHANGE ? 1 : 0;
            continue;
        }
        uint32_t number = number_of(&answer->events[i].message);
        device->came[number]++;
        if (device->came[number] == 1) { /* each replica's log has it */
            device->got[device->got_count++] = number;
        }
    }
    rows_count(device, answer->rows, answer->row_count);
    if (answer->position_count > 0) {
        memcpy(device->positions, answer->positions,
               answer->position_count * sizeof device->positions[0]);
    }
    device->position_count = answer->position_count;
    device->has_cursor = true;
    device->is_complete = answer->is_complete;
    device->has_gap = answer->has_gap;
    device->gap_since_ms = answer->gap_since_ms;
}

static inline void device_begin(struct device *device, uint16_t node, bool is_last)
{
    struct message message = {.type = MESSAGE_SYNC};
    message.sync = (struct message_sync){.user = scene.user,
                                         .device = device->id,
                                         .session = device->session,
                                         .has_cursor = device->has_cursor,
                                         .positions = device->positions,
                                         .position_count = device->position_count,
                                         .limit = device->limit,
                                         .is_last = is_last,
                                         .name = slice_of_text(device->name),
                                         .was_placed = device->was_placed};
    scene.asking = device;
    device->is_answered = false;
    race_ask(scene.world, node, ++scene.call, &message);
}

/* One question; false: nothing came, it waits. */
static inline bool device_ask(struct device *device, uint16_t node, bool is_last)
{
    device_begin(device, node, is_last);
    race_settle(scene.world);
    return device->is_answered;
}

/* Opens a session, asks until it is complete, and closes it. */
static inline void device_sync(struct device *device, uint16_t node)
{
    device->session = race_unix_ms(scene.world) << 16 | (scene.call & 0xffff);
    uint32_t questions = 0;
    do {
        assert_true(questions++ < MESSAGES_MAX); /* it gets further */
        assert_true(device_ask(device, node, false));
        assert_int_equal(device->error, COLUMBA_OK);
    } while (!device->is_complete);
    struct device last = *device;
    assert_true(device_ask(&last, node, true));
}

static inline struct device device_make(uint8_t number)
{
    struct device device = {.limit = 256};
    snprintf(device.name, sizeof device.name, "%u", number);
    device.id = id_of_name(ID_DEVICE, slice_of_text(device.name));
    return device;
}

static inline void messages_send_as(uint32_t count, const struct content *content)
{
    static uint8_t buffer[BODY_MAX_BYTES + 1024];
    const struct id sender = id_of_name(ID_USER, content->sender);
    scene.asking = NULL;
    content_encode(content, buffer);
    for (uint32_t i = 0; i < count; i++) {
        uint32_t number = scene.message_count++;
        assert_true(number < MESSAGES_MAX);
        race_wait(scene.world, 1);
        scene.messages[number] = message_id_make(race_unix_ms(scene.world), number, &sender);
        struct message message = {.type = MESSAGE_SEND};
        message.send = (struct message_send){.conversation = scene.conversation,
                                             .message = scene.messages[number],
                                             .content = slice_of(buffer, content_size(content))};
        race_ask(scene.world, (uint16_t)(number % RACE_NODES), ++scene.call, &message);
        race_settle(scene.world);
    }
}

static inline struct content content_make(struct slice sender, struct slice body)
{
    return (struct content){.type = CONTENT_TYPE_TEXT,
                            .created_at_ms = RACE_START_UNIX_MS,
                            .sender = sender,
                            .body = body};
}

static inline void messages_send(uint32_t count)
{
    struct content content = content_make(slice_of_text("alice"), slice_of_text("hello"));
    messages_send_as(count, &content);
}

static inline void time_pass(uint64_t ms)
{
    for (uint64_t step_ms = ms / 2000 + 1; ms > 0; ms -= ms < step_ms ? ms : step_ms) {
        race_wait(scene.world, (uint32_t)(ms < step_ms ? ms : step_ms));
        race_settle(scene.world);
    }
}

static inline int begin_with(uint32_t group_max, uint64_t retention_ms)
{
    memset(&scene, 0, sizeof scene);
    scene.conversation = id_of_name(ID_CONVERSATION, slice_of_text("garden"));
    scene.user = id_of_name(ID_USER, slice_of_text("bob"));
    struct race_options options = {.fanout_members_max = group_max,
                                   .recent_messages = 1024,
                                   .log_retention_ms = retention_ms,
                                   .answered = answered};
    for (uint16_t i = 0; i < RACE_NODES; i++) {
        options.handles[i] = i;
    }
    scene.world = race_world_create(&options);
    const struct message_member members[] = {{slice_of_text("alice")}, {slice_of_text("bob")}};
    struct message message = {.type = MESSAGE_CONVERSATION_CREATE};
    message.conversation_create.name = slice_of_text("garden");
    message.conversation_create.members = members;
    message.conversation_create.member_count = 2;
    race_ask(scene.world, 0, ++scene.call, &message);
    race_settle(scene.world);
    return 0;
}

static inline int begin(void **state)
{
    (void)state;
    return begin_with(100, RETENTION_MS);
}

/* Two members are more than a message is fanned out to. */
static inline int begin_channel(void **state)
{
    (void)state;
    return begin_with(1, RETENTION_MS);
}

static inline int end(void **state)
{
    (void)state;
    race_world_destroy(scene.world);
    return 0;
}

static inline void assert_got(const struct device *device, uint32_t first, uint32_t count)
{
    assert_int_equal(device->got_count, count);
    for (uint32_t i = 0; i < count; i++) {
        assert_int_equal(device->got[i], first + i);
    }
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

/* The other files of the program: each runs its tests, and says how many have failed. */
int test_devices_trimming(void);
int test_devices_unlinking(void);

#endif
