/*
 * What `columba row` is given: keys and columns, as they stand there or in hexadecimal digits.
 */
#ifndef COLUMBA_CLIENT_TOOLS_ROW_GIVEN_H
#define COLUMBA_CLIENT_TOOLS_ROW_GIVEN_H

#include "cli/tool.h"

struct row_given {
    struct tool *tool;
    /* NAME=VALUE, for these rules; NULL behind the last one. */
    char **first;
    char **greatest;
    char **set;
    /* Conditions: NAME=VALUE, and NAME. */
    char **has;
    char **lacks;
    char *input; /* the column that standard input is put into */
    int is_hex;
};
void row_given_clear(struct row_given *given);

struct row_bytes {
    char *data; /* the caller's */
    size_t size;
};
/* False: said. */
bool row_bytes_take(const struct row_given *given, const char *text, struct row_bytes *out_bytes);

struct row_columns {
    struct columba_row_column *columns;
    size_t count;
};
/* The tool's arguments from `first` on, NAME=VALUE (or a NAME alone), and those for other rules.
 * False: said. Either way row_columns_clear. */
bool row_columns_take(const struct row_given *given, size_t first, bool needs_value,
                      struct row_columns *columns);
/* The same for `has`, which are columns by LAST, or `lacks`. */
bool row_conditions_take(const struct row_given *given, char **texts, bool have_values,
                         struct row_columns *columns);
/* Standard input, if a column is to have it. False: said. */
bool row_input_take(const struct row_given *given, struct row_columns *columns);
void row_columns_clear(struct row_columns *columns);

#endif
