/*
 * Any CSV table as Columba's rows, sorted by key in a temporary file.
 *
 * Every value stays the text that the export has, because a CSV file does not tell types. The key
 * columns are columns of the row too, so a table that has no others still has rows.
 */
#ifndef COLUMBA_TOOLS_ROW_FILE_H
#define COLUMBA_TOOLS_ROW_FILE_H

#include "tools/import/chat_log.h"
#include "tools/import/disk_table.h"
#include "tools/import/table/csv_reader.h"

/* Names of columns, separated by commas. */
struct row_keys {
    const char *partition;
    const char *row; /* NULL: each partition has one row */
};

/* It points into the record that it was decoded from. */
struct file_row {
    struct slice partition;
    struct slice row;
    uint64_t line;
    size_t column_count;
    struct columba_row_column columns[CSV_FIELDS_MAX];
};

/* Fills `rows`, which starts as zero, and leaves it at its first record. Bad lines are reported,
 * counted in `log` and left out. Two different rows with one key fail the reading, because one of
 * them would be lost. False: failed (reported). */
bool row_file_read(struct disk_table *rows, struct chat_log *log,
                   const struct chat_log_options *options, struct row_keys keys,
                   uint64_t *out_count);
/* Moves to the next record with another key. False: the end, or rows->problem is set. */
bool row_file_next(struct disk_table *rows);
/* `record` is a value of `rows`. */
void row_file_decode(struct slice record, struct file_row *out_row);

#endif
