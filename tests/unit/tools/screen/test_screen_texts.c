/* Texts on a screen: their signs, how they are put into a picture, and how they are written. */
#include "screen_world.h"

#define UNKNOWN "\ufffd"

static void a_sign_is_a_character_with_the_marks_that_a_cell_holds(void **state)
{
    (void)state;
    static const struct {
        const char *sign, *rest, *shown;
        int columns;
    } cases[] = {
        {"a", "b", "a", 1},
        {"你", "好", "你", 2},
        {"e\u0301", "x", "e\u0301", 1},
        {"e\u0301\u0302\u0303\u0304\u0305", "", "e\u0301\u0302\u0303\u0304", 1},
        {"👨\u200d", "👩", "👨", 2},
        {"a\ufe00", "", "a", 1},
        {"a\ufe0f", "", "a", 1},
        {"👋🏻", "", "👋", 2},
        {"👋🏿", "", "👋", 2},
        {"\u0301", "a", "", 0},
        {"\n", "a", " ", 1},
        {"\t", "a", " ", 1},
        {"\xff", "a", UNKNOWN, 1},
        {"\x1b", "[", UNKNOWN, 1},
        {"\uffff", "", UNKNOWN, 1},
    };
    for (size_t i = 0; i < COUNT(cases); i++) {
        char text[64];
        snprintf(text, sizeof(text), "%s%s", cases[i].sign, cases[i].rest);
        const struct sign sign = sign_next(slice_of_text(text));
        assert_string_equal(sign.text, cases[i].shown);
        assert_int_equal(sign.taken, strlen(cases[i].sign));
        assert_int_equal(sign.columns, cases[i].columns);
    }
    assert_int_equal(sign_begin(slice_of_text("a\r\nb"), 3), 1);
    assert_int_equal(sign_end(slice_of("a\x80", 1), 0), 1);
}

static void a_line_ends_at_a_break_else_between_words_else_where_it_is_full(void **state)
{
    (void)state;
    static const struct {
        const char *text, *line;
    } cases[] = {{"ab cd\nef", "ab cd\n"}, {"ab cde", "ab cde"},      {"ab cdef", "ab "},
                 {"abcdefgh", "abcdef"},   {"abcdef  g", "abcdef  "}, {"a你好吗", "a你好"}};
    for (size_t i = 0; i < COUNT(cases); i++) {
        assert_int_equal(sign_line(slice_of_text(cases[i].text), 6), strlen(cases[i].line));
    }
    /* Or whoever takes line after line would never end. */
    static const char wide[] = "\n你好";
    assert_int_equal(sign_line(slice_of_text(&wide[1]), 1), strlen("你"));
}

static const char *first_row(const struct picture *picture)
{
    static char text[64];
    text[0] = '\0';
    for (int column = 0; column < picture->columns; column++) {
        strcat(text, picture_cell(picture, 0, column)->text);
    }
    return text;
}

static void a_text_stays_between_its_columns(void **state)
{
    (void)state;
    struct picture picture = {0};
    assert_true(picture_begin(&picture, 1, 8));
    picture_fill(&picture, 0, 0, 7, STYLE_BAR, "-");
    assert_int_equal(picture_put(&picture, 0, 0, 8, STYLE_TEXT, slice_of_text("\u0301")), 0);
    assert_string_equal(first_row(&picture), "------- ");
    assert_int_equal(picture_put(&picture, 0, 1, 5, STYLE_NEW, slice_of_text("你abc")), 5);
    assert_string_equal(first_row(&picture), "-你a…-- ");
    for (int column = 0; column < 7; column++) {
        assert_int_equal(picture_cell(&picture, 0, column)->style,
                         column >= 1 && column < 5 ? STYLE_NEW : STYLE_BAR);
    }
    assert_int_equal(picture_put_right(&picture, 0, 6, 8, STYLE_TEXT, "xy"), 6);
    assert_int_equal(picture_put_right(&picture, 0, 6, 8, STYLE_TEXT, "abc"), 8);
    assert_string_equal(first_row(&picture), "-你a…-xy");
    assert_true(picture_begin(&picture, PICTURE_ROWS_MAX + 1, 1));
    assert_int_equal(picture.rows, PICTURE_ROWS_MAX);
    assert_true(picture_begin(&picture, 1, PICTURE_COLUMNS_MAX + 1));
    assert_int_equal(picture.columns, PICTURE_COLUMNS_MAX);
    picture_clear(&picture);
}

/* "|" is the cursor. */
static void keys_move_and_delete_by_signs_words_and_lines(void **state)
{
    static const struct {
        const char *before;
        enum screen_key key;
        const char *after;
    } cases[] = {
        {"a\n|b", SCREEN_LEFT, "a|\nb"},
        {"|ab", SCREEN_LEFT, "|ab"},
        {"ab|", SCREEN_RIGHT, "ab|"},
        {"one two \t|three", SCREEN_WORD_LEFT, "one |two \tthree"},
        {"one t|wo", SCREEN_WORD_LEFT, "one |two"},
        {"one|", SCREEN_WORD_LEFT, "|one"},
        {"  |", SCREEN_WORD_LEFT, "|  "},
        {"one| \ntwo three", SCREEN_WORD_RIGHT, "one \ntwo| three"},
        {"o|ne", SCREEN_WORD_RIGHT, "one|"},
        {"one\ntw|o\nthree", SCREEN_HOME, "one\n|two\nthree"},
        {"on|e", SCREEN_HOME, "|one"},
        {"one\ntw|o\nthree", SCREEN_END, "one\ntwo|\nthree"},
        {"o|ne", SCREEN_END, "one|"},
        {"one two| three", SCREEN_DELETE_WORD, "one | three"},
        {"one\ntw|o", SCREEN_DELETE_LINE, "one\n|o"},
        {"o|ne\ntwo", SCREEN_DELETE_REST, "o|\ntwo"},
        {"a|b", SCREEN_BREAK, "a\n|b"},
    };
    struct screen *screen = *state;
    open_talk(screen, "picnic");
    struct draft *draft = &screen->open->draft;
    for (enum screen_key key = SCREEN_UP; key <= SCREEN_ENTER; key++) {
        screen_press(screen, key);
        assert_int_equal(draft->bytes + draft->cursor, 0);
    }
    for (size_t i = 0; i < COUNT(cases); i++) {
        const size_t cursor = strcspn(cases[i].before, "|");
        draft_clear(draft);
        screen_type(screen, slice_of(cases[i].before, cursor));
        type(screen, cases[i].before + cursor + 1);
        draft->cursor = cursor;
        screen_press(screen, cases[i].key);
        assert_true(draft->cursor <= draft->bytes);
        type(screen, "|");
        assert_string_equal(draft_text(draft), cases[i].after);
    }
}

static void a_draft_is_as_long_as_a_message_may_be(void **state)
{
    struct screen *screen = *state;
    static char text[COLUMBA_BODY_MAX_BYTES];
    memset(text, 'a', sizeof(text));
    open_talk(screen, "picnic");
    screen_type(screen, slice_of(text, sizeof(text)));
    assert_int_equal(screen->open->draft.bytes, sizeof(text));
    type(screen, "b");
    assert_int_equal(screen->open->draft.bytes, sizeof(text));
    assert_string_equal(screen->notice, "too long for one message");
    talk_edit(screen->open, &(struct post){.number = 1, .text = text, .text_bytes = sizeof(text)});
    assert_int_equal(screen->open->draft.bytes, sizeof(text));
    draft_clear(&screen->open->draft);
    enter(screen, " \n\t"); /* which is none */
    ASKS("");
}

static void a_draft_takes_a_quarter_of_the_rows_and_follows_the_cursor(void **state)
{
    struct screen *screen = *state;
    open_talk(screen, "picnic");
    type(screen, "one\n");
    SHOWS("─\n› one\n\n");
    CURSOR_AT(9, 2);
    type(screen, "two\nthree");
    SHOWS("─\n› two\n  three\n");
    CURSOR_AT(9, 7);
    press(screen, SCREEN_WORD_LEFT, 3);
    SHOWS("─\n› one\n  two\n");
    CURSOR_AT(8, 2);

    /* A question has one row, whatever the draft beneath it has. */
    screen_press(screen, SCREEN_FIND);
    type(screen, "something that is wider than thissssssss");
    SHOWS("\nsearch for: than thissssssss\n\n");
    screen_press(screen, SCREEN_HOME);
    SHOWS("\nsearch for: something that is wider\n\n");
    CURSOR_AT(8, 12);
    screen_press(screen, SCREEN_ESCAPE);
    SHOWS("› one");
}

static void there_is_room_while_the_actions_of_one_more_key_fit(void **state)
{
    struct screen *screen = *state;
    struct screen_action action;
    unsigned count = 0;
    for (unsigned waiting = 0; waiting <= SCREEN_ACTIONS_MAX; waiting++) {
        assert_int_equal(screen_has_room(screen),
                         SCREEN_ACTIONS_MAX - waiting >= SCREEN_ACTIONS_EACH);
        screen_press(screen, SCREEN_QUIT);
    }
    while (screen_next_action(screen, &action)) {
        count++;
    }
    assert_int_equal(count, SCREEN_ACTIONS_MAX);
}

static void a_screen_has_what_it_has_room_for(void **state)
{
    struct screen *screen = *state;
    says(screen, 1, "bob", "hi");
    open_talk(screen, "picnic");
    screen_resize(screen, 2, 40);
    expect_text(screen, "\n\n");
    screen_resize(screen, 3, 9);
    expect_text(screen, "\n\n\n");
    screen_resize(screen, 3, 10);
    SHOWS("picnic\n");
    screen_resize(screen, 10, SCREEN_WIDE_COLUMNS - 1);
    HIDES("│");
    screen_resize(screen, 10, SCREEN_WIDE_COLUMNS);
    SHOWS("│ picnic");
    screen_resize(screen, 10, 28);
    SHOWS("\n─ Friday, 18 December 2026 ─\n");
    screen_resize(screen, 10, 27);
    SHOWS("\n───────────────────────────\nbob");

    /* Keys that come before a size find nothing of the conversation before. */
    screen_resize(screen, 0, 0);
    open_talk(screen, "garden");
    screen_press(screen, SCREEN_UP);
    assert_int_equal(screen->mode, SCREEN_IN_TALK);
}

static void the_keys_are_explained_until_one_is_pressed(void **state)
{
    struct screen *screen = *state;
    screen_resize(screen, 16, 60);
    SHOWS("│   ↑ ↓ Enter  open a conversation\n");
    screen_press(screen, SCREEN_HELP);
    SHOWS(" Keys           press any key to go back\n Enter          send\n");
    SHOWS("\n Ctrl+C         quit\n\n");
    screen_press(screen, SCREEN_DOWN);
    SHOWS("F2  start a conversation");
    screen_press(screen, SCREEN_NEW);
    HIDES("F2  start a conversation");
}

static void what_is_pasted_has_plain_line_breaks_and_nothing_that_cannot_be_shown(void **state)
{
    struct screen *screen = *state;
    open_talk(screen, "picnic");
    type(screen, "a\r\nb\rc\x1b\xff\té\u202e\r");
    assert_string_equal(draft_text(&screen->open->draft), "a\nb\nc\té\n");
    assert_string_equal(sign_next(slice_of_text("\u2028")).text, UNKNOWN);
    draft_clear(&screen->open->draft);
    screen_resize(screen, 40, 80);
    for (unsigned i = 0; i < 53; i++) {
        type(screen, "x");
    }
    CURSOR_AT(39, 30); /* 51 stand in the row above */
    press(screen, SCREEN_LEFT, 3);
    CURSOR_AT(38, 78);
    press(screen, SCREEN_BREAK, 20);
    assert_string_equal(picture_cell(screen_draw(screen, NOON), 40 - 8, 26)->text, "›");
}

static void a_draft_gets_another_row_with_the_first_letter_that_needs_one(void **state)
{
    struct screen *screen = *state;
    screen_resize(screen, 10, 12);
    open_talk(screen, "picnic");
    type(screen, "abcdefghi");
    SHOWS("─\n› abcdefghi\n");
    CURSOR_AT(9, 11);
    type(screen, "j");
    SHOWS("─\n› abcdefghi\n  j\n");
}

int test_screen_texts(void)
{
    const struct CMUnitTest tests[] = {
        SCREEN_TEST(a_sign_is_a_character_with_the_marks_that_a_cell_holds),
        SCREEN_TEST(a_line_ends_at_a_break_else_between_words_else_where_it_is_full),
        SCREEN_TEST(a_text_stays_between_its_columns),
        SCREEN_TEST(keys_move_and_delete_by_signs_words_and_lines),
        SCREEN_TEST(a_draft_is_as_long_as_a_message_may_be),
        SCREEN_TEST(a_draft_takes_a_quarter_of_the_rows_and_follows_the_cursor),
        SCREEN_TEST(there_is_room_while_the_actions_of_one_more_key_fit),
        SCREEN_TEST(a_screen_has_what_it_has_room_for),
        SCREEN_TEST(the_keys_are_explained_until_one_is_pressed),
        SCREEN_TEST(what_is_pasted_has_plain_line_breaks_and_nothing_that_cannot_be_shown),
        SCREEN_TEST(a_draft_gets_another_row_with_the_first_letter_that_needs_one),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
