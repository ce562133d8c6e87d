/*
 * Texts as the search sees them. SQLite's tokenizers fold only Latin accents, part words at vowel
 * signs and know nothing of scripts without spaces, so texts and queries are prepared here, and
 * FTS5 only splits them at spaces.
 *
 * Case, compatibility forms and accents are folded away. A token is a run of letters, digits and
 * marks; one emoji or other symbol; or, in scripts that have no spaces between words, one character
 * with its marks. A word of a query is a phrase of tokens, so in those scripts any part of a
 * sentence is found.
 */
#ifndef COLUMBA_CLIENT_STORE_WORDS_H
#define COLUMBA_CLIENT_STORE_WORDS_H

#include "base/slice.h"

/* The index. It keeps what it is given, so a message is taken out by its number alone: without the
 * key that opened it, and whichever version of Unicode folded it. */
#define WORDS_TABLE                                                                                \
    "CREATE VIRTUAL TABLE word USING fts5 (text, prefix = '2 3', columnsize = 0,"                  \
    " tokenize = 'ascii')"

/* These take any bytes. The caller frees the result; NULL: no memory. */
/* The tokens, with spaces between them. */
char *words_of_text(struct slice text);
/* An FTS5 query for all words of `text`; the last one may be the beginning of a longer one, unless
 * a space follows it. "": there is nothing but spaces. */
char *words_query(struct slice text);

#endif
