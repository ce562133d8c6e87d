/* Part of test_store_timed: the terminal chat on alice's store, without its terminal. */
#include "tests/unit/support/directory.h"
#include "store_timed_world.h"

#include "tools/chat/chat.h"
#include "columba_secure.h"

static struct chat chat;
static char *keys_folder;

/* Until the screen has all that the store can get. */
static void turn(void)
{
    for (unsigned i = 0; i < 3; i++) {
        for (struct screen_action action; screen_next_action(chat.screen, &action);) {
            if (action.type == SCREEN_DO_LOAD) {
                chat_show(&chat, action.talk);
            } else if (action.type == SCREEN_DO_OLDER) {
                chat_show_older(&chat);
            }
        }
        settle();
        chat_update(&chat);
    }
}

static struct talk *talk_named(const char *name)
{
    return screen_talk(chat.screen, name);
}

static struct talk *talk_opens(const char *name)
{
    screen_open(chat.screen, talk_named(name));
    turn();
    return chat.screen->open;
}

static struct talk *chat_opens(void)
{
    device_opens_unseen();
    chat = (struct chat){.client = client,
                         .store = store,
                         .user = "alice",
                         .screen = screen_create("alice"),
                         .talks = columba_store_conversations(store, 0),
                         .asking = columba_store_requests(store, 0)};
    screen_resize(chat.screen, 10, 80);
    turn();
    return talk_named("garden");
}

static int chat_end(void **state)
{
    assert_null(chat.requests);
    chat_forget_view(&chat);
    screen_destroy(chat.screen);
    if (world.open.secure != NULL) {
        device_closes();
        columba_secure_close(world.open.secure);
        directory_destroy(keys_folder);
    }
    return world_end(state);
}

static void notice_is(bool is_trouble, const char *text)
{
    turn();
    assert_string_equal(chat.screen->notice, text);
    assert_int_equal(chat.screen->is_trouble, is_trouble);
}

static void types(const char *text)
{
    screen_type(chat.screen, slice_of_text(text));
    turn();
}

static void the_chat_lists_a_conversation_as_the_store_has_it(void **state)
{
    (void)state;
    strcpy(node->title, "Roses");
    const struct id hello = node->inbox[0].marker = node->rows[0].message;
    node->inbox[0].last = written("garden", text_by("bob", "again"));
    pass(SECOND);
    struct talk *talk = chat_opens();
    assert_string_equal(talk_title(talk), "Roses");
    assert_string_equal(talk->preview, "bob: again");
    assert_memory_equal(&talk->read_up_to, &hello, ID_BYTES);
    assert_true(talk->unread == 1 && talk->is_counted && talk->at_ms == ground.now_ms - SECOND);
    for (unsigned bits = 16; (bits /= 2) > 0;) {
        OK(columba_store_choose(store,
                                &(struct columba_inbox_choice){.conversation = "garden",
                                                               .set = 15,
                                                               .muted_until_ms = bits & 1,
                                                               .is_archived = bits & 2,
                                                               .is_pinned = bits & 4,
                                                               .is_marked_unread = bits & 8}));
        turn();
        assert_int_equal(talk->muted_until_ms + 2u * talk->is_archived + 4u * talk->is_pinned +
                             8u * talk->is_marked_unread,
                         bits);
        assert_false(talk->is_encrypted);
    }
    happens(HAPPENED_TYPING, "dan", NULL);
    turn();
    assert_int_equal(talk->writes_until_ms, ground.now_ms + 10 * SECOND);
    assert_string_equal(talk->writer, "dan");
    talk_opens("garden");
    assert_true(talk->count == 2 && !talk->is_encrypted && !talk->has_older);
    chat_block(&chat, talk, "bob");
    turn();
    assert_true(talk->count == 0 && talk->preview[0] == '\0');
    goes_offline();
    pass(SECOND);
    turn();
    assert_string_equal(chat.screen->standing, "offline: messages will be sent later");
    assert_true(chat.screen->is_offline);
    ground.is_offline = false;
    world.refusals[MESSAGE_SYNC].error = ERR_UNLINKED;
    pass(MINUTE);
    turn();
    assert_string_equal(chat.screen->standing, "unlinked: use a new --device");
    assert_false(chat.screen->is_offline);
}

static void the_chat_keeps_a_draft_and_takes_another_over_unless_she_has_written(void **state)
{
    (void)state;
    struct talk *talk = chat_opens();
    for (unsigned i = 0; i < 3; i++) { /* in the list, then where it is open */
        const char *draft = (const char *[]){"one", "two", "three"}[i];
        OK(columba_store_set_draft(store, "garden", draft));
        turn();
        chat_keep_draft(&chat);
        assert_string_equal(draft_text(&talk->draft), draft);
        if (i == 1) {
            talk_opens("garden");
        }
    }
    types("!");
    OK(columba_store_set_draft(store, "garden", "four"));
    turn();
    talk_edit(talk, talk->posts); /* which is no draft */
    talk_opens("yard");
    assert_string_equal(columba_list_conversation(chat.talks, 0)->draft, "three!");
}

static void the_chat_finds_messages_and_blocks_the_writer_of_a_request(void **state)
{
    (void)state;
    listed("offer", written("offer", text_by("eve", "a lot of Cheap old seed")), 1)->is_request =
        true;
    listed("plea", written("plea", text_by("dan", "seed, cheap")), 1)->is_request = true;
    assert_false(chat_opens()->is_request);
    assert_true(talk_named("offer")->is_request);
    types("cheap se");
    const struct hit *hits = chat.screen->hits;
    assert_int_equal(chat.screen->hit_count, 2);
    assert_string_equal(hits[0].text, "dan: seed, cheap");
    assert_string_equal(hits[1].text, "eve: …lot of Cheap old seed");
    assert_int_equal(hits[0].at_ms, ground.now_ms);
    const uint64_t number = hits[1].number;
    assert_ptr_equal(hits[1].talk, talk_named("offer"));
    assert_int_equal(talk_opens("offer")->posts[0].number, number);
    assert_int_equal(chat.screen->hit_count, 0);
    chat_block(&chat, chat.screen->open, NULL);
    turn();
    assert_string_equal(node->contact_name, "eve");
    notice_is(false, "eve is blocked (undo with columba contacts)");
}

static void the_chat_reaches_what_is_older_than_it_follows(void **state)
{
    (void)state;
    char name[8];
    for (unsigned i = 0; i < 101; i++) {
        node->inbox[0].last = written("garden", text_by("bob", "x"));
    }
    for (uint16_t i = 200; i > 0; i--) {
        snprintf(name, sizeof(name), "t%u", i);
        listed(name, message_id_make(i, 0, &world.garden), 0);
    }
    chat_opens();
    struct talk *talk = talk_opens("garden");
    assert_int_equal(chat.screen->talk_count, 201); /* any may be pinned */
    assert_true(!talk->is_loading && talk->count == 100 && talk->has_older);
    screen_press(chat.screen, SCREEN_HOME);
    turn();
    assert_true(talk->count == 102 && !talk->has_older && !talk->is_loading);
    OK(columba_store_set_draft(store, name, "far"));
    screen_press(chat.screen, SCREEN_ESCAPE);
    types("t");
    assert_string_equal(draft_text(&talk_named(name)->draft), "far");

    screen_press(chat.screen, SCREEN_DELETE_LEFT);
    turn();
    OK(columba_store_set_draft(store, name, "last"));
    turn();
    assert_string_equal(draft_text(&talk_named(name)->draft), "far");
    chat.screen->chosen = talk_named(name);
    turn();
    assert_string_equal(draft_text(&talk_named(name)->draft), "last");

    chat.screen->mode = SCREEN_IN_TALK;
    goes_offline();
    pass(SECOND);
    turn();
    OK(columba_store_set_draft(store, name, "back"));
    turn();
    assert_string_equal(draft_text(&talk_named(name)->draft), "last");
    talk_opens("t2");
    assert_true(talk_opens("garden")->has_older); /* in the file */
    ground.is_offline = false;
    pass(MINUTE);
    turn();
    assert_string_not_equal(draft_text(&talk_named(name)->draft), "last");
}

static char made[100];
static const char *only_member; /* NULL: all are there */

/* Two have read everything, one has got it, and one has not. */
static bool members_answer(struct fake_node *whose, const struct message *request,
                           struct message *answer)
{
    static const char *names[] = {"alice", "r1", "r2", "d", "s"};
    static struct message_member_row rows[COUNT(names)];
    const struct message_conversation_create *create = &request->conversation_create;
    if (request->type == MESSAGE_CONVERSATION_CREATE) {
        size_t bytes = 0;
        for (uint32_t i = 0; i < create->member_count; i++) {
            bytes += create->members[i].name.size;
        }
        snprintf(made, sizeof(made), "kind %u, %zu letters, by %.*s", create->kind, bytes,
                 (int)create->by.size, (const char *)create->by.data);
    }
    qsort(names, COUNT(names), sizeof(names[0]), by_user_id);
    for (size_t i = 0; i < COUNT(names); i++) {
        const struct id none = {{0}}, last = whose->rows[whose->row_count - 1].message;
        rows[i] = (struct message_member_row){
            id_of_name(ID_USER, slice_of_text(names[i])), slice_of_text(names[i]),
            names[i][0] != 's' ? last : none, .read_up_to = names[i][0] == 'r' ? last : none};
    }
    *answer = (struct message){.type = MESSAGE_MEMBERS,
                               .members = {.rows = rows, .row_count = COUNT(names)}};
    for (size_t i = 0; only_member && i < COUNT(names); i++) {
        if (strcmp(names[i], only_member) == 0) {
            answer->members = (struct message_members){.rows = &rows[i], .row_count = 1};
        }
    }
    return request->type == MESSAGE_MEMBERS_READ;
}

static void the_chat_tells_who_else_is_there_and_how_far_they_are(void **state)
{
    (void)state;
    world.script = members_answer;
    says("alice", "mine");
    chat_opens();
    struct talk *talk = talk_opens("garden");
    chat_load_members(&chat, talk);
    turn();
    assert_string_equal(talk->members, "r2, r1, s, d");
    assert_true(world.last[MESSAGE_MEMBERS_READ].members_read.limit >= 10);
    const struct id alice = id_of_name(ID_USER, slice_of_text("alice"));
    assert_memory_equal(&world.last[MESSAGE_MEMBERS_READ].members_read.reader, &alice, ID_BYTES);
    chat_tell_receipts(&chat, talk, &talk->posts[1].id);
    notice_is(false, "read: r2, r1 · delivered: d · not yet: s");
    for (unsigned i = 0; i < 3; i++) { /* that she writes, every five seconds */
        chat_tell_typing(&chat, talk);
        pass(5 * SECOND / 2);
        assert_int_equal(asked(MESSAGE_TYPING), i != 1);
    }
    talk = talk_named("direct:x");
    chat_know_members(talk, "bob");
    chat_know_members(talk, "bob, eve");
    assert_string_equal(talk_title(talk), "bob");
}

static void the_chat_makes_a_conversation_in_her_name_or_says_why_not(void **state)
{
    (void)state;
    static const char *const cases[][4] = {
        {"trio", " bob  ,, ,  caroline ", "kind 2, 16 letters, by alice", ""},
        {"", "bob", "kind 1, 8 letters, by alice", ""},
        {"", "alice", "", "not the name of another user: alice"},
        {"taken", "bob", "", "no"}};
    world.script = members_answer;
    chat_opens();
    pass(SECOND);
    for (size_t i = 0; i < COUNT(cases); i++) {
        char others[32];
        world.refusals[MESSAGE_CONVERSATION_CREATE] = (struct message_status){
            .error = i == 3 ? ERR_NOT_ALLOWED : COLUMBA_OK, .text = slice_of_text("no")};
        made[0] = '\0';
        chat.screen->mode = SCREEN_IN_CREATION;
        chat_create(&chat, strdup(cases[i][0]), strcpy(others, cases[i][1]));
        settle();
        assert_string_equal(made, cases[i][2]);
        assert_string_equal(chat.screen->notice, cases[i][3]);
        assert_int_equal(chat.screen->is_trouble, i >= 2);
        assert_string_equal(chat.screen->talks[0]->name, "trio");
        assert_int_equal(chat.screen->mode, SCREEN_IN_TALK);
        assert_int_equal(chat.screen->open->at_ms, ground.now_ms);
    }
}

static void the_chat_makes_no_conversation_of_only_some_of_the_names(void **state)
{
    (void)state;
    world.script = members_answer;
    chat_opens();
    pass(SECOND);
    for (size_t count = 999; count <= 1000; count++) {
        char others[5001];
        for (size_t i = 0; i < count; i++) {
            snprintf(others + 5 * i, 6, "u%03zu,", i % 1000);
        }
        made[0] = '\0';
        chat.screen->mode = SCREEN_IN_CREATION;
        chat_create(&chat, strdup("crowd"), others);
        settle();
        assert_int_equal(made[0] != '\0', count == 999);
        assert_int_equal(chat.screen->mode, SCREEN_IN_TALK);
    }
    notice_is(true, "too many names: at most 999");
}

static void the_chat_keeps_an_edit_and_the_draft_apart_while_she_is_elsewhere(void **state)
{
    (void)state;
    chat_opens();
    struct talk *talk = talk_opens("garden");
    types("begun");
    talk_edit(talk, talk->posts);
    talk_opens("yard");
    assert_string_equal(draft_text(&talk->draft), "hello");
    talk_opens("garden");
    OK(columba_store_set_draft(store, "garden", "newer"));
    turn();
    chat_keep_draft(&chat);
    assert_string_equal(draft_text(&talk->draft), "hello");
    assert_string_equal(draft_text(&talk->aside), "newer");
}

static void the_chat_tells_of_one_member_of_none_and_that_the_nodes_refuse(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {"d", "delivered: d"}, {"s", "not yet: s"}, {"alice", "no other members"}};
    world.script = members_answer;
    says("alice", "mine");
    chat_opens();
    struct talk *talk = talk_opens("garden");
    for (size_t i = 0; i < COUNT(cases); i++) {
        only_member = cases[i][0];
        chat_tell_receipts(&chat, talk, &talk->posts[1].id);
        notice_is(false, cases[i][1]);
    }
    only_member = NULL;
    world.refusals[MESSAGE_MEMBERS_READ] =
        (struct message_status){.error = ERR_NOT_ALLOWED, .text = slice_of_text("no")};
    for (unsigned is_ending = 0; is_ending < 2; is_ending++) {
        chat_load_members(&chat, talk);
        chat_load_members(&chat, talk);
        chat_tell_receipts(&chat, talk, &talk->posts[1].id);
        if (is_ending) {
            screen_notice(chat.screen, false, "bye");
            chat_forget_requests(&chat);
        }
        notice_is(!is_ending, is_ending ? "bye" : "no");
    }
    assert_null(talk->members);
}

static void the_chat_blocks_nobody_unless_it_knows_whom(void **state)
{
    (void)state;
    listed("offer", written("offer", text_by("alice", "who?")), 0)->is_request = true;
    listed("mute", (struct id){{0}}, 0)->is_request = true;
    chat_opens();
    for (size_t i = 0; i < chat.screen->talk_count; i++) {
        chat_block(&chat, chat.screen->talks[i], NULL);
        notice_is(true, "select their message, then press d and b");
    }
    chat_block(&chat, talk_named("offer"), "");
    notice_is(true, "give the name of another user to block");
    assert_string_equal(node->contact_name, "");
}

static void the_chat_waits_for_messages_only_while_a_node_answers(void **state)
{
    (void)state;
    world.script = members_answer;
    for (unsigned i = 0; i < 3; i++) {
        node->inbox[0].last = written("garden", text_by("bob", "x"));
    }
    chat_opens();
    assert_string_equal(chat.screen->standing, "");
    world.held_type = MESSAGE_HISTORY_READ;
    struct talk *talk = talk_opens("yard");
    assert_true(talk->is_loading && talk->has_older);
    goes_offline();
    pass(SECOND);
    turn();
    assert_true(talk->is_loaded && !talk->is_loading && !talk->has_older);
    talk = talk_opens("garden");
    assert_true(talk->is_loaded && !talk->has_older && !talk->members);
    world.held_type = 0;
    ground.is_offline = false;
    pass(MINUTE);
    turn();
    assert_int_equal(talk->count, 4);
    assert_string_equal(talk->members, "r2, r1, s, d");
    assert_string_equal(chat.screen->standing, "");
}

static void the_chat_moves_neither_a_conversation_nor_its_marker_without_a_reason(void **state)
{
    (void)state;
    char bob[] = "bob";
    listed("quiet", (struct id){{0}}, 0)->has_unread = false;
    pass(SECOND);
    struct talk *talk = chat_opens(), *quiet = chat.screen->talks[0];
    const uint64_t begun_ms = ground.now_ms;
    assert_string_equal(quiet->name, "quiet");
    assert_true(!quiet->preview && !quiet->is_counted && quiet->writes_until_ms == 0);
    chat_create(&chat, NULL, bob); /* there was no memory for its name */
    talk->read_up_to.bytes[15] = 1;
    pass(SECOND);
    OK(columba_store_set_draft(store, "quiet", "a"));
    OK(columba_store_set_draft(store, "garden", "b"));
    chat_create(&chat, strdup("quiet"), bob); /* to have one more member */
    turn();
    assert_true(quiet->at_ms == begun_ms && talk->read_up_to.bytes[15] == 1);
    assert_string_equal(draft_text(&quiet->draft), "a");
    talk->draft.cursor = 0;
    says("bob", "news");
    turn();
    assert_true(chat.screen->talks[0] == talk && talk->draft.cursor == 0);
}

static void the_chat_follows_drafts_hits_and_messages_more_than_once(void **state)
{
    (void)state;
    chat_opens();
    types("he");
    says("bob", "help");
    turn();
    assert_int_equal(chat.screen->hit_count, 2);
    types("lp");
    assert_int_equal(chat.screen->hit_count, 1);
    types("x");
    assert_int_equal(chat.screen->hit_count, 0);
    struct talk *talk = talk_opens("garden");
    assert_null(chat.hits);
    const struct id news = says("bob", "news");
    types("mine");
    assert_memory_equal(&talk->read_up_to, &news, ID_BYTES);
    chat_keep_draft(&chat);
    for (char draft[] = "1"; draft[0] <= '2'; draft[0]++) {
        OK(columba_store_set_draft(store, "garden", draft));
        turn();
        chat_keep_draft(&chat);
        assert_string_equal(draft_text(&talk->draft), draft);
    }
}

static void the_chat_waits_for_each_older_page_which_is_half_as_long_as_all_before(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 230; i++) {
        node->inbox[0].last = written("garden", text_by("bob", "x"));
    }
    chat_opens();
    struct talk *talk = talk_opens("garden");
    screen_press(chat.screen, SCREEN_HOME);
    turn();
    assert_true(talk->count == 150 && !talk->is_loading);
    screen_press(chat.screen, SCREEN_HOME);
    turn();
    assert_true(talk->count == 225 && chat.posts_loaded == 150);
    talk_opens("yard");
    assert_true(talk_opens("garden")->count == 100 && !talk->is_loading);
}

static void the_chat_tells_other_trouble_in_the_words_of_the_store(void **state)
{
    (void)state;
    struct columba_store_status status;
    chat_opens();
    ground.is_damaged = true;
    chat_update(&chat);
    columba_store_status_get(store, &status);
    ground.is_damaged = false;
    assert_true(status.error.text[0] != '\0' && !chat.screen->is_offline);
    assert_string_equal(chat.screen->standing, status.error.text);
}

static void the_chat_shows_the_lock_on_a_device_with_keys(void **state)
{
    (void)state;
    char name[4096];
    snprintf(name, sizeof(name), "%s/keys", keys_folder = directory_create());
    world.open.secure = columba_secure_open(
        client,
        &(struct columba_secure_new){
            .path = name, .user = "alice", .device = "phone", .flags = COLUMBA_SECURE_PLAIN_FILE},
        NULL);
    assert_true(chat_opens()->is_encrypted);
    assert_true(talk_opens("yard")->is_encrypted); /* which is in no list yet */
    assert_string_equal(talk_opens("garden")->posts[0].remark, "not encrypted");
}

static void the_chat_shows_news_of_several_conversations_at_once_each_in_its_own(void **state)
{
    (void)state;
    static const char *const names[] = {"off", "offer", "offers", "plain"};
    for (size_t i = 0; i < COUNT(names); i++) {
        listed(names[i], written(names[i], text_by(names[i], "seed")), 1)->is_request = i < 3;
    }
    strcpy(node->title, "Roses");
    chat_opens();
    for (size_t i = 0; i < COUNT(names); i++) {
        OK(columba_store_set_draft(store, names[i], names[i]));
    }
    turn();
    for (size_t i = 0; i < COUNT(names); i++) {
        assert_string_equal(draft_text(&talk_named(names[i])->draft), names[i]);
        OK(columba_store_set_draft(store, names[i], i % 2 ? "" : "offers!"));
    }
    turn();
    for (size_t i = 0; i < 3; i++) {
        assert_string_equal(draft_text(&talk_named(names[i])->draft), i % 2 ? "" : "offers!");
        chat_block(&chat, talk_named(names[i]), NULL);
        assert_int_equal(strcspn(chat.screen->notice, " "), strlen(names[i]));
    }
    chat_block(&chat, talk_named("off"), "eve");
    notice_is(false, "eve is blocked (undo with columba contacts)");
}

static void the_chat_keeps_its_pages_and_its_draft_when_the_same_one_is_opened_again(void **state)
{
    (void)state;
    char draft[3001];
    for (unsigned i = 0; i < 160; i++) {
        node->inbox[0].last = written("garden", text_by("bob", "seed"));
    }
    chat_opens();
    struct talk *talk = talk_opens("garden");
    screen_press(chat.screen, SCREEN_HOME);
    turn();
    screen_press(chat.screen, SCREEN_ESCAPE);
    types("see");
    assert_int_equal(chat.screen->hit_count, SCREEN_HITS_MAX);
    assert_true(talk_opens("garden")->count == 150 && !talk->is_loading);
    snprintf(draft, sizeof(draft), "%03000d", 0);
    OK(columba_store_set_draft(store, "garden", draft));
    turn();
    chat_keep_draft(&chat);
    assert_int_equal(talk->draft.bytes, 3000);
    talk->draft.cursor = 7;
    chat_keep_draft(&chat);
    assert_int_equal(talk->draft.cursor, 7);
    draft_clear(&talk->draft);
    talk_opens("garden");
    talk_opens("yard");
    assert_string_equal(columba_list_conversation(chat.talks, 0)->draft, "");
    OK(columba_store_set_draft(store, "garden", draft));
    turn();
    assert_int_equal(talk->draft.bytes, 3000);
    asked(MESSAGE_MEMBERS_READ);
    turn();
    assert_int_equal(asked(MESSAGE_MEMBERS_READ), 0);
    screen_press(chat.screen, SCREEN_ESCAPE);
    types("see"); /* it may end in a search */
}

static void the_chat_tells_who_has_read_the_message_that_is_meant(void **state)
{
    (void)state;
    char others[] = "b c ,x";
    node->bob_read = says("alice", "one");
    says("alice", "two");
    chat_opens();
    struct talk *talk = talk_opens("garden");
    for (size_t i = 1; i <= 2; i++) {
        chat_tell_receipts(&chat, talk, &talk->posts[i].id);
        notice_is(false, i == 1 ? "read: bob" : "not yet: bob");
    }
    world.script = members_answer;
    chat_create(&chat, strdup("x"), others);
    settle();
    assert_string_equal(made, "kind 2, 9 letters, by alice");
    chat_create(&chat, strdup("y"), strcpy(others, "bob"));
    settle();
    assert_string_equal(made, "kind 2, 8 letters, by alice");
    chat.screen->mode = SCREEN_IN_CREATION;
    chat_create(&chat, strdup(""), others);
    settle();
    assert_string_equal(chat.screen->open->name, "direct:alice,bob");
    chat_create(&chat, strdup(""), strcpy(others, " "));
    notice_is(true, "not the name of another user: ");
}

static void the_chat_lists_all_that_it_has_before_any_node_answers(void **state)
{
    (void)state;
    for (uint16_t i = 201; i > 0; i--) {
        char name[8];
        snprintf(name, sizeof(name), "t%u", i);
        listed(name, message_id_make(i, 0, &world.garden), 0);
    }
    chat_opens();
    chat_forget_view(&chat);
    screen_destroy(chat.screen);
    device_closes();
    goes_offline();
    chat_opens();
    assert_int_equal(chat.screen->talk_count, 202);
}

#define CHAT_TEST(test) cmocka_unit_test_setup_teardown(test, world_begin, chat_end)

int test_store_timed_chat(void)
{
    const struct CMUnitTest tests[] = {
        CHAT_TEST(the_chat_lists_a_conversation_as_the_store_has_it),
        CHAT_TEST(the_chat_keeps_a_draft_and_takes_another_over_unless_she_has_written),
        CHAT_TEST(the_chat_finds_messages_and_blocks_the_writer_of_a_request),
        CHAT_TEST(the_chat_reaches_what_is_older_than_it_follows),
        CHAT_TEST(the_chat_tells_who_else_is_there_and_how_far_they_are),
        CHAT_TEST(the_chat_makes_a_conversation_in_her_name_or_says_why_not),
        CHAT_TEST(the_chat_makes_no_conversation_of_only_some_of_the_names),
        CHAT_TEST(the_chat_keeps_an_edit_and_the_draft_apart_while_she_is_elsewhere),
        CHAT_TEST(the_chat_tells_of_one_member_of_none_and_that_the_nodes_refuse),
        CHAT_TEST(the_chat_blocks_nobody_unless_it_knows_whom),
        CHAT_TEST(the_chat_waits_for_messages_only_while_a_node_answers),
        CHAT_TEST(the_chat_moves_neither_a_conversation_nor_its_marker_without_a_reason),
        CHAT_TEST(the_chat_follows_drafts_hits_and_messages_more_than_once),
        CHAT_TEST(the_chat_waits_for_each_older_page_which_is_half_as_long_as_all_before),
        CHAT_TEST(the_chat_tells_other_trouble_in_the_words_of_the_store),
        CHAT_TEST(the_chat_shows_the_lock_on_a_device_with_keys),
        CHAT_TEST(the_chat_shows_news_of_several_conversations_at_once_each_in_its_own),
        CHAT_TEST(the_chat_keeps_its_pages_and_its_draft_when_the_same_one_is_opened_again),
        CHAT_TEST(the_chat_tells_who_has_read_the_message_that_is_meant),
        CHAT_TEST(the_chat_lists_all_that_it_has_before_any_node_answers),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
