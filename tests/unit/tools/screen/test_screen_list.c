/* The list of conversations: what stands in it, and the ways from one to another. */
#include "screen_world.h"

/* "t1." is the newest. The screen has room for eight. */
static struct screen *list_of(void **state, unsigned count)
{
    for (unsigned i = 1; i <= count; i++) {
        char name[16];
        snprintf(name, sizeof(name), "t%u.", i);
        say_at(*state, name, "bob", NOON - i * MINUTE, "hello");
    }
    return *state;
}

static void an_entry_has_its_count_and_what_goes_on_in_it(void **state)
{
    struct screen *screen = list_of(state, 3);
    screen_resize(screen, 16, 44);
    screen_count(screen, screen->talks[0], 999);
    screen_count(screen, screen->talks[1], 1000);
    talk_set_writer(screen->talks[0], "bob", NOON + 1);
    talk_set_preview(screen->talks[1], "bob: hello");
    assert_true(draft_insert(&screen->talks[2]->draft, slice_of_text("begun"), 100));
    SHOWS("▌t1.                                   11:59\n"
          "▌ bob is typing…                        999\n"
          " t2.                                   11:58\n"
          "  bob: hello                           999+\n"
          " t3.                                   11:57\n"
          "  ✎ begun\n");
    screen_resize(screen, 15, 44);
    SHOWS("\n t3.          ✎ begun                  11:57\n");
    talk_set_title(screen->talks[2], "a name that is long");
    SHOWS("\n a name that… ✎ begun                  11:57\n");
    screen_resize(screen, 15, 43);
    SHOWS("\n a name that is long                  11:57\n");
}

static void what_is_typed_in_the_list_has_the_cursor_and_the_last_row(void **state)
{
    struct screen *screen = list_of(state, 2);
    screen_stand(screen, "offline", true);
    type(screen, "t2");
    SHOWS("\nfind: t2\n");
    CURSOR_AT(9, 8);
    screen_press(screen, SCREEN_ESCAPE);
    SHOWS("\nfind:  offline\n");
    screen_resize(screen, 10, 80);
    SHOWS("\nfind:                   │");
    screen_stand(screen, "", false);
    SHOWS("─ Enter opens · F4 pin, mute, archive ─");
    screen->chosen->is_request = true;
    SHOWS("─ Enter opens · F4 accept, block ─");
    SHOWS(" 1 request │");
    open_talk(screen, "t1.");
    screen_press(screen, SCREEN_ESCAPE);
    CURSOR_AT(9, 6);
}

static void the_list_follows_what_is_chosen(void **state)
{
    static const struct {
        enum screen_key key;
        unsigned times;
        const char *chosen, *first;
    } steps[] = {
        {SCREEN_DOWN, 7, "▌t8.", "help\n t1."},
        {SCREEN_DOWN, 1, "▌t9.", "help\n t2."},
        {SCREEN_PAGE_DOWN, 1, "▌t17.", "help\n t10."},
        {SCREEN_UP, 1, "▌t16.", "help\n t10."},
        {SCREEN_PAGE_UP, 1, "▌t8.", "help\n▌t8."},
        {SCREEN_PAGE_DOWN, 3, "▌t20.", "help\n t13."},
    };
    struct screen *screen = list_of(state, 20);
    for (size_t i = 0; i < COUNT(steps); i++) {
        press(screen, steps[i].key, steps[i].times);
        SHOWS(steps[i].chosen);
        SHOWS(steps[i].first);
    }
    screen_resize(screen, 12, 40);
    SHOWS("help\n t11.");
    screen_wheel(screen, 3, 3, -5);
    SHOWS("help\n t6.");
    HIDES("▌");
    screen_press(screen, SCREEN_UP);
    SHOWS("▌t19.");
}

static void where_nothing_is_chosen_nothing_opens_and_keys_begin_at_the_top(void **state)
{
    struct screen *screen = list_of(state, 20);
    type(screen, "picnic");
    screen_press(screen, SCREEN_DOWN);
    screen_press(screen, SCREEN_ENTER);
    ASKS("");
    for (size_t i = 0; i < 20; i++) {
        talk_set_title(screen->talks[i], i == 0 ? "picnic first" : "picnic");
    }
    SHOWS("help\n picnic first");
    screen_press(screen, SCREEN_DOWN);
    SHOWS("help\n▌picnic first");
}

static void the_first_one_is_chosen_until_somebody_chooses(void **state)
{
    struct screen *screen = *state;
    screen_talk(screen, "garden");
    SHOWS("▌garden");
    open_talk(screen, "attic");
    screen_press(screen, SCREEN_ESCAPE);
    says(screen, 1, "bob", "news");
    SHOWS("▌attic");
    screen_press(screen, SCREEN_UP);
    SHOWS("▌garden");
    press(screen, SCREEN_ESCAPE, 2); /* to the one that is open, and back */
    SHOWS("▌attic");
    type(screen, "pic");
    SHOWS("▌picnic");
}

static void tab_leads_to_what_is_unread_and_two_keys_to_the_neighbours(void **state)
{
    struct screen *screen = list_of(state, 4);
    screen_count(screen, screen->talks[1], 1);
    screen->talks[3]->is_marked_unread = true;
    screen_press(screen, SCREEN_TAB);
    ASKS("load t2.; read t2.; ");
    screen_press(screen, SCREEN_TAB);
    ASKS("choose t4.; load t4.; read t4.; ");
    screen_count(screen, screen->talks[1], 0);
    screen_press(screen, SCREEN_TAB);
    SHOWS("no unread messages");
    screen_loaded(screen, screen->open, false);
    screen_press(screen, SCREEN_NEXT);
    ASKS("");
    screen_press(screen, SCREEN_PREVIOUS);
    ASKS("load t3.; read t3.; ");
    screen_press(screen, SCREEN_NEXT);
    ASKS("load t4.; ");
}

static void a_click_opens_what_is_under_it(void **state)
{
    struct screen *screen = list_of(state, 3);
    screen_resize(screen, 16, 80); /* two rows each, in 24 columns */
    screen_click(screen, 0, 3);
    screen_click(screen, 7, 3);
    screen_click(screen, 1, 24);
    ASKS("");
    for (int row = 1; row <= 6; row++) {
        screen_click(screen, row, 23);
        assert_ptr_equal(screen->open, screen->talks[(row - 1) / 2]);
        forget_actions(screen);
    }
    screen_click_menu(screen, 3, 3);
    type(screen, "p");
    ASKS("choose t2.; ");
}

static void the_corner_does_what_stands_in_it(void **state)
{
    struct screen *screen = list_of(state, 1);
    screen_click(screen, 0, 31);
    screen_click(screen, 5, 39);
    SHOWS("F1 help");
    screen_click(screen, 0, 32);
    SHOWS("press any key to go back");
    screen_click(screen, 5, 5);
    screen_press(screen, SCREEN_ENTER);
    SHOWS("Esc list");
    screen_click(screen, 0, 39);
    SHOWS("find:");
}

static void messages_that_are_found_are_chosen_like_conversations(void **state)
{
    struct screen *screen = *state;
    bob_counts(screen, 1, 60);
    struct talk *picnic = screen_talk(screen, "picnic");
    screen_resize(screen, 10, 50);
    type(screen, "m1");
    for (unsigned i = 0; i <= SCREEN_HITS_MAX; i++) {
        screen_put_hit(screen, picnic, 19 - i % 10, NOON, "a hit");
    }
    assert_int_equal(screen->hit_count, SCREEN_HITS_MAX);
    press(screen, SCREEN_DOWN, 2);
    screen_press(screen, SCREEN_ENTER);
    assert_int_equal(style_of(screen, "m17."), STYLE_FOUND);

    /* Another search there begins anew. */
    screen_click(screen, 0, 49);
    HIDES("a hit");
    type(screen, "gone");
    screen_put_hit(screen, picnic, 99, NOON, "gone");
    screen_press(screen, SCREEN_ENTER);
    screen_loaded(screen, picnic, false);
    SHOWS("no such message here with \"gone\"");
}

static void only_two_need_no_name_for_their_conversation(void **state)
{
    struct screen *screen = list_of(state, 1);
    screen_resize(screen, 10, 80);
    screen_press(screen, SCREEN_NEW);
    type(screen, "bob, carol");
    SHOWS("▌t1."); /* a question is no search */
    SHOWS("members (bob, carol): bob, carol\n");
    press(screen, SCREEN_ENTER, 2);
    SHOWS("a group conversation needs a name");
    ASKS("");
    enter(screen, "three");
    ASKS("create - three; ");
    screen_created(screen, NULL);
    SHOWS("find:");
    screen_press(screen, SCREEN_NEW);
    enter(screen, "bob");
    screen_press(screen, SCREEN_ENTER);
    ASKS("create - ; ");
}

static void choose(struct screen *screen, const char *letter)
{
    screen_press(screen, SCREEN_MENU);
    type(screen, letter);
}

static void a_menu_is_of_what_is_chosen_and_goes_as_it_came(void **state)
{
    struct screen *screen = list_of(state, 4);
    open_talk(screen, "t1.");
    press(screen, SCREEN_MENU, 2);
    HIDES("p pin");
    screen_press(screen, SCREEN_MENU);
    screen_press(screen, SCREEN_ESCAPE);
    SHOWS("Esc list");
    screen_press(screen, SCREEN_ESCAPE);
    screen_press(screen, SCREEN_DOWN);
    choose(screen, "b"); /* it is no request */
    ASKS("");
    choose(screen, "a");
    ASKS("choose t2.; ");
    SHOWS("▌t3.");
    choose(screen, "a");
    SHOWS("▌t4.");
    screen_press(screen, SCREEN_DOWN);
    choose(screen, "a"); /* back from among the archived ones */
    SHOWS("▌t2.");
    screen_press(screen, SCREEN_ESCAPE);
    choose(screen, "p");
    ASKS("choose t3.; choose t2.; choose t1.; ");
}

static void a_conversation_is_muted_for_a_week_or_for_ever(void **state)
{
    struct screen *screen = list_of(state, 1);
    choose(screen, "m");
    SHOWS("mute: h 8 hours · w a week · a always");
    type(screen, "w");
    assert_int_equal(screen->chosen->muted_until_ms, NOON + 7 * 24 * 60 * MINUTE);
    choose(screen, "m");
    choose(screen, "m");
    type(screen, "a");
    assert_int_equal(screen->chosen->muted_until_ms, COLUMBA_MUTED_FOR_EVER);
}

static void one_letter_makes_read_what_is_unread_and_back(void **state)
{
    struct screen *screen = list_of(state, 1);
    screen_look(screen, false);
    screen_count(screen, screen->chosen, 2);
    ASKS("ring -; ");
    screen_count(screen, screen->chosen, 2);
    choose(screen, "u");
    ASKS("read all t1.; choose t1.; ");
    assert_int_equal(screen_unread(screen), 0);
    HIDES("•");
    choose(screen, "u");
    ASKS("choose t1.; ");
    SHOWS("•");
    choose(screen, "u");
    HIDES("•");
}

static void a_menu_offers_the_opposite_of_what_is_so(void **state)
{
    static const char *const steps[][2] = {{"p", " p pin · m mute · a archive · u unread\n"},
                                           {"u", " p unpin · m mute · a archive · u unread\n"},
                                           {"a", " p unpin · m mute · a archive · u read\n"},
                                           {"y", " p unpin · m mute · a unarchive · u read\n"}};
    struct screen *screen = *state;
    screen_resize(screen, 10, 50);
    screen_press(screen, SCREEN_MENU);
    assert_int_equal(screen->menu, SCREEN_NO_MENU); /* of nothing */
    struct talk *talk = list_of(state, 1)->chosen;
    for (size_t i = 0; i < COUNT(steps); i++) {
        screen_press(screen, SCREEN_MENU);
        SHOWS(steps[i][1]);
        type(screen, steps[i][0]);
    }
    ASKS("choose t1.; choose t1.; choose t1.; ");
    talk->muted_until_ms = NOON + 1;
    screen_press(screen, SCREEN_MENU);
    SHOWS("m unmute");
    type(screen, "pasted");
    talk->is_request = true;
    screen_press(screen, SCREEN_MENU);
    SHOWS(" y accept · b block · a unarchive\n");
    HIDES("1 request");
    type(screen, "x");
    ASKS("");
    talk->is_archived = false;
    screen_press(screen, SCREEN_MENU);
    SHOWS(" y accept · b block · a archive\n");
    SHOWS("1 request · F1 help");
    screen_press(screen, SCREEN_ENTER); /* any other key does what it always does */
    ASKS("choose t1.; load t1.; read t1.; ");
}

static void all_messages_are_searched_from_the_second_letter_and_in_the_list_only(void **state)
{
    struct screen *screen = list_of(state, 1);
    type(screen, "h");
    assert_string_equal(screen_search(screen), "");
    SHOWS(" no matches\n F3 in a chat: older\n");
    type(screen, "e");
    assert_string_equal(screen_search(screen), "he");
    screen_resize(screen, 10, 150);
    screen_put_hit(screen, screen->talks[0], 1, NOON - 60 * MINUTE, "bob: hello");
    screen_count(screen, screen->talks[0], 7);
    SHOWS("\n▌t1.                          11:00 │");
    screen_press(screen, SCREEN_NEW);
    type(screen, "he");
    assert_string_equal(screen_search(screen), "");
    HIDES("11:00");
}

static void a_new_conversation_is_asked_for_once_and_opens_only_for_who_has_waited(void **state)
{
    struct screen *screen = list_of(state, 1);
    screen_press(screen, SCREEN_NEW);
    screen_press(screen, SCREEN_ENTER);
    SHOWS("find:");
    screen_press(screen, SCREEN_NEW);
    enter(screen, "bob");
    SHOWS("\nname (Enter: none):\n");
    press(screen, SCREEN_ENTER, 2);
    SHOWS("one moment…");
    ASKS("create - ; ");
    screen_press(screen, SCREEN_NEW);
    enter(screen, "bob, eve");
    screen_created(screen, screen->talks[0]);
    SHOWS("\nname:\n");
    screen_press(screen, SCREEN_ENTER);
    assert_int_equal(style_of(screen, "a group conversation"), STYLE_TROUBLE);
    screen_press(screen, SCREEN_HELP);
    screen_press(screen, SCREEN_QUIT);
    ASKS("quit -; ");
}

static void what_is_over_does_not_count_and_times_are_those_of_her_zone(void **state)
{
    struct screen *screen = list_of(state, 1);
    screen_resize(screen, 10, 50);
    screen->chosen->muted_until_ms = NOON;
    talk_set_writer(screen->chosen, "bob", NOON);
    screen_count(screen, screen->chosen, 2);
    say_at(screen, "old", "bob", NOON - (UINT64_C(1) << 32), "x");
    say_at(screen, "month", "bob", NOON - UINT64_C(30) * 24 * 60 * MINUTE, "x");
    SHOWS("2 new · F1 help\n▌t1.                                     11:59  2\n month");
    SHOWS("18 Nov\n old");
    choose(screen, "m");
    SHOWS("mute: h");
    say_at(screen, "month", "bob", NOON - MINUTE, "x");
    say_at(screen, "month", "bob", NOON, "x");
    open_talk(screen, "month");
    screen_resize(screen, 12, 40);
    setenv("TZ", "EAST-12", 1);
    tzset();
    SHOWS("bob 23:59\n  x\n────── Saturday, 19 December 2026 ──────\nbob 00:00\n");
    setenv("TZ", "UTC", 1);
    tzset();
    screen_changed(screen, screen->open);
    SHOWS("18 December");
}

static void the_menu_is_of_what_was_under_the_mouse_also_in_a_list_that_is_narrowed(void **state)
{
    struct screen *screen = list_of(state, 3);
    open_talk(screen, "t2.");
    screen_press(screen, SCREEN_ESCAPE);
    type(screen, "t3");
    screen_click_menu(screen, 1, 3);
    type(screen, "a");
    ASKS("choose t3.; ");
}

static void keys_and_clicks_count_two_rows_for_each_in_a_tall_list(void **state)
{
    struct screen *screen = list_of(state, 30);
    screen_resize(screen, 17, 80);
    press(screen, SCREEN_PAGE_DOWN, 2);
    SHOWS("▌t13.");
    SHOWS("help\n t7.");
    screen_press(screen, SCREEN_PAGE_UP);
    screen_press(screen, SCREEN_UP);
    SHOWS("help\n▌t6.");
    screen_click(screen, 14, 0);
    assert_string_equal(screen->open->name, "t12.");
    screen_press(screen, SCREEN_NEXT); /* without the question there is room for one more */
    SHOWS("help\n t6.");
    SHOWS("▌t13.");
    screen_wheel(screen, 3, 23, 99);
    SHOWS("help\n t23.");
    screen_wheel(screen, 3, 24, -99);
    SHOWS("help\n t23.");
    screen_wheel(screen, 3, 23, -99);
    SHOWS("help\n t1.");
}

static void messages_that_are_found_stand_behind_the_names_that_are(void **state)
{
    struct screen *screen = list_of(state, 12);
    screen_resize(screen, 5, 50);
    type(screen, "t1");
    for (uint64_t i = 0; i < 2; i++) {
        screen_put_hit(screen, screen->talks[i], (i + 1) << 32, NOON, i ? "second" : "first");
    }
    SHOWS("help\n▌t1.");
    press(screen, SCREEN_DOWN, 4);
    SHOWS("help\n t11.");
    SHOWS("▌t1.            first");
    screen_press(screen, SCREEN_PAGE_DOWN);
    SHOWS("help\n t12.");
    screen_press(screen, SCREEN_ENTER);
    ASKS("load t2.; read t2.; ");
    assert_int_equal(screen->goal, UINT64_C(2) << 32);
    screen_loaded(screen, screen->open, false);
    assert_int_equal(screen->goal, 0);
    screen_click(screen, 0, 49);
    SHOWS("▌t2.");
    type(screen, "t4");
    screen_press(screen, SCREEN_ENTER);
    assert_null(screen->wanted);
}

static void a_name_is_found_by_any_part_or_by_the_beginnings_of_words(void **state)
{
    static const char *const cases[][2] = {
        {"RASSE", "+"},      {"émile", "+"},   {"ile str", "+"},    {"str  emi ", "+"},
        {"ras emi", "-"},    {"emi ras", "-"}, {"e-mail emi", "+"}, {"mail str emi", "+"},
        {"mail str x", "-"}, {"b emi", "-"},   {"4b emi", "+"},     {"m emi", "+"},
        {"ДОМ", "+"},        {"дон", "-"},     {"t1", "-"},         {"a emi", "-"}};
    struct screen *screen = list_of(state, 1);
    talk_set_title(screen->chosen, "Emile Straße 4b, e-mail дом");
    for (size_t i = 0; i < COUNT(cases); i++) {
        type(screen, cases[i][0]);
        SHOWS(cases[i][1][0] == '+' ? "▌Emile" : "no matches");
        screen_press(screen, SCREEN_ESCAPE);
    }
}

static void a_letter_of_the_menu_sets_one_thing_and_closes_it(void **state)
{
    static const struct {
        const char *letter;
        uint64_t set;
        const char *after; /* pinned, archived, marked, request */
    } steps[] = {
        {"p", COLUMBA_INBOX_SET_PINNED, "1001"},   {"b", COLUMBA_INBOX_SET_ARCHIVED, "1101"},
        {"b", COLUMBA_INBOX_SET_ARCHIVED, "1101"}, {"u", COLUMBA_INBOX_SET_MARKED_UNREAD, "1111"},
        {"y", COLUMBA_INBOX_SET_ACCEPTED, "1110"}, {"p", COLUMBA_INBOX_SET_PINNED, "0110"},
        {"a", COLUMBA_INBOX_SET_ARCHIVED, "0010"}, {"a", COLUMBA_INBOX_SET_ARCHIVED, "0110"},
        {"m", COLUMBA_INBOX_SET_MUTED, "0110"}};
    struct screen *screen = list_of(state, 3);
    open_talk(screen, "t2.");
    struct talk *talk = screen->open, *other = screen->chosen = screen->talks[0];
    talk->is_request = true;
    talk->muted_until_ms = NOON + 1;
    SHOWS(" request: F4");
    for (size_t i = 0; i < COUNT(steps); i++) {
        char after[8];
        choose(screen, steps[i].letter);
        assert_int_equal(screen->action_count, 1 + (steps[i].letter[0] == 'b'));
        assert_ptr_equal(screen->actions[0].talk, talk);
        assert_int_equal(expect_action(screen, SCREEN_DO_CHOOSE).number, steps[i].set);
        sprintf(after, "%d%d%d%d", talk->is_pinned, talk->is_archived, talk->is_marked_unread,
                talk->is_request);
        assert_string_equal(after, steps[i].after);
        assert_true(screen->menu == SCREEN_NO_MENU && screen->chosen == other);
    }
    assert_int_equal(talk->muted_until_ms, 0);
    talk->muted_until_ms = NOON;
    talk->is_marked_unread = false;
    talk->unread = 1;
    screen_resize(screen, 10, 59);
    screen_press(screen, SCREEN_MENU);
    SHOWS(" p pin · m mute · a unarchive · u read ");
    type(screen, "u");
    ASKS("read all t2.; choose t2.; ");
}

int test_screen_list(void)
{
    const struct CMUnitTest tests[] = {
        SCREEN_TEST(an_entry_has_its_count_and_what_goes_on_in_it),
        SCREEN_TEST(what_is_typed_in_the_list_has_the_cursor_and_the_last_row),
        SCREEN_TEST(the_list_follows_what_is_chosen),
        SCREEN_TEST(where_nothing_is_chosen_nothing_opens_and_keys_begin_at_the_top),
        SCREEN_TEST(the_first_one_is_chosen_until_somebody_chooses),
        SCREEN_TEST(tab_leads_to_what_is_unread_and_two_keys_to_the_neighbours),
        SCREEN_TEST(a_click_opens_what_is_under_it),
        SCREEN_TEST(the_corner_does_what_stands_in_it),
        SCREEN_TEST(messages_that_are_found_are_chosen_like_conversations),
        SCREEN_TEST(only_two_need_no_name_for_their_conversation),
        SCREEN_TEST(a_menu_is_of_what_is_chosen_and_goes_as_it_came),
        SCREEN_TEST(a_conversation_is_muted_for_a_week_or_for_ever),
        SCREEN_TEST(what_is_over_does_not_count_and_times_are_those_of_her_zone),
        SCREEN_TEST(one_letter_makes_read_what_is_unread_and_back),
        SCREEN_TEST(a_menu_offers_the_opposite_of_what_is_so),
        SCREEN_TEST(all_messages_are_searched_from_the_second_letter_and_in_the_list_only),
        SCREEN_TEST(a_new_conversation_is_asked_for_once_and_opens_only_for_who_has_waited),
        SCREEN_TEST(the_menu_is_of_what_was_under_the_mouse_also_in_a_list_that_is_narrowed),
        SCREEN_TEST(keys_and_clicks_count_two_rows_for_each_in_a_tall_list),
        SCREEN_TEST(messages_that_are_found_stand_behind_the_names_that_are),
        SCREEN_TEST(a_name_is_found_by_any_part_or_by_the_beginnings_of_words),
        SCREEN_TEST(a_letter_of_the_menu_sets_one_thing_and_closes_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
