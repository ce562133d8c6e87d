/*
 * Texts as the search sees them. SQLite's tokenizers fold only Latin accents, part words at vowel
 * signs and know nothing of scripts without spaces, so texts and queries are prepared here.
 *
 * Case, compatibility forms and accents are folded away. A token is a run of letters, digits and
 * marks; one emoji or other symbol; or, in scripts that have no spaces between words, one character
 * with its marks. A word of a query is a phrase of tokens, so in those scripts any part of a
 * sentence is found.
 */
#ifndef COLUMBA_CLIENT_STORE_WORDS_H
#define COLUMBA_CLIENT_STORE_WORDS_H

#include "base/slice.h"

/* These take any bytes. The caller frees the result; NULL: no memory. */
/* The tokens, with spaces between them. */
char *words_of_text(struct slice text);
/* A query for all words of `text`; the last one may be the beginning of a longer one, unless
 * a space follows it. "": there is nothing but spaces. */
char *words_query(struct slice text);

/* `words` is from words_of_text. A query without a token matches nothing. */
bool words_match(struct slice words, const char *query);
/* The query's longest token, which is likely its rarest. Empty: it has none. */
struct slice words_longest(const char *query, bool *out_is_prefix);

#endif
