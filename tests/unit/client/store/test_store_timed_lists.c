/* What a store shows of each conversation, where there are several, and what it keeps of them. */
#include "store_timed_world.h"

#include "base/hlc.h"

#define UNREAD(in_garden, in_yard)                                                                 \
    do {                                                                                           \
        settle();                                                                                  \
        assert_int_equal(garden()->unread, in_garden);                                             \
        assert_int_equal(talk_of("yard")->unread, in_yard);                                        \
    } while (0)

static struct id has_written(const char *sender, const char *conversation, const char *text)
{
    return written(conversation, text_by(sender, text));
}

static void reads(const struct id *up_to)
{
    const struct columba_id id = id_out(up_to);
    OK(columba_store_mark_read(store, "garden", &id));
}

static void inbox_is_read(void)
{
    happens(HAPPENED_CHOICE, "alice", NULL);
    settle();
}

static uint64_t writes_to(const char *conversation, const char *text)
{
    uint64_t number;
    const struct columba_message_send send = {
        .to = conversation, .body = text, .body_bytes = strlen(text)};
    OK(columba_store_send(store, &send, &number));
    pass(1);
    return number;
}

/* ---- what is unread ---- */

static void an_admins_deletion_leaves_one_unread_message_fewer(void **state)
{
    (void)state;
    has_written("bob", "garden", "2");
    has_written("alice", "garden", "own");
    node->inbox[0].last = has_written("bob", "garden", "3");
    node->inbox[0].unread = 3;
    world.is_admin = true;
    device_opens();
    assert_int_equal(garden()->unread, 3);
    for (size_t i = 0; i < 2; i++) { /* bob's, then her own */
        OK(columba_store_delete(store, message_at(i)->number, false));
        settle();
        assert_true(node->rows[node->row_count - 1 - i].deleted_sender[0] != '\0');
        assert_int_equal(garden()->unread, 2);
    }
}

static void the_unread_are_the_others_messages_between_marker_and_newest(void **state)
{
    (void)state;
    const struct id one = has_written("bob", "garden", "1");
    const struct id own = has_written("alice", "garden", "own");
    listed("yard", has_written("bob", "yard", "weeds"), 1);
    const struct id two = has_written("bob", "garden", "2");
    node->inbox[0].last = has_written("bob", "garden", "3");
    node->inbox[1].last = has_written("bob", "yard", "more");
    node->inbox[1].unread = 2;
    node->inbox[0].unread = 4;
    node->inbox[0].unread_is_at_least = true;
    device_opens();
    const struct id four = says("bob", "4");
    says("alice", "from her laptop");
    said_in("yard", text_by("bob", "and more"));
    UNREAD(5, 3);
    assert_true(garden()->unread_is_at_least && garden()->has_unread);
    reads(&one);
    UNREAD(3, 3);
    assert_false(garden()->unread_is_at_least);
    reads(&node->rows[0].message);
    inbox_is_read(); /* the nodes do not know yet */
    UNREAD(3, 3);
    assert_memory_equal(&garden()->marker, &one, ID_BYTES);
    assert_true(columba_id_is_zero(&talk_of("yard")->marker));
    const struct {
        struct id message;
        uint32_t unread;
    } deleted[] = {{four, 2}, {one, 2}, {node->inbox[0].last, 1}};
    for (size_t i = 0; i < COUNT(deleted); i++) {
        bob_changes(&deleted[i].message, CHANGE_DELETION, slice_of(NULL, 0));
        UNREAD(deleted[i].unread, 3);
        group_events[group_event_count] = group_events[group_event_count - 1];
        group_event_count++;
        UNREAD(deleted[i].unread, 3);
    }
    happens(HAPPENED_HIDING, "alice", &own);
    UNREAD(1, 3);

    /* Where their marker is as far, or further, they know better. */
    asked(MESSAGE_MARK_READ);
    for (uint32_t unread = 7; unread > 5; unread--) {
        node->inbox[0].marker = unread == 7 ? one : two;
        node->inbox[0].unread = unread;
        inbox_is_read();
        UNREAD(unread, 3);
        assert_memory_equal(&garden()->marker, &node->inbox[0].marker, ID_BYTES);
    }
    reads(&two);
    UNREAD(6, 3);
    assert_int_equal(asked(MESSAGE_MARK_READ), 0);
}

static void all_is_read_up_to_the_newest_that_the_nodes_have_there(void **state)
{
    (void)state;
    device_opens();
    const struct id own = says("alice", "from her laptop");
    said_in("yard", text_by("bob", "weeds"));
    pass(1);
    world.refusals[MESSAGE_SEND].error = ERR_NOT_A_MEMBER;
    writes_to("garden", "fails");
    world.refusals[MESSAGE_SEND].error = ERR_UNAVAILABLE;
    writes_to("garden", "is on its way");
    OK(columba_store_mark_read(store, "garden", NULL));
    UNREAD(0, 1);
    assert_memory_equal(&node->last_up_to, &own, ID_BYTES);
}

static void what_is_read_while_a_marker_is_on_its_way_is_told_too(void **state)
{
    (void)state;
    const struct id later = says("bob", "later");
    device_opens();
    world.held_type = MESSAGE_MARK_READ;
    reads(&node->rows[0].message);
    settle();
    reads(&later);
    arrive();
    assert_memory_equal(&node->last_up_to, &later, ID_BYTES);
}

static void the_nodes_are_not_asked_what_is_unread_where_that_cannot_have_changed(void **state)
{
    (void)state;
    struct content late = text_by("bob", "late");
    late.created_at_ms = ground.now_ms - MINUTE;
    node->inbox[0].marker = node->inbox[0].last;
    node->inbox[0].last = has_written("bob", "garden", "unread");
    device_opens();
    asked(MESSAGE_INBOX_READ);
    said_in("garden", late);
    happens(HAPPENED_MARKER, "alice", &node->inbox[0].last);
    says("alice2", "is somebody else");
    settle();
    assert_int_equal(garden()->unread, 1);
    assert_int_equal(message_at(0)->state, COLUMBA_MESSAGE_RECEIVED);
    assert_int_equal(asked(MESSAGE_INBOX_READ), 0);
}

static void who_is_blocked_is_hidden_in_groups_whatever_happens_to_their_messages(void **state)
{
    (void)state;
    char direct[COLUMBA_NAME_MAX_BYTES + 1];
    assert_true(columba_direct_name("alice", "bob", direct));
    node->inbox[0].marker = node->rows[0].message;
    const struct id gone = has_written("bob", "garden", "gone");
    listed("yard", has_written("bob", "yard", "his"), 1);
    has_written("carol", "garden", "hers");
    node->inbox[0].last = has_written("bob", "garden", "his");
    node->inbox[0].unread = 3;
    device_opens();
    said_in(direct, text_by("bob", "his"));
    const struct id later = says("bob", "his");
    UNREAD(4, 1);
    const uint64_t number = message_at(0)->number;
    OK(columba_store_block(store, "bob", true));
    UNREAD(1, 0);
    OK(columba_store_react(store, number, "x"));
    SHOWS("hers< ");
    bob_changes(&later, CHANGE_REACTION, slice_of("\0x", 2));
    bob_changes(&gone, CHANGE_DELETION, slice_of(NULL, 0));
    node->inbox[0].unread--;
    says("bob", "his");
    const struct id too = says("carol", "too"), undecided = says("bob", "his");
    const size_t bytes = row_at_node(&undecided)->size;
    row_at_node(&undecided)->size = 0;
    happens(HAPPENED_TYPING, "dan", NULL);
    settle();
    row_at_node(&undecided)->size = bytes;
    bob_changes(&too, CHANGE_REACTION, slice_of("\0x", 2));
    pass(SECOND);
    UNREAD(2, 0);
    assert_string_equal(garden()->typing, "dan");
    SHOWS("hers< too< ");
    assert_null(talk_of("yard")->newest);
    assert_string_equal(shown(filed(direct)), "his< ");
    assert_int_equal(found("his"), 1);

    /* A list that was on its way does not undo what she has chosen since. */
    for (unsigned is_blocked = 0; is_blocked < 2; is_blocked++) {
        pass(5 * MINUTE - 10 * SECOND);
        world.held_type = MESSAGE_CONTACTS_READ;
        until_asked(MESSAGE_CONTACTS_READ);
        OK(columba_store_block(store, "bob", is_blocked));
        arrive();
        assert_int_equal(node->contact.rule, is_blocked ? CONTACT_BLOCKED : CONTACT_UNSET);
        happens(HAPPENED_TYPING, "bob", NULL);
        UNREAD(is_blocked ? 2 : 6, !is_blocked);
        assert_string_equal(garden()->typing, is_blocked ? "" : "bob");
    }
}

static void who_is_unblocked_while_the_blocking_is_on_its_way_is_not_blocked(void **state)
{
    (void)state;
    const struct id gone = has_written("bob", "garden", "gone");
    bob_changes(&gone, CHANGE_DELETION, slice_of(NULL, 0));
    device_opens();
    world.held_type = MESSAGE_CONTACT_SET;
    OK(columba_store_block(store, "bob", true));
    settle();
    SHOWS("");
    OK(columba_store_block(store, "bob", false));
    happens(HAPPENED_TYPING, "bob", NULL);
    settle();
    assert_string_equal(garden()->typing, "bob");
    SHOWS("hello< < ");
    says("bob", "again");
    bob_changes(&node->rows[0].message, CHANGE_REACTION, slice_of("\0x", 2));
    settle();
    SHOWS("hello< < again< ");
    arrive();
    assert_int_equal(node->contact.rule, CONTACT_UNSET);
}

/* ---- what is chosen ---- */

/* As COLUMBA_INBOX_SET_…. */
#define CHOSEN(of, has_draft)                                                                      \
    (((of)->muted_until_ms == 7) + 2u * (of)->is_archived + 4u * (of)->is_pinned +                 \
     8u * (of)->is_marked_unread + 16u * (has_draft))

static unsigned chosen_in(const char *name)
{
    const struct columba_stored_conversation *talk = talk_of(name);
    return CHOSEN(talk, strcmp(talk->draft, "dear") == 0);
}

static void chooses(const char *name, uint32_t set, bool is_on)
{
    OK(columba_store_choose(store, &(struct columba_inbox_choice){.conversation = name,
                                                                  .set = set,
                                                                  .muted_until_ms = is_on ? 7 : 0,
                                                                  .is_archived = is_on,
                                                                  .is_pinned = is_on,
                                                                  .is_marked_unread = is_on,
                                                                  .draft = is_on ? "dear" : ""}));
}

static void each_choice_is_shown_told_and_heard_by_itself(void **state)
{
    (void)state;
    const struct message_inbox_set *told = &world.last[MESSAGE_INBOX_SET].inbox_set;
    struct message_inbox_row *row = &node->inbox[0];
    listed("yard", has_written("bob", "yard", "weeds"), 1);
    device_opens();
    for (uint32_t set = 1; set <= COLUMBA_INBOX_SET_DRAFT; set *= 2) {
        world.refusals[MESSAGE_INBOX_SET].error = ERR_UNAVAILABLE;
        chooses("garden", set, true);
        inbox_is_read(); /* the nodes do not know it yet */
        assert_int_equal(chosen_in("garden"), set);
        world.refusals[MESSAGE_INBOX_SET].error = COLUMBA_OK;
        pass(2 * SECOND);
        assert_int_equal(told->choices, set);
        assert_int_equal(CHOSEN(told, strcmp((char *)node->last_draft + 1, "dear") == 0), set);
        row->muted_until_ms = set == COLUMBA_INBOX_SET_MUTED ? 0 : 7;
        row->is_archived = set != COLUMBA_INBOX_SET_ARCHIVED;
        row->is_pinned = set != COLUMBA_INBOX_SET_PINNED;
        row->is_marked_unread = set != COLUMBA_INBOX_SET_MARKED_UNREAD;
        row->draft = slice_of("\0dear", set == COLUMBA_INBOX_SET_DRAFT ? 0 : 5);
        inbox_is_read();
        assert_int_equal(chosen_in("garden"), 31 - set);
        assert_int_equal(chosen_in("yard"), 0);
        *row = (struct message_inbox_row){.conversation = world.garden, .last = row->last};
        inbox_is_read();
    }
    assert_false(garden()->has_unread);
    chooses("yard", COLUMBA_INBOX_SET_PINNED, true);
    chooses("shed", COLUMBA_INBOX_SET_PINNED, true);
    chooses("garden", COLUMBA_INBOX_SET_DRAFT, true);
    asked(MESSAGE_INBOX_SET);
    settle();
    assert_int_equal(asked(MESSAGE_INBOX_SET), 3);
    row->draft = slice_of("\1sealed with a key that she has not", 35);
    inbox_is_read();
    assert_string_equal(garden()->draft, "dear");
}

static void a_draft_is_told_after_a_second_and_a_half_or_with_another_choice(void **state)
{
    (void)state;
    device_opens();
    for (unsigned letter = 0; letter < 3; letter++) {
        chooses("garden", COLUMBA_INBOX_SET_DRAFT, true);
        pass(499);
    }
    assert_int_equal(asked(MESSAGE_INBOX_SET), 0);
    pass(3);
    assert_int_equal(asked(MESSAGE_INBOX_SET), 1);
    chooses("garden", COLUMBA_INBOX_SET_DRAFT, false);
    chooses("garden", COLUMBA_INBOX_SET_PINNED, true);
    settle();
    assert_int_equal(asked(MESSAGE_INBOX_SET), 1);
    assert_int_equal(node->last_choice.choices, COLUMBA_INBOX_SET_DRAFT | COLUMBA_INBOX_SET_PINNED);
}

static void a_choice_is_told_once_whatever_else_is_chosen_meanwhile(void **state)
{
    (void)state;
    device_opens();
    world.held_type = MESSAGE_INBOX_SET;
    chooses("garden", COLUMBA_INBOX_SET_PINNED, true);
    settle();
    chooses("yard", COLUMBA_INBOX_SET_ACCEPTED, true);
    chooses("yard", COLUMBA_INBOX_SET_ACCEPTED, true);
    arrive();
    assert_int_equal(asked(MESSAGE_INBOX_SET), 2);
    assert_int_equal(node->last_choice.choices, COLUMBA_INBOX_SET_ACCEPTED);
}

/* ---- the conversations ---- */

/* Their names, each with "*" if its newest message is here; then "+" if there are more. */
static const char *names_in(struct columba_list *list)
{
    static char text[100];
    size_t size = 0;
    for (unsigned turn = 0; turn < 4; turn++) {
        columba_list_update(list, NULL);
        settle();
    }
    for (size_t row = 0; row < columba_list_count(list); row++) {
        const struct columba_stored_conversation *talk = columba_list_conversation(list, row);
        const struct id id = conversation_named(talk->name);
        assert_memory_equal(&talk->id, &id, ID_BYTES);
        size += (size_t)snprintf(text + size, sizeof(text) - size, "%s%s ", talk->name,
                                 talk->newest != NULL ? "*" : "");
    }
    strcpy(text + size, columba_list_has_more(list) ? "+" : "");
    return text;
}

static void the_latest_conversations_are_shown_and_only_those_are_fetched(void **state)
{
    (void)state;
    listed("offer", has_written("eve", "offer", "buy"), 1)->is_request = true;
    listed("yard", has_written("bob", "yard", "weeds"), 1);
    listed("plea", has_written("eve", "plea", "give"), 1)->is_request = true;
    listed("shed", has_written("bob", "shed", "tools"), 1);
    listed("empty", (struct id){{0}}, 0);
    device_opens_unseen();
    assert_int_equal(asked(MESSAGE_CONVERSATION_GET), 2 * node->inbox_count); /* name and title */
    const struct message_conversation_get *title =
        &world.last[MESSAGE_CONVERSATION_GET].conversation_get;
    assert_memory_equal(&title->conversation, &node->inbox[5].conversation, ID_BYTES);
    assert_true(title->only_row && title->consistency == COLUMBA_CONSISTENCY_QUORUM);
    struct columba_list *talks = columba_store_conversations(store, 2);
    struct columba_list *requests = columba_store_requests(store, 2);
    assert_string_equal(names_in(talks), "shed* yard* +");
    assert_int_equal(asked(MESSAGE_HISTORY_READ), 2);
    assert_string_equal(names_in(requests), "plea* offer* ");
    assert_true(columba_list_conversation(requests, 0)->is_request);
    chooses("offer", COLUMBA_INBOX_SET_ACCEPTED, true);
    chooses("plea", COLUMBA_INBOX_SET_PINNED, true);
    chooses("pinned", COLUMBA_INBOX_SET_PINNED, true);
    chooses("drafted", COLUMBA_INBOX_SET_DRAFT, true);
    assert_string_equal(names_in(requests), "plea* ");
    asked(MESSAGE_HISTORY_READ);
    columba_list_set_limit(talks, 6);
    assert_string_equal(names_in(talks), "shed* yard* offer* garden* empty drafted ");
    assert_int_equal(asked(MESSAGE_HISTORY_READ), 1);
    assert_int_equal(columba_list_conversation(talks, 4)->active_ms, 0);
    assert_false(columba_list_conversation(talks, 2)->is_request);
    asked(MESSAGE_CONVERSATION_GET);
    inbox_is_read();
    assert_int_equal(asked(MESSAGE_CONVERSATION_GET), 0); /* the nodes know no "drafted" */
    columba_list_destroy(requests);
    columba_list_destroy(talks);
}

static void joining_and_leaving_make_one_conversation_be_read_anew(void **state)
{
    (void)state;
    listed("yard", has_written("bob", "yard", "weeds"), 1);
    device_opens();
    for (unsigned has_left = 2; has_left-- > 0;) {
        const char *news = strcpy(node->title, has_left ? "Roses" : "Tulips");
        has_written("bob", "garden", news);
        has_written("bob", "yard", "untold");
        asked(MESSAGE_INBOX_READ);
        happens(has_left ? HAPPENED_LEFT : HAPPENED_JOINED, "alice", NULL);
        settle();
        assert_int_equal(garden()->has_left, has_left);
        assert_int_equal(asked(MESSAGE_INBOX_READ), !has_left);
        assert_string_equal(garden()->title, news);
        assert_string_equal(message_at(0)->message.body, news);
        assert_string_equal(shown(filed("yard")), "weeds< ");
        assert_string_equal(talk_of("yard")->title, "yard");
        assert_false(talk_of("yard")->has_left);
    }
    /* Of two that have changed at once none is forgotten. */
    node->inbox[0].has_left = node->inbox[1].is_pinned = true;
    node->inbox[0].left_version = hlc_of_unix_ms(ground.now_ms + 1);
    happens(HAPPENED_CHOICE, "alice", NULL);
    group_events[group_event_count - 1].conversation = node->inbox[1].conversation;
    inbox_is_read();
    assert_true(garden()->has_left && talk_of("yard")->is_pinned);
}

static void conversations_whose_names_begin_alike_are_each_read_anew(void **state)
{
    (void)state;
    listed("gardens", has_written("bob", "gardens", "weeds"), 1);
    device_opens();
    for (unsigned i = 0; i < 4; i++) {
        node->inbox[i % 2].muted_until_ms = 1 + i;
        happens(HAPPENED_CHOICE, "alice", NULL);
        group_events[group_event_count - 1].conversation =
            node->inbox[(i + i / 2) % 2].conversation;
        if (i % 2 == 1) {
            settle();
            assert_int_equal(garden()->muted_until_ms, i);
            assert_int_equal(talk_of("gardens")->muted_until_ms, 1 + i);
        }
    }
}

static void a_name_that_the_nodes_did_not_tell_is_shown_once_it_is_used(void **state)
{
    (void)state;
    device_opens();
    world.refusals[MESSAGE_CONVERSATION_GET].error = ERR_NOT_ALLOWED;
    said_in("shed", text_by("alice", "tools"));
    const struct id weeds = said_in("yard", text_by("alice", "weeds"));
    happens(HAPPENED_MARKER, "alice", &weeds);
    group_events[group_event_count - 1].conversation = conversation_named("yard");
    settle();
    for (unsigned is_used = 0; is_used < 2; is_used++) {
        assert_string_equal(columba_list_conversation(world.conversations.list, 0)->title,
                            is_used ? "yard" : "");
        assert_string_equal(columba_list_conversation(world.conversations.list, 1)->title, "");
        OK(columba_store_mark_read(store, "yard", NULL));
        settle();
    }
}

/* ---- their messages ---- */

static void expect_page(struct columba_list *list, const struct id *before, uint32_t limit)
{
    const struct message_history_read *read = &world.last[MESSAGE_HISTORY_READ].history_read;
    const struct id alice = id_of_name(ID_USER, slice_of_text("alice"));
    asked(MESSAGE_HISTORY_READ);
    columba_list_update(list, NULL);
    settle();
    columba_list_update(list, NULL);
    assert_int_equal(asked(MESSAGE_HISTORY_READ), 1);
    assert_memory_equal(&read->before, before, ID_BYTES);
    assert_memory_equal(&read->reader, &alice, ID_BYTES);
    assert_int_equal(read->limit, limit);
    assert_int_equal(read->consistency, COLUMBA_CONSISTENCY_QUORUM);
}

static void who_scrolls_fetches_what_is_behind_the_last_message(void **state)
{
    (void)state;
    struct id ids[130]; /* the newest first */
    for (size_t i = COUNT(ids); i-- > 0;) {
        ids[i] = has_written("bob", "yard", "x");
    }
    device_opens();
    struct columba_list *yard = columba_store_messages(store, "yard", 10);
    expect_page(yard, &(struct id){{0}}, 50);
    assert_true(columba_list_has_more(yard) && !columba_list_message(yard, 9)->is_hole_before);
    columba_list_set_limit(yard, 110);
    expect_page(yard, &ids[49], 60);
    assert_true(columba_list_message(yard, 109)->is_hole_before);
    settle();
    columba_list_set_limit(yard, 1000);
    columba_list_update(yard, NULL);
    assert_int_equal(columba_list_count(yard), COUNT(ids));
    assert_false(columba_list_has_more(yard));
    columba_list_destroy(yard);
    struct columba_list *shed = columba_store_messages(store, "shed", 1000);
    expect_page(shed, &(struct id){{0}}, 300);
    columba_list_destroy(shed);
}

/* As where the newest messages are not for this reader. */
static bool begins_with_an_empty_page(struct fake_node *whose, const struct message *request,
                                      struct message *answer)
{
    *answer = (struct message){
        .type = MESSAGE_HISTORY,
        .history = {.more = true, .next = call_id_beside(whose->rows[0].message, 1)}};
    return request->type == MESSAGE_HISTORY_READ && id_is_zero(&request->history_read.before);
}

static void an_empty_page_that_leads_on_is_not_the_conversations_beginning(void **state)
{
    (void)state;
    world.script = begins_with_an_empty_page;
    device_opens();
    SHOWS("hello< ");
}

static void one_id_in_two_conversations_is_of_two_messages(void **state)
{
    (void)state;
    struct content twin = text_by("bob", "twin");
    twin.created_at_ms = ground.now_ms;
    listed("yard", written("yard", twin), 1);
    device_opens_unseen();
    struct columba_list *one = columba_store_conversations(store, 1);
    assert_non_null(strstr(names_in(one), "* +")); /* whichever is shown is the one fetched */
    columba_list_destroy(one);
    device_shows();
    SHOWS("hello< ");
    assert_string_equal(shown(filed("yard")), "twin< ");
}

static void a_hole_is_shown_where_it_is_and_asked_for_with_pauses(void **state)
{
    (void)state;
    device_opens();
    world.refusals[MESSAGE_HISTORY_READ].error = ERR_UNAVAILABLE;
    world.refusals[MESSAGE_SEND].error = ERR_UNAVAILABLE;
    happens(HAPPENED_CHANNEL, "bob", NULL);
    says("bob", "later");
    pass(20);
    asked(MESSAGE_HISTORY_READ);
    writes_to("garden", "leaves");
    writes_to("garden", "waits");
    pass(20);
    assert_int_equal(asked(MESSAGE_HISTORY_READ), 0);
    for (size_t row = 0; row < 4; row++) {
        assert_true(message_at(row)->is_hole_before);
    }
    world.refusals[MESSAGE_HISTORY_READ].error = COLUMBA_OK;
    pass(SECOND);
    for (size_t row = 0; row < 4; row++) {
        assert_false(message_at(row)->is_hole_before);
    }
}

static void a_search_shows_the_newest_that_have_all_words(void **state)
{
    (void)state;
    static const struct {
        const char *text, *conversation;
        uint32_t limit;
        const char *shown;
    } searches[] = {
        {"ROSE", NULL, 0, "red rose< Rosé or not< roses< "},
        {"rose", NULL, 2, "Rosé or not< roses< "},
        {"rose", "garden", 0, "red rose< roses< "},
        {"rose ", NULL, 0, "red rose< Rosé or not< "},
        {" \trose\n re", NULL, 0, "red rose< "},
        {"re rose", NULL, 0, ""},
        {"rose OR NOT", NULL, 0, "Rosé or not< "},
        {"\"red", NULL, 0, "red rose< "},
    };
    says("bob", "red rose");
    said_in("yard", text_by("bob", "Rosé or not"));
    says("bob", "roses");
    listed("yard", (struct id){{0}}, 0);
    device_opens();
    goes_offline();
    OK(columba_store_react(store, message_at(0)->number, "red"));
    for (size_t i = 0; i < COUNT(searches); i++) {
        struct columba_list *list = columba_store_search(
            store, searches[i].text, searches[i].conversation, searches[i].limit);
        assert_string_equal(shown(list), searches[i].shown);
        assert_int_equal(columba_list_has_more(list), searches[i].limit != 0);
        assert_true(i > 0 || strcmp(columba_list_conversation(list, 1)->name, "yard") == 0);
        columba_list_destroy(list);
    }
}

static void a_store_that_was_made_unsearchable_stays_so(void **state)
{
    (void)state;
    for (unsigned again = 0; again < 2; again++) {
        world.open.is_unsearchable = !again;
        device_opens();
        const struct id said = says("bob", "word");
        settle();
        bob_changes(&said, CHANGE_DELETION, slice_of(NULL, 0));
        pass(SECOND);
        assert_true(message_at(0)->message.is_deleted);
        assert_null(columba_store_search(store, "hello", NULL, 0));
        assert_non_null(strstr(columba_store_error(store), "unsearchable"));
        device_closes();
    }
}

/* ---- signals ---- */

static struct message_member_row others[2];
static bool has_more_members;

static bool has_others(struct fake_node *whose, const struct message *request,
                       struct message *answer)
{
    (void)whose;
    *answer = (struct message){
        .type = MESSAGE_MEMBERS,
        .members = {.rows = others, .row_count = COUNT(others), .more = has_more_members}};
    return request->type == MESSAGE_MEMBERS_READ;
}

static void marks_follow_the_slowest_member_and_never_fall(void **state)
{
    (void)state;
    static const struct {
        unsigned delivered[2], read[2];
        bool has_more;
        const char *shown;
    } steps[] = {
        {{3, 3}, {3, 3}, true, "hello< av bv cv "},  {{1, 3}, {0, 0}, false, "hello< ad bv cv "},
        {{3, 2}, {0, 1}, false, "hello< ad bd cv "}, {{0, 0}, {1, 2}, false, "hello< ar bd cv "},
        {{3, 3}, {2, 0}, false, "hello< ar bd cd "}, {{0, 0}, {3, 3}, false, "hello< ar br cr "},
    };
    const char *names[] = {"bob", "carol"};
    said_in("yard", text_by("alice", "elsewhere"));
    struct id own[4] = {{{0}}};
    for (size_t i = 1; i < COUNT(own); i++) {
        own[i] = says("alice", (const char[]){(char)('a' + i - 1), '\0'});
    }
    qsort(names, COUNT(names), sizeof(names[0]), by_user_id);
    device_opens();
    world.script = has_others;
    for (size_t i = 0; i < COUNT(steps); i++) {
        for (size_t k = 0; k < COUNT(others); k++) {
            const struct slice name = slice_of_text(names[k]);
            others[k] = (struct message_member_row){.user = id_of_name(ID_USER, name),
                                                    .name = name,
                                                    .delivered_up_to = own[steps[i].delivered[k]],
                                                    .read_up_to = own[steps[i].read[k]]};
        }
        has_more_members = steps[i].has_more;
        happens(HAPPENED_DELIVERED, "bob", NULL);
        pass(100);
        SHOWS(steps[i].shown);
    }
    assert_string_equal(shown(filed("yard")), "elsewherev ");
    says("bob", "nobody waits for this to be read");
    said_in("yard", text_by("alice", "nor is this shown"));
    asked(MESSAGE_MEMBERS_READ);
    pass(MINUTE);
    assert_int_equal(asked(MESSAGE_MEMBERS_READ), 0);
}

static void writing_is_shown_where_it_happens_of_sixteen_at_most(void **state)
{
    (void)state;
    char name[2] = "a";
    device_opens();
    for (; name[0] <= 'p'; name[0]++) {
        happens(HAPPENED_TYPING, name, NULL);
        pass(1);
    }
    said_in("yard", text_by("b", "elsewhere"));
    says("z", "has no place");
    settle();
    assert_string_equal(garden()->typing, "a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p");
    happens(HAPPENED_TYPING, "c", NULL);
    group_events[group_event_count - 1].conversation = conversation_named("yard");
    settle();
    assert_string_equal(garden()->typing, "b, c, d, e, f, g, h, i, j, k, l, m, n, o, p");
    assert_string_equal(columba_list_conversation(world.conversations.list, 1)->typing, "c");
}

/* ---- what is kept ---- */

static void what_has_not_left_stays_where_there_are_too_many(void **state)
{
    (void)state;
    world.open.keep_messages = 2;
    listed("yard", has_written("bob", "yard", "1"), 1);
    device_opens();
    world.refusals[MESSAGE_SEND].error = ERR_NOT_ALLOWED;
    pass(1);
    writes_to("yard", "failed");
    const struct id read = said_in("yard", text_by("bob", "2"));
    says("bob", "in between");
    said_in("yard", text_by("alice", "3"));
    said_in("yard", text_by("eve", "4"));
    said_in("yard", text_by("bob", "5"));
    said_in("yard", text_by("bob", "6"));
    said_in("yard", text_by("bob", "7"));
    says("alice", "later");
    const struct columba_id up_to = id_out(&read);
    OK(columba_store_block(store, "eve", true));
    settle();
    OK(columba_store_mark_read(store, "yard", &up_to));
    world.refusals[MESSAGE_CHANGE].error = ERR_NOT_ALLOWED;
    OK(columba_store_react(store, columba_list_message(filed("yard"), 2)->number, "x"));
    UNREAD(2, 3);
    pass(11 * SECOND);
    UNREAD(2, 3);
    assert_string_equal(shown(filed("yard")), "failed! 5< 6< 7< ");
    assert_memory_equal(&world.last[MESSAGE_CHANGE].change.conversation, &talk_of("yard")->id,
                        ID_BYTES);
    assert_true(columba_list_message(filed("yard"), 1)->is_hole_before);
    assert_false(columba_list_message(filed("yard"), 0)->is_hole_before);
    node->inbox[1].last = said_in("yard", text_by("bob", "8"));
    pass(11 * SECOND);
    UNREAD(2, 4);
    node->inbox[1].marker = read;
    node->inbox[1].unread = 9;
    node->has_gap = true;
    said_in("yard", text_by("bob", "9"));
    pass(11 * SECOND);
    UNREAD(2, 10);
}

static void what_is_found_first_and_kept_is_the_newest_whenever_it_came(void **state)
{
    (void)state;
    world.open.keep_messages = 1;
    has_written("bob", "yard", "x1");
    has_written("bob", "yard", "x2");
    listed("yard", has_written("bob", "yard", "x3"), 3);
    device_opens(); /* history comes from the newest on */
    struct columba_list *list = columba_store_search(store, "x", NULL, 0);
    assert_string_equal(shown(list), "x1< x2< x3< ");
    pass(11 * SECOND);
    assert_string_equal(shown(list), "x3< ");
    columba_list_destroy(list);
}

static void what_waits_beyond_the_bound_leaves_its_conversation_as_it_is(void **state)
{
    (void)state;
    const struct columba_message_send send = {.to_user = "carol", .body = "hi", .body_bytes = 2};
    char direct[COLUMBA_NAME_MAX_BYTES + 1];
    assert_true(columba_direct_name("alice", "carol", direct));
    world.open.keep_messages = 1;
    ground.is_offline = true;
    device_opens();
    OK(columba_store_send(store, &send, NULL));
    OK(columba_store_send(store, &send, NULL));
    pass(11 * SECOND);
    ground.is_offline = false;
    pass(MINUTE);
    assert_int_equal(asked(MESSAGE_CONVERSATION_CREATE), 1);
    said_in(direct, text_by("carol", "hello"));
    settle();
    assert_int_equal(talk_of(direct)->unread, 1);
    assert_int_equal(talk_of(direct)->active_ms, ground.now_ms);
}

static void what_has_failed_leaves_again_in_the_order_in_which_it_was_written(void **state)
{
    (void)state;
    device_opens();
    world.refusals[MESSAGE_SEND].error = ERR_NOT_A_MEMBER;
    const uint64_t one = writes_to("garden", "1"), two = writes_to("garden", "2");
    goes_offline();
    OK(columba_store_retry(store, two));
    OK(columba_store_edit(store, one, "uno", 3));
    world.refusals[MESSAGE_SEND].error = COLUMBA_OK;
    world.held_type = MESSAGE_SEND;
    ground.is_offline = false;
    until_asked(MESSAGE_SEND);
    assert_non_null(memmem(node->rows[1].content, node->rows[1].size, "uno", 3));
}

int test_store_timed_lists(void)
{
    const struct CMUnitTest tests[] = {
        TIMED_TEST(an_admins_deletion_leaves_one_unread_message_fewer),
        TIMED_TEST(the_unread_are_the_others_messages_between_marker_and_newest),
        TIMED_TEST(all_is_read_up_to_the_newest_that_the_nodes_have_there),
        TIMED_TEST(what_is_read_while_a_marker_is_on_its_way_is_told_too),
        TIMED_TEST(the_nodes_are_not_asked_what_is_unread_where_that_cannot_have_changed),
        TIMED_TEST(who_is_blocked_is_hidden_in_groups_whatever_happens_to_their_messages),
        TIMED_TEST(who_is_unblocked_while_the_blocking_is_on_its_way_is_not_blocked),
        TIMED_TEST(each_choice_is_shown_told_and_heard_by_itself),
        TIMED_TEST(a_draft_is_told_after_a_second_and_a_half_or_with_another_choice),
        TIMED_TEST(a_choice_is_told_once_whatever_else_is_chosen_meanwhile),
        TIMED_TEST(the_latest_conversations_are_shown_and_only_those_are_fetched),
        TIMED_TEST(joining_and_leaving_make_one_conversation_be_read_anew),
        TIMED_TEST(conversations_whose_names_begin_alike_are_each_read_anew),
        TIMED_TEST(a_name_that_the_nodes_did_not_tell_is_shown_once_it_is_used),
        TIMED_TEST(who_scrolls_fetches_what_is_behind_the_last_message),
        TIMED_TEST(an_empty_page_that_leads_on_is_not_the_conversations_beginning),
        TIMED_TEST(one_id_in_two_conversations_is_of_two_messages),
        TIMED_TEST(a_hole_is_shown_where_it_is_and_asked_for_with_pauses),
        TIMED_TEST(a_search_shows_the_newest_that_have_all_words),
        TIMED_TEST(a_store_that_was_made_unsearchable_stays_so),
        TIMED_TEST(marks_follow_the_slowest_member_and_never_fall),
        TIMED_TEST(writing_is_shown_where_it_happens_of_sixteen_at_most),
        TIMED_TEST(what_has_not_left_stays_where_there_are_too_many),
        TIMED_TEST(what_is_found_first_and_kept_is_the_newest_whenever_it_came),
        TIMED_TEST(what_waits_beyond_the_bound_leaves_its_conversation_as_it_is),
        TIMED_TEST(what_has_failed_leaves_again_in_the_order_in_which_it_was_written),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
