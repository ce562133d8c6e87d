/*
 * A user's devices on three nodes, when nothing goes wrong but that they are away: who gets what,
 * in which order, how often; what is kept for whom, and what a device hears that was away too long.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/id.h"
#include "base/random.h"
#include "node/core/coordinator/device_row.h"
#include "node/core/state.h"
#include "proto/act.h"
#include "proto/change.h"
#include "proto/content.h"
#include "proto/happening.h"
#include "race_world.h"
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

static uint32_t number_of(const struct id *message)
{
    uint32_t number = 0;
    while (number < scene.message_count && !id_equal(&scene.messages[number], message)) {
        number++;
    }
    assert_true(number < scene.message_count);
    return number;
}

/* More than a page only where a single one is larger. */
static void rows_check(const struct message_sync_events *answer)
{
    size_t bytes = 0;
    for (uint32_t i = 0; i < answer->row_count; i++) {
        const struct message_history_row *row = &answer->rows[i];
        bytes += row->content.size + row->edited.size + row->marks.size + row->deleted_sender.size;
    }
    assert_true(bytes <= PAGE_MAX_BYTES || answer->row_count == 1);
}

static void rows_count(struct device *device, const struct message_history_row *rows,
                       uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        device->rows++;
        device->edits += rows[i].edited.size > 0;
    }
}

static void answered(void *context, uint64_t call, const struct message *message)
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

static void device_begin(struct device *device, uint16_t node, bool is_last)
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
static bool device_ask(struct device *device, uint16_t node, bool is_last)
{
    device_begin(device, node, is_last);
    race_settle(scene.world);
    return device->is_answered;
}

/* Opens a session, asks until it is complete, and closes it. */
static void device_sync(struct device *device, uint16_t node)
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

static struct device device_make(uint8_t number)
{
    struct device device = {.limit = 256};
    snprintf(device.name, sizeof device.name, "%u", number);
    device.id = id_of_name(ID_DEVICE, slice_of_text(device.name));
    return device;
}

static void messages_send_as(uint32_t count, const struct content *content)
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

static struct content content_make(struct slice sender, struct slice body)
{
    return (struct content){.type = CONTENT_TYPE_TEXT,
                            .created_at_ms = RACE_START_UNIX_MS,
                            .sender = sender,
                            .body = body};
}

static void messages_send(uint32_t count)
{
    struct content content = content_make(slice_of_text("alice"), slice_of_text("hello"));
    messages_send_as(count, &content);
}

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

static void time_pass(uint64_t ms)
{
    for (uint64_t step_ms = ms / 2000 + 1; ms > 0; ms -= ms < step_ms ? ms : step_ms) {
        race_wait(scene.world, (uint32_t)(ms < step_ms ? ms : step_ms));
        race_settle(scene.world);
    }
}

static int begin_with(uint32_t group_max, uint64_t retention_ms)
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

static int begin(void **state)
{
    (void)state;
    return begin_with(100, RETENTION_MS);
}

static int begin_brief(void **state)
{
    (void)state;
    return begin_with(100, HOUR_MS);
}

/* Two members are more than a message is fanned out to. */
static int begin_channel(void **state)
{
    (void)state;
    return begin_with(1, RETENTION_MS);
}

static int end(void **state)
{
    (void)state;
    race_world_destroy(scene.world);
    return 0;
}

static void assert_got(const struct device *device, uint32_t first, uint32_t count)
{
    assert_int_equal(device->got_count, count);
    for (uint32_t i = 0; i < count; i++) {
        assert_int_equal(device->got[i], first + i);
    }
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
    assert_true(session_follow(core, session, &channel, 20, true));
    assert_true(session_follow(core, session, &channel, 10, false));
    assert_true(follow_find(&session->follows, &channel)->is_in);
    assert_true(session_follow(core, session, &channel, 30, false));
    assert_false(follow_find(&session->follows, &channel)->is_in);
}

/* Everything but commits. */
static void parcels_deliver(void)
{
    while (race_parcels(scene.world) > 0) {
        race_deliver(scene.world, 0);
    }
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
    assert_true(laptop.gap_since_ms <= left_ms && laptop.gap_since_ms + 1000 > left_ms);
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
    assert_true(bot.gap_since_ms >= had_all_ms && bot.gap_since_ms < had_all_ms + 1000);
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
    struct device again = phone;
    device_begin(&phone, 0, true);
    uint64_t farewell = scene.call;
    device_begin(&again, 0, false);
    scene.call = farewell;
    scene.asking = &phone;
    race_settle(scene.world);
    assert_true(phone.is_answered);
    assert_int_equal(phone.error, ERR_DISPLACED);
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

/* ---- unlinked ---- */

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
        cmocka_unit_test_setup_teardown(what_is_refused_is_counted, begin, end),
        cmocka_unit_test_setup_teardown(each_device_gets_all_of_it_in_order, begin, end),
        cmocka_unit_test_setup_teardown(complete_is_said_after_everything_that_was_there, begin,
                                        end),
        cmocka_unit_test_setup_teardown(a_log_that_was_read_to_its_end_costs_what_a_short_one_does,
                                        begin, end),
        cmocka_unit_test_setup_teardown(messages_that_are_over_are_passed, begin, end),
        cmocka_unit_test_setup_teardown(large_messages_do_not_come_again, begin, end),
        cmocka_unit_test_setup_teardown(an_older_act_takes_nobody_out_of_a_channel, begin, end),
        cmocka_unit_test_setup_teardown(an_answer_has_room_for_the_names_of_deleted_messages, begin,
                                        end),
        cmocka_unit_test_setup_teardown(who_came_later_is_not_brought_what_was_before, begin, end),
        cmocka_unit_test_setup_teardown(who_has_left_is_not_brought_later_edits, begin, end),
        cmocka_unit_test_setup_teardown(what_every_device_has_is_kept_no_longer, begin, end),
        cmocka_unit_test_setup_teardown(a_node_that_is_never_up_for_long_keeps_no_more, begin, end),
        cmocka_unit_test_setup_teardown(a_device_that_was_away_too_long_is_told_of_the_gap, begin,
                                        end),
        cmocka_unit_test_setup_teardown(a_device_that_listens_and_lags_too_long_is_told_of_the_gap,
                                        begin_brief, end),
        cmocka_unit_test_setup_teardown(the_time_that_a_device_lagged_counts_as_away, begin_brief,
                                        end),
        cmocka_unit_test_setup_teardown(a_device_that_has_caught_up_again_has_no_gap, begin_brief,
                                        end),
        cmocka_unit_test_setup_teardown(an_old_cursor_is_a_gap, begin, end),
        cmocka_unit_test_setup_teardown(one_log_that_the_device_had_read_further_is_no_gap, begin,
                                        end),
        cmocka_unit_test_setup_teardown(what_the_session_before_confirms_late_is_no_gap, begin,
                                        end),
        cmocka_unit_test_setup_teardown(a_gap_is_told_though_an_earlier_question_is_under_way,
                                        begin, end),
        cmocka_unit_test_setup_teardown(a_farewell_that_another_question_overtakes_is_refused,
                                        begin, end),
        cmocka_unit_test_setup_teardown(who_goes_without_a_word_is_not_there_for_long, begin, end),
        cmocka_unit_test_setup_teardown(a_question_under_way_hears_of_the_unlinking, begin, end),
        cmocka_unit_test_setup_teardown(a_device_whose_clock_is_ahead_is_unlinked_too, begin, end),
        cmocka_unit_test_setup_teardown(an_unlinked_device_hears_of_it_and_gets_nothing, begin,
                                        end),
        cmocka_unit_test_setup_teardown(
            a_session_that_comes_while_the_unlinking_waits_for_the_disk_ends_too, begin, end),
        cmocka_unit_test_setup_teardown(confirming_what_was_never_told_is_refused_and_loses_nothing,
                                        begin, end),
        cmocka_unit_test_setup_teardown(a_position_lies_in_front_of_what_waits_for_the_disk, begin,
                                        end),
        cmocka_unit_test_setup_teardown(a_session_from_the_future_is_refused, begin, end),
    };
    /* Of a channel, which its members' devices follow. */
    const struct CMUnitTest of_a_channel[] = {
        cmocka_unit_test_setup_teardown(each_device_gets_all_of_it_in_order, begin_channel, end),
        cmocka_unit_test_setup_teardown(complete_is_said_after_everything_that_was_there,
                                        begin_channel, end),
        cmocka_unit_test_setup_teardown(messages_that_are_over_are_passed, begin_channel, end),
        cmocka_unit_test_setup_teardown(who_came_later_is_not_brought_what_was_before,
                                        begin_channel, end),
        cmocka_unit_test_setup_teardown(the_log_of_a_channel_goes_by_its_age_alone, begin_channel,
                                        end),
        cmocka_unit_test_setup_teardown(of_a_long_log_is_told_what_came_since_the_user_did,
                                        begin_channel, end),
        cmocka_unit_test_setup_teardown(who_has_left_a_channel_is_not_told_of_later_changes,
                                        begin_channel, end),
        cmocka_unit_test_setup_teardown(who_leaves_a_channel_is_told_what_came_before,
                                        begin_channel, end),
        cmocka_unit_test_setup_teardown(who_comes_back_to_a_channel_is_not_told_of_the_time_between,
                                        begin_channel, end),
        cmocka_unit_test_setup_teardown(an_unlinked_device_hears_of_it_and_gets_nothing,
                                        begin_channel, end),
        cmocka_unit_test_setup_teardown(a_device_that_was_unlinked_while_it_was_away_stays_so,
                                        begin, end),
    };
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    return failed + cmocka_run_group_tests(of_a_channel, NULL, NULL);
}
