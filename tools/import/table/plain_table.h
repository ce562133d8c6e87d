/*
 * Reads a CSV table that is not one of messages, from a file, folder or archive. Its header is the
 * first row that has all the columns which the caller needs.
 */
#ifndef COLUMBA_TOOLS_PLAIN_TABLE_H
#define COLUMBA_TOOLS_PLAIN_TABLE_H

#include "tools/import/table/csv_table.h"

struct plain_table {
    struct csv_table csv;  /* csv.reader.row is the current row */
    struct csv_row header; /* of the current file, without spaces around the names */
    const char *needed;    /* names of columns, separated by commas */
    char header_text[CSV_FIELDS_MAX * (COLUMBA_NAME_MAX_BYTES + 1)];
};

/* False ends the reading, and must have been reported. The row may have a `problem`. */
typedef bool (*plain_table_visitor)(void *user, const struct plain_table *table);

/* Visits each row of reading->options->path. `reading` has only its log and options. `advice` ends
 * the error if a needed column is missing. False: failed (reported). */
bool plain_table_read(struct chat_reading *reading, const char *needed, const char *advice,
                      plain_table_visitor visit, void *user);
/* The current row's value under this name, in any letter case. Empty if there is no such column. */
struct slice plain_table_field(const struct plain_table *table, struct slice name);
/* Removes the first name from a list that is separated by commas, and returns it. */
struct slice plain_table_name_next(const char **names);

#endif
