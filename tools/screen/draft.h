/*
 * A text that somebody is writing: bytes, and a cursor that never stands inside of what a person
 * takes for one character.
 */
#ifndef COLUMBA_CLIENT_SCREEN_DRAFT_H
#define COLUMBA_CLIENT_SCREEN_DRAFT_H

#include <stdbool.h>
#include <stddef.h>

#include "base/slice.h"

struct draft {
    char *text; /* NULL, or NUL-terminated UTF-8 without controls but line breaks and tabs */
    size_t bytes;
    size_t cursor;
};

enum draft_move {
    DRAFT_LEFT = 1,
    DRAFT_RIGHT,
    DRAFT_WORD_LEFT,
    DRAFT_WORD_RIGHT,
    DRAFT_LINE_BEGIN,
    DRAFT_LINE_END,
};

void draft_clear(struct draft *draft);
const char *draft_text(const struct draft *draft);
/* Puts a text in at the cursor, without what is not to be shown; \r\n and \r are line breaks.
 * False: it would be longer than `bytes_max`, or no memory; nothing changed. */
bool draft_insert(struct draft *draft, struct slice text, size_t bytes_max);
void draft_move(struct draft *draft, enum draft_move move);
/* Deletes from the cursor to where the move leads. */
void draft_delete(struct draft *draft, enum draft_move move);

#endif
