/* What a node takes out of its outbox: devices that are to be woken, and what others left undone.
 */
#include "solo.h"

#include <stdio.h>

#include "node/core/state.h"
#include "node/store/row/activity.h"
#include "proto/act.h"
#include "proto/change.h"
#include "proto/happening.h"
#include "solo_hindrance.h"

#define DEVICES_WOKEN_MAX 1000u

static struct event last_handed;
/* "user/device/token " of each, "!" in front where it is urgent. */
static char woken[256];
static struct push_target last_woken;

static void push_hear(const struct push_target *push)
{
    if (push->token.size == 0) {
        last_handed = (struct event){.type = EVENT_PUSHED,
                                     .pushed = {push->conversation, push->message, true}};
        return;
    }
    const size_t at = strlen(woken);
    snprintf(woken + at, sizeof woken - at, "%s%.*s/%.*s/%.*s ", push->is_urgent ? "!" : "",
             (int)push->user.size, (const char *)push->user.data, (int)push->device.size,
             (const char *)push->device.data, (int)push->token.size,
             (const char *)push->token.data);
    last_woken = *push;
}

/* The push service has taken them all. */
static void service_answers(void)
{
    if (last_handed.type == EVENT_PUSHED) {
        const struct event pushed = last_handed;
        last_handed = (struct event){0};
        solo_step(&pushed);
    }
}

static void token_register(const char *user, struct slice device, const char *token)
{
    assert_asked(
        MESSAGE(DEVICE_SET,
                .device_set = {.user = TEXT(user), .device = device, .push_token = TEXT(token)}),
        COLUMBA_OK);
}

/* The row alone, without a claim, so that devices can share a token. */
static void device_set(const char *user, struct slice device, const char *token)
{
    static uint64_t stamp;
    uint8_t value[128];
    struct writer writer = writer_of(value, sizeof value);
    writer_sized(&writer, TEXT(user));
    writer_sized(&writer, device);
    writer_sized(&writer, TEXT(token));
    const struct cell cell = {
        .column = COLUMN_DEVICE_PUSH, .timestamp = ++stamp, .value = writer_done(&writer)};
    assert_peer_asked(
        write_of(PARTITION_USER, user_of(user),
                 packed_of(TABLE_DEVICE, id_bytes(id_of_name(ID_DEVICE, device)), cell)),
        COLUMBA_OK);
}

/* Of ann, ben and cy, who have a phone each. */
static struct id club_start(void)
{
    solo.config.wakes_devices = true;
    solo_start();
    solo.on_push = push_hear;
    last_handed = (struct event){0};
    woken[0] = '\0';
    device_set("ann", TEXT("phone"), "token");
    device_set("ben", TEXT("phone"), "token");
    device_set("cy", TEXT("phone"), "token");
    return conversation_make("club", "ann", "ben", "cy", NULL);
}

static void devices_are_woken_once_and_forgotten_when_the_service_has_them(void **state)
{
    (void)state;
    send_text(club_start(), "ann", "hello");
    solo_wait(2 * OUTBOX_BACKOFF_MAX_MS);
    assert_int_equal(solo.woken, 2);
    assert_int_equal(solo_counters().outbox_entries, 1);
    service_answers();
    assert_int_equal(solo_counters().outbox_entries, 0);
}

static void only_a_confirmation_spares_the_push(void **state)
{
    (void)state;
    static const struct {
        bool confirms, asks_again, pushes_each_device;
        unsigned woken;
    } cases[] = {{false, false, false, 2},
                 {false, true, false, 2},
                 {true, true, false, 0},
                 {true, true, true, 1}};
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        solo_reopen(0, 1);
        solo.config.pushes_each_device = cases[i].pushes_each_device;
        const struct id club = club_start();
        device_set("cy", TEXT("phone"), "");
        device_set("ben", TEXT("desk"), "token");
        struct message sync = {.type = MESSAGE_SYNC,
                               .sync = {.user = user_of("ben"),
                                        .device = id_of_name(ID_DEVICE, TEXT("desk")),
                                        .session = 1}};
        struct message_position position = ask(&sync)->sync_events.positions[0];
        sync.sync.has_cursor = true;
        sync.sync.positions = &position;
        sync.sync.position_count = 1;
        send_text(club, "ann", "hello");
        const struct message_sync_events *page = &ask(&sync)->sync_events;
        assert_int_equal(page->event_count, 1);
        position = cases[i].confirms ? page->positions[0] : position;
        solo_wait(OUTBOX_CONFIRM_MS / 2);
        assert_int_equal(solo.woken, 0);
        if (cases[i].asks_again) {
            solo_post(NODE_NONE, &sync);
            solo_play();
        }
        solo_wait(OUTBOX_CONFIRM_MS);
        assert_int_equal(solo.woken, cases[i].woken);
        assert_true(cases[i].woken == 0 || strstr(woken, "ben/phone") != NULL);
    }
}

/* Only ben is woken, after the wait for his silent session. */
static struct id club_with_a_listener(void)
{
    solo_reopen(0, 1);
    const struct id club = club_start();
    device_set("cy", TEXT("phone"), "");
    ask(MESSAGE(SYNC, .sync = {.user = user_of("ben"),
                               .device = id_of_name(ID_DEVICE, TEXT("phone")),
                               .session = 1}));
    return club;
}

static void ben_reads(struct id club, struct id up_to)
{
    assert_asked(MESSAGE(MARK_READ, .mark_read = {.user = user_of("ben"),
                                                  .name = TEXT("ben"),
                                                  .conversation = club,
                                                  .up_to = up_to}),
                 COLUMBA_OK);
}

static void what_is_read_or_deleted_during_the_wait_is_not_pushed(void **state)
{
    (void)state;
    const struct id club = club_with_a_listener();
    struct id sent[5];
    for (size_t i = 0; i < COUNT_OF(sent); i++) {
        sent[i] = send_text(club, "ann", "hello");
        solo_wait(10);
    }
    ben_reads(club, sent[0]);
    assert_asked(change_of(club, sent[1], "ann", CHANGE_DELETION, NOTHING), COLUMBA_OK);
    assert_asked(change_of(club, sent[2], "ann", CHANGE_DELETION, NOTHING), COLUMBA_OK);
    assert_asked(change_of(club, sent[3], "cy", CHANGE_HIDING, NOTHING), COLUMBA_OK);
    assert_asked(change_of(club, sent[4], "ben", CHANGE_HIDING, NOTHING), COLUMBA_OK);
    solo_wait(2 * OUTBOX_CONFIRM_MS);
    assert_int_equal(solo.woken, 1);
    assert_id_equal(last_woken.message, sent[3]);
    assert_int_equal(last_woken.badge, 1);
    service_answers();
    assert_int_equal(solo_counters().outbox_entries, 0);
}

static void a_burst_that_is_read_during_the_wait_is_not_pushed(void **state)
{
    (void)state;
    const struct id club = club_with_a_listener();
    send_text(club, "ann", "one");
    send_text(club, "ann", "two");
    solo_wait(100);
    ben_reads(club, send_text(club, "ann", "three"));
    solo_wait(2 * OUTBOX_CONFIRM_MS);
    assert_int_equal(solo.woken + solo_counters().outbox_entries, 0);
}

static void a_message_that_arrives_behind_the_read_position_is_pushed(void **state)
{
    (void)state;
    const struct id club = club_with_a_listener();
    const struct id late = id_at(solo.unix_ms - 1, "ann");
    ben_reads(club, send_text(club, "ann", "newer"));
    solo_wait(10);
    assert_asked(
        MESSAGE(SEND,
                .send = {.conversation = club, .message = late, .content = text_of("ann", "late")}),
        COLUMBA_OK);
    solo_wait(2 * OUTBOX_CONFIRM_MS);
    assert_int_equal(solo.woken, 1);
    assert_id_equal(last_woken.message, late);
}

static void a_read_position_from_a_fast_clock_silences_no_later_message(void **state)
{
    (void)state;
    const struct id club = club_with_a_listener();
    const struct id ahead = id_at(solo.unix_ms + 60 * SECOND_MS, "ann");
    const struct cell position = {.column = COLUMN_INBOX_MARKER, .value = id_bytes(ahead)};
    struct row_key key = {
        .partition = user_of("ben"), .table = TABLE_INBOX, .clustering_size = ID_BYTES};
    key.token = token_of_partition(PARTITION_USER, &key.partition);
    memcpy(key.clustering, club.bytes, ID_BYTES);
    const struct key_bytes bytes = row_key_encode(&key);
    batch_write(solo.core, EFFECT_MERGE, key_slice(&bytes), row_build(&solo.arena, &position, 1));
    solo_play();
    send_text(club, "ann", "hello");
    solo_wait(2 * OUTBOX_CONFIRM_MS);
    assert_int_equal(solo.woken, 1);
}

static void a_push_follows_a_short_outage_promptly_and_backs_off_in_a_long_one(void **state)
{
    (void)state;
    static const struct {
        uint32_t outage_ms, within_ms;
    } cases[] = {{10, 250}, {700, 250}, {5000, 2000}, {25000, 2000}, {300000, 60000}};
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        solo_reopen(2, 2);
        solo.peers = peers_alike;
        send_text(club_start(), "ann", "hello");
        solo_peer_is(1, false);
        const uint64_t reads = solo_counters().reads;
        solo_wait(cases[i].outage_ms);
        assert_int_equal(solo.woken, 0);
        assert_in_range(solo_counters().reads - reads, 1, 60);
        solo_peer_is(1, true);
        solo_wait(cases[i].within_ms);
        assert_int_equal(solo.woken, 2);
    }
}

static void assert_wakes(struct id conversation, const char *expected)
{
    woken[0] = '\0';
    send_text(conversation, "ann", "hello");
    solo_wait(10);
    assert_string_equal(woken, expected);
}

static void a_token_belongs_to_the_device_that_registered_it_last(void **state)
{
    (void)state;
    const struct id club = club_start();
    token_register("ben", TEXT("phone"), "t");
    token_register("cy", TEXT("phone"), "t");
    assert_wakes(club, "cy/phone/t ");
    token_register("ben", TEXT("phone"), "t");
    token_register("ben", TEXT("phone"), "t");
    assert_wakes(club, "ben/phone/t ");
    token_register("ben", TEXT("reinstalled"), "t");
    assert_wakes(club, "ben/reinstalled/t ");
    token_register("ben", TEXT("reinstalled"), "newer");
    token_register("ann", TEXT("phone"), "t");
    assert_wakes(club, "ben/reinstalled/newer ");
}

static void bens_token_reject(uint64_t registered)
{
    solo_step(&(struct event){.type = EVENT_UNREGISTERED,
                              .unregistered = {.user = user_of("ben"),
                                               .device = id_of_name(ID_DEVICE, TEXT("phone")),
                                               .registered = registered}});
    solo_wait(10);
}

static void a_rejected_token_is_cleared_unless_it_was_registered_again(void **state)
{
    (void)state;
    const struct id club = club_start();
    token_register("cy", TEXT("phone"), "");
    token_register("ben", TEXT("phone"), "t");
    assert_wakes(club, "ben/phone/t ");
    const uint64_t first = last_woken.registered;
    token_register("ben", TEXT("phone"), "t");
    bens_token_reject(first);
    assert_wakes(club, "ben/phone/t ");
    bens_token_reject(last_woken.registered - 1);
    assert_wakes(club, "ben/phone/t ");
    bens_token_reject(last_woken.registered);
    assert_wakes(club, "");
    token_register("ben", TEXT("phone"), "t");
    assert_wakes(club, "ben/phone/t ");
}

static void the_badge_counts_unread_messages_but_only_mentions_where_muted(void **state)
{
    (void)state;
    const struct id club = club_start(), two = conversation_make("two", "ann", "ben", NULL);
    send_text(club, "ann", "hello");
    send_text(club, "ann", "again");
    send_content(club,
                 (struct content){.sender = TEXT("ann"), .mentions = id_bytes(user_of("ben"))});
    solo_wait(10);
    assert_wakes(two, "!ben/phone/token ");
    assert_int_equal(last_woken.badge, 4);
    assert_asked(MESSAGE(INBOX_SET, .inbox_set = {.user = user_of("ben"),
                                                  .conversation = club,
                                                  .choices = INBOX_CHOICE_MUTED,
                                                  .muted_until_ms = UINT64_MAX}),
                 COLUMBA_OK);
    assert_wakes(two, "!ben/phone/token ");
    assert_int_equal(last_woken.badge, 3);
}

static void a_replica_that_is_down_is_not_waited_for(void **state)
{
    (void)state;
    solo_reopen(3, 3);
    solo.peers = peers_alike;
    const struct id club = club_start();
    solo_peer_is(2, false);
    send_text(club, "ann", "hello");
    solo_wait(10);
    assert_int_equal(solo.woken, 2);
}

static void so_many_devices_of_a_user_are_woken_and_only_those_with_a_token(void **state)
{
    (void)state;
    const struct id club = club_start();
    device_set("cy", TEXT("phone"), "");
    for (unsigned i = 0; i < DEVICES_WOKEN_MAX + 100; i++) {
        char name[16];
        snprintf(name, sizeof name, "%u", i);
        device_set("ben", TEXT(name), i < DEVICES_WOKEN_MAX ? "token" : "");
    }
    send_text(club, "ann", "hello");
    solo_wait(10);
    assert_int_equal(solo.woken, DEVICES_WOKEN_MAX);
    assert_int_equal(solo_counters().pushes, DEVICES_WOKEN_MAX);
}

static struct content mention_of(const char *user)
{
    return (struct content){.sender = TEXT("ann"), .mentions = id_bytes(user_of(user))};
}

static void each_mention_wakes_who_has_muted_the_conversation(void **state)
{
    (void)state;
    const struct id club = club_start();
    device_set("cy", TEXT("phone"), "");
    assert_asked(MESSAGE(INBOX_SET, .inbox_set = {.user = user_of("ben"),
                                                  .conversation = club,
                                                  .choices = INBOX_CHOICE_MUTED,
                                                  .muted_until_ms = UINT64_MAX}),
                 COLUMBA_OK);
    send_content(club, mention_of("ben"));
    send_text(club, "ann", "hello");
    send_content(club, mention_of("ben"));
    solo_wait(10);
    assert_int_equal(solo.woken, 2);
}

static void in_a_channel_what_mentions_nobody_any_more_costs_no_look_at_the_members(void **state)
{
    (void)state;
    solo.config.fanout_members_max = 3;
    const struct id club = club_start();
    send_text(club, "ann", "it is a group yet");
    members_change(club, ACT_ADD, "dan");
    const struct id deleted = send_content(club, mention_of("ben"));
    assert_asked(change_of(club, deleted, "ann", CHANGE_DELETION, NOTHING), COLUMBA_OK);
    const uint64_t before = solo_counters().reads;
    solo_wait(10);
    assert_int_equal(solo.woken, 0);
    assert_in_range(solo_counters().reads - before, 2, 4); /* the conversation, and the message */
    send_content(club, mention_of("ben"));
    solo_wait(10);
    assert_int_equal(solo.woken, 1);
}

static uint64_t most_in_flight;

static void flight_measure(const struct read_query *query)
{
    (void)query;
    const uint64_t now = core_in_flight(solo.core);
    most_in_flight = now > most_in_flight ? now : most_in_flight;
}

static void with_few_operations_members_are_seen_to_one_by_one(void **state)
{
    (void)state;
    solo.config.operations_max = 64;
    send_text(club_start(), "ann", "hello");
    most_in_flight = 0;
    solo.before_read = flight_measure;
    solo_wait(10);
    assert_int_equal(solo.woken, 2);
    assert_in_range(most_in_flight, 1, 3); /* the push, a member, and its read */
}

static void members_for_whom_there_is_no_room_are_woken_later_and_fewer_are_tried(void **state)
{
    (void)state;
    send_text(club_start(), "ann", "hello");
    solo_operations_fill();
    solo_wait(SECOND_MS);
    assert_int_equal(solo.woken, 0);
    assert_true(solo.core->takeovers.withheld > 0);
    solo_operations_free();
    solo_wait(OUTBOX_BACKOFF_MAX_MS);
    assert_int_equal(solo.woken, 2);
}

static void whatever_allocation_fails_everybody_is_woken_in_the_end(void **state)
{
    (void)state;
    bool was_crowded = false;
    for (unsigned at = 1;; at++) {
        solo_reopen(0, 1);
        const struct id club = club_start();
        device_set("cy", TEXT("phone"), "");
        device_set("ben", TEXT("watch"), "token");
        send_text(club, "ann", "hello");
        solo.failing_allocation = at;
        solo_wait(10);
        if (solo.failing_allocation > 0) {
            break;
        }
        was_crowded = was_crowded || solo.core->takeovers.withheld > 0;
        for (unsigned i = 0; i < 30 && solo_counters().outbox_entries > 0; i++) {
            solo_wait(SECOND_MS);
            service_answers();
        }
        assert_true(strstr(woken, "ben/phone") != NULL && strstr(woken, "ben/watch") != NULL);
        assert_int_equal(solo_counters().outbox_entries, 0);
        assert_int_equal(solo.core->takeovers.under_way, 0);
    }
    assert_true(was_crowded);
}

/* ---- take-overs ---- */

/* A message whose coordinator says no more. */
static void message_is_left_here(struct id conversation)
{
    const struct id message = id_at(solo.unix_ms, "ann");
    struct message *write = message_write_of(conversation, message, "hello");
    write->write.has_outbox = true;
    write->write.outbox_kind = HAPPENED_MESSAGE;
    write->write.outbox_message = message;
    write->write.outbox_sender = user_of("ann");
    assert_peer_asked(write, COLUMBA_OK);
}

static const struct message *peers_are_full(const struct said *asked)
{
    static const struct message full = {.type = MESSAGE_STATUS, .status.error = ERR_OVERLOADED};
    (void)asked;
    return &full;
}

static void after_a_refusal_half_as_many_are_tried_and_one_more_when_all_went_through(void **state)
{
    (void)state;
    solo_reopen(2, 2);
    solo.config.operations_max = 56; /* eight at once */
    solo.peers = peers_alike;
    solo_start();
    const struct id club = conversation_make("club", "ann", NULL);
    const struct takeovers *takeovers = &solo.core->takeovers;
    /* One is taken over for each: refused or not, and how many are withheld then. */
    static const char outcomes[] = "x.x.....";
    static const uint32_t withheld[] = {4, 4, 6, 6, 5, 5, 5, 4};
    for (size_t i = 0; i < COUNT_OF(withheld); i++) {
        if (solo_counters().outbox_entries == 0) {
            message_is_left_here(club);
        }
        solo.peers = outcomes[i] == 'x' ? peers_are_full : peers_alike;
        for (const uint64_t before = solo_counters().takeovers;
             solo_counters().takeovers == before;) {
            solo_wait(SECOND_MS);
        }
        assert_int_equal(takeovers->withheld, withheld[i]);
    }
}

static void a_take_over_that_finds_no_memory_holds_the_others_up_for_a_moment(void **state)
{
    (void)state;
    const struct id club = conversation_make("club", "ann", NULL);
    message_is_left_here(club);
    message_is_left_here(club);
    solo_wait(solo.config.takeover_delay_ms - 1);
    solo.failing_allocation = 1;
    solo_wait(OUTBOX_PAUSE_MS);
    assert_int_equal(solo_counters().takeovers, 0);
    solo_wait(1);
    assert_int_equal(solo_counters().takeovers, 1);
}

static void entries_are_hurried_when_a_node_is_lost_and_only_then(void **state)
{
    (void)state;
    const struct id club = conversation_make("club", "ann", NULL);
    levels_set(0, CONSISTENCY_ONE, CONSISTENCY_TWO); /* a take-over only reads */
    static const bool is_up[] = {true, false, false, true};
    for (size_t i = 0; i < COUNT_OF(is_up); i++) {
        message_is_left_here(club);
        solo_peer_is(PEER, is_up[i]);
        solo_wait(2 * solo.config.takeover_lost_ms);
        assert_int_equal(solo_counters().outbox_entries, i == 1 ? 0 : 1);
        solo_wait(solo.config.takeover_delay_ms);
    }
}

static void disk_fills(void)
{
    solo_step(&(struct event){.type = EVENT_DISK, .disk.is_full = true});
}

static void a_change_that_is_taken_over_goes_to_the_group_that_it_was_made_in(void **state)
{
    (void)state;
    solo.config.fanout_members_max = 2;
    solo_start();
    const struct id club = conversation_make("club", "ann", "ben", NULL);
    const struct id hello = send_text(club, "ann", "hello");
    solo.while_committing = disk_fills; /* so that nobody is told */
    assert_asked(change_of(club, hello, "ann", CHANGE_EDIT, text_of("ann", "hi")), COLUMBA_OK);
    solo_step(&(struct event){.type = EVENT_DISK});
    members_change(club, ACT_ADD, "cy"); /* it is a channel now */
    const uint64_t events = solo_counters().log_events;
    solo_wait(2 * solo.config.takeover_delay_ms);
    assert_int_equal(solo_counters().log_events - events, 2);
}

static void a_change_without_a_record_is_done_with_only_if_that_went_for_its_age(void **state)
{
    (void)state;
    for (unsigned is_old = 0; is_old <= 1; is_old++) {
        solo_reopen(3, 3);
        solo.config.forget_after_ms = SECOND_MS;
        solo.peers = peers_alike;
        solo_start();
        const struct id club = conversation_make("club", "ann", NULL);
        const uint64_t made_ms = solo.unix_ms - solo.config.records_kept_ms + (is_old ? 0 : DAY_MS);
        struct message *write = message_write_of(club, id_at(made_ms, "ann"), "hello");
        write->write.has_outbox = true;
        write->write.outbox_kind = HAPPENED_CHANGE;
        write->write.outbox_message = id_at(made_ms, "ann");
        assert_peer_asked(write, COLUMBA_OK);
        solo.failing_read = 1; /* its own */
        for (uint64_t tries = 1; tries <= 2; tries++) {
            while (solo_counters().takeovers < tries) {
                solo_wait(SECOND_MS);
            }
            assert_int_equal(solo_counters().outbox_entries, !is_old || tries == 1);
        }
    }
}

/* ---- who wants to be woken ---- */

static void a_push_says_whom_to_wake_for_what_and_is_urgent_between_two(void **state)
{
    (void)state;
    const struct id club = club_start();
    device_set("cy", TEXT("phone"), "");
    const struct id hello = send_text(club, "ann", "hello");
    solo_wait(10);
    assert_id_equal(last_woken.conversation, club);
    assert_id_equal(last_woken.message, hello);
    send_text(conversation_make("two", "ann", "ben", NULL), "ben", "hello");
    solo_wait(10);
    assert_string_equal(woken, "ben/phone/token !ann/phone/token ");
}

static void ben_rules(const char *other, enum contact_rule rule)
{
    assert_asked(MESSAGE(CONTACT_SET, .contact_set = {TEXT("ben"), TEXT(other), .rule = rule}),
                 COLUMBA_OK);
}

static void whatever_read_fails_just_those_are_woken_who_want_it(void **state)
{
    (void)state;
    static const struct {
        const char *other; /* for whom ben has the rule; "": strangers */
        enum contact_rule rule;
        uint64_t muted_ms;
        bool is_channel, is_woken;
    } cases[] = {{"ann", CONTACT_BLOCKED, 0, false, false},
                 {"cy", CONTACT_BLOCKED, 0, false, true},
                 {"", CONTACT_BLOCKED, 0, false, true},
                 {"ann", CONTACT_ALLOWED, 1, false, true},
                 {"ann", CONTACT_ALLOWED, DAY_MS, false, false},
                 {"ann", CONTACT_ALLOWED, DAY_MS, true, true}};
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        unsigned at = 1;
        do {
            solo_reopen(0, 1);
            solo.config.fanout_members_max = 3;
            const struct id club = club_start();
            device_set("cy", TEXT("phone"), "");
            if (cases[i].is_channel) {
                members_change(club, ACT_ADD, "dan");
            }
            ben_rules(cases[i].other, cases[i].rule);
            assert_asked(MESSAGE(INBOX_SET,
                                 .inbox_set = {.user = user_of("ben"),
                                               .conversation = club,
                                               .choices = INBOX_CHOICE_MUTED,
                                               .muted_until_ms = solo.unix_ms + cases[i].muted_ms}),
                         COLUMBA_OK);
            send_content(club, mention_of(cases[i].is_channel ? "ben" : "cy"));
            solo.failing_read = at++;
            solo_wait(OUTBOX_BACKOFF_MAX_MS);
            assert_string_equal(woken, cases[i].is_woken ? "ben/phone/token " : "");
        } while (solo.failing_read == 0);
    }
}

static void service_works_it_off(void)
{
    for (unsigned i = 0; i < 100 && solo_counters().outbox_entries > 0; i++) {
        service_answers();
        solo_wait(SECOND_MS);
    }
    assert_int_equal(solo_counters().outbox_entries + solo.core->takeovers.under_way, 0);
}

static const struct message *only_cy_can_be_read(const struct said *asked)
{
    const struct id cy = user_of("cy");
    const struct message_read *read = &asked->message.read;
    const bool is_refused = asked->message.type == MESSAGE_READ && read->table == TABLE_DEVICE &&
                            !id_equal(&read->partition, &cy);
    return is_refused ? peers_are_full(asked) : peers_alike(asked);
}

/* A message to ben, cy and dan. */
static void two_will_be_left_over(void)
{
    solo_reopen(2, 2);
    solo.peers = peers_alike;
    const struct id club = club_start();
    members_change(club, ACT_ADD, "dan");
    device_set("dan", TEXT("phone"), "token");
    send_text(club, "ann", "hello");
    solo.peers = only_cy_can_be_read;
}

static void those_who_were_left_over_are_woken_alone_unless_the_service_had_no_room(void **state)
{
    (void)state;
    for (unsigned at = 0; at <= 3; at++) {
        two_will_be_left_over();
        solo_wait(10);
        assert_string_equal(woken, "cy/phone/token ");
        assert_true(solo.core->takeovers.withheld > 0);
        last_handed.pushed.is_done = at > 0;
        solo.peers = peers_alike;
        solo.failing_allocation = at;
        service_works_it_off();
        assert_int_equal(solo.woken, at > 0 ? 3 : 4);
    }
}

static unsigned failing_after_badge;

static const struct message *memory_ends_with_the_last_answer(const struct said *asked)
{
    const struct message *answer = only_cy_can_be_read(asked);
    if (asked->message.type == MESSAGE_READ && asked->message.read.list == ACTIVITY_UNREAD) {
        solo.failing_allocation = failing_after_badge;
        solo.peers = peers_alike;
    }
    return answer;
}

static void without_memory_for_who_is_left_over_all_are_woken_again(void **state)
{
    (void)state;
    bool was_repeated = false;
    for (failing_after_badge = 1; failing_after_badge <= 30; failing_after_badge++) {
        two_will_be_left_over();
        solo.peers = memory_ends_with_the_last_answer;
        service_works_it_off();
        assert_true(strstr(woken, "ben/") && strstr(woken, "cy/") && strstr(woken, "dan/"));
        was_repeated = was_repeated || solo.woken == 4;
    }
    assert_true(was_repeated);
}

static const struct message *listening_said;

static const struct message *the_last_says_otherwise(const struct said *asked)
{
    return asked->message.type == MESSAGE_LISTENING && asked->to == 2 ? listening_said
                                                                      : peers_alike(asked);
}

static void any_replica_may_say_that_a_device_confirmed_and_nothing_else_spares_the_push(
    void **state)
{
    (void)state;
    const struct message *const answers[] = {
        MESSAGE(LISTENING, .listening = {user_of("ben"), .confirmed = id_bytes(id_of_number(1))}),
        MESSAGE(WRITTEN, .listening = {user_of("ben"), .confirmed = id_bytes(id_of_number(1))}),
        NULL};
    for (size_t i = 0; i < COUNT_OF(answers); i++) {
        solo_reopen(3, 3);
        solo.peers = the_last_says_otherwise;
        listening_said = answers[i];
        send_text(club_start(), "ann", "hello");
        solo_wait(answers[i] == NULL ? solo.config.read_timeout_ms + 10 : 10);
        assert_int_equal(solo.woken, i == 0 ? 1 : 2);
    }
}

static void a_device_without_a_token_hides_no_other_and_a_push_without_a_conversation_is_done(
    void **state)
{
    (void)state;
    const struct id club = club_start(), none = conversation_of("none");
    const struct cell cells[] = {
        {.column = COLUMN_DEVICE_PROFILE, .timestamp = 1, .value = TEXT("\1a\1b\1c")},
        {.column = COLUMN_DEVICE_PUSH, .timestamp = 1, .value = TEXT("\1a\1b\2c")}};
    for (unsigned i = 0; i < COUNT_OF(cells); i++) {
        assert_peer_asked(write_of(PARTITION_USER, user_of("ben"),
                                   packed_of(TABLE_DEVICE, id_bytes(id_of_number(i)), cells[i])),
                          COLUMBA_OK);
    }
    assert_true(outbox_push_add(solo.core, &none, &none, &none));
    send_text(club, "ann", "hello");
    levels_set(0, CONSISTENCY_ONE, CONSISTENCY_TWO); /* a push only reads */
    service_works_it_off();
    assert_int_equal(solo.woken, 2);
}

static void whatever_allocation_fails_who_is_mentioned_in_a_channel_is_woken(void **state)
{
    (void)state;
    for (unsigned at = 1; at <= 40; at++) {
        solo_reopen(0, 1);
        solo.config.fanout_members_max = 2;
        send_content(club_start(), mention_of("ben"));
        levels_set(0, CONSISTENCY_ONE, CONSISTENCY_TWO);
        solo.failing_allocation = at;
        service_works_it_off();
        assert_string_equal(woken, "ben/phone/token ");
    }
}

/* ---- take-overs in trouble ---- */

static void whatever_fails_a_message_that_is_taken_over_reaches_whom_it_mentions(void **state)
{
    (void)state;
    for (struct hindrance it = {.kind = AN_ALLOCATION}; hindrance_next(&it);) {
        solo_reopen(0, 1);
        solo_start();
        const struct id club = conversation_make("club", "ann", "ben", NULL);
        solo.while_committing = disk_fills; /* so that nobody is told */
        const struct id hello = send_content(club, mention_of("ben"));
        solo_step(&(struct event){.type = EVENT_DISK});
        hindrance_lasts(&it, solo.config.takeover_delay_ms + 10);
        service_works_it_off();
        solo_step(&(struct event){.type = EVENT_FOLD});
        solo_play();
        assert_bytes_equal(stored_cell(PARTITION_USER, user_of("ben"), TABLE_INBOX, id_bytes(club),
                                       COLUMN_INBOX_MENTIONED)
                               .value,
                           id_bytes(hello));
    }
}

static void a_record_that_is_none_is_told_to_nobody_and_its_entry_stays(void **state)
{
    (void)state;
    const struct id club = conversation_make("club", "ann", NULL);
    const uint64_t events = solo_counters().log_events;
    for (unsigned i = 0; i < 4; i++) {
        const struct id change = id_at(solo.unix_ms, "ann");
        const struct cell cell = {.column = i < 2 ? COLUMN_CHANGE_RECORD : COLUMN_CHANGE_ACT,
                                  .timestamp = 1,
                                  .value = TEXT("?")};
        struct message *write =
            write_of(PARTITION_CONVERSATION, club, packed_of(TABLE_CHANGE, id_bytes(change), cell));
        write->write.has_outbox = true;
        write->write.outbox_kind = i % 2 == 0 ? HAPPENED_CHANGE : HAPPENED_ACT;
        write->write.outbox_message = change;
        assert_peer_asked(write, COLUMBA_OK);
    }
    solo_wait(2 * solo.config.takeover_delay_ms);
    assert_true(solo_counters().takeovers == 4 && solo_counters().outbox_entries == 4);
    assert_int_equal(solo_counters().log_events, events);
    assert_int_equal(solo.core->takeovers.under_way + solo.core->takeovers.withheld, 0);
}

static void so_many_are_taken_over_at_once_and_refused_together_they_count_once(void **state)
{
    (void)state;
    solo_reopen(2, 2);
    solo.peers = peers_alike;
    solo_start();
    const struct id club = conversation_make("club", "ann", NULL);
    for (unsigned i = 0; i <= OUTBOX_TAKEOVERS_MAX; i++) {
        message_is_left_here(club);
    }
    solo.peers = peers_are_full;
    solo.now_ms += 2 * solo.config.takeover_delay_ms;
    solo_step(&(struct event){.type = EVENT_TICK});
    assert_int_equal(solo_counters().takeovers, OUTBOX_TAKEOVERS_MAX);
    assert_int_equal(takeover_next_due_ms(solo.core), UINT64_MAX);
    solo_play();
    assert_int_equal(solo.core->takeovers.withheld, OUTBOX_TAKEOVERS_MAX / 2);
}

static void all_entries_are_hurried_when_a_connection_breaks_and_keep_their_lifetimes(void **state)
{
    (void)state;
    const struct id club = conversation_make("club", "ann", "ben", NULL);
    assert_asked(
        MESSAGE(CONVERSATION_SET, .conversation_set = {.conversation = club, .retention_s = 3}),
        COLUMBA_OK);
    for (unsigned i = 0; i < 2; i++) {
        solo.while_committing = disk_fills; /* so that nobody is told */
        send_text(club, "ann", "hello");
        solo_step(&(struct event){.type = EVENT_DISK});
    }
    solo_step(&(struct event){.type = EVENT_PEER, .peer = {.node = PEER, .alive = true}});
    for (unsigned i = 0; i < 2; i++) {
        solo_wait(2 * SECOND_MS);
        assert_int_equal(
            ask(MESSAGE(INBOX_READ, .inbox_read.user = user_of("ben")))->inbox.rows[0].unread,
            i == 0 ? 2 : 0);
    }
}

static const struct message *logs_are_full(const struct said *asked)
{
    return asked->message.type == MESSAGE_FANOUT ? peers_are_full(asked) : peers_alike(asked);
}

static void fewer_are_tried_too_where_there_is_no_room_to_fan_out_or_to_read_whom_to_wake(
    void **state)
{
    (void)state;
    for (unsigned is_push = 0; is_push <= 1; is_push++) {
        solo_reopen(2, 2);
        solo.peers = peers_alike;
        const struct id club = club_start();
        solo_start();
        solo.peers = is_push ? peers_are_full : logs_are_full;
        is_push ? (void)outbox_push_add(solo.core, &club, &club, &club)
                : message_is_left_here(club);
        solo_wait(2 * solo.config.takeover_delay_ms + 10);
        assert_true(solo.core->takeovers.withheld > 0);
    }
}

static void a_request_that_was_accepted_wakes_and_so_does_what_is_muted_no_more_by_any_clock(
    void **state)
{
    (void)state;
    const struct id club = club_start();
    const struct cell cells[] = {
        {.column = COLUMN_INBOX_REQUEST, .timestamp = 1, .value = slice_of("", 1)},
        {.column = COLUMN_INBOX_MUTED_UNTIL,
         .timestamp = 1,
         .value = u64_bytes(solo.unix_ms + 100)}};
    for (size_t i = 0; i < COUNT_OF(cells); i++) {
        assert_peer_asked(write_of(PARTITION_USER, user_of("ben"),
                                   packed_of(TABLE_INBOX, id_bytes(club), cells[i])),
                          COLUMBA_OK);
    }
    solo.clock = hlc_of_unix_ms(solo.unix_ms + 100);
    send_text(club, "ann", "hello");
    solo_wait(10);
    assert_int_equal(solo.woken, 2);
}

static void members_are_seen_to_a_few_at_a_time_and_wait_for_each_others_room(void **state)
{
    (void)state;
    solo.config.operations_max *= 2;
    const struct id club = club_start();
    for (unsigned i = 1; i <= 10; i++) {
        members_change(club, ACT_ADD, (const char *)letters(i).data);
    }
    send_text(club, "ann", "hello");
    most_in_flight = 0;
    solo.before_read = flight_measure;
    solo_wait(10);
    assert_int_equal(most_in_flight, 1 + 2 * 8);

    solo_reopen(0, 1);
    send_text(club_start(), "ann", "hello");
    struct op *const spare[] = {op_begin(solo.core), op_begin(solo.core)}; /* the push, a member */
    solo_operations_fill();
    op_end(solo.core, spare[0]);
    op_end(solo.core, spare[1]);
    solo_wait(10);
    solo_operations_free();
    assert_int_equal(solo.woken, 2);
}

static void where_contacts_are_ignored_who_has_blocked_the_sender_is_woken_with_a_read_less(
    void **state)
{
    (void)state;
    uint64_t reads[2];
    const struct id club = club_start();
    device_set("cy", TEXT("phone"), "");
    for (unsigned ignores = 0; ignores <= 1; ignores++) {
        ben_rules("ann", ignores ? CONTACT_BLOCKED : CONTACT_ALLOWED);
        solo.core->config.ignores_contacts = ignores;
        send_text(club, "ann", "hello");
        solo.reads = solo.woken = 0;
        solo_wait(10);
        reads[ignores] = solo.reads;
        assert_int_equal(solo.woken, 1);
    }
    assert_int_equal(reads[1] + 1, reads[0]);
    send_text(club, "ann", "hello");
    solo.failing_read = (unsigned)reads[1] - 3; /* nor can an inbox row be a request */
    solo_wait(10);
    assert_int_equal(solo.woken, 2);
}

static void a_message_that_is_over_when_it_is_taken_over_is_unread_for_nobody(void **state)
{
    (void)state;
    const struct id club = conversation_make("club", "ann", "ben", NULL);
    solo.core->config.forget_after_ms = SECOND_MS;
    solo.while_committing = disk_fills; /* so that nobody is told */
    send_content(club, (struct content){.sender = TEXT("ann"), .lifetime_s = 1});
    solo_step(&(struct event){.type = EVENT_DISK});
    service_works_it_off();
    assert_int_equal(
        ask(MESSAGE(INBOX_READ, .inbox_read.user = user_of("ben")))->inbox.rows[0].unread, 0);
}

static void pushes_and_take_overs_read_at_the_level_of_their_keyspace(void **state)
{
    (void)state;
    solo_reopen(3, 3);
    solo.peers = peers_alike;
    const struct id club = club_start();
    send_text(club, "ann", "hello");
    message_is_left_here(club);
    const uint64_t events = solo_counters().log_events;
    levels_set(0, CONSISTENCY_ONE, CONSISTENCY_ONE);
    const unsigned reads = solo_sent_count(MESSAGE_READ);
    solo_wait(10);
    assert_true(solo.woken == 2 && solo_sent_count(MESSAGE_READ) == reads);
    solo_wait(3 * solo.config.takeover_delay_ms);
    assert_true(solo_counters().log_events > events);
    assert_true(solo_sent_count(MESSAGE_READ) == reads);
}

static void without_memory_to_see_to_those_who_were_left_over_nobody_is_woken_twice(void **state)
{
    (void)state;
    for (unsigned at = 1; at <= 4; at++) {
        two_will_be_left_over();
        solo_wait(SECOND_MS);
        service_answers();
        solo_play();
        solo.peers = peers_alike;
        solo.failing_allocation = at;
        service_works_it_off();
        assert_int_equal(solo.woken, 3);
    }
}

int test_solo_pushes(void)
{
    const struct CMUnitTest tests[] = {
        TEST(devices_are_woken_once_and_forgotten_when_the_service_has_them),
        TEST(only_a_confirmation_spares_the_push),
        TEST(what_is_read_or_deleted_during_the_wait_is_not_pushed),
        TEST(a_burst_that_is_read_during_the_wait_is_not_pushed),
        TEST(a_message_that_arrives_behind_the_read_position_is_pushed),
        TEST(a_read_position_from_a_fast_clock_silences_no_later_message),
        TEST(a_push_follows_a_short_outage_promptly_and_backs_off_in_a_long_one),
        TEST(a_token_belongs_to_the_device_that_registered_it_last),
        TEST(a_rejected_token_is_cleared_unless_it_was_registered_again),
        TEST(the_badge_counts_unread_messages_but_only_mentions_where_muted),
        TEST(a_replica_that_is_down_is_not_waited_for),
        TEST(so_many_devices_of_a_user_are_woken_and_only_those_with_a_token),
        TEST(each_mention_wakes_who_has_muted_the_conversation),
        TEST(in_a_channel_what_mentions_nobody_any_more_costs_no_look_at_the_members),
        TEST(with_few_operations_members_are_seen_to_one_by_one),
        TEST(members_for_whom_there_is_no_room_are_woken_later_and_fewer_are_tried),
        TEST(whatever_allocation_fails_everybody_is_woken_in_the_end),
        TEST(after_a_refusal_half_as_many_are_tried_and_one_more_when_all_went_through),
        TEST(a_take_over_that_finds_no_memory_holds_the_others_up_for_a_moment),
        TEST(entries_are_hurried_when_a_node_is_lost_and_only_then),
        TEST(a_change_that_is_taken_over_goes_to_the_group_that_it_was_made_in),
        TEST(a_change_without_a_record_is_done_with_only_if_that_went_for_its_age),
        TEST(a_push_says_whom_to_wake_for_what_and_is_urgent_between_two),
        TEST(whatever_read_fails_just_those_are_woken_who_want_it),
        TEST(those_who_were_left_over_are_woken_alone_unless_the_service_had_no_room),
        TEST(without_memory_for_who_is_left_over_all_are_woken_again),
        TEST(any_replica_may_say_that_a_device_confirmed_and_nothing_else_spares_the_push),
        TEST(a_device_without_a_token_hides_no_other_and_a_push_without_a_conversation_is_done),
        TEST(whatever_allocation_fails_who_is_mentioned_in_a_channel_is_woken),
        TEST(whatever_fails_a_message_that_is_taken_over_reaches_whom_it_mentions),
        TEST(a_record_that_is_none_is_told_to_nobody_and_its_entry_stays),
        TEST(so_many_are_taken_over_at_once_and_refused_together_they_count_once),
        TEST(all_entries_are_hurried_when_a_connection_breaks_and_keep_their_lifetimes),
        TEST(fewer_are_tried_too_where_there_is_no_room_to_fan_out_or_to_read_whom_to_wake),
        TEST(a_request_that_was_accepted_wakes_and_so_does_what_is_muted_no_more_by_any_clock),
        TEST(members_are_seen_to_a_few_at_a_time_and_wait_for_each_others_room),
        TEST(where_contacts_are_ignored_who_has_blocked_the_sender_is_woken_with_a_read_less),
        TEST(a_message_that_is_over_when_it_is_taken_over_is_unread_for_nobody),
        TEST(pushes_and_take_overs_read_at_the_level_of_their_keyspace),
        TEST(without_memory_to_see_to_those_who_were_left_over_nobody_is_woken_twice),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
