/*
 * What stands on a terminal: rows of cells, each a sign with its style. A terminal's part is only
 * to show it.
 */
#ifndef COLUMBA_CLIENT_SCREEN_PICTURE_H
#define COLUMBA_CLIENT_SCREEN_PICTURE_H

#include <stdbool.h>

#include "tools/screen/sign.h"

/* More than a terminal has; what is beyond stays empty. */
#define PICTURE_ROWS_MAX 500
#define PICTURE_COLUMNS_MAX 1000

enum style {
    STYLE_TEXT = 0,
    STYLE_FAINT,
    STYLE_STRONG,
    STYLE_BAR,  /* lines that divide */
    STYLE_HEAD, /* the first row, and what is faint there */
    STYLE_HEAD_FAINT,
    STYLE_UNREAD,  /* a number of unread messages */
    STYLE_QUIET,   /* the same, where the conversation is muted */
    STYLE_NEW,     /* "new messages" */
    STYLE_CHOSEN,  /* the conversation that is open or chosen */
    STYLE_TROUBLE, /* what went wrong */
    STYLE_FOUND,   /* what was searched for */
    STYLE_PERSON,  /* the first of STYLE_PERSONS colours for names */
};
#define STYLE_PERSONS 6

struct cell {
    char text[SIGN_BYTES]; /* "": the right half of a wide sign */
    uint8_t style;
};

struct picture {
    int rows;
    int columns;
    int cursor_row; /* -1: none is shown */
    int cursor_column;
    struct cell *cells;
};

/* All blank. False: no memory, and it is as it was. */
bool picture_begin(struct picture *picture, int rows, int columns);
void picture_clear(struct picture *picture);
struct cell *picture_cell(const struct picture *picture, int row, int column);

/* Writes a text from `column` up to `end` (exclusive); what does not fit is cut, and ends with "…".
 * Returns the column after it. */
int picture_put(struct picture *picture, int row, int column, int end, enum style style,
                struct slice text);
/* At the end of a row; where it does not fit, nothing. Returns the column it begins in. */
int picture_put_right(struct picture *picture, int row, int column, int end, enum style style,
                      const char *text);
/* A row of the same sign. */
void picture_fill(struct picture *picture, int row, int column, int end, enum style style,
                  const char *sign);

#endif
