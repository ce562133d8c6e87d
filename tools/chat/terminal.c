#include "tools/chat/terminal.h"

#include <curses.h>
#include <limits.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>
#include <wchar.h>

/* Escape alone is told from a key that begins with it after so long. */
#define ESCAPE_MS 50
/* Of one wheel's step. */
#define WHEEL_LINES 3
#define CONTROL(letter) ((letter)&0x1f)

/* Keys that ncurses has no name for. */
enum {
    KEY_PASTE_BEGIN = KEY_MAX + 1,
    KEY_PASTE_END,
    KEY_FOCUS_IN,
    KEY_FOCUS_OUT,
    KEY_WORD_LEFT,
    KEY_WORD_RIGHT,
};

static SCREEN *terminal;

/* --- what is shown ---------------------------------------------------------------------------- */

/* `rich` is one of 256 colours that can be read on a dark and on a light terminal alike. */
static const struct {
    short plain; /* -1: the terminal's own */
    attr_t plain_attributes;
    short rich;
    attr_t attributes;
} styles[] = {
    [STYLE_TEXT] = {-1, A_NORMAL, -1, A_NORMAL},
    [STYLE_FAINT] = {-1, A_DIM, 244, A_NORMAL},
    [STYLE_STRONG] = {-1, A_BOLD, -1, A_BOLD},
    [STYLE_BAR] = {-1, A_DIM, 242, A_NORMAL},
    [STYLE_HEAD] = {-1, A_BOLD | A_UNDERLINE, -1, A_BOLD | A_UNDERLINE},
    [STYLE_HEAD_FAINT] = {-1, A_DIM | A_UNDERLINE, 244, A_UNDERLINE},
    [STYLE_UNREAD] = {COLOR_GREEN, A_REVERSE | A_BOLD, 29, A_REVERSE | A_BOLD},
    [STYLE_QUIET] = {-1, A_REVERSE | A_DIM, 244, A_REVERSE},
    [STYLE_NEW] = {COLOR_RED, A_NORMAL, 167, A_NORMAL},
    [STYLE_CHOSEN] = {COLOR_CYAN, A_BOLD, 32, A_BOLD},
    [STYLE_TROUBLE] = {COLOR_RED, A_BOLD, 160, A_BOLD},
    [STYLE_FOUND] = {-1, A_REVERSE, -1, A_REVERSE},
    [STYLE_PERSON] = {COLOR_GREEN, A_BOLD, 29, A_BOLD},
    [STYLE_PERSON + 1] = {COLOR_YELLOW, A_BOLD, 130, A_BOLD},
    [STYLE_PERSON + 2] = {COLOR_BLUE, A_BOLD, 68, A_BOLD},
    [STYLE_PERSON + 3] = {COLOR_MAGENTA, A_BOLD, 133, A_BOLD},
    [STYLE_PERSON + 4] = {COLOR_CYAN, A_BOLD, 30, A_BOLD},
    [STYLE_PERSON + 5] = {COLOR_RED, A_BOLD, 167, A_BOLD},
};
#define STYLE_COUNT (sizeof(styles) / sizeof(styles[0]))
#define RICH_COLOURS 256

static bool is_rich;

static void prepare_colours(void)
{
    if (!has_colors() || getenv("NO_COLOR")) {
        return;
    }
    start_color();
    use_default_colors();
    is_rich = COLORS >= RICH_COLOURS;
    for (size_t i = 0; i < STYLE_COUNT; i++) {
        init_pair((short)(i + 1), is_rich ? styles[i].rich : styles[i].plain, -1);
    }
}

static attr_t attributes_of(uint8_t style)
{
    return is_rich ? styles[style].attributes : styles[style].plain_attributes;
}

void terminal_show(const struct picture *picture)
{
    erase();
    for (int row = 0; row < picture->rows; row++) {
        for (int column = 0; column < picture->columns; column++) {
            const struct cell *cell = picture_cell(picture, row, column);
            wchar_t characters[SIGN_CHARACTERS_MAX + 1] = {0};
            cchar_t shown;
            if (cell->text[0] && mbstowcs(characters, cell->text, SIGN_CHARACTERS_MAX) > 0) {
                setcchar(&shown, characters, attributes_of(cell->style), (short)(cell->style + 1),
                         NULL);
                mvadd_wch(row, column, &shown);
            }
        }
    }
    curs_set(picture->cursor_row >= 0);
    if (picture->cursor_row >= 0) {
        move(picture->cursor_row, picture->cursor_column);
    }
    refresh();
}

/* --- what is pressed -------------------------------------------------------------------------- */

struct binding {
    wint_t code;
    enum screen_key key;
};

static const struct binding named_keys[] = {
    {KEY_UP, SCREEN_UP},
    {KEY_DOWN, SCREEN_DOWN},
    {KEY_LEFT, SCREEN_LEFT},
    {KEY_RIGHT, SCREEN_RIGHT},
    {KEY_WORD_LEFT, SCREEN_WORD_LEFT},
    {KEY_WORD_RIGHT, SCREEN_WORD_RIGHT},
    {KEY_HOME, SCREEN_HOME},
    {KEY_END, SCREEN_END},
    {KEY_PPAGE, SCREEN_PAGE_UP},
    {KEY_NPAGE, SCREEN_PAGE_DOWN},
    {KEY_BACKSPACE, SCREEN_DELETE_LEFT},
    {KEY_DC, SCREEN_DELETE_RIGHT},
    {KEY_ENTER, SCREEN_ENTER},
    {KEY_F(1), SCREEN_HELP},
    {KEY_F(2), SCREEN_NEW},
    {KEY_F(3), SCREEN_FIND},
    {KEY_F(4), SCREEN_MENU},
    {0, 0},
};

static const struct binding control_keys[] = {
    {'\r', SCREEN_ENTER},
    {'\n', SCREEN_BREAK},
    {'\t', SCREEN_TAB},
    {0x7f, SCREEN_DELETE_LEFT},
    {CONTROL('H'), SCREEN_DELETE_LEFT},
    {CONTROL('A'), SCREEN_HOME},
    {CONTROL('B'), SCREEN_LEFT},
    {CONTROL('C'), SCREEN_QUIT},
    {CONTROL('D'), SCREEN_DELETE_RIGHT},
    {CONTROL('E'), SCREEN_END},
    {CONTROL('F'), SCREEN_RIGHT},
    {CONTROL('K'), SCREEN_DELETE_REST},
    {CONTROL('N'), SCREEN_NEXT},
    {CONTROL('P'), SCREEN_PREVIOUS},
    {CONTROL('U'), SCREEN_DELETE_LINE},
    {CONTROL('W'), SCREEN_DELETE_WORD},
    {0, 0},
};

static const struct binding alt_keys[] = {
    {'\r', SCREEN_BREAK},
    {'b', SCREEN_WORD_LEFT},
    {'f', SCREEN_WORD_RIGHT},
    {0x7f, SCREEN_DELETE_WORD},
    {0, 0},
};

static bool press(struct screen *screen, const struct binding *bindings, wint_t code)
{
    for (; bindings->code != 0; bindings++) {
        if (bindings->code == code) {
            screen_press(screen, bindings->key);
            return true;
        }
    }
    return false;
}

static void type(struct screen *screen, wint_t character)
{
    char text[MB_LEN_MAX];
    mbstate_t state = {0};
    size_t bytes = wcrtomb(text, (wchar_t)character, &state);
    if (bytes != (size_t)-1) {
        screen_type(screen, slice_of(text, bytes));
    }
}

static void take_mouse(struct screen *screen)
{
    MEVENT event;
    if (getmouse(&event) != OK) {
        return;
    }
    if (event.bstate & (BUTTON1_PRESSED | BUTTON1_CLICKED)) {
        screen_click(screen, event.y, event.x);
    } else if (event.bstate & (BUTTON3_PRESSED | BUTTON3_CLICKED)) {
        screen_click_menu(screen, event.y, event.x);
    } else if (event.bstate & BUTTON4_PRESSED) {
        screen_wheel(screen, event.y, event.x, -WHEEL_LINES);
    } else if (event.bstate & BUTTON5_PRESSED) {
        screen_wheel(screen, event.y, event.x, WHEEL_LINES);
    }
}

/* What is pasted is one text, whose line breaks send nothing. */
static bool is_pasting;

static void take_named(struct screen *screen, wint_t code)
{
    if (code == KEY_PASTE_BEGIN) {
        is_pasting = true;
        screen_begin_paste(screen);
    } else if (code == KEY_PASTE_END) {
        is_pasting = false;
    } else if (code == KEY_FOCUS_IN || code == KEY_FOCUS_OUT) {
        screen_look(screen, code == KEY_FOCUS_IN);
    } else if (code == KEY_RESIZE) {
        screen_resize(screen, LINES, COLS);
    } else if (code == KEY_MOUSE) {
        take_mouse(screen);
    } else {
        press(screen, named_keys, code);
    }
}

/* Escape, or what is pressed together with Alt. */
static void take_escape(struct screen *screen)
{
    wint_t code;
    int kind = get_wch(&code);
    if (kind == ERR) {
        screen_press(screen, SCREEN_ESCAPE);
    } else if (kind == KEY_CODE_YES) {
        take_named(screen, code);
    } else {
        press(screen, alt_keys, code);
    }
}

static void take_character(struct screen *screen, wint_t character)
{
    if (is_pasting) {
        type(screen, character);
    } else if (character == CONTROL('[')) {
        take_escape(screen);
    } else if (character == CONTROL('L')) {
        clearok(curscr, TRUE);
    } else if (character == CONTROL('Z')) {
        raise(SIGTSTP); /* ncurses gives the terminal back, and takes it again */
    } else if (!press(screen, control_keys, character) && character >= ' ') {
        type(screen, character);
    }
}

/* ncurses relies on a signal, which is lost where it comes before its handler, or is blocked. */
static void follow_size(struct screen *screen)
{
    struct winsize size;
    if (ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_row > 0 && size.ws_col > 0 &&
        is_term_resized(size.ws_row, size.ws_col)) {
        resizeterm(size.ws_row, size.ws_col);
    }
    screen_resize(screen, LINES, COLS);
}

void terminal_read(struct screen *screen)
{
    wint_t code;
    int kind;
    follow_size(screen);
    while (screen_has_room(screen) && (kind = get_wch(&code)) != ERR) {
        if (kind == KEY_CODE_YES) {
            take_named(screen, code);
        } else {
            take_character(screen, code);
        }
    }
}

/* --- the terminal ----------------------------------------------------------------------------- */

/* Its window has one. */
static bool has_title;

/* What is written to it beside pictures. */
static void tell_terminal(const char *text)
{
    fputs(text, stdout);
    fflush(stdout);
}

static void define_keys(void)
{
    define_key("\033[200~", KEY_PASTE_BEGIN);
    define_key("\033[201~", KEY_PASTE_END);
    define_key("\033[I", KEY_FOCUS_IN);
    define_key("\033[O", KEY_FOCUS_OUT);
    define_key("\033[1;5D", KEY_WORD_LEFT);
    define_key("\033[1;5C", KEY_WORD_RIGHT);
    define_key("\033[1;3D", KEY_WORD_LEFT);
    define_key("\033[1;3C", KEY_WORD_RIGHT);
}

bool terminal_open(struct screen *screen, bool has_mouse)
{
    if (!isatty(STDIN_FILENO) || !isatty(STDOUT_FILENO) ||
        !(terminal = newterm(NULL, stdout, stdin))) {
        return false;
    }
    screen_resize(screen, LINES, COLS);
    raw();
    noecho();
    nonl();
    keypad(stdscr, TRUE);
    nodelay(stdscr, TRUE);
    set_escdelay(ESCAPE_MS);
    define_keys();
    prepare_colours();
    if (has_mouse) {
        mouseinterval(0);
        mousemask(BUTTON1_PRESSED | BUTTON1_CLICKED | BUTTON3_PRESSED | BUTTON3_CLICKED |
                      BUTTON4_PRESSED | BUTTON5_PRESSED,
                  NULL);
    }
    /* Pasted texts come between marks, and it is told when somebody looks away. */
    tell_terminal("\033[?2004h\033[?1004h");
    has_title = tigetflag("XT") > 0;
    if (has_title) {
        tell_terminal("\033[22;2t"); /* the title that it had is kept */
    }
    return true;
}

void terminal_title(unsigned unread)
{
    static unsigned told = UINT_MAX;
    char title[64];
    if (has_title && unread != told) {
        snprintf(title, sizeof(title), unread > 0 ? "\033]2;(%u) columba\a" : "\033]2;columba\a",
                 unread);
        tell_terminal(title);
        told = unread;
    }
}

void terminal_ring(void)
{
    beep();
}

void terminal_close(void)
{
    tell_terminal("\033[?1004l\033[?2004l");
    if (has_title) {
        tell_terminal("\033[23;2t");
    }
    endwin();
    delscreen(terminal);
    terminal = NULL;
}
