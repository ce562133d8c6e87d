/*
 * JSON text, written front to back. `key` is NULL for the outermost value and inside an array. A
 * lack of memory shows only in output_finish, so writers need no checks.
 */
#ifndef COLUMBA_CLIENT_BRIDGE_OUTPUT_H
#define COLUMBA_CLIENT_BRIDGE_OUTPUT_H

#include <sqlite3.h>

#include "base/slice.h"

struct output {
    sqlite3_str *text;
    bool needs_comma;
};

/* Opens the outermost object. */
void output_init(struct output *output);
/* Closes it. The caller passes the text to output_free. NULL: no memory, or finished before. */
char *output_finish(struct output *output);
/* Wipes the text, which may hold messages or a recovery key. Accepts NULL. */
void output_free(char *text);

void output_open(struct output *output, const char *key, char bracket);
void output_close(struct output *output, char bracket);
void output_bool(struct output *output, const char *key, bool value);
/* Capped at 2^53 - 1, which every binding can hold: senders choose some of these numbers. */
void output_number(struct output *output, const char *key, uint64_t value);
/* NUL, and bytes that are not UTF-8, become U+FFFD. */
void output_slice(struct output *output, const char *key, struct slice value);
void output_text(struct output *output, const char *key, const char *value);

#endif
