/* Part of test_store_timed: what happens while a store is busy with something else. */
#include "store_timed_world.h"

#include "client/store/internal.h"

static void happens_in(const char *name, enum happening kind, const char *by)
{
    happens(kind, by, NULL);
    group_events[group_event_count - 1].conversation = conversation_named(name);
}

static void chooses(uint32_t set)
{
    OK(columba_store_choose(store,
                            &(struct columba_inbox_choice){.conversation = "garden", .set = set}));
    settle();
}

static void a_store_holds_one_message_at_a_time_however_many_come_leave_or_go(void **state)
{
    (void)state;
    enum { MANY = 34 };
    static char text[300];
    uint64_t number;
    memset(text, ' ', sizeof(text) - 1);
    text[0] = 'x';
    struct content brief = text_by("bob", text);
    brief.lifetime_s = 2;
    world.open.keep_messages = 1;
    device_opens_unseen();
    for (unsigned i = 0; i < MANY; i++) {
        said_in("yard", brief);
    }
    settle();
    struct columba_list *list = columba_store_search(store, "x", NULL, 0);
    assert_int_equal(columba_list_update(list, NULL), MANY);
    assert_string_equal(columba_list_conversation(list, MANY - 1)->name, "yard");
    columba_list_destroy(list);
    world.is_mute = true;
    for (unsigned i = 0; i < MANY / 2; i++) {
        OK(queue(text, &number));
    }
    settle();
    for (unsigned i = 0; i < MANY / 2; i++) {
        OK(columba_store_edit(store, number - i, text, strlen(text)));
    }
    settle();
    world.is_mute = false;
    pass(SECOND);
    ground.now_ms += 2 * SECOND;
    pass(10 * SECOND);
    assert_int_equal(found("x"), 1);
    assert_in_range(ground.arena_bytes, 1, 4 * KIB);

    /* When their words are gone too, it rests. */
    pass(MINUTE);

    ground.commits = 0;
    happens(HAPPENED_DELIVERED, "bob", NULL);
    pass(2 * MINUTE);
    assert_int_equal(ground.commits, 1);
}

static void a_change_that_waits_gives_way_to_a_hiding_and_is_not_shown_on_what_is_deleted(
    void **state)
{
    (void)state;
    const struct id other = says("bob", "other");
    device_opens();
    world.refusals[MESSAGE_CHANGE].error = ERR_UNAVAILABLE;
    OK(columba_store_react(store, message_at(0)->number, "x"));
    OK(columba_store_react(store, message_at(1)->number, "x"));
    OK(columba_store_delete(store, message_at(1)->number, true));
    assert_int_equal(status_now().queued, 2);
    settle();

    /* Nor is it done because somebody else has used its id. */
    bob_changes(&other, CHANGE_REACTION, slice_of("\0y", 2));
    group_events[group_event_count - 1].message = world.last[MESSAGE_CHANGE].change.change;
    bob_changes(&other, CHANGE_DELETION, slice_of(NULL, 0));
    settle();
    assert_int_equal(status_now().queued, 2);
    assert_true(message_at(0)->message.is_deleted && message_at(0)->message.reaction_count == 0);
}

static void only_what_was_unread_counts_down_when_it_is_deleted(void **state)
{
    (void)state;
    const struct id own = written("garden", text_by("alice", "own"));
    node->inbox[0].last = written("garden", text_by("bob", "his"));
    node->inbox[0].unread = 2;
    device_opens();
    strcpy(row_at_node(&own)->deleted_sender, "alice");
    group_tell(HAPPENED_DELETION, &world.garden, &own, &own)->by = store->user_id;
    settle();
    assert_true(message_at(1)->message.is_deleted && garden()->unread == 2);

    const struct id his = node->inbox[0].last; /* deleted by this user, as an admin */
    strcpy(row_at_node(&his)->deleted_sender, "bob");
    world.held_type = MESSAGE_INBOX_READ; /* the count falls before the nodes confirm it */
    group_tell(HAPPENED_DELETION, &world.garden, &his, &his)->by = store->user_id;
    settle();
    assert_true(message_at(0)->message.is_deleted && garden()->unread == 1);
}

static void a_deletion_that_the_nodes_count_had_already_is_not_subtracted_again(void **state)
{
    (void)state;
    const struct id gone = written("garden", text_by("bob", "gone"));
    node->inbox[0].last = written("garden", text_by("bob", "his"));
    node->inbox[0].unread = 2; /* of three: the inbox is ahead of the deletion's event */
    device_opens();
    bob_changes(&gone, CHANGE_DELETION, slice_of(NULL, 0));
    settle();
    assert_true(message_at(1)->message.is_deleted);
    assert_int_equal(garden()->unread, 2);
}

static void neither_more_messages_nor_news_cut_a_pause_short(void **state)
{
    (void)state;
    device_opens();
    const struct id undecided = says("bob", "undecided");
    row_at_node(&undecided)->size = 0;
    world.refusals[MESSAGE_SEND].error = ERR_UNAVAILABLE;
    asked(MESSAGE_HISTORY_READ);
    for (unsigned i = 0; i < 3; i++) {
        OK(queue("x", NULL));
        says("bob", "news");
        pass(20);
    }
    assert_int_equal(asked(MESSAGE_SEND), 1);
    assert_int_equal(asked(MESSAGE_HISTORY_READ), 1);
}

static void one_question_of_a_kind_is_under_way_at_a_time(void **state)
{
    (void)state;
    static const enum message_type kinds[] = {MESSAGE_INBOX_SET, MESSAGE_MARK_READ,
                                              MESSAGE_CONTACT_SET, MESSAGE_INBOX_READ,
                                              MESSAGE_HISTORY_READ};
    device_opens_unseen();
    for (size_t k = 0; k < COUNT(kinds); k++) {
        world.held_type = (int)kinds[k];
        asked(kinds[k]);
        for (unsigned i = 0; i < 2; i++) {
            const struct id said = says("bob", "x");
            row_at_node(&said)->size *= kinds[k] != MESSAGE_HISTORY_READ;
            happens(HAPPENED_CHOICE, "alice", NULL);
            chooses(COLUMBA_INBOX_SET_PINNED | COLUMBA_INBOX_SET_DRAFT);
            OK(columba_store_mark_read(store, "garden", NULL) |
               columba_store_block(store, "eve", i));
            settle();
        }
        assert_int_equal(asked(kinds[k]), 1);
        arrive();
    }
}

static bool has_pages_of_one(struct fake_node *whose, const struct message *request,
                             struct message *answer)
{
    if (request->type == MESSAGE_INBOX_READ) {
        struct message_inbox_read read = request->inbox_read;
        read.limit = 1;
        *answer = fake_inbox(whose, &read);
    } else if (request->type == MESSAGE_CONTACTS_READ) {
        const bool is_first = id_is_zero(&request->contacts_read.after);
        *answer =
            (struct message){.type = MESSAGE_CONTACTS,
                             .contacts = {.rows = &whose->contact,
                                          .row_count = is_first && whose->contact.name.size > 0,
                                          .more = is_first,
                                          .next = {{1}}}};
    }
    return request->type == MESSAGE_INBOX_READ || request->type == MESSAGE_CONTACTS_READ;
}

static void what_changes_on_a_page_that_was_read_is_not_lost_to_the_next_one(void **state)
{
    (void)state;
    listed("yard", message_id_make(1, 0, &world.garden), 0);
    world.script = has_pages_of_one;
    world.held_type = MESSAGE_INBOX_READ;
    device_opens();
    node->inbox[0].is_pinned = true;
    happens(HAPPENED_CHOICE, "alice", NULL);
    settle();
    arrive();
    assert_true(garden()->is_pinned);

    world.held_type = MESSAGE_CONTACTS_READ;
    OK(columba_store_block(store, "eve", true));
    settle();
    OK(columba_store_block(store, "bob", true));
    arrive();
    SHOWS("");
}

static void a_title_is_not_asked_for_twice_because_another_has_changed(void **state)
{
    (void)state;
    listed("yard", written("yard", text_by("bob", "weeds")), 1);
    device_opens();
    asked(MESSAGE_CONVERSATION_GET);
    world.held_type = MESSAGE_CONVERSATION_GET;
    happens(HAPPENED_ACT, "bob", NULL);
    settle();
    happens_in("yard", HAPPENED_ACT, "bob");
    settle();
    arrive();
    assert_int_equal(asked(MESSAGE_CONVERSATION_GET), 2);
}

static void a_session_begins_anew_for_a_channel_anywhere_in_a_page_once_all_has_come(void **state)
{
    (void)state;
    node->has_unfollowed = world.is_behind = true;
    device_opens_unseen();
    for (unsigned sessions = 1; sessions <= 2; sessions++) {
        happens(HAPPENED_DELIVERED, "bob", NULL);
        happens(HAPPENED_JOINED, "alice", NULL);
        world.is_behind = false;
        pass(SECOND);
        assert_int_equal(world.sessions, sessions);
    }
}

static void a_device_that_is_unlinked_asks_for_no_receipts(void **state)
{
    (void)state;
    world.refusals[MESSAGE_SYNC].error = ERR_UNLINKED;
    device_opens();
    OK(queue("hi", NULL));
    pass(10 * SECOND);
    assert_int_equal(asked(MESSAGE_MEMBERS_READ), 0);
}

static void why_a_change_has_failed_is_shown_also_behind_a_later_one(void **state)
{
    (void)state;
    says("alice", "own");
    device_opens();
    world.refusals[MESSAGE_CHANGE] =
        (struct message_status){.error = ERR_NOT_ALLOWED, .text = slice_of_text("too late")};
    OK(columba_store_edit(store, message_at(0)->number, "x", 1));
    settle();
    goes_offline();
    OK(columba_store_react(store, message_at(0)->number, "y"));
    settle();
    assert_true(message_at(0)->failure == COLUMBA_ERROR_NOT_ALLOWED &&
                message_at(0)->message.reaction_count == 1);
    assert_string_equal(message_at(0)->failure_text, "too late");
}

int test_store_timed_meanwhile(void)
{
    const struct CMUnitTest tests[] = {
        TIMED_TEST(a_store_holds_one_message_at_a_time_however_many_come_leave_or_go),
        TIMED_TEST(a_change_that_waits_gives_way_to_a_hiding_and_is_not_shown_on_what_is_deleted),
        TIMED_TEST(only_what_was_unread_counts_down_when_it_is_deleted),
        TIMED_TEST(a_deletion_that_the_nodes_count_had_already_is_not_subtracted_again),
        TIMED_TEST(neither_more_messages_nor_news_cut_a_pause_short),
        TIMED_TEST(one_question_of_a_kind_is_under_way_at_a_time),
        TIMED_TEST(what_changes_on_a_page_that_was_read_is_not_lost_to_the_next_one),
        TIMED_TEST(a_title_is_not_asked_for_twice_because_another_has_changed),
        TIMED_TEST(a_session_begins_anew_for_a_channel_anywhere_in_a_page_once_all_has_come),
        TIMED_TEST(a_device_that_is_unlinked_asks_for_no_receipts),
        TIMED_TEST(why_a_change_has_failed_is_shown_also_behind_a_later_one),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
