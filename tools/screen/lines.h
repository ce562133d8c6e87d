/*
 * The messages of a conversation as lines of some width: days, who speaks, and the text.
 */
#ifndef COLUMBA_CLIENT_SCREEN_LINES_H
#define COLUMBA_CLIENT_SCREEN_LINES_H

#include "tools/screen/talk.h"

enum line_kind {
    LINE_DAY = 1,
    LINE_NEW,       /* what follows had not been read */
    LINE_PERSON,    /* who says what follows */
    LINE_REPLY,     /* what the message replies to */
    LINE_TEXT,      /* `bytes` of the message's text from `from` */
    LINE_REACTIONS, /* below a message */
    LINE_REMARK,    /* and the same of its remark */
};

struct line {
    enum line_kind kind;
    size_t post; /* of talk->posts */
    size_t from;
    size_t bytes;
    bool is_last; /* of the message's text: its ticks stand here */
};

struct lines {
    struct line *lines;
    size_t count;
    size_t capacity;
};

/* The columns that texts stand from, and their ticks take. */
#define LINES_INDENT 2
#define LINES_TICKS 3

/* All messages anew, for `columns`. False: no memory; what is there is right, but not all. */
bool lines_make(struct lines *lines, const struct talk *talk, int columns);
void lines_clear(struct lines *lines);

#endif
