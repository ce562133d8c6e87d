/* Is a notification that has waited for the push service still due? */
#include "solo.h"

#include <stdio.h>

#include "proto/act.h"
#include "proto/change.h"

#define RECHECK_ID 77U

static struct id chat;
static struct id hello;
/* Each answer: "token badge;", "obsolete;" or "unknown;". */
static char answers[128];

static void answer_hear(const struct push_target *push)
{
    const size_t at = strlen(answers);
    if (push->recheck_id != RECHECK_ID) {
        return;
    }
    if (push->token.size == 0) {
        (void)snprintf(answers + at, sizeof(answers) - at, "%s;",
                       push->is_unknown ? "unknown" : "obsolete");
        return;
    }
    assert_text(push->sender, "ann");
    assert_text(push->device, "phone");
    assert_true(push->conversation_name.size > 0 && push->badge_ms >= solo.unix_ms);
    (void)snprintf(answers + at, sizeof(answers) - at, "%.*s %u;", (int)push->token.size,
                   (const char *)push->token.data, push->badge);
}

static void token_set(const char *user, const char *device, const char *token)
{
    assert_asked(
        MESSAGE(DEVICE_SET, .device_set = {TEXT(user), TEXT(device), .push_token = TEXT(token)}),
        COLUMBA_OK);
}

/* Ben has not read ann's message, which expires in a minute. */
static void chat_make(void)
{
    solo.on_push = answer_hear;
    token_set("ben", "phone", "t");
    token_set("ben", "pad", "other");
    chat = conversation_make("club", "ann", "ben", "cy", NULL);
    hello = send_content(chat, (struct content){.sender = TEXT("ann"), .lifetime_s = 60});
    solo_wait(10);
}

static void chat_start(void)
{
    solo_reopen(0, 1);
    solo_start();
    chat_make();
}

static const char *recheck(void)
{
    answers[0] = '\0';
    solo_step(&(struct event){.type = EVENT_PUSH_RECHECK,
                              .recheck = {.id = RECHECK_ID,
                                          .conversation = chat,
                                          .message = hello,
                                          .user = user_of("ben"),
                                          .device = id_of_name(ID_DEVICE, TEXT("phone"))}});
    solo_play();
    return answers;
}

static void ben_reads(struct id up_to)
{
    assert_asked(MESSAGE(MARK_READ, .mark_read = {.user = user_of("ben"),
                                                  .name = TEXT("ben"),
                                                  .conversation = chat,
                                                  .up_to = up_to}),
                 COLUMBA_OK);
}

static void a_notification_that_is_due_gets_the_current_token_and_badge(void **state)
{
    (void)state;
    chat_start();
    assert_string_equal(recheck(), "t 1;");
    send_text(chat, "cy", "more");
    token_set("ben", "phone", "new");
    assert_string_equal(recheck(), "new 2;");
    assert_int_equal(solo_counters().pushes, 0);
}

enum cause {
    SIGNED_OUT,
    TOKEN_CLAIMED,
    UNLINKED,
    READ,
    READ_FURTHER,
    DELETED,
    HIDDEN,
    EXPIRED,
    REMOVED,
    MUTED,
    BLOCKED,
    KEYSPACE_DROPPED,
    CAUSES
};

static void cause_apply(enum cause cause)
{
    const struct id ben = user_of("ben");
    switch (cause) {
    case SIGNED_OUT:
        token_set("ben", "phone", "");
        break;
    case TOKEN_CLAIMED:
        token_set("cy", "phone", "t");
        break;
    case UNLINKED:
        assert_asked(
            MESSAGE(DEVICE_UNLINK, .device_unlink = {ben, id_of_name(ID_DEVICE, TEXT("phone"))}),
            COLUMBA_OK);
        break;
    case READ:
        ben_reads(hello);
        break;
    case READ_FURTHER:
        ben_reads(send_text(chat, "cy", "more"));
        break;
    case DELETED:
        assert_asked(change_of(chat, hello, "ann", CHANGE_DELETION, NOTHING), COLUMBA_OK);
        break;
    case HIDDEN:
        assert_asked(change_of(chat, hello, "ben", CHANGE_HIDING, NOTHING), COLUMBA_OK);
        break;
    case EXPIRED:
        solo_wait(60 * SECOND_MS);
        break;
    case REMOVED:
        members_change(chat, ACT_REMOVE, "ben");
        break;
    case MUTED:
        assert_asked(MESSAGE(INBOX_SET, .inbox_set = {.user = ben,
                                                      .conversation = chat,
                                                      .choices = INBOX_CHOICE_MUTED,
                                                      .muted_until_ms = UINT64_MAX}),
                     COLUMBA_OK);
        break;
    case BLOCKED:
        assert_asked(MESSAGE(CONTACT_SET,
                             .contact_set = {TEXT("ben"), TEXT("ann"), .rule = CONTACT_BLOCKED}),
                     COLUMBA_OK);
        break;
    default:
        id_keyspace_set(&chat, 9);
        break;
    }
}

static void each_cause_makes_a_notification_obsolete(void **state)
{
    (void)state;
    for (enum cause cause = 0; cause < CAUSES; cause++) {
        chat_start();
        cause_apply(cause);
        if (strcmp(recheck(), "obsolete;") != 0) {
            fail_msg("cause %d: %s", (int)cause, answers);
        }
    }
}

static void a_late_message_behind_the_read_position_stays_due_until_it_is_deleted(void **state)
{
    (void)state;
    chat_start();
    hello = id_at(solo.unix_ms - 1, "ann");
    ben_reads(send_text(chat, "cy", "newer"));
    assert_asked(MESSAGE(SEND, .send = {.conversation = chat,
                                        .message = hello,
                                        .content = text_of("ann", "late")}),
                 COLUMBA_OK);
    assert_string_equal(recheck(), "t 0;");
    assert_asked(change_of(chat, hello, "ann", CHANGE_DELETION, NOTHING), COLUMBA_OK);
    assert_string_equal(recheck(), "obsolete;");
}

/* The newer message may have been stamped by that fast clock, long before this one arrived. */
static void a_message_from_a_fast_clock_behind_the_read_position_stays_due(void **state)
{
    (void)state;
    chat_start();
    hello = id_at(solo.unix_ms + 5 * SECOND_MS, "ann");
    const struct id newer = id_at(solo.unix_ms + 6 * SECOND_MS, "cy");
    assert_asked(MESSAGE(SEND, .send = {chat, hello, .content = text_of("ann", "early")}),
                 COLUMBA_OK);
    solo_wait(10);
    assert_asked(MESSAGE(SEND, .send = {chat, newer, .content = text_of("cy", "newer")}),
                 COLUMBA_OK);
    solo_wait(10);
    ben_reads(newer);
    assert_string_equal(recheck(), "t 0;");
}

static void a_recheck_that_fails_is_never_taken_for_obsolete(void **state)
{
    (void)state;
    unsigned at = 0;
    unsigned unknown = 0;
    do {
        chat_start();
        at++;
        solo.failing_read = at;
        if (strcmp(recheck(), "t 1;") != 0) {
            assert_string_equal(answers, "unknown;");
            unknown++;
        }
        assert_int_equal(core_in_flight(solo.core), 0);
    } while (solo.failing_read == 0);
    assert_true(unknown >= 9); /* one for each step */
    solo.failing_read = 0;
    solo_operations_fill();
    assert_string_equal(recheck(), "unknown;");
    solo_operations_free();
}

static void peers_set(bool are_up)
{
    solo_peer_is(1, are_up);
    solo_peer_is(2, are_up);
}

/* This node reads by itself, and cannot reach the other two replicas. */
static void chat_start_cut_off(void)
{
    solo_reopen(3, 3);
    levels_set(0, CONSISTENCY_LOCAL_ONE, CONSISTENCY_LOCAL_ONE);
    solo_start();
    solo.peers = peers_alike;
    peers_set(false);
    chat_make();
}

static void a_replica_that_may_lag_does_not_take_a_missing_row_for_obsolete(void **state)
{
    (void)state;
    enum { CONVERSATION, MESSAGE, MEMBER, TOKEN, ROWS };
    for (unsigned missing = 0; missing < ROWS; missing++) {
        chat_start_cut_off();
        if (missing == CONVERSATION) {
            chat = conversation_of("elsewhere");
        } else if (missing == MESSAGE) {
            hello = id_at(solo.unix_ms, "ann");
        } else {
            cause_apply(missing == MEMBER ? REMOVED : SIGNED_OUT);
        }
        assert_string_equal(recheck(), "unknown;");
        peers_set(true);
        assert_string_equal(recheck(), "obsolete;");
    }
}

static void a_replica_that_has_the_rows_decides_alone(void **state)
{
    (void)state;
    chat_start_cut_off();
    assert_string_equal(recheck(), "t 1;");
    ben_reads(hello);
    assert_string_equal(recheck(), "obsolete;");
}

int test_solo_rechecks(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_notification_that_is_due_gets_the_current_token_and_badge),
        TEST(each_cause_makes_a_notification_obsolete),
        TEST(a_late_message_behind_the_read_position_stays_due_until_it_is_deleted),
        TEST(a_message_from_a_fast_clock_behind_the_read_position_stays_due),
        TEST(a_recheck_that_fails_is_never_taken_for_obsolete),
        TEST(a_replica_that_may_lag_does_not_take_a_missing_row_for_obsolete),
        TEST(a_replica_that_has_the_rows_decides_alone),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
