/*
 * What the parts of the screen know of each other: screen.c ← screen_scroll.c ← screen_talks.c ←
 * screen_find.c ← screen_list.c ← screen_menu.c, screen_choice.c ← screen_keys.c, and
 * screen_draw_list.c ← screen_draw.c.
 */
#ifndef COLUMBA_CLIENT_SCREEN_SCREEN_PARTS_H
#define COLUMBA_CLIENT_SCREEN_SCREEN_PARTS_H

#include "tools/screen/screen.h"

/* ---- screen.c ---- */

struct screen_layout {
    int list_columns;  /* 0: no list */
    int talk_column;   /* the first one of the conversation; screen->columns: it is not shown */
    int talk_bottom;   /* the row below the messages, which begin in row 1 */
    int question_rows; /* of what is being written, below it */
    int entry_rows;    /* of a conversation in the list */
};

struct screen_layout screen_layout(const struct screen *screen);
int screen_between(int number, int low, int high);
/* Takes the action's texts. */
void screen_do(struct screen *screen, struct screen_action action);

/* ---- screen_scroll.c ---- */

/* The lines of the conversation that is open, for its width. */
void screen_make_lines(struct screen *screen);
/* Those before it are shown, as many as there is room for. */
size_t screen_lines_end(const struct screen *screen);
void screen_end_lines_at(struct screen *screen, size_t end);
bool screen_is_at_end(const struct screen *screen);
void screen_mark_read(struct screen *screen);
/* Negative: up. */
void screen_scroll(struct screen *screen, int lines);

/* ---- screen_talks.c ---- */

void screen_end_search(struct screen *screen);

/* ---- screen_find.c ---- */

/* Whether it stands in the list: all do, until something is typed there. */
bool screen_is_listed(const struct screen *screen, const struct talk *talk);
/* Looks for screen->wanted, from what was found last back in time. */
void screen_find(struct screen *screen);

/* ---- screen_list.c ---- */

/* A conversation in the list, or a message of it that was found. */
struct screen_entry {
    struct talk *talk;
    const struct hit *hit; /* NULL: itself */
};

/* Those from a place on; returns how many there are, at most `max`. */
size_t screen_list_entries(const struct screen *screen, size_t from, struct screen_entry *out,
                           size_t max);
bool screen_is_chosen(const struct screen *screen, const struct screen_entry *entry);
void screen_choose_beside(struct screen *screen, int steps);
/* After what is looked for has changed. */
void screen_list_typed(struct screen *screen);
/* The person goes to the list. */
void screen_list_begin(struct screen *screen);
void screen_open_chosen(struct screen *screen);
void screen_open_at(struct screen *screen, int row);
/* False: nothing stands in that row. */
bool screen_choose_at(struct screen *screen, int row);
void screen_scroll_list(struct screen *screen, int entries);
/* Before it is drawn. */
void screen_place_list(struct screen *screen);

/* ---- screen_menu.c ---- */

void screen_open_menu(struct screen *screen);
void screen_menu_letter(struct screen *screen, char letter);
/* "": there is none. */
void screen_menu_hint(const struct screen *screen, char *out_text, size_t size);

/* ---- screen_draw_list.c ---- */

#define SCREEN_TIME_BYTES 32

void screen_time_text(uint64_t at_ms, const char *format, char *out_text);
void screen_draw_list(struct screen *screen, struct picture *picture);

/* ---- screen_choice.c ---- */

/* The message that is chosen; NULL: none. */
const struct post *screen_chosen_post(const struct screen *screen);
/* The message `steps` further down, or up, from the one that is chosen, or from the last one shown.
 */
void screen_choose_post(struct screen *screen, int steps);
void screen_choose_post_at(struct screen *screen, int row);
/* What the letter says is done with it. False: it says nothing. */
bool screen_choice_letter(struct screen *screen, char letter);
void screen_react(struct screen *screen, const char *text);
/* What can be done with it, or with what is being written; "": nothing to be said. */
void screen_choice_hint(const struct screen *screen, char *out_text, size_t size);

#endif
