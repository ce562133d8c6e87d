/* Late copies of calls, late fan-outs, and messages that must follow their cause. */
#include "solo.h"

#include "node/core/coordinator/call_order.h"
#include "node/core/state.h"
#include "proto/act.h"
#include "proto/change.h"
#include "proto/happening.h"
#include "proto/request.h"
#include "proto/wide.h"

static const struct message_member cy = {.name = {(const uint8_t *)"cy", 2}};
static struct id club;
static struct id hello;

static void club_start(void)
{
    club = conversation_make("club", "ann", "ben", "cy", NULL);
    hello = send_text(club, "ann", "hello");
    solo_wait(SECOND_MS);
}

/* A second later than the call before. */
static struct message *call_of(const struct message *request)
{
    struct message *call = message_kept(request);
    solo_wait(SECOND_MS);
    request_called_set(call, hlc_of_unix_ms(solo.unix_ms));
    return call;
}

static struct message *member_call_of(uint32_t kind)
{
    return call_of(MESSAGE(
        MEMBERS_CHANGE,
        .members_change = {.conversation = club, .kind = kind, .members = &cy, .member_count = 1}));
}

/* One of two opposite calls. */
static struct message *switch_of(enum message_type type, bool is_on)
{
    const struct slice text = TEXT(is_on ? "on" : "off");
    switch (type) {
    case MESSAGE_CHANGE:
        return call_of(change_of(club, hello, "ann", is_on ? CHANGE_PIN : CHANGE_UNPIN, NOTHING));
    case MESSAGE_CONVERSATION_CREATE:
        return !is_on ? member_call_of(ACT_REMOVE)
                      : call_of(MESSAGE(CONVERSATION_CREATE,
                                        .conversation_create = {.name = TEXT("club"),
                                                                .members = &cy,
                                                                .member_count = 1,
                                                                .if_exists = IF_EXISTS_JOIN}));
    case MESSAGE_MEMBERS_CHANGE:
        return member_call_of(is_on ? ACT_ADD : ACT_REMOVE);
    case MESSAGE_CONVERSATION_SET:
        return call_of(
            MESSAGE(CONVERSATION_SET,
                    .conversation_set = {.conversation = club, .title = text, .sets_title = true}));
    case MESSAGE_INBOX_SET:
        return call_of(MESSAGE(INBOX_SET, .inbox_set = {user_of("ann"), club, INBOX_CHOICE_ARCHIVED,
                                                        .is_archived = is_on}));
    case MESSAGE_DEVICE_SET:
        return call_of(
            MESSAGE(DEVICE_SET, .device_set = {TEXT("ann"), TEXT("phone"), .push_token = text}));
    case MESSAGE_CONTACT_SET:
        return call_of(MESSAGE(CONTACT_SET,
                               .contact_set = {TEXT("ann"), TEXT("eve"),
                                               .rule = is_on ? CONTACT_ALLOWED : CONTACT_BLOCKED}));
    case MESSAGE_PROFILE_SET:
        return call_of(
            MESSAGE(PROFILE_SET, .profile_set = {TEXT("ann"), text, .sets_display_name = true}));
    case MESSAGE_USER_SUSPEND:
        return call_of(
            MESSAGE(USER_SUSPEND, .user_suspend = {TEXT("eve"), .is_suspended = !is_on}));
    case MESSAGE_WIDE_CHANGE:
        return call_of(
            MESSAGE(WIDE_CHANGE, .wide_change = {id_of_name(ID_WIDE, TEXT("rows")), TEXT("key"),
                                                 .columns = column_of("name", text, 0)}));
    default:
        fail_msg("%s is ORDERED, and needs a pair of calls here", message_type_name(type));
        return NULL;
    }
}

static void no_ordered_call_undoes_a_later_one_and_each_can_be_made_again(void **state)
{
    (void)state;
    club_start();
    for (uint32_t type = 0; type <= UINT8_MAX; type++) {
        const struct request_kind *kind = request_kind_of(type);
        if (kind == NULL || kind->repeat != REQUEST_REPEAT_ORDERED || type == MESSAGE_REPORT) {
            continue; /* a report has no opposite, and a test of its own */
        }
        struct message *lost = switch_of(type, true);
        assert_asked(switch_of(type, false), COLUMBA_OK);
        const uint64_t overtaken = solo_counters().calls_overtaken;
        const struct message *answer = ask(lost);
        assert_int_equal(error_of(answer), ERR_TOO_LATE);
        assert_int_equal(solo_counters().calls_overtaken, overtaken + 1);
        request_called_set(lost, hlc_of_unix_ms(answer->status.moved_to_ms));
        assert_asked(lost, COLUMBA_OK);
    }
}

static void a_call_that_changes_nothing_stops_an_earlier_one(void **state)
{
    (void)state;
    club_start();
    for (uint32_t type = 0; type <= UINT8_MAX; type++) {
        const struct request_kind *kind = request_kind_of(type);
        if (kind == NULL || kind->repeat != REQUEST_REPEAT_ORDERED || type == MESSAGE_REPORT) {
            continue;
        }
        for (unsigned is_on = 0; is_on < 2; is_on++) {
            assert_asked(switch_of(type, is_on), COLUMBA_OK);
            const struct message *lost = switch_of(type, !is_on);
            assert_asked(switch_of(type, is_on), COLUMBA_OK);
            assert_asked(lost, ERR_TOO_LATE);
        }
    }
}

static struct message *change_by(const char *by, uint32_t kind, const char *user)
{
    struct message_member *member = arena_allocate(&solo.arena, sizeof(*member));
    member->name = TEXT(user);
    return call_of(
        MESSAGE(MEMBERS_CHANGE, .members_change = {.conversation = club,
                                                   .by = TEXT(by),
                                                   .kind = kind,
                                                   .role = kind == ACT_ROLE ? MEMBER_ADMIN : 0,
                                                   .members = member,
                                                   .member_count = 1}));
}

static void an_answer_that_a_user_is_absent_stops_an_earlier_addition(void **state)
{
    (void)state;
    static const struct {
        const char *by, *user;
        uint32_t kind;
    } cases[] = {{"ann", "eve", ACT_REMOVE}, {"", "fay", ACT_REMOVE}, {"ann", "gus", ACT_ROLE}};
    club_start();
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        const struct message *lost = change_by("ann", ACT_ADD, cases[i].user);
        assert_asked(change_by(cases[i].by, cases[i].kind, cases[i].user), ERR_NOT_A_MEMBER);
        assert_asked(lost, ERR_TOO_LATE);
        assert_asked(change_by("ann", ACT_ADD, cases[i].user), COLUMBA_OK);
    }
}

static void who_may_not_remove_members_stores_no_absence(void **state)
{
    (void)state;
    club_start();
    const unsigned commits = solo.commits;
    assert_asked(change_by("mal", ACT_REMOVE, "eve"), ERR_NOT_A_MEMBER);
    assert_asked(change_by("mal", ACT_REMOVE, "mal"), ERR_NOT_A_MEMBER);
    assert_asked(change_by("ben", ACT_REMOVE, "eve"), ERR_NOT_A_MEMBER);
    assert_int_equal(solo.commits, commits);
}

/* What a replica that was down brings back: a change from a second ago. */
static void minority_returns(const char *user, uint8_t column, struct slice value)
{
    const struct cell cell = {
        .column = column, .timestamp = hlc_of_unix_ms(solo.unix_ms - 1), .value = value};
    assert_peer_asked(write_of(PARTITION_CONVERSATION, club,
                               packed_of(TABLE_MEMBER, id_bytes(user_of(user)), cell)),
                      COLUMBA_OK);
}

static void a_change_on_a_minority_loses_to_a_later_answer(void **state)
{
    (void)state;
    club_start();
    assert_asked(change_by("ann", ACT_REMOVE, "eve"), ERR_NOT_A_MEMBER);
    minority_returns("eve", COLUMN_MEMBER_NAME, TEXT("eve"));
    minority_returns("eve", COLUMN_MEMBER_JOINED_AT, u64_bytes(solo.unix_ms));
    minority_returns("eve", COLUMN_MEMBER_LEFT_AT, u64_bytes(0));
    assert_asked(change_by("ann", ACT_ADD, "ben"), COLUMBA_OK);
    minority_returns("ben", COLUMN_MEMBER_LEFT_AT, u64_bytes(solo.unix_ms));
    assert_asked(change_by("ann", BAN_LIFT, "cy"), COLUMBA_OK);
    minority_returns("cy", COLUMN_MEMBER_BANNED, TEXT("cy"));
    const struct message *page = ask(MESSAGE(MEMBERS_READ, .members_read.conversation = club));
    assert_int_equal(page->members.row_count, 3);
    for (uint32_t i = 0; i < page->members.row_count; i++) {
        assert_false(slice_equal(page->members.rows[i].name, TEXT("eve")));
    }
}

/* The addition's record and outbox entry, which came back with its rows. */
static void addition_returns(const char *name)
{
    const uint64_t version = hlc_of_unix_ms(solo.unix_ms - 1);
    const struct id user = user_of(name);
    const struct id act = act_id_of_version(version);
    const struct act_record record = {
        .kind = ACT_ADD, .role = MEMBER_PLAIN, .users = user.bytes, .user_count = 1};
    uint8_t bytes[64];
    act_record_encode(&record, bytes);
    minority_returns(name, COLUMN_MEMBER_NAME, TEXT(name));
    minority_returns(name, COLUMN_MEMBER_JOINED_AT, u64_bytes(solo.unix_ms));
    const struct cell cell = {.column = COLUMN_CHANGE_ACT,
                              .timestamp = version,
                              .value = slice_of(bytes, act_record_size(&record))};
    struct message *write =
        write_of(PARTITION_CONVERSATION, club, packed_of(TABLE_CHANGE, id_bytes(act), cell));
    write->write.has_outbox = true;
    write->write.outbox_kind = HAPPENED_ACT;
    write->write.outbox_message = act;
    assert_peer_asked(write, COLUMBA_OK);
    solo_wait(60 * SECOND_MS);
    assert_int_equal(solo_counters().outbox_entries, 0);
}

static void an_addition_that_was_overridden_reaches_no_inbox(void **state)
{
    (void)state;
    club_start();
    assert_asked(change_by("ann", ACT_REMOVE, "eve"), ERR_NOT_A_MEMBER);
    addition_returns("eve");
    addition_returns("fay");
    assert_int_equal(ask(MESSAGE(INBOX_READ, .inbox_read.user = user_of("eve")))->inbox.row_count,
                     0);
    assert_int_equal(ask(MESSAGE(INBOX_READ, .inbox_read.user = user_of("fay")))->inbox.row_count,
                     1);
}

static void a_late_copy_of_a_report_does_not_report_the_edited_message(void **state)
{
    (void)state;
    club_start();
    const struct message *request =
        MESSAGE(REPORT, .report = {club, TEXT("club"), TEXT("ben"), .message = hello});
    const struct message *report = call_of(request);
    assert_asked(report, COLUMBA_OK);
    assert_asked(call_of(change_of(club, hello, "ann", CHANGE_EDIT, text_of("ann", "sorry"))),
                 COLUMBA_OK);
    assert_asked(report, ERR_TOO_LATE);
    assert_asked(call_of(request), COLUMBA_OK);
}

static void a_condition_that_failed_is_not_met_by_a_later_write(void **state)
{
    (void)state;
    const struct id rows = id_of_name(ID_WIDE, TEXT("rows"));
    const struct slice open = column_of("door", TEXT("open"), 0);
    const struct slice cat = column_of("cat", TEXT("out"), 0);
    const struct message *calls[] = {
        call_of(MESSAGE(WIDE_CHANGE, .wide_change = {rows, TEXT("key"), cat, .has = open})),
        call_of(MESSAGE(WIDE_CHANGE,
                        .wide_change = {rows, TEXT("key"), cat, .presence = WIDE_IS_PRESENT})),
    };
    for (size_t i = 0; i < COUNT_OF(calls); i++) {
        assert_false(ask(calls[i])->wide_page.was_changed);
    }
    assert_asked(call_of(MESSAGE(WIDE_CHANGE, .wide_change = {rows, TEXT("key"), .columns = open})),
                 COLUMBA_OK);
    for (size_t i = 0; i < COUNT_OF(calls); i++) {
        assert_asked(calls[i], ERR_TOO_LATE);
    }
}

static void conditional_writes_that_waited_together_do_not_overtake_each_other(void **state)
{
    (void)state;
    struct message *calls[] = {switch_of(MESSAGE_WIDE_CHANGE, true),
                               switch_of(MESSAGE_WIDE_CHANGE, false)};
    solo_wait(100);
    assert_true(ask(calls[0])->wide_page.was_changed);
    assert_asked(calls[1], COLUMBA_OK);
}

static uint32_t unread_of(const char *user)
{
    const struct message *page = ask(MESSAGE(INBOX_READ, .inbox_read.user = user_of(user)));
    return page->inbox.row_count == 0 ? 0 : page->inbox.rows[0].unread;
}

/* Stored by a coordinator that then went away. Cy comes after it, and ben leaves. */
static struct id message_strand(uint64_t joined_after_ms)
{
    club = conversation_make("club", "ann", "ben", NULL);
    solo_wait(SECOND_MS);
    const struct id message = id_at(solo.unix_ms, "ann");
    assert_peer_asked(message_write_of(club, message, "hello"), COLUMBA_OK);
    solo_wait(joined_after_ms);
    members_change(club, ACT_ADD, "cy");
    members_change(club, ACT_REMOVE, "ben");
    return message;
}

static void a_late_fanout_reaches_the_members_of_then(void **state)
{
    (void)state;
    const struct id message = message_strand(CLOCK_AHEAD_MAX_MS + SECOND_MS);
    assert_asked(MESSAGE(SEND, .send = {club, message, .content = text_of("ann", "hello")}),
                 COLUMBA_OK);
    assert_int_equal(unread_of("ben"), 1);
    assert_int_equal(unread_of("cy"), 0);
}

static void a_late_fanout_takes_a_near_change_of_members_for_an_earlier_one(void **state)
{
    (void)state;
    const struct id message = message_strand(CLOCK_AHEAD_MAX_MS - SECOND_MS);
    assert_asked(MESSAGE(SEND, .send = {club, message, .content = text_of("ann", "hello")}),
                 COLUMBA_OK);
    assert_int_equal(unread_of("cy"), 1);
    assert_int_equal(unread_of("ben"), 0);
}

/* Returns the time that it was moved to; 0: it was stored where it is. */
static uint64_t send_moved_to(const struct message *send)
{
    const struct message *answer = ask(send);
    if (error_of(answer) == ERR_RATE_LIMITED) {
        solo_wait(answer->status.retry_after_ms);
        answer = ask(send);
    }
    assert_int_equal(error_of(answer), answer->status.moved_to_ms != 0 ? ERR_TOO_LATE : COLUMBA_OK);
    return answer->status.moved_to_ms;
}

static void an_answer_is_moved_behind_a_question_from_a_fast_clock(void **state)
{
    (void)state;
    club_start();
    const uint64_t asked_ms = solo.unix_ms + 8 * SECOND_MS;
    const struct id question = id_at(asked_ms, "ann");
    assert_asked(MESSAGE(SEND, .send = {club, question, .content = text_of("ann", "tea?")}),
                 COLUMBA_OK);
    const struct message *answer =
        MESSAGE(SEND, .send = {club, id_at(solo.unix_ms, "ben"), text_of("ben", "yes"),
                               .move_after_ms = 1});
    assert_true(send_moved_to(answer) > asked_ms);
}

static void a_reply_is_moved_behind_its_message_however_close_they_are(void **state)
{
    (void)state;
    club_start();
    const uint64_t asked_ms = solo.unix_ms + 1;
    const struct id question = id_at(asked_ms, "ann");
    assert_asked(MESSAGE(SEND, .send = {club, question, .content = text_of("ann", "tea?")}),
                 COLUMBA_OK);
    struct message *answer = MESSAGE(
        SEND, .send = {club, id_at(solo.unix_ms, "ben"), text_of("ben", "hi"), .move_after_ms = 1});
    assert_int_equal(send_moved_to(answer), 0);
    answer->send.message = id_at(solo.unix_ms, "ben");
    answer->send.content =
        content_of((struct content){.sender = TEXT("ben"), .reply_to = question});
    assert_true(send_moved_to(answer) > asked_ms);
}

static void calls_around_a_floor_keep_their_order_above_it(void **state)
{
    (void)state;
    const uint64_t ms = hlc_of_unix_ms(1);
    const uint64_t floor = hlc_of_unix_ms(1767225600000U) + 1026;
    const uint64_t calls[] = {floor - (9000 * ms), floor - (2 * ms), floor - ms + 100,
                              floor - 2,           floor - 1,        floor,
                              floor + 1,           floor + 117,      floor + ms,
                              floor + ms + 1,      floor + (2 * ms)};
    uint64_t last = floor;
    for (size_t i = 0; i < COUNT_OF(calls); i++) {
        const uint64_t stamp =
            call_order_stamp_above(NULL, &(struct call_time){.stamp = calls[i]}, floor);
        assert_true(stamp > last && stamp >= calls[i]);
        last = stamp;
    }
}

int test_solo_order(void)
{
    const struct CMUnitTest tests[] = {
        TEST(no_ordered_call_undoes_a_later_one_and_each_can_be_made_again),
        TEST(a_call_that_changes_nothing_stops_an_earlier_one),
        TEST(an_answer_that_a_user_is_absent_stops_an_earlier_addition),
        TEST(who_may_not_remove_members_stores_no_absence),
        TEST(a_change_on_a_minority_loses_to_a_later_answer),
        TEST(an_addition_that_was_overridden_reaches_no_inbox),
        TEST(a_late_copy_of_a_report_does_not_report_the_edited_message),
        TEST(a_condition_that_failed_is_not_met_by_a_later_write),
        TEST(conditional_writes_that_waited_together_do_not_overtake_each_other),
        TEST(a_late_fanout_reaches_the_members_of_then),
        TEST(a_late_fanout_takes_a_near_change_of_members_for_an_earlier_one),
        TEST(an_answer_is_moved_behind_a_question_from_a_fast_clock),
        TEST(a_reply_is_moved_behind_its_message_however_close_they_are),
        TEST(calls_around_a_floor_keep_their_order_above_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
