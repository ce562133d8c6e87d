#include "tools/screen/screen_parts.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define LIST_COLUMNS_MIN 22
#define LIST_COLUMNS_MAX 36
/* Below that many rows a conversation in the list has one, else two. */
#define TALL_ROWS 16
#define DRAFT_ROWS_MAX 8

struct screen *screen_create(const char *user)
{
    struct screen *screen = calloc(1, sizeof(*screen));
    if (screen && !(screen->user = strdup(user))) {
        free(screen);
        return NULL;
    }
    if (screen) {
        screen->mode = SCREEN_IN_LIST;
    }
    return screen;
}

void screen_destroy(struct screen *screen)
{
    if (!screen) {
        return;
    }
    struct screen_action action;
    while (screen_next_action(screen, &action)) {
        free(action.text);
        free(action.members);
    }
    for (size_t i = 0; i < screen->talk_count; i++) {
        talk_destroy(screen->talks[i]);
    }
    free(screen->talks);
    screen_begin_hits(screen);
    draft_clear(&screen->question);
    lines_clear(&screen->lines);
    picture_clear(&screen->picture);
    free(screen->new_members);
    free(screen->wanted);
    free(screen->user);
    free(screen);
}

void screen_notice(struct screen *screen, bool is_trouble, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(screen->notice, sizeof(screen->notice), format, arguments);
    va_end(arguments);
    screen->is_trouble = is_trouble;
}

void screen_stand(struct screen *screen, const char *text, bool is_offline)
{
    screen->is_offline = is_offline;
    snprintf(screen->standing, sizeof(screen->standing), "%s", text);
}

/* --- actions ---------------------------------------------------------------------------------- */

/* Somebody writes, letter by letter. */
static bool is_asked_again(const struct screen *screen, const struct screen_action *action)
{
    if (screen->action_count == 0) {
        return false;
    }
    const struct screen_action *last = &screen->actions[screen->action_count - 1];
    bool is_repeatable = action->type == SCREEN_DO_TYPING || action->type == SCREEN_DO_RING;
    return is_repeatable && last->type == action->type && last->talk == action->talk;
}

void screen_do(struct screen *screen, struct screen_action action)
{
    if (is_asked_again(screen, &action)) {
        return;
    }
    if (screen->action_count < SCREEN_ACTIONS_MAX) {
        screen->actions[screen->action_count++] = action;
    } else {
        free(action.text);
        free(action.members);
    }
}

bool screen_has_room(const struct screen *screen)
{
    return screen->action_count + SCREEN_ACTIONS_EACH <= SCREEN_ACTIONS_MAX;
}

bool screen_next_action(struct screen *screen, struct screen_action *out_action)
{
    if (screen->action_count == 0) {
        return false;
    }
    *out_action = screen->actions[0];
    screen->action_count--;
    memmove(screen->actions, screen->actions + 1, screen->action_count * sizeof(*out_action));
    return true;
}

/* --- where things stand ----------------------------------------------------------------------- */

int screen_between(int number, int low, int high)
{
    return number < low ? low : number > high ? high : number;
}

/* The lines that a text of that width takes, with the cursor's place behind its end; no more of it
 * is shown than DRAFT_ROWS_MAX. */
static int rows_of_draft(const struct draft *draft, int columns)
{
    struct slice rest = slice_of(draft_text(draft), draft->bytes);
    int rows = 1;
    while (rest.size > 0 && rows < DRAFT_ROWS_MAX) {
        size_t bytes = sign_line(rest, columns);
        bool is_broken = rest.data[bytes - 1] == '\n';
        rest = slice_of(rest.data + bytes, rest.size - bytes);
        rows += rest.size > 0 || is_broken;
    }
    return rows;
}

struct screen_layout screen_layout(const struct screen *screen)
{
    struct screen_layout layout = {.entry_rows = screen->rows < TALL_ROWS ? 1 : 2};
    if (screen->columns >= SCREEN_WIDE_COLUMNS) {
        layout.list_columns =
            screen_between(screen->columns * 3 / 10, LIST_COLUMNS_MIN, LIST_COLUMNS_MAX);
        layout.talk_column = layout.list_columns + 2; /* behind a line, and a blank */
    } else if (screen->mode == SCREEN_IN_LIST ||
               (screen->mode == SCREEN_IN_TALK && !screen->open)) {
        layout.list_columns = screen->columns;
        layout.talk_column = screen->columns;
    }
    int columns = screen->columns - layout.talk_column - 3; /* without "› " and the cursor */
    int rows = screen->open && columns > 0 ? rows_of_draft(&screen->open->draft, columns) : 1;
    layout.question_rows =
        screen_between(rows, 1, screen_between(screen->rows / 4, 1, DRAFT_ROWS_MAX));
    layout.talk_bottom = screen->rows - layout.question_rows - 1;
    return layout;
}
