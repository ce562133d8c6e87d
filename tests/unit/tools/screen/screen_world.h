/* Alice's screen: what is said to it, what she presses, and what it shows and asks for. */
#ifndef COLUMBA_TESTS_UNIT_SCREEN_WORLD_H
#define COLUMBA_TESTS_UNIT_SCREEN_WORLD_H

#include <locale.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include <cmocka.h>

#include "base/utf8.h"
#include "tools/screen/screen.h"

/* Friday, 18 December 2026, 12:00 */
#define NOON UINT64_C(1797595200000)
#define MINUTE 60000u

/* They differ in their later bytes only, as those of one millisecond do. */
static inline struct columba_id id_at(uint64_t at_ms)
{
    return columba_message_id_make(NOON, at_ms, "alice");
}

static inline void say_at(struct screen *screen, const char *talk_name, const char *from,
                          uint64_t at_ms, const char *text)
{
    struct talk *talk = screen_talk(screen, talk_name);
    const struct post post = {.id = id_at(at_ms),
                              .from = from,
                              .text = text,
                              .text_bytes = strlen(text),
                              .at_ms = at_ms,
                              .is_own = strcmp(from, screen->user) == 0};
    assert_true(talk_put(talk, &post));
    talk->at_ms = at_ms;
    screen_changed(screen, talk);
}

static inline struct screen *screen_of(int rows, int columns)
{
    struct screen *screen = screen_create("alice");
    screen_resize(screen, rows, columns);
    return screen;
}

static inline void forget_actions(struct screen *screen)
{
    struct screen_action action;
    while (screen_next_action(screen, &action)) {
        free(action.text);
        free(action.members);
    }
}

/* The next thing to be done is of that type. Its text is the caller's. */
static inline struct screen_action expect_action(struct screen *screen,
                                                 enum screen_action_type type)
{
    struct screen_action action;
    do {
        assert_true(screen_next_action(screen, &action));
    } while (action.type != type && !action.text);
    assert_int_equal(action.type, type);
    return action;
}

static inline void open_talk(struct screen *screen, const char *name)
{
    struct talk *talk = screen_talk(screen, name);
    screen_open(screen, talk);
    talk->is_loading = false;
    assert_ptr_equal(screen->chosen, talk);
    screen->chosen = NULL; /* as after a look into the list for a name that is not there */
    forget_actions(screen);
}

/* A picture's rows without the blanks at their ends. The caller frees it. */
static inline char *text_of(struct screen *screen)
{
    const struct picture *picture = screen_draw(screen, NOON);
    char *text = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&text, &size);
    for (int row = 0; row < picture->rows; row++) {
        int last = picture->columns;
        while (last > 0 && strcmp(picture_cell(picture, row, last - 1)->text, " ") == 0) {
            last--;
        }
        for (int column = 0; column < last; column++) {
            fputs(picture_cell(picture, row, column)->text, out);
        }
        fputc('\n', out);
    }
    fclose(out);
    return text;
}

static inline void expect_text(struct screen *screen, const char *expected)
{
    char *text = text_of(screen);
    assert_string_equal(text, expected);
    free(text);
}

static inline bool shows(struct screen *screen, const char *part)
{
    char *text = text_of(screen);
    bool has = strstr(text, part) != NULL;
    free(text);
    return has;
}

static inline int screen_begin(void **state)
{
    *state = screen_of(10, 40);
    return 0;
}

static inline int screen_end(void **state)
{
    screen_destroy(*state);
    return 0;
}

/* Its state is a narrow screen with room for seven lines of messages. */
#define SCREEN_TEST(test) cmocka_unit_test_setup_teardown(test, screen_begin, screen_end)
#define COUNT(array) (sizeof(array) / sizeof((array)[0]))

/* The picnic's message of that number, a second after the one before. */
static inline struct post *says(struct screen *screen, unsigned number, const char *from,
                                const char *text)
{
    const struct columba_id id = id_at(NOON + number * 1000);
    say_at(screen, "picnic", from, NOON + number * 1000, text);
    struct post *post = talk_find(screen_talk(screen, "picnic"), &id);
    post->number = number;
    return post;
}

/* "m1.", "m2.", …, both ends included. */
static inline void bob_counts(struct screen *screen, unsigned first, unsigned last)
{
    for (unsigned number = first; number <= last; number++) {
        char text[16];
        snprintf(text, sizeof(text), "m%u.", number);
        says(screen, number, "bob", text);
    }
}

static inline void type(struct screen *screen, const char *text)
{
    screen_type(screen, slice_of_text(text));
}

static inline void press(struct screen *screen, enum screen_key key, unsigned times)
{
    while (times-- > 0) {
        screen_press(screen, key);
    }
}

static inline void enter(struct screen *screen, const char *text)
{
    type(screen, text);
    screen_press(screen, SCREEN_ENTER);
}

/* Takes all that is to be done but for the word that she writes: "edit picnic #3 hello; ". */
static inline const char *asked(struct screen *screen)
{
    static const char *const names[] = {
        [SCREEN_DO_SEND] = "send",         [SCREEN_DO_LOAD] = "load",
        [SCREEN_DO_OLDER] = "older",       [SCREEN_DO_READ] = "read",
        [SCREEN_DO_READ_ALL] = "read all", [SCREEN_DO_CREATE] = "create",
        [SCREEN_DO_EDIT] = "edit",         [SCREEN_DO_REACT] = "react",
        [SCREEN_DO_DELETE] = "delete",     [SCREEN_DO_HIDE] = "hide",
        [SCREEN_DO_RETRY] = "retry",       [SCREEN_DO_TELL] = "tell",
        [SCREEN_DO_CHOOSE] = "choose",     [SCREEN_DO_BLOCK] = "block",
        [SCREEN_DO_RING] = "ring",         [SCREEN_DO_QUIT] = "quit"};
    static char text[2000];
    struct screen_action action;
    text[0] = '\0';
    FILE *out = fmemopen(text, sizeof(text), "w");
    while (screen_next_action(screen, &action)) {
        if (action.type != SCREEN_DO_TYPING) {
            fprintf(out, "%s %s", names[action.type], action.talk ? action.talk->name : "-");
            if (action.number > 0 && action.type != SCREEN_DO_CHOOSE) {
                fprintf(out, " #%u", (unsigned)action.number);
            }
            fprintf(out, "%s%s; ", action.text ? " " : "", action.text ? action.text : "");
        }
        free(action.text);
        free(action.members);
    }
    fclose(out);
    return text;
}

/* What stands there, or "": so that a failure shows the picture. */
static inline const char *picture_unless(struct screen *screen, bool is_right)
{
    static char copy[8000];
    char *text = text_of(screen);
    snprintf(copy, sizeof(copy), "%s", is_right ? "" : text);
    free(text);
    return copy;
}

#define SHOWS(part) assert_string_equal(picture_unless(screen, shows(screen, part)), "")
#define HIDES(part) assert_string_equal(picture_unless(screen, !shows(screen, part)), "")
#define ASKS(what) assert_string_equal(asked(screen), what)

/* Of the first place where the text stands; -1: nowhere. */
static inline int style_of(struct screen *screen, const char *part)
{
    const struct picture *picture = screen_draw(screen, NOON);
    for (int at = 0; at < picture->rows * picture->columns; at++) {
        const char *rest = part;
        for (int i = at; i < picture->rows * picture->columns && *rest; i++) {
            size_t bytes = strlen(picture->cells[i].text);
            if (strncmp(rest, picture->cells[i].text, bytes) != 0) {
                break;
            }
            rest += bytes;
        }
        if (!*rest) {
            return picture->cells[at].style;
        }
    }
    return -1;
}

#define CURSOR_AT(row, column)                                                                     \
    assert_int_equal(screen_draw(screen, NOON)->cursor_row * 1000 + screen->picture.cursor_column, \
                     (row)*1000 + (column))

int test_screen_texts(void);
int test_screen_talk(void);
int test_screen_list(void);
int test_screen_looks(void);
int test_screen_memory(void);
int test_screen_edges(void);
int test_screen_models(void);
int test_screen_modes(void);
int test_screen_terminal(void);

#endif
