/* Part of test_screen: between a screen and an xterm, which is the far end of a pseudo-terminal. */
#include "screen_world.h"

#define NCURSES_NOMACROS
#include <curses.h>
#include <fcntl.h>
#include <pty.h>
#include <sched.h>
#include <signal.h>
#include <unistd.h>

#include "tools/chat/terminal.h"

static int xterm, streams[2];

static int xterm_begin(void **state)
{
    int near;
    struct winsize size = {.ws_row = 16, .ws_col = 80};
    fflush(stdout);
    assert_int_equal(openpty(&xterm, &near, NULL, NULL, &size), 0);
    for (int fd = 0; fd < 2; fd++) {
        streams[fd] = dup(fd);
        dup2(near, fd);
    }
    setenv("TERM", "xterm-256color", 1);
    unsetenv("NO_COLOR");
    return close(near) + screen_begin(state) + !terminal_open(*state, true);
}

static int xterm_end(void **state)
{
    terminal_close();
    for (int fd = 0; fd < 2; fd++) {
        dup2(streams[fd], fd);
        close(streams[fd]);
    }
    return close(xterm) + screen_end(state);
}

static void xterm_sends(struct screen *screen, const char *bytes)
{
    assert_int_equal(write(xterm, bytes, strlen(bytes)), strlen(bytes));
    for (int come = 0; ioctl(STDIN_FILENO, FIONREAD, &come) == 0 && come < (int)strlen(bytes);) {
        sched_yield();
    }
    terminal_read(screen);
}

/* Since the last look. */
static const char *xterm_got(void)
{
    static char bytes[4096];
    size_t size = 0;
    assert_int_equal(write(STDOUT_FILENO, "\1", 1), 1);
    while (size + 1 < sizeof(bytes) && read(xterm, &bytes[size], 1) == 1 && bytes[size] != '\1') {
        size++;
    }
    bytes[size] = '\0';
    return bytes;
}

/* On which every key does something else. */
static struct screen *busy_screen(void)
{
    struct screen *screen = screen_of(16, 80);
    say_at(screen, "attic", "bob", NOON + MINUTE, "above");
    say_at(screen, "garden", "bob", NOON - 1, "below");
    say_at(screen, "shed", "bob", NOON - 2, "unread");
    screen_talk(screen, "shed")->unread = 1;
    bob_counts(screen, 1, 40);
    open_talk(screen, "picnic");
    screen_wheel(screen, 3, 40, -15);
    type(screen, "one two three");
    screen->open->draft.cursor = 5;
    forget_actions(screen);
    return screen;
}

/* Destroys the one that has got it directly. */
static void is_as_if(struct screen *other, const char *bytes)
{
    struct screen *screen = busy_screen();
    char *text = text_of(other), actions[100];
    snprintf(actions, sizeof(actions), "%s", asked(other));
    xterm_sends(screen, bytes);
    expect_text(screen, text);
    CURSOR_AT(other->picture.cursor_row, other->picture.cursor_column);
    ASKS(actions);
    free(text);
    screen_destroy(other);
    screen_destroy(screen);
}

static void keys_and_the_mouse_of_a_terminal_come_to_the_screen(void **state)
{
    /* clang-format off */
    static const char *const keys[SCREEN_QUIT][4] = { /* as enum screen_key has them */
        {"\033OA"}, {"\033OB"}, {"\033OD", "\2"}, {"\033OC", "\6"},
        {"\033b", "\033[1;5D", "\033[1;3D"}, {"\033f", "\033[1;5C", "\033[1;3C"},
        {"\033OH", "\1"}, {"\033OF", "\5"}, {"\033[5~"}, {"\033[6~"}, {"\177", "\b"},
        {"\033[3~", "\4"}, {"\27", "\033\177"}, {"\25"}, {"\v"}, {"\r", "\033OM"}, {"\n", "\033\r"},
        {"\033"}, {"\t"}, {"\20"}, {"\16"}, {"\033OP"}, {"\033OQ"}, {"\033OR"}, {"\033OS"}, {"\3"}};
    /* clang-format on */
    struct screen *screen;
    for (unsigned key = SCREEN_UP; key <= SCREEN_QUIT; key++) {
        for (const char *const *bytes = keys[key - SCREEN_UP]; *bytes; bytes++) {
            screen_press(screen = busy_screen(), key);
            is_as_if(screen, *bytes);
        }
    }
    screen_click(screen = busy_screen(), 6, 40);
    is_as_if(screen, "\033[<0;41;7M");
    screen_click_menu(screen = busy_screen(), 6, 2);
    is_as_if(screen, "\033[<2;3;7M");
    screen_wheel(screen = busy_screen(), 6, 40, -3);
    is_as_if(screen, "\033[<64;41;7M");
    screen_wheel(screen = busy_screen(), 6, 40, 3);
    is_as_if(screen, "\033[<65;41;7M");
    screen_wheel(screen = busy_screen(), 6, 2, -3);
    is_as_if(screen, "\033[<64;3;7M");
    type(screen = busy_screen(), "ăčěĠ🍅b"); /* numbers of keys, whole or in their last byte */
    is_as_if(screen, "ăčěĠ🍅\033x\033[15~b");
    type(screen = busy_screen(), "b");
    is_as_if(screen, "\033[200~\3\25\033b\033[201~");
    enter(screen = busy_screen(), "é\n\t "); /* what is pasted sends nothing */
    is_as_if(screen, "\033[200~é\r\t\033[201~ \7\r");
    xterm_sends(screen = *state, "\033[O");
    assert_true(screen->is_away);
    xterm_sends(screen, "\033[I");
    assert_false(screen->is_away);
    xterm_sends(screen,
                "\3\3\3\3\3\3\3\3\3\3\3\3\3\3\3\3\3"); /* more than can wait: none is lost */
    const size_t first = screen->action_count;
    forget_actions(screen);
    terminal_read(screen);
    assert_int_equal(first + screen->action_count, 17);
}

static void a_terminal_is_told_what_is_new_and_is_left_as_it_was(void **state)
{
    struct picture picture = {0};
    assert_non_null(strstr(xterm_got(), "\033[?2004h\033[?1004h\033[22;2t"));
    terminal_title(2);
    terminal_title(2);
    terminal_title(0);
    terminal_ring();
    assert_string_equal(xterm_got(), "\033]2;(2) columba\a\033]2;columba\a\a");
    assert_true(picture_begin(&picture, 16, 80));
    picture_put(&picture, 0, 0, 80, STYLE_TROUBLE, slice_of_text("e\u0301你!"));
    picture.cursor_row = 11;
    picture.cursor_column = 40;
    for (unsigned is_plain = 0; is_plain < 2; is_plain++) {
        terminal_show(&picture);
        const char *got = xterm_got();
        assert_true(strstr(got, "e\u0301你!") && strstr(got, "\033[12;41H"));
        assert_int_equal(strstr(got, "\033[38;5;160m") == NULL, is_plain);
        terminal_close();
        got = xterm_got();
        assert_true(strstr(got, "\033[?1004l\033[?2004l\033[23;2t") && strstr(got, "\033[?1049l"));
        setenv("NO_COLOR", "1", 1);
        assert_true(terminal_open(*state, true));
    }
    picture_clear(&picture);
}

static void reopens_as(struct screen *screen, const char *kind, bool has_mouse)
{
    terminal_close();
    xterm_got();
    setenv("TERM", kind, 1);
    assert_true(terminal_open(screen, has_mouse));
}

static const char *shown_in(enum style style)
{
    struct picture picture = {0};
    assert_true(picture_begin(&picture, 16, 80));
    picture_put(&picture, 15, 70, 80, style, slice_of_text("word"));
    terminal_show(&picture);
    picture_clear(&picture);
    return xterm_got();
}

static void a_terminal_gets_only_what_it_can_do_and_what_is_wanted(void **state)
{
    assert_non_null(strstr(xterm_got(), "1000h"));                /* the mouse */
    assert_true(get_escdelay() <= 100 && mouseinterval(-1) == 0); /* neither makes her wait */
    const char *got = shown_in(STYLE_FAINT);
    assert_true(strstr(got, "38;5;244mword") && !strstr(got, ";2m") && strstr(got, "\033[?25l"));
    assert_non_null(strstr(shown_in(STYLE_PERSON + 5), "1m\033[38;5;167mword"));
    reopens_as(*state, "xterm", false);
    assert_null(strstr(xterm_got(), "1000h"));
    assert_non_null(strstr(shown_in(STYLE_TROUBLE), "1m\033[31mword"));
    assert_non_null(strstr(shown_in(STYLE_FAINT), ";2m"));
    reopens_as(*state, "vt100", false); /* it has no title */
    terminal_title(5);
    terminal_close();
    got = xterm_got();
    assert_false(strstr(got, ";2t") || strstr(got, "columba"));
    for (int fd = 0; fd < 2; fd++) {
        const int none = open("/dev/null", O_RDWR);
        dup2(none, fd);
        assert_false(terminal_open(*state, true));
        dup2(1 - fd, fd);
        close(none);
    }
    assert_true(terminal_open(*state, true));
}

static void a_screen_has_the_size_of_its_terminal_if_that_tells_one(void **state)
{
    static const struct winsize sizes[] = {
        {.ws_row = 20, .ws_col = 70}, {.ws_row = 9}, {.ws_col = 9}};
    struct screen *screen = *state;
    assert_true(screen->rows == 16 && screen->columns == 80);
    for (size_t i = 0; i < COUNT(sizes); i++) {
        assert_int_equal(ioctl(xterm, TIOCSWINSZ, &sizes[i]), 0);
        screen_resize(screen, 1, 1);
        terminal_read(screen);
        assert_true(screen->rows == 20 && screen->columns == 70);
    }
}

static volatile sig_atomic_t stops;

static void stop_count(int number)
{
    stops += number == SIGTSTP;
}

static void control_keys_draw_all_anew_and_stop_the_program_and_none_is_text(void **state)
{
    struct screen *screen = *state;
    shown_in(STYLE_TEXT);
    xterm_sends(screen, "zz");
    assert_string_equal(shown_in(STYLE_TEXT), ""); /* nor is it echoed */
    xterm_sends(screen, "\f");
    assert_non_null(strstr(shown_in(STYLE_TEXT), "word"));
    void (*const usual)(int) = signal(SIGTSTP, stop_count);
    xterm_sends(screen, "\32");
    signal(SIGTSTP, usual);
    assert_int_equal(stops, 1);
    xterm_sends(screen, "\033\033OP\7"); /* Alt and F1, and a key that means nothing */
    SHOWS("press any key to go back");
}

/* A click into the window chooses a message, and "de" would delete it for everyone. */
static void what_is_pasted_is_text_also_where_letters_are_commands(void **state)
{
    static const char *const before[] = {"\033OA", "\033OAd", "\033OS", "\033OA\033OS", "\033OP"};
    struct screen *screen = *state;
    says(screen, 1, "alice", "mine");
    open_talk(screen, "picnic");
    for (size_t i = 0; i < COUNT(before); i++) {
        xterm_sends(screen, before[i]);
        xterm_sends(screen, "\033[200~dear all\033[201~\r");
        ASKS("send picnic dear all; ");
    }
    xterm_sends(screen, "\033ORmi\033[200~ne\033[201~");
    SHOWS("search for: mine\n");
}

static void every_cell_is_shown_and_the_cursor_also_in_the_first_row(void **state)
{
    (void)state;
    static const char marked[] = "e\u0301\u0302\u0303\u0304";
    struct picture picture = {0};
    shown_in(STYLE_TEXT);
    assert_true(picture_begin(&picture, 2, 3));
    picture_put(&picture, 1, 2, 3, STYLE_TEXT, slice_of_text(marked));
    picture.cursor_row = 0;
    picture.cursor_column = 40;
    terminal_show(&picture);
    picture_clear(&picture);
    const char *got = xterm_got();
    assert_true(strstr(got, marked) && strstr(got, "\033[?25h") && strstr(got, "\033[1;41H"));
    assert_non_null(strstr(shown_in(STYLE_TEXT), "word")); /* it was wiped */
    terminal_title(1);
    terminal_title(70000);
    assert_string_equal(xterm_got(), "\033]2;(1) columba\a\033]2;(70000) columba\a");
}

static void each_style_looks_different_on_the_background_that_the_terminal_has(void **state)
{
    (void)state;
    static char looks[STYLE_PERSON + STYLE_PERSONS][100];
    for (unsigned style = STYLE_FAINT; style < COUNT(looks); style++) {
        assert_null(strstr(shown_in(STYLE_TEXT), "\033[30m"));
        snprintf(looks[style], sizeof(looks[style]), "%.99s", shown_in(style));
        assert_false(strstr(looks[style], "\033[40m") || strstr(looks[style], "\033[48;"));
        for (unsigned other = 0; other < style; other++) {
            assert_string_not_equal(looks[style], looks[other]);
        }
    }
}

#define XTERM_TEST(test) cmocka_unit_test_setup_teardown(test, xterm_begin, xterm_end)

int test_screen_terminal(void)
{
    const struct CMUnitTest tests[] = {
        XTERM_TEST(keys_and_the_mouse_of_a_terminal_come_to_the_screen),
        XTERM_TEST(a_terminal_is_told_what_is_new_and_is_left_as_it_was),
        XTERM_TEST(a_terminal_gets_only_what_it_can_do_and_what_is_wanted),
        XTERM_TEST(a_screen_has_the_size_of_its_terminal_if_that_tells_one),
        XTERM_TEST(control_keys_draw_all_anew_and_stop_the_program_and_none_is_text),
        XTERM_TEST(what_is_pasted_is_text_also_where_letters_are_commands),
        XTERM_TEST(every_cell_is_shown_and_the_cursor_also_in_the_first_row),
        XTERM_TEST(each_style_looks_different_on_the_background_that_the_terminal_has),
    };
    unsetenv("LINES");
    unsetenv("COLUMNS");
    return cmocka_run_group_tests(tests, NULL, NULL);
}
