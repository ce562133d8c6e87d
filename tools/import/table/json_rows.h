/*
 * A table that a database has written as JSON Lines: each object is a row, and each key that any
 * object has is a column.
 */
#ifndef COLUMBA_TOOLS_JSON_ROWS_H
#define COLUMBA_TOOLS_JSON_ROWS_H

#include "tools/import/chat_reading.h"
#include "tools/import/table/csv_reader.h"
#include "tools/import/line_reader.h"

struct json_rows {
    struct chat_reading *reading; /* NULL: it is not open */
    struct line_reader lines;
    char problem[sizeof("not a JSON object: ") + JSON_ERROR_TEXT_LENGTH];
    json_t *columns; /* name: index */
    json_t *object;  /* owns the current row's fields */
    bool is_nested[CSV_FIELDS_MAX];
};

/* Reads all of reading->file to find its columns. Failures are reported to `reading`. */
void json_rows_open(struct json_rows *rows, struct chat_reading *reading,
                    struct csv_row *out_header);
void json_rows_close(struct json_rows *rows);
/* A null or missing value is an empty field. False: the end, or failure. */
bool json_rows_next(struct json_rows *rows, struct csv_row *out_row);
/* The first CSV_FIELDS_MAX keys of an object, which owns them. */
void json_rows_keys(json_t *object, struct csv_row *out_header);

#endif
