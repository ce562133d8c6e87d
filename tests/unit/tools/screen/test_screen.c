/* The terminal chat without a terminal: what is pressed, what comes, and what stands there then. */
#include "screen_world.h"

#include "tests/unit/client/support/counted_heap.h"

/* --- what stands there ------------------------------------------------------------------------ */

static void a_wide_screen_has_the_list_and_a_conversation(void **state)
{
    (void)state;
    struct screen *screen = screen_of(16, 62);
    say_at(screen, "garden", "bob", NOON - 3 * 24 * 60 * MINUTE, "Who waters today?");
    say_at(screen, "picnic", "bob", NOON - 2 * MINUTE,
           "Bring 🍅 and 你好, please; the others have all the rest of it.");
    say_at(screen, "picnic", "alice", NOON - MINUTE, "I will.");
    talk_set_preview(screen_talk(screen, "picnic"), "alice: I will.");
    screen_talk(screen, "garden")->unread = 3;
    open_talk(screen, "picnic");
    screen_type(screen, slice_of_text("And bread"));
    expect_text(screen, " alice          3 new │ picnic                         F1 help\n"
                        "▌picnic         11:59 │\n"
                        "▌ alice: I will.      │\n"
                        " garden        15 Dec │\n"
                        "                   3  │\n"
                        "                      │\n"
                        "                      │\n"
                        "                      │\n"
                        "                      │ ────── Friday, 18 December 2026 ──────\n"
                        "                      │ bob 11:58\n"
                        "                      │   Bring 🍅 and 你好, please; the\n"
                        "                      │   others have all the rest of it.\n"
                        "                      │ alice 11:59\n"
                        "                      │   I will. ✓\n"
                        "                      │ ──────────────────────────────────────\n"
                        "                      │ › And bread\n");
    screen_destroy(screen);
}

static void a_narrow_screen_has_one_or_the_other(void **state)
{
    (void)state;
    struct screen *screen = screen_of(8, 30);
    say_at(screen, "picnic", "bob", NOON - MINUTE, "Ten?");
    expect_text(screen, " alice                 F1 help\n"
                        "▌picnic                  11:59\n\n\n\n\n\nfind:\n");
    screen_press(screen, SCREEN_ENTER);
    expect_text(screen, "picnic                Esc list\n"
                        "\n"
                        "\n"
                        "── Friday, 18 December 2026 ──\n"
                        "bob 11:59\n"
                        "  Ten?\n"
                        "─ ↑ reply, react, edit ───────\n"
                        "›\n");
    screen_press(screen, SCREEN_ESCAPE);
    assert_true(shows(screen, "find:"));
    screen_destroy(screen);
}

static void a_narrow_list_says_what_is_wrong(void **state)
{
    (void)state;
    struct screen *screen = screen_of(8, 50);
    screen_stand(screen, "unlinked", false);
    assert_true(shows(screen, " see the last line\n\n\n\nfind:  unlinked"));
    screen_stand(screen, "offline", true);
    assert_true(shows(screen, " nothing here yet\n no node reachable\n\n\n\nfind:  offline"));
    screen_notice(screen, true, "no node answers");
    assert_true(shows(screen, "find:  no node answers"));
    screen_destroy(screen);
}

static void a_remark_stands_below_a_text_or_in_its_place(void **state)
{
    (void)state;
    struct screen *screen = screen_of(10, 30);
    struct post post = {.id = id_at(NOON),
                        .from = "bob",
                        .text = "Look:",
                        .text_bytes = 5,
                        .remark = "https://example.org/a/long/path/to/it.png",
                        .at_ms = NOON};
    open_talk(screen, "picnic");
    assert_true(talk_put(screen->open, &post));
    post.id = id_at(NOON + 1);
    post.text_bytes = 0;
    post.remark = "sealed";
    assert_true(talk_put(screen->open, &post));
    screen_changed(screen, screen->open);
    assert_true(shows(screen, "bob 12:00\n"
                              "  Look:\n"
                              "  https://example.org/a/\n"
                              "  long/path/to/it.png\n"
                              "  sealed\n"));
    screen_destroy(screen);
}

/* Every cell is one sign that may be shown, whatever names and texts are. */
static void check_cells(struct screen *screen)
{
    const struct picture *picture = screen_draw(screen, NOON);
    for (int row = 0; row < picture->rows; row++) {
        for (int column = 0; column < picture->columns; column++) {
            const char *text = picture_cell(picture, row, column)->text;
            assert_true(text[0] || column > 0);
            for (struct slice rest = slice_of_text(text); rest.size > 0;) {
                uint32_t character = 0;
                size_t length = utf8_character(rest, &character);
                assert_true(length > 0 && utf8_is_shown(character));
                rest = slice_of(rest.data + length, rest.size - length);
            }
        }
    }
    assert_true(picture->cursor_row < picture->rows || picture->rows == 0);
    assert_true(picture->cursor_column < picture->columns || picture->columns == 0);
}

static void nothing_steers_the_terminal(void **state)
{
    (void)state;
    struct screen *screen = screen_of(40, 100);
    char bytes[256];
    for (int i = 1; i < 256; i++) {
        bytes[i - 1] = (char)i;
    }
    bytes[255] = '\0';
    say_at(screen, bytes, bytes, NOON, bytes);
    say_at(screen, bytes,
           "\xe2\x80\xae"
           "bob",
           NOON + 1,
           "\x1b]0;title\x07\x1b[2J\xc2\x9b"
           "31m\xe2\x80\xae");
    talk_set_preview(screen_talk(screen, bytes), bytes);
    screen_notice(screen, true, "%s", bytes);
    check_cells(screen);
    open_talk(screen, bytes);
    check_cells(screen);
    screen_type(screen, slice_of_text(bytes));
    check_cells(screen);
    screen_destroy(screen);
}

static void who_is_writing_is_shown_for_a_while(void **state)
{
    (void)state;
    struct screen *screen = screen_of(10, 80);
    open_talk(screen, "picnic");
    talk_set_writer(screen->open, "bob", NOON + 1);
    assert_true(shows(screen, "bob is typing"));
    talk_set_writer(screen->open, "bob", NOON);
    assert_false(shows(screen, "bob is typing"));
    screen_destroy(screen);
}

/* Whoever writes chooses their name, and the nodes anybody's: of every length. */
static void no_name_forges_the_lock_or_hides_it(void **state)
{
    (void)state;
    char name[100];
    struct screen *screen = screen_of(10, 80);
    open_talk(screen, "picnic");
    for (int spaces = 0; spaces < 80; spaces++) {
        snprintf(name, sizeof(name), "bob%*s🔒", spaces, "");
        talk_set_writer(screen->open, name, NOON + 1);
        screen->open->is_encrypted = false;
        assert_false(shows(screen, "🔒…─\n"));
        snprintf(name, sizeof(name), "bob%*s", spaces, "");
        talk_set_writer(screen->open, name, NOON + 1);
        screen->open->is_encrypted = true;
        assert_true(shows(screen, "🔒 ─"));
    }
    screen_destroy(screen);
}

/* --- writing ---------------------------------------------------------------------------------- */

static void a_character_is_what_a_person_takes_for_one(void **state)
{
    (void)state;
    struct screen *screen = screen_of(10, 40);
    open_talk(screen, "picnic");
    const struct draft *draft = &screen->open->draft;
    screen_type(screen, slice_of_text("a👨‍👩‍👧e\u0301🇩🇪x"));
    screen_press(screen, SCREEN_LEFT);
    screen_press(screen, SCREEN_DELETE_LEFT);
    assert_string_equal(draft_text(draft), "a👨‍👩‍👧e\u0301x");
    screen_press(screen, SCREEN_DELETE_LEFT);
    assert_string_equal(draft_text(draft), "a👨‍👩‍👧x");
    screen_press(screen, SCREEN_LEFT);
    screen_press(screen, SCREEN_DELETE_RIGHT);
    assert_string_equal(draft_text(draft), "ax");
    screen_type(screen, slice_of_text("你"));
    screen_draw(screen, NOON);
    assert_int_equal(screen->picture.cursor_column, 2 + 1 + 2);
    screen_press(screen, SCREEN_ENTER);
    struct screen_action send = expect_action(screen, SCREEN_DO_SEND);
    assert_string_equal(send.text, "a你x");
    free(send.text);
    assert_string_equal(draft_text(draft), "");
    screen_destroy(screen);
}

static void a_character_with_more_marks_than_any_is_cut_between_them(void **state)
{
    (void)state;
    struct screen *screen = screen_of(10, 40);
    open_talk(screen, "picnic");
    screen_type(screen, slice_of_text("e"));
    for (int i = 0; i < 100; i++) {
        screen_type(screen, slice_of_text("\u0301"));
    }
    while (screen->open->draft.bytes > 0) {
        screen_press(screen, SCREEN_DELETE_LEFT);
        const struct draft *draft = &screen->open->draft;
        assert_true(utf8_is_valid(slice_of(draft_text(draft), draft->bytes)));
    }
    screen_destroy(screen);
}

static void each_conversation_keeps_what_is_written_in_it(void **state)
{
    (void)state;
    struct screen *screen = screen_of(10, 80);
    open_talk(screen, "picnic");
    screen_type(screen, slice_of_text("one\r\ntwo"));
    open_talk(screen, "garden");
    assert_false(shows(screen, "two"));
    screen_press(screen, SCREEN_ENTER);
    assert_int_equal(screen->action_count, 0);
    open_talk(screen, "picnic");
    screen_press(screen, SCREEN_ENTER);
    struct screen_action send = expect_action(screen, SCREEN_DO_SEND);
    assert_string_equal(send.text, "one\ntwo");
    free(send.text);
    screen_destroy(screen);
}

/* From a connection that hung, or a terminal that does not say what is pasted: many keys come
 * before the first one's action is done. */
static void what_is_typed_in_one_go_is_sent(void **state)
{
    (void)state;
    static const char text[] = "a line that is longer than there are actions";
    struct screen *screen = screen_of(10, 80);
    unsigned sent = 0;
    open_talk(screen, "picnic");
    for (unsigned line = 0; line < 100; line++) {
        for (size_t i = 0; i < sizeof(text) - 1; i++) {
            screen_type(screen, slice_of(text + i, 1));
        }
        screen_press(screen, SCREEN_ENTER);
        while (!screen_has_room(screen) || (line == 99 && sent < 100)) {
            struct screen_action send = expect_action(screen, SCREEN_DO_SEND);
            assert_string_equal(send.text, text);
            free(send.text);
            sent++;
        }
    }
    assert_int_equal(sent, 100);
    screen_destroy(screen);
}

static void who_goes_back_at_once_sees_the_conversation(void **state)
{
    (void)state;
    struct screen *screen = screen_of(10, 80);
    struct talk *picnic = screen_talk(screen, "picnic"), *loaded = NULL;
    struct screen_action action;
    screen_open(screen, picnic);
    screen_open(screen, screen_talk(screen, "garden"));
    screen_open(screen, picnic);
    while (screen_next_action(screen, &action)) {
        loaded = action.type == SCREEN_DO_LOAD ? action.talk : loaded;
    }
    assert_ptr_equal(loaded, picnic);
    screen_destroy(screen);
}

static void what_is_typed_while_a_conversation_is_made_stands_in_it(void **state)
{
    (void)state;
    struct screen *screen = screen_of(10, 80);
    open_talk(screen, "picnic");
    screen_press(screen, SCREEN_NEW);
    screen_type(screen, slice_of_text("bob"));
    screen_press(screen, SCREEN_ENTER);
    screen_type(screen, slice_of_text("dessert"));
    screen_press(screen, SCREEN_ENTER);
    struct screen_action create = expect_action(screen, SCREEN_DO_CREATE);
    assert_string_equal(create.text, "dessert");
    assert_string_equal(create.members, "bob");
    free(create.text);
    free(create.members);
    screen_type(screen, slice_of_text("Cake?"));
    screen_press(screen, SCREEN_ENTER);
    assert_int_equal(screen->action_count, 0);
    screen_created(screen, screen_talk(screen, "dessert"));
    assert_string_equal(screen->open->name, "dessert");
    assert_string_equal(draft_text(&screen->open->draft), "Cake?");
    assert_string_equal(draft_text(&screen_talk(screen, "picnic")->draft), "");
    screen_destroy(screen);
}

/* --- what is done with a message -------------------------------------------------------------- */

static void number_posts(struct talk *talk)
{
    for (size_t i = 0; i < talk->count; i++) {
        talk->posts[i].number = i + 1;
    }
}

static void a_message_is_chosen_and_changed(void **state)
{
    (void)state;
    struct screen *screen = screen_of(12, 60);
    say_at(screen, "picnic", "alice", NOON, "mine");
    say_at(screen, "picnic", "bob", NOON + 1, "his");
    open_talk(screen, "picnic");
    number_posts(screen->open);
    screen_type(screen, slice_of_text("begun"));
    forget_actions(screen);
    screen_press(screen, SCREEN_UP);
    assert_true(shows(screen, "▌ his"));
    assert_false(shows(screen, "e edit"));
    screen_press(screen, SCREEN_UP);
    screen_press(screen, SCREEN_UP);
    assert_true(shows(screen, "▌ mine"));
    screen_type(screen, slice_of_text("i"));
    assert_memory_equal(expect_action(screen, SCREEN_DO_TELL).replied.bytes, id_at(NOON).bytes, 16);
    screen_press(screen, SCREEN_UP);
    screen_press(screen, SCREEN_UP);
    screen_type(screen, slice_of_text("e"));
    screen_type(screen, slice_of_text("!"));
    forget_actions(screen);
    screen_press(screen, SCREEN_ENTER);
    struct screen_action edit = expect_action(screen, SCREEN_DO_EDIT);
    assert_string_equal(edit.text, "mine!");
    assert_int_equal(edit.number, 1);
    free(edit.text);
    assert_string_equal(draft_text(&screen->open->draft), "begun");
    screen_press(screen, SCREEN_UP);
    screen_type(screen, slice_of_text("d"));
    screen_type(screen, slice_of_text("e")); /* not his, for everyone */
    assert_int_equal(screen->action_count, 0);
    screen_press(screen, SCREEN_UP);
    screen_type(screen, slice_of_text("d"));
    screen_type(screen, slice_of_text("m"));
    assert_int_equal(expect_action(screen, SCREEN_DO_HIDE).number, 2);
    screen_destroy(screen);
}

static void a_reply_and_a_reaction_name_their_message(void **state)
{
    (void)state;
    struct screen *screen = screen_of(12, 60);
    say_at(screen, "picnic", "bob", NOON, "Who?");
    open_talk(screen, "picnic");
    number_posts(screen->open);
    screen_click(screen, 9, 30);
    assert_true(shows(screen, "▌ Who?"));
    screen_press(screen, SCREEN_ENTER);
    assert_true(shows(screen, "reply to bob: Who?"));
    screen_type(screen, slice_of_text("I"));
    forget_actions(screen);
    screen_press(screen, SCREEN_ENTER);
    struct screen_action send = expect_action(screen, SCREEN_DO_SEND);
    assert_memory_equal(send.replied.bytes, id_at(NOON).bytes, 16);
    free(send.text);
    assert_false(shows(screen, "reply to"));
    screen_press(screen, SCREEN_UP);
    screen_type(screen, slice_of_text("+"));
    screen_type(screen, slice_of_text("1"));
    screen_press(screen, SCREEN_ENTER);
    struct screen_action react = expect_action(screen, SCREEN_DO_REACT);
    assert_string_equal(react.text, "👍");
    assert_int_equal(react.number, 1);
    free(react.text);
    screen_destroy(screen);
}

/* --- reading ---------------------------------------------------------------------------------- */

static void say_numbers(struct screen *screen, unsigned from, unsigned to)
{
    for (unsigned i = from; i < to; i++) {
        char text[32];
        snprintf(text, sizeof(text), "number %u.", i);
        say_at(screen, "picnic", "bob", NOON + i * 1000, text);
    }
}

static void what_is_read_stays_while_others_write(void **state)
{
    (void)state;
    struct screen *screen = screen_of(12, 40);
    say_numbers(screen, 100, 200);
    open_talk(screen, "picnic");
    assert_true(shows(screen, "number 199."));
    screen_press(screen, SCREEN_PAGE_UP);
    screen_press(screen, SCREEN_PAGE_UP);
    char *before = text_of(screen);
    forget_actions(screen);
    say_numbers(screen, 200, 230);
    say_numbers(screen, 0, 100);
    expect_text(screen, before);
    assert_int_equal(screen->action_count, 0); /* what came below has not been read */
    free(before);
    screen_press(screen, SCREEN_END);
    assert_true(shows(screen, "number 229."));
    assert_memory_equal(expect_action(screen, SCREEN_DO_READ).talk->read_up_to.bytes,
                        id_at(NOON + 229000).bytes, 16);
    screen_destroy(screen);
}

static void nothing_is_read_while_nobody_looks(void **state)
{
    (void)state;
    struct screen *screen = screen_of(12, 40);
    open_talk(screen, "picnic");
    screen_look(screen, false);
    say_numbers(screen, 0, 3);
    assert_int_equal(screen->action_count, 0);
    screen_look(screen, true);
    expect_action(screen, SCREEN_DO_READ);
    screen_destroy(screen);
}

static void older_messages_are_asked_for_at_the_top_and_by_a_search(void **state)
{
    (void)state;
    struct screen *screen = screen_of(12, 40);
    say_numbers(screen, 100, 150);
    open_talk(screen, "picnic");
    struct talk *talk = screen->open;
    talk->has_older = true;
    screen_press(screen, SCREEN_FIND);
    screen_type(screen, slice_of_text("NUMBER 42"));
    screen_press(screen, SCREEN_ENTER);
    assert_ptr_equal(expect_action(screen, SCREEN_DO_OLDER).talk, talk);
    say_numbers(screen, 50, 100);
    screen_loaded(screen, talk, true);
    expect_action(screen, SCREEN_DO_OLDER);
    say_numbers(screen, 0, 50);
    screen_loaded(screen, talk, false);
    assert_true(shows(screen, "number 42."));
    screen_press(screen, SCREEN_FIND);
    assert_true(shows(screen, "no older message"));
    screen_destroy(screen);
}

static void a_conversation_is_found_by_a_part_of_its_name(void **state)
{
    (void)state;
    struct screen *screen = screen_of(24, 80);
    for (unsigned i = 0; i < 200; i++) {
        char name[32];
        snprintf(name, sizeof(name), "Conversation %u", i);
        say_at(screen, name, "bob", NOON + i, "hello");
    }
    screen_type(screen, slice_of_text("tion 17"));
    assert_true(shows(screen, "Conversation 17 "));
    assert_false(shows(screen, "Conversation 18"));
    for (int i = 0; i < 20; i++) {
        screen_press(screen, SCREEN_DOWN);
    }
    screen_press(screen, SCREEN_ENTER);
    assert_string_equal(screen->open->name, "Conversation 17");
    screen_destroy(screen);
}

static void messages_are_found_from_the_list_and_shown_where_they_stand(void **state)
{
    (void)state;
    struct screen *screen = screen_of(20, 80);
    say_numbers(screen, 100, 150);
    struct talk *talk = screen_talk(screen, "picnic");
    screen_type(screen, slice_of_text("number 42"));
    assert_string_equal(screen_search(screen), "number 42");
    assert_true(shows(screen, "no matches"));
    screen_put_hit(screen, talk, 43, NOON, "bob: number 42.");
    assert_true(shows(screen, "▌ bob: number 42."));
    screen_press(screen, SCREEN_ENTER);
    expect_action(screen, SCREEN_DO_LOAD);
    assert_string_equal(screen_search(screen), "");
    screen_loaded(screen, talk, true);
    expect_action(screen, SCREEN_DO_OLDER);
    say_numbers(screen, 0, 100);
    number_posts(talk);
    screen_loaded(screen, talk, false);
    assert_true(shows(screen, "number 42."));
    screen_press(screen, SCREEN_FIND);
    assert_true(shows(screen, "no older message"));
    screen_press(screen, SCREEN_ESCAPE);
    assert_true(shows(screen, "number 149."));
    screen_destroy(screen);
}

static void letters_and_accents_make_no_difference_to_a_search(void **state)
{
    (void)state;
    struct screen *screen = screen_of(20, 80);
    say_at(screen, "Café Müller", "bob", NOON, "hello");
    screen_type(screen, slice_of_text("muller cafe"));
    assert_true(shows(screen, "Café Müller"));
    screen_type(screen, slice_of_text("x"));
    assert_false(shows(screen, "Café Müller"));
    screen_destroy(screen);
}

/* --- what is chosen for a conversation -------------------------------------------------------- */

static void expect_choice(struct screen *screen, const char *letters, uint64_t set)
{
    forget_actions(screen);
    screen_press(screen, SCREEN_MENU);
    for (; *letters; letters++) {
        screen_type(screen, slice_of(letters, 1));
    }
    assert_int_equal(expect_action(screen, SCREEN_DO_CHOOSE).number, set);
}

static void a_conversation_is_pinned_muted_archived_and_marked(void **state)
{
    (void)state;
    struct screen *screen = screen_of(6, 40);
    say_at(screen, "attic", "bob", NOON - 3 * MINUTE, "old");
    say_at(screen, "picnic", "bob", NOON - MINUTE, "new");
    say_at(screen, "garden", "bob", NOON - 2 * MINUTE, "middle");
    screen_talk(screen, "garden")->unread = 2;
    assert_true(shows(screen, "2 new · F1 help\n▌picnic")); /* nobody has chosen yet */
    screen_press(screen, SCREEN_DOWN);
    screen_press(screen, SCREEN_DOWN);
    expect_choice(screen, "p", COLUMBA_INBOX_SET_PINNED);
    assert_true(shows(screen, "F1 help\n▌attic"));
    assert_true(shows(screen, "📌\n picnic"));
    screen->chosen = screen_talk(screen, "garden");
    expect_choice(screen, "mh", COLUMBA_INBOX_SET_MUTED);
    assert_int_equal(screen->chosen->muted_until_ms, NOON + 8 * 60 * MINUTE);
    assert_true(shows(screen, "🔇  2"));
    assert_false(shows(screen, "2 new"));
    expect_choice(screen, "m", COLUMBA_INBOX_SET_MUTED);
    assert_true(shows(screen, "2 new"));
    expect_choice(screen, "a", COLUMBA_INBOX_SET_ARCHIVED);
    assert_true(shows(screen, "picnic"));
    assert_string_equal(screen->talks[2]->name, "garden");
    assert_string_equal(screen->chosen->name, "picnic");
    expect_choice(screen, "u", COLUMBA_INBOX_SET_MARKED_UNREAD);
    assert_true(shows(screen, "•"));
    forget_actions(screen);
    screen_press(screen, SCREEN_ENTER);
    assert_int_equal(expect_action(screen, SCREEN_DO_CHOOSE).number,
                     COLUMBA_INBOX_SET_MARKED_UNREAD);
    assert_false(screen->open->is_marked_unread);
    screen_destroy(screen);
}

static void a_request_stands_apart_until_it_is_accepted_or_blocked(void **state)
{
    (void)state;
    struct screen *screen = screen_of(6, 40);
    say_at(screen, "picnic", "bob", NOON - 3 * MINUTE, "old");
    say_at(screen, "offer", "eve", NOON - MINUTE, "buy");
    say_at(screen, "hello", "cid", NOON - 2 * MINUTE, "hi");
    struct talk *offer = screen_talk(screen, "offer"), *hello = screen_talk(screen, "hello");
    offer->is_request = hello->is_request = true;
    offer->unread = 2;
    screen_changed(screen, hello);
    screen_changed(screen, offer);
    assert_string_equal(screen->talks[0]->name, "picnic");
    assert_true(shows(screen, "2 requests"));
    assert_int_equal(screen_unread(screen), 0);
    screen->has_chosen = true;
    screen->chosen = hello;
    expect_choice(screen, "y", COLUMBA_INBOX_SET_ACCEPTED);
    assert_ptr_equal(screen->talks[0], hello);
    screen->chosen = offer;
    screen_press(screen, SCREEN_MENU);
    assert_true(shows(screen, "y accept · b block"));
    screen_type(screen, slice_of_text("b"));
    assert_ptr_equal(expect_action(screen, SCREEN_DO_BLOCK).talk, offer);
    assert_true(offer->is_archived);
    screen_destroy(screen);
}

static void whoever_looks_away_is_rung_but_not_by_what_is_muted(void **state)
{
    (void)state;
    struct screen *screen = screen_of(10, 40);
    struct talk *talk = screen_talk(screen, "picnic");
    screen_draw(screen, NOON);
    screen_count(screen, talk, 1);
    assert_int_equal(screen->action_count, 0);
    screen_look(screen, false);
    screen_count(screen, talk, 2);
    expect_action(screen, SCREEN_DO_RING);
    talk->muted_until_ms = NOON + MINUTE;
    screen_count(screen, talk, 3);
    assert_int_equal(screen->action_count, 0);
    screen_destroy(screen);
}

/* --- anything --------------------------------------------------------------------------------- */

static void any_size_and_any_keys_leave_a_screen(void **state)
{
    (void)state;
    static const char *const texts[] = {
        "a", "你", "👨‍👩‍👧", "\n", "a word ", "\xff", "e\u0301", "tion"};
    struct screen *screen = screen_of(24, 80);
    say_numbers(screen, 0, 60);
    say_at(screen, "garden", "carol", NOON, "a\n\nb\tc                                      d");
    srand(1);
    for (int i = 0; i < 20000; i++) {
        int choice = rand() % 100;
        if (choice < 60) {
            screen_press(screen, (enum screen_key)(1 + rand() % SCREEN_MENU));
        } else if (choice < 85) {
            screen_type(screen, slice_of_text(texts[rand() % 8]));
        } else if (choice < 90) {
            screen_click(screen, rand() % 50, rand() % 120);
        } else if (choice < 95) {
            screen_wheel(screen, rand() % 50, rand() % 120, rand() % 7 - 3);
            screen_click_menu(screen, rand() % 50, rand() % 120);
        } else {
            screen_resize(screen, rand() % 45, rand() % 130);
        }
        assert_true(screen->action_count <= SCREEN_ACTIONS_EACH);
        forget_actions(screen);
        if (i % 10 == 0) {
            check_cells(screen);
        }
    }
    screen_destroy(screen);
}

int main(void)
{
    setlocale(LC_ALL, "C.UTF-8");
    setenv("TZ", "UTC", 1);
    tzset();
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_wide_screen_has_the_list_and_a_conversation),
        cmocka_unit_test(a_narrow_screen_has_one_or_the_other),
        cmocka_unit_test(a_narrow_list_says_what_is_wrong),
        cmocka_unit_test(a_remark_stands_below_a_text_or_in_its_place),
        cmocka_unit_test(nothing_steers_the_terminal),
        cmocka_unit_test(who_is_writing_is_shown_for_a_while),
        cmocka_unit_test(no_name_forges_the_lock_or_hides_it),
        cmocka_unit_test(a_character_is_what_a_person_takes_for_one),
        cmocka_unit_test(a_character_with_more_marks_than_any_is_cut_between_them),
        cmocka_unit_test(each_conversation_keeps_what_is_written_in_it),
        cmocka_unit_test(what_is_typed_in_one_go_is_sent),
        cmocka_unit_test(who_goes_back_at_once_sees_the_conversation),
        cmocka_unit_test(what_is_typed_while_a_conversation_is_made_stands_in_it),
        cmocka_unit_test(a_message_is_chosen_and_changed),
        cmocka_unit_test(a_reply_and_a_reaction_name_their_message),
        cmocka_unit_test(what_is_read_stays_while_others_write),
        cmocka_unit_test(nothing_is_read_while_nobody_looks),
        cmocka_unit_test(older_messages_are_asked_for_at_the_top_and_by_a_search),
        cmocka_unit_test(a_conversation_is_found_by_a_part_of_its_name),
        cmocka_unit_test(messages_are_found_from_the_list_and_shown_where_they_stand),
        cmocka_unit_test(letters_and_accents_make_no_difference_to_a_search),
        cmocka_unit_test(a_conversation_is_pinned_muted_archived_and_marked),
        cmocka_unit_test(a_request_stands_apart_until_it_is_accepted_or_blocked),
        cmocka_unit_test(whoever_looks_away_is_rung_but_not_by_what_is_muted),
        cmocka_unit_test(any_size_and_any_keys_leave_a_screen),
    };
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    failed += test_screen_texts() + test_screen_talk() + test_screen_list() + test_screen_looks() +
              test_screen_terminal() + test_screen_memory() + test_screen_edges() +
              test_screen_models() + test_screen_modes();
    return failed + heap_leaks();
}
