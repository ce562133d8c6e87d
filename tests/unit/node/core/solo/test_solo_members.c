/* What roles allow, and what users see and count as they join, leave and return. */
#include "solo.h"

#include "base/cluster_format.h"
#include "proto/act.h"
#include "proto/change.h"
#include "proto/pair.h"

#define END_TO_END 7u

static void role_set(struct id club, const char *name, uint32_t role)
{
    const struct message_member member = {TEXT(name)};
    assert_asked(
        MESSAGE(MEMBERS_CHANGE, .members_change = {club, NOTHING, .kind = ACT_ROLE, .role = role,
                                                   .members = &member, .member_count = 1}),
        COLUMBA_OK);
}

static const struct message_history *history_for(struct id club, const char *name, bool only_pinned)
{
    const struct message *answer = ask(MESSAGE(
        HISTORY_READ, .history_read = {club, .reader = user_of(name), .only_pinned = only_pinned}));
    assert_int_equal(answer->type, MESSAGE_HISTORY);
    return &answer->history;
}

static const struct message_inbox *inbox_of(const char *name)
{
    const struct message *answer =
        ask(MESSAGE(INBOX_READ, .inbox_read = {user_of(name), .with_previews = true}));
    assert_int_equal(answer->type, MESSAGE_INBOX);
    assert_int_equal(answer->inbox.row_count, 1);
    return &answer->inbox;
}

static void history_begins_at_joining(struct id club)
{
    assert_asked(
        MESSAGE(CONVERSATION_SET, .conversation_set = {club, .history = HISTORY_FROM_JOINING}),
        COLUMBA_OK);
}

static void an_encrypted_message_takes_no_plain_edit_or_reaction(void **state)
{
    (void)state;
    const struct id club = conversation_make("club", "ann", "ben", NULL);
    const struct content sealed = {.type = END_TO_END, .sender = TEXT("ann"), .body = TEXT("?")};
    const struct id sent = send_content(club, sealed);
    const unsigned commits = solo.commits;
    assert_asked(change_of(club, sent, "ann", CHANGE_EDIT, text_of("ann", "4321")),
                 ERR_NOT_ALLOWED);
    assert_asked(change_of(club, sent, "ben", CHANGE_REACTION, slice_of("\0+", 2)),
                 ERR_NOT_ALLOWED);
    assert_int_equal(solo.commits, commits);
    assert_asked(change_of(club, sent, "ann", CHANGE_EDIT, content_of(sealed)), COLUMBA_OK);
    assert_asked(change_of(club, sent, "ben", CHANGE_REACTION, slice_of("\1?", 2)), COLUMBA_OK);
    assert_asked(change_of(club, sent, "ben", CHANGE_REACTION, NOTHING), COLUMBA_OK);
}

static void a_former_member_sees_later_pins_only_after_returning(void **state)
{
    (void)state;
    const struct id club = conversation_make("club", "ann", "ben", NULL);
    history_begins_at_joining(club);
    const struct id older = send_text(club, "ann", "one");
    solo_wait(5);
    const struct id newer = send_text(club, "ann", "two");
    assert_asked(change_of(club, newer, "ann", CHANGE_PIN, NOTHING), COLUMBA_OK);
    members_change(club, ACT_REMOVE, "ben");
    assert_asked(change_of(club, older, "ann", CHANGE_PIN, NOTHING), COLUMBA_OK);
    const struct message_history *page = history_for(club, "ben", false);
    assert_int_equal(page->row_count, 2);
    assert_id_equal(page->rows[0].pinned_by, user_of("ann"));
    assert_true(id_is_zero(&page->rows[1].pinned_by));
    page = history_for(club, "ben", true);
    assert_int_equal(page->row_count, 1);
    assert_id_equal(page->next, newer);
    members_change(club, ACT_ADD, "ben");
    assert_int_equal(history_for(club, "ben", true)->row_count, 2);
}

static void a_slow_clock_shows_a_new_member_nothing_from_before(void **state)
{
    (void)state;
    const struct id club = conversation_make("club", "ann", NULL);
    history_begins_at_joining(club);
    solo_wait(SECOND_MS);
    send_text(club, "ann", "before");
    solo.unix_ms -= 3600 * SECOND_MS;
    solo_start();
    members_change(club, ACT_ADD, "ben");
    send_text(club, "ann", "after");
    assert_int_equal(history_for(club, "ann", false)->row_count, 2);
    const struct message_history *page = history_for(club, "ben", false);
    struct content content;
    assert_int_equal(page->row_count, 1);
    assert_int_equal(content_decode(page->rows[0].content, &content), COLUMBA_OK);
    assert_text(content.body, "after");
}

static void admins_and_owners_delete_what_others_sent(void **state)
{
    (void)state;
    const struct id club = conversation_make("club", "ann", "ben", "cid", NULL);
    const struct id spam[] = {send_text(club, "cid", "buy"), send_text(club, "cid", "now")};
    const struct id sealed =
        send_content(club, (struct content){.type = END_TO_END, .sender = TEXT("cid")});
    assert_asked(change_of(club, spam[0], "ben", CHANGE_DELETION, NOTHING), ERR_NOT_THE_SENDER);
    role_set(club, "ben", MEMBER_ADMIN);
    assert_asked(change_of(club, spam[0], "ann", CHANGE_EDIT, text_of("ann", "x")),
                 ERR_NOT_THE_SENDER);
    assert_asked(change_of(club, sealed, "ann", CHANGE_DELETION, NOTHING), ERR_NOT_THE_SENDER);
    for (unsigned repeated = 0; repeated < 2; repeated++) {
        assert_asked(change_of(club, spam[0], "ben", CHANGE_DELETION, NOTHING), COLUMBA_OK);
        assert_asked(change_of(club, spam[1], "ann", CHANGE_DELETION, NOTHING), COLUMBA_OK);
    }
    const struct message_history *page = history_for(club, "cid", false);
    unsigned deleted = 0;
    for (uint32_t i = 0; i < page->row_count; i++) {
        deleted += slice_equal(page->rows[i].deleted_sender, TEXT("cid"));
    }
    assert_int_equal(deleted, 2);
    assert_int_equal(inbox_of("ben")->rows->unread, 1);
    const struct id later = send_text(club, "cid", "more");
    role_set(club, "ben", MEMBER_PLAIN);
    assert_asked(change_of(club, later, "ben", CHANGE_DELETION, NOTHING), ERR_NOT_THE_SENDER);
}

static void the_first_user_added_to_an_empty_group_owns_it(void **state)
{
    (void)state;
    static const char *const firsts[] = {"dan", "eva"};
    for (unsigned i = 0; i < 2; i++) {
        const struct id club = conversation_make(firsts[i], "ann", NULL);
        const struct message_member added[] = {{TEXT(firsts[i])}, {TEXT(firsts[!i])}};
        members_change(club, ACT_REMOVE, "ann");
        assert_asked(
            MESSAGE(MEMBERS_CHANGE, .members_change = {club, NOTHING, .kind = ACT_ADD,
                                                       .members = added, .member_count = 2}),
            COLUMBA_OK);
        members_change(club, ACT_ADD, "ann");
        const struct message_members *page =
            &ask(MESSAGE(MEMBERS_READ, .members_read = {.conversation = club}))->members;
        assert_int_equal(page->row_count, 3);
        for (uint32_t k = 0; k < page->row_count; k++) {
            bool is_first = slice_equal(page->rows[k].name, added[0].name);
            assert_int_equal(page->rows[k].role, is_first ? MEMBER_OWNER : MEMBER_PLAIN);
        }
    }
}

static void neither_side_of_a_direct_conversation_restricts_sending(void **state)
{
    (void)state;
    const struct id pair = conversation_make("direct:ann,ben", "ann", "ben", NULL);
    struct message *set = MESSAGE(
        CONVERSATION_SET, .conversation_set = {pair, .by = TEXT("ann"), .may_send = ADMINS_MAY});
    assert_asked(set, ERR_NOT_ALLOWED);
    send_text(pair, "ben", "still here");
    set->conversation_set.may_send = ALL_MEMBERS_MAY;
    assert_asked(set, COLUMBA_OK);
}

/* More messages than one read asks for, and more bytes than one page holds. */
static void what_was_deleted_during_an_absence_is_not_unread_afterwards(void **state)
{
    (void)state;
    enum { SENT = 130 };
    const struct id club = conversation_make("club", "ann", "ben", NULL);
    struct id sent[SENT];
    for (unsigned i = 0; i < SENT; i++) {
        sent[i] = send_text(club, "ann", (const char *)letters(i < 12 ? 60000 : 1).data);
        solo_wait(1);
    }
    members_change(club, ACT_REMOVE, "ben");
    for (unsigned i = 0; i < SENT; i += 2) {
        assert_asked(change_of(club, sent[i], "ann", CHANGE_DELETION, NOTHING), COLUMBA_OK);
    }
    members_change(club, ACT_ADD, "ben");
    assert_int_equal(inbox_of("ben")->rows->unread, SENT / 2);
}

static void a_preview_says_that_the_newest_message_has_expired(void **state)
{
    (void)state;
    const struct id club = conversation_make("club", "ann", "ben", NULL);
    send_content(club, (struct content){.sender = TEXT("ann"), .lifetime_s = 1});
    assert_false(inbox_of("ben")->previews->is_deleted);
    solo_wait(2 * SECOND_MS);
    const struct message_history_row *preview = inbox_of("ben")->previews;
    assert_true(id_is_zero(&preview->message) && preview->is_deleted);
}

static void a_user_who_never_was_a_member_marks_nothing_as_delivered(void **state)
{
    (void)state;
    const struct id club = conversation_make("club", "ann", NULL);
    const struct message_delivered_mark mark = {club, send_text(club, "ann", "hello")};
    assert_asked(
        MESSAGE(MARK_DELIVERED, .mark_delivered = {user_of("eve"), &mark, .mark_count = 1}),
        ERR_NOT_A_MEMBER);
}

/* A second later than the call before. */
static struct message *creation_of(struct slice name, const char *by, const char *member,
                                   enum if_exists if_exists)
{
    struct message_member *members = arena_allocate(&solo.arena, sizeof(*members));
    members->name = TEXT(member);
    solo_wait(SECOND_MS);
    return message_kept(
        MESSAGE(CONVERSATION_CREATE, .conversation_create = {.name = name,
                                                             .by = TEXT(by),
                                                             .members = members,
                                                             .member_count = 1,
                                                             .called = hlc_of_unix_ms(solo.unix_ms),
                                                             .if_exists = if_exists}));
}

static void a_name_that_exists_is_created_only_by_a_retry_or_on_request(void **state)
{
    (void)state;
    for (uint16_t format = CLUSTER_FORMAT_MIN; format <= CLUSTER_FORMAT_MAX; format++) {
        core_format_set(solo.core, format);
        const struct slice name = letters(format);
        const struct message *early = creation_of(name, "", "ann", IF_EXISTS_FAIL);
        const struct message *first = creation_of(name, "eve", "ann", IF_EXISTS_FAIL);
        assert_asked(first, COLUMBA_OK);
        assert_asked(first, COLUMBA_OK);
        assert_asked(early, ERR_ALREADY_EXISTS);
        assert_asked(creation_of(name, "eve", "ann", IF_EXISTS_FAIL), ERR_ALREADY_EXISTS);
        assert_asked(creation_of(name, "ann", "ben", IF_EXISTS_FAIL), ERR_ALREADY_EXISTS);
        assert_asked(creation_of(name, "", "ben", IF_EXISTS_FAIL), ERR_ALREADY_EXISTS);
        assert_asked(creation_of(name, "ben", "cy", IF_EXISTS_JOIN), ERR_NOT_A_MEMBER);
        assert_asked(creation_of(name, "ann", "ben", IF_EXISTS_JOIN), COLUMBA_OK);
    }
}

static void a_retry_brings_back_nobody_who_was_removed(void **state)
{
    (void)state;
    const struct message *first = creation_of(TEXT("club"), "ann", "eve", IF_EXISTS_FAIL);
    assert_asked(first, COLUMBA_OK);
    members_change(conversation_of("club"), ACT_REMOVE, "eve");
    assert_asked(first, COLUMBA_OK);
    const struct message *page =
        ask(MESSAGE(MEMBERS_READ, .members_read.conversation = conversation_of("club")));
    assert_int_equal(page->members.row_count, 1);
}

static void a_client_that_cannot_ask_to_join_joins_only_its_own(void **state)
{
    (void)state;
    assert_asked(creation_of(TEXT("club"), "eve", "ann", IF_EXISTS_UNSAID), COLUMBA_OK);
    assert_asked(creation_of(TEXT("club"), "", "ben", IF_EXISTS_UNSAID), ERR_NOT_ALLOWED);
    assert_asked(creation_of(TEXT("club"), "ann", "ben", IF_EXISTS_UNSAID), ERR_NOT_ALLOWED);
    assert_asked(creation_of(TEXT("club"), "eve", "ben", IF_EXISTS_UNSAID), COLUMBA_OK);
}

static void two_users_reopen_their_direct_conversation_and_get_no_second_one(void **state)
{
    (void)state;
    const struct slice first = TEXT("direct:ann,ben");
    uint8_t bytes[NAME_MAX_BYTES];
    const struct slice second =
        slice_of(bytes, pair_generation_name(TEXT("ann"), TEXT("ben"), 1, bytes));
    assert_asked(creation_of(second, "ann", "ben", IF_EXISTS_FAIL), ERR_NOT_A_MEMBER);
    assert_asked(creation_of(first, "ann", "ben", IF_EXISTS_FAIL), COLUMBA_OK);
    assert_asked(creation_of(first, "ben", "ann", IF_EXISTS_FAIL), COLUMBA_OK);
    assert_asked(creation_of(second, "ann", "ben", IF_EXISTS_FAIL), ERR_NOT_A_MEMBER);
    assert_asked(creation_of(second, "ann", "eve", IF_EXISTS_FAIL), ERR_INVALID);
}

int test_solo_members(void)
{
    const struct CMUnitTest tests[] = {
        TEST(an_encrypted_message_takes_no_plain_edit_or_reaction),
        TEST(a_former_member_sees_later_pins_only_after_returning),
        TEST(a_slow_clock_shows_a_new_member_nothing_from_before),
        TEST(admins_and_owners_delete_what_others_sent),
        TEST(the_first_user_added_to_an_empty_group_owns_it),
        TEST(neither_side_of_a_direct_conversation_restricts_sending),
        TEST(what_was_deleted_during_an_absence_is_not_unread_afterwards),
        TEST(a_preview_says_that_the_newest_message_has_expired),
        TEST(a_user_who_never_was_a_member_marks_nothing_as_delivered),
        TEST(a_name_that_exists_is_created_only_by_a_retry_or_on_request),
        TEST(a_retry_brings_back_nobody_who_was_removed),
        TEST(a_client_that_cannot_ask_to_join_joins_only_its_own),
        TEST(two_users_reopen_their_direct_conversation_and_get_no_second_one),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
