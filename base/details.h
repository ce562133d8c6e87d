/*
 * The avatar and the application's fields of a user or a conversation, validated alike by the
 * library and by nodes.
 *
 *   fields  (name NUL value NUL)*
 *
 * All fields are one cell, so concurrent writers cannot grow a row beyond the limit.
 */
#ifndef COLUMBA_BASE_DETAILS_H
#define COLUMBA_BASE_DETAILS_H

#include "base/slice.h"

/* These return NULL, or a sentence that says what is wrong. */
const char *avatar_problem(struct slice avatar);
const char *fields_problem(struct slice fields);
const char *details_problem(struct slice avatar, struct slice fields);
/* Takes the first field off `rest`. A NUL follows both views. False: no whole field is left. */
bool fields_next(struct slice *rest, struct slice *out_name, struct slice *out_value);

/*
 * In place of an encrypted title or avatar, a conversation's row has its digest:
 *
 *   [what programs without keys get][TITLE_DIGEST_MARK][the digest in hex]
 *
 * The first part is empty, or declares the avatar's file (proto/file_rows.h), to which the rest is
 * one more parameter. Nodes answer with the digest in a field of its own, so nobody displays it.
 * The mark has U+FDD0, a noncharacter, which Unicode reserves for such internal use.
 */
#define TITLE_DIGEST_MARK "&\xef\xb7\x90"
#define TITLE_DIGEST_BYTES 64U
#define TITLE_SUFFIX_BYTES (sizeof(TITLE_DIGEST_MARK) - 1 + TITLE_DIGEST_BYTES)

/* Cuts the mark and the digest off a stored value, and returns the digest. Empty: it has none. */
struct slice title_digest_take(struct slice *value);

#endif
