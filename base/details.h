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

#endif
