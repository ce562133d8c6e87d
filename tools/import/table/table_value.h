/*
 * What databases, data frames and spreadsheets make of nulls, ids and deletion marks.
 */
#ifndef COLUMBA_TOOLS_TABLE_VALUE_H
#define COLUMBA_TOOLS_TABLE_VALUE_H

#include "base/slice.h"

/* Whether it is exactly one of the comma-separated `words`. */
bool table_value_is_one_of(struct slice value, const char *words);
/* `words`: those of --null; NULL: the usual ones. */
bool table_value_is_null(struct slice value, const char *words);
/* An integer, however it is spelled. */
bool table_value_is_number(struct slice value);
/* "7" for "7.0": a data frame turns a column of integers into floats if it has a null. */
struct slice table_value_without_decimals(struct slice value);
/* "1,002" or "1.002", but no IP address. */
bool table_value_is_grouped(struct slice value);
/* "1.21821E+18", a float with more digits than a float holds, or a spreadsheet's formula, error or
 * guard against formulas. */
bool table_value_is_mangled(struct slice value);
/* Of a column such as is_deleted or deleted_at: anything but "no" and the dates for "never". */
bool table_value_is_set(struct slice value);

#endif
