/*
 * Text as a terminal shows it: signs of one or two columns, and where lines may end.
 *
 * A sign is a character with the marks that stand on it. Terminals disagree about how wide joined
 * emoji are (a family, a waving hand of some colour), and a line that is wider than was thought
 * spoils the screen: so their parts are shown one after the other, which is the same everywhere.
 * For editing they are one (sign_end, sign_begin).
 *
 * Widths are those of the C library's wcwidth, by which ncurses counts as well: the program's
 * LC_CTYPE has to be a UTF-8 one.
 */
#ifndef COLUMBA_CLIENT_SCREEN_SIGN_H
#define COLUMBA_CLIENT_SCREEN_SIGN_H

#include <stddef.h>
#include <stdint.h>

#include "base/slice.h"

/* A character and four marks: what a cell of ncurses holds. */
#define SIGN_CHARACTERS_MAX 5
#define SIGN_BYTES (4 * SIGN_CHARACTERS_MAX + 1)

struct sign {
    char text[SIGN_BYTES]; /* NUL-terminated */
    uint8_t columns;       /* 1 or 2; 0: nothing is shown for these bytes */
    size_t taken;          /* bytes of the text, at least 1 */
};

/* The first sign of a text that is not empty. Line breaks and tabs are blanks, what cannot be shown
 * is U+FFFD. */
struct sign sign_next(struct slice text);
int sign_columns(struct slice text);

/* The end of what a person takes for one character at `from`, and the beginning of the one before
 * `from`. */
size_t sign_end(struct slice text, size_t from);
size_t sign_begin(struct slice text, size_t from);

/* How much of a text stands on a line of `columns` (at least 2): up to and with a line break, else
 * to where a line may end, else as much as fits. At least 1 byte of a text that is not empty. */
size_t sign_line(struct slice text, int columns);

#endif
