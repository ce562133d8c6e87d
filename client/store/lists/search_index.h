/*
 * The index for the search, from which a text leaves at once and at a cost that does not depend on
 * the other texts. FTS5 keeps removed words until it rewrites its whole index.
 *
 * `search_text` has each message's tokens (words.h), so a message is taken out by its number alone:
 * without the key that opened it, and whichever version of Unicode folded it. `search_part` cuts
 * the message numbers into ranges, each from behind the previous one's `last`. If a part
 * `is_indexed`, `search_term` lists its texts for each token. A search reads the other parts whole.
 *
 * Triggers (schema.c) drop a part's terms in the transaction that changes one of its texts. So
 * terms are never out of date, and building them only makes searches faster.
 *
 * All functions run inside a transaction, which they may fail.
 */
#ifndef COLUMBA_CLIENT_STORE_SEARCH_INDEX_H
#define COLUMBA_CLIENT_STORE_SEARCH_INDEX_H

#include "client/database/database.h"

/* Replaces the message's text. Removing a message removes its text. */
void search_index_put(struct database *database, uint64_t number, struct slice text);
/* Appends the number of each message that matches a words_query, with a comma behind it. */
void search_index_find(struct database *database, const char *query, sqlite3_str *numbers);

/* Builds the terms of one part of new texts. False: there are too few. */
bool search_index_extend(struct database *database);
/* Whether a change has cost a part its terms. */
bool search_index_has_gap(struct database *database);
/* Builds the terms of one such part. */
void search_index_rebuild(struct database *database);

#endif
