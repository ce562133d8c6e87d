/*
 * How `columba row` prints rows: a table for people, with a column for each name; for programs
 *
 *   {"row" or "row_hex", "columns": [{"name", "rule", "text" or "text_hex", "put_ts_ms",
 *    "expires_at_ms"}, …]}
 *
 * What is not UTF-8 is null, and stands beside it in hexadecimal; so does a key that is not plain
 * text (row_key.h), without being null. A greatest value of 8 bytes has
 * "number" as well: that is how `columba row put --greatest` writes one. Of a set each element is a
 * column.
 */
#ifndef COLUMBA_CLIENT_TOOLS_ROW_OUTPUT_H
#define COLUMBA_CLIENT_TOOLS_ROW_OUTPUT_H

#include <columba.h>
#include <jansson.h>

#include "cli/tool.h"

/* "last", "first", "greatest", "set". */
const char *row_rule_name(enum columba_rule rule);
/* Adds a key under `name` and, unless it is plain text, under NAME_hex. */
void row_key_add(json_t *object, const char *name, const void *key, size_t size);
/* NULL: no memory. */
json_t *row_json(const struct columba_row *row);
/* Of objects of row_json. That columns are left out is said. */
void row_print_table(struct tool *tool, const json_t *rows);
/* The same as CSV, with all columns. Several values under one name are a JSON array. */
void row_print_csv(struct tool *tool, const json_t *rows);

#endif
