/* Part of test_screen: keys where they are not expected, and texts where there is little room. */
#include "screen_world.h"

static struct screen *picnic_of(void **state, unsigned count)
{
    bob_counts(*state, 1, count);
    open_talk(*state, "picnic");
    return *state;
}

static void nothing_is_read_behind_the_list_and_her_own_is_once_it_is_stored(void **state)
{
    struct screen *screen = picnic_of(state, 1);
    says(screen, 2, "alice", "from elsewhere");
    ASKS("read picnic; ");
    screen_press(screen, SCREEN_ESCAPE);
    says(screen, 3, "bob", "her reaction waits")->state = POST_QUEUED;
    ASKS("");
    screen_resize(screen, 10, 80);
    screen_look(screen, true);
    ASKS("read picnic; ");
}

static void it_rings_once_and_tells_in_each_conversation_that_she_writes(void **state)
{
    struct screen *screen = picnic_of(state, 1);
    struct talk *picnic = screen->open;
    screen_look(screen, false);
    screen_count(screen, picnic, 1);
    screen_count(screen, picnic, 2);
    ASKS("ring -; ");
    enter(screen, "a");
    type(screen, "b");
    screen->open = screen_talk(screen, "garden");
    type(screen, "c");
    assert_int_equal(screen->action_count, 4);
    assert_true(screen->actions[2].talk == picnic && screen->actions[3].talk == screen->open);
    press(screen, SCREEN_QUIT, SCREEN_ACTIONS_MAX); /* what finds no room is given back */
    screen_press(screen, SCREEN_NEW);
    enter(screen, "bob");
    enter(screen, "two");
}

static void a_question_has_the_keys_and_the_line_above_it_to_itself(void **state)
{
    struct screen *screen = picnic_of(state, 20);
    screen->chosen = screen->open;
    screen->open->is_request = true;
    talk_set_reply(screen->open, screen->open->posts);
    talk_edit(screen->open, &(struct post){.number = 1, .text = ""});
    screen_press(screen, SCREEN_FIND);
    type(screen, "b");
    screen_press(screen, SCREEN_HOME);
    type(screen, "a");
    SHOWS("m20.\n─ ↑ reply, react, edit ─");
    SHOWS("search for: ab\n");
    static char text[1999];
    screen_type(screen, slice_of(memset(text, 'x', sizeof(text)), sizeof(text)));
    assert_int_equal(style_of(screen, "too long"), STYLE_TROUBLE);
    screen->chosen = NULL;
    screen_click(screen, 3, 3);
    assert_int_equal(screen->mode, SCREEN_IN_TALK);
    screen_press(screen, SCREEN_HELP);
    type(screen, "x");
    SHOWS("\n✎\n");
    type(screen, "written");
    assert_int_equal(style_of(screen, "written"), STYLE_TEXT);
    HIDES("too long");
}

static void a_choice_follows_the_clicks_and_ends_with_other_keys_or_its_message(void **state)
{
    struct screen *screen = picnic_of(state, 20);
    screen_press(screen, SCREEN_UP);
    screen_press(screen, SCREEN_PAGE_UP);
    screen_click(screen, 8, 3); /* below the messages, though more would follow */
    assert_int_equal(screen->mode, SCREEN_IN_TALK);
    screen_click(screen, 7, 3);
    screen_click(screen, 6, 3);
    SHOWS("▌ m13.");
    screen_press(screen, SCREEN_LEFT);
    assert_int_equal(screen->mode, SCREEN_IN_TALK);
    screen_press(screen, SCREEN_UP);
    talk_trim(screen->open, 0);
    screen_changed(screen, screen->open);
    HIDES("delete");
    screen_press(screen, SCREEN_ENTER);
    assert_int_equal(screen->mode, SCREEN_IN_TALK);
    says(screen, 0, "bob", "without a number");
    screen_press(screen, SCREEN_END);
    screen_press(screen, SCREEN_UP);
    HIDES("▌");
}

static void without_a_conversation_no_key_or_click_leads_into_one(void **state)
{
    struct screen *screen = *state;
    screen_resize(screen, 10, 80);
    screen_press(screen, SCREEN_FIND);
    screen_press(screen, SCREEN_NEXT);
    screen_wheel(screen, 3, 50, -3);
    type(screen, "pic");
    screen_click(screen, 3, 50);
    screen_click_menu(screen, 3, 50);
    screen_press(screen, SCREEN_TAB);
    assert_int_equal(style_of(screen, "no unread messages"), STYLE_FAINT);
    assert_int_equal(style_of(screen, "pic"), STYLE_TEXT);
    ASKS("");
    says(screen, 1, "bob", "hi");
    screen_talk(screen, "garden");
    screen_click_menu(screen, 7, 3); /* where nothing stands */
    assert_int_equal(screen->menu, SCREEN_NO_MENU);
    SHOWS("▌picnic");
    screen_press(screen, SCREEN_NEXT);
    ASKS("load garden; ");
}

static void the_wheel_ends_with_the_list_and_typing_leads_to_its_top(void **state)
{
    struct screen *screen = *state;
    struct talk *talk = screen_talk(screen, "picnic");
    screen_resize(screen, 16, 40);
    type(screen, "hi");
    for (char text[] = "hit a"; text[4] <= 'j'; text[4]++) {
        screen_put_hit(screen, talk, (uint64_t)text[4], NOON, text);
    }
    screen_wheel(screen, 3, 3, 50);
    screen_wheel(screen, 3, 3, -1);
    SHOWS("help\n picnic                            12:00\n  hit c\n");
    SHOWS("  hit i\nfind: hi\n");
    assert_int_equal(style_of(screen, "hit c"), STYLE_TEXT);
    screen_resize(screen, 17, 40);
    SHOWS("  hit i\n\nfind: hi\n");
    type(screen, "t");
    SHOWS("▌ hit a");
    screen_wheel(screen, 3, 3, 1);
    screen_resize(screen, 30, 40);
    SHOWS("▌ hit a");
    screen_click(screen, 3, 3);
    assert_int_equal(screen->goal, 'b');
    assert_int_equal(style_of(screen, "searching"), STYLE_FAINT);
}

static void news_take_nothing_from_who_is_looking_for_a_name(void **state)
{
    struct screen *screen = *state;
    type(screen, "zz");
    says(screen, 1, "bob", "hi");
    type(screen, "z");
    says(screen, 2, "bob", "ho");
    screen_put_hit(screen, screen->talks[0], 2, NOON, "zzz");
    SHOWS("▌picnic");
}

static void conversations_of_one_moment_keep_their_order_and_she_her_place(void **state)
{
    struct screen *screen = *state;
    for (const char *name = "abcb"; *name; name++) {
        say_at(screen, (char[]){*name, '.', '\0'}, "bob", NOON, "x");
    }
    press(screen, SCREEN_DOWN, 2);
    for (unsigned i = 0; i < 2; i++) {
        screen_press(screen, SCREEN_MENU);
        type(screen, "a");
        SHOWS(i == 0 ? "▌b." : "▌a.");
    }
    screen_press(screen, SCREEN_MENU);
    type(screen, "m");
    type(screen, "x");
    assert_true(screen->menu == SCREEN_NO_MENU && screen->chosen->muted_until_ms == 0);
    screen_count(screen, screen->chosen, 1);
    screen_press(screen, SCREEN_TAB);
    assert_string_equal(screen->open->name, "a.");
    screen_press(screen, SCREEN_MENU);
    screen_click(screen, 0, 0);
    assert_int_equal(screen->menu, SCREEN_NO_MENU);
}

static void the_line_of_what_is_new_stands_with_the_first_new_message(void **state)
{
    struct screen *screen = picnic_of(state, 3);
    screen->open->new_after = id_at(1);
    SHOWS("2026 ───────\n───────────────── new ──────────────────\nbob 12:00\n  m1.");
    screen->open->new_after = screen->open->posts[1].id;
    screen_changed(screen, screen->open);
    screen_click(screen, 5, 3);
    SHOWS("\nbob 12:00\n▌ m3.");
}

static void what_is_long_leaves_room_for_what_stands_beside_it(void **state)
{
    struct screen *screen = *state;
    screen_resize(screen, 10, 16);
    says(screen, 1, "alice", "abcdefg")->is_edited = true;
    SHOWS("\n▌picnic\n");
    type(screen, "a very long one");
    SHOWS("\nfind: a very l…\n");
    CURSOR_AT(9, 15);
    open_talk(screen, "picnic");
    SHOWS("\n  abcdefg (e… ✓\n");
    says(screen, 2, "bob", "abcdefghijk\nl");
    SHOWS("\n  abcdefghijk\n  l\n");
    type(screen, "abcdefghijklm \n");
    screen_press(screen, SCREEN_LEFT);
    SHOWS("› abcdefghijklm\n");
    CURSOR_AT(8, 15);
    screen_resize(screen, 10, 100);
    screen_click(screen, 0, 91);
    HIDES("Keys");
    assert_int_equal(picture_cell(&screen->picture, 0, 90)->style, STYLE_HEAD_FAINT);
}

static void a_text_ends_where_its_size_says_and_a_line_within_4_kib(void **state)
{
    struct screen *screen = picnic_of(state, 1);
    static char text[5000];
    screen_type(screen, slice_of("a\nbé", 4));
    screen_press(screen, SCREEN_DELETE_WORD);
    assert_string_equal(draft_text(&screen->open->draft), "a\n");
    assert_int_equal(sign_next(slice_of("e\u0301", 2)).taken, 1);
    assert_int_equal(sign_end(slice_of("ae\u0301", 2), 1), 2);
    assert_int_equal(sign_line(slice_of(memset(text, ' ', sizeof(text)), sizeof(text)), 9), 4096);
    talk_set_members(screen->open, "boa, bob");
    assert_int_equal(style_of(screen, "bob 12"), STYLE_PERSON + 1);
}

static void type_and_go_back(struct screen *screen, const char *text)
{
    type(screen, text);
    screen_press(screen, SCREEN_HOME);
}

static void one_letter_is_a_text_also_with_the_cursor_before_it(void **state)
{
    struct screen *screen = picnic_of(state, 20);
    screen_resize(screen, 10, 50);
    type_and_go_back(screen, "x");
    HIDES("↑ reply");
    screen_press(screen, SCREEN_PAGE_UP);
    screen_press(screen, SCREEN_END);
    CURSOR_AT(9, 3);
    screen_press(screen, SCREEN_HOME);
    SHOWS("↓ more: PgDn");
    open_talk(screen, "garden");
    screen_press(screen, SCREEN_ESCAPE);
    screen_stand(screen, "unlinked", false);
    SHOWS("✎ x");
    type_and_go_back(screen, "z");
    SHOWS("no matches");
    HIDES("unlinked");
    type_and_go_back(screen, "z");
    assert_string_equal(screen_search(screen), "zz");
    open_talk(screen, "picnic");
    screen_press(screen, SCREEN_FIND);
    type_and_go_back(screen, "7");
    screen_press(screen, SCREEN_ENTER);
    assert_int_equal(style_of(screen, "m17."), STYLE_FOUND);
    screen_press(screen, SCREEN_NEW);
    type_and_go_back(screen, "a,b");
    screen_press(screen, SCREEN_ENTER);
    SHOWS("name:");
    type_and_go_back(screen, "n");
    screen_press(screen, SCREEN_ENTER);
    ASKS("create - n; ");
    type(screen, "typed meanwhile, and more than a row takes");
    screen_created(screen, screen->open);
    type_and_go_back(screen, ", by far ");
    SHOWS(" by\n  far x\n");
}

static void one_message_is_news_and_any_trouble_a_reason_why_nothing_is_there(void **state)
{
    struct screen *screen = *state;
    screen_resize(screen, 8, 80);
    screen_stand(screen, "unlinked", false);
    SHOWS("\n nothing here yet       │   ↑ ↓ Enter");
    open_talk(screen, "picnic");
    screen_loaded(screen, screen->open, false);
    screen->open->is_loading = true;
    SHOWS("no messages on this device yet");
    struct talk *garden = screen_talk(screen, "garden");
    garden->unread = 1;
    SHOWS(" 1 new │");
    assert_true(style_of(screen, "garden") == STYLE_STRONG &&
                style_of(screen, " 1  ") == STYLE_UNREAD);
    screen_click(screen, 5, 50);
    assert_int_equal(screen->mode, SCREEN_IN_TALK);
    assert_true(
        talk_put(screen->open, &(struct post){id_at(1), 1, "bob", "x", 1, "r", "o", .reply = "q"}));
    screen_loaded(screen, screen->open, false);
    ASKS("read picnic; ");
    assert_true(shows(screen, "│ q\n") && shows(screen, "│   r\n") && shows(screen, "│   o\n"));
}

static void what_is_typed_for_a_conversation_that_is_not_made_stands_in_no_other(void **state)
{
    struct screen *screen = picnic_of(state, 1);
    screen_press(screen, SCREEN_NEW);
    enter(screen, "bob");
    enter(screen, "us");
    type(screen, "secret");
    screen_created(screen, NULL);
    assert_true(screen->mode == SCREEN_IN_TALK && screen->open->draft.bytes == 0);
    enter(screen, "a");
    screen_press(screen, SCREEN_UP);
    type(screen, "rr");
    assert_null(screen->open->reply);
    ASKS("create - us; send picnic a; ");
}

int test_screen_edges(void)
{
    const struct CMUnitTest tests[] = {
        SCREEN_TEST(nothing_is_read_behind_the_list_and_her_own_is_once_it_is_stored),
        SCREEN_TEST(it_rings_once_and_tells_in_each_conversation_that_she_writes),
        SCREEN_TEST(a_question_has_the_keys_and_the_line_above_it_to_itself),
        SCREEN_TEST(a_choice_follows_the_clicks_and_ends_with_other_keys_or_its_message),
        SCREEN_TEST(without_a_conversation_no_key_or_click_leads_into_one),
        SCREEN_TEST(the_wheel_ends_with_the_list_and_typing_leads_to_its_top),
        SCREEN_TEST(news_take_nothing_from_who_is_looking_for_a_name),
        SCREEN_TEST(conversations_of_one_moment_keep_their_order_and_she_her_place),
        SCREEN_TEST(the_line_of_what_is_new_stands_with_the_first_new_message),
        SCREEN_TEST(what_is_long_leaves_room_for_what_stands_beside_it),
        SCREEN_TEST(a_text_ends_where_its_size_says_and_a_line_within_4_kib),
        SCREEN_TEST(one_letter_is_a_text_also_with_the_cursor_before_it),
        SCREEN_TEST(one_message_is_news_and_any_trouble_a_reason_why_nothing_is_there),
        SCREEN_TEST(what_is_typed_for_a_conversation_that_is_not_made_stands_in_no_other),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
