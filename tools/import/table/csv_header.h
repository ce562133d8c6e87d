/*
 * Finds a table's separator and header, and which column holds which field of a layout. Names are
 * compared without their case and punctuation.
 */
#ifndef COLUMBA_TOOLS_CSV_HEADER_H
#define COLUMBA_TOOLS_CSV_HEADER_H

#include "tools/import/table/csv_table.h"

/* Fills table->header, and leaves the reader before the first data row. False: the reading has
 * failed, or there is no header, which csv_header_report then reports. */
bool csv_header_find(struct csv_table *table, enum csv_dialect dialect);
void csv_header_report(struct csv_table *table);
/* The same for names that are known, and that outlive the file's rows. */
bool csv_header_map(struct csv_table *table, const struct csv_row *names);
/* Notes what the current file's header made the reader assume, skip or ignore. */
void csv_header_note(struct csv_table *table);
/* Whether the current row is the header again, or a line of dashes under it. */
bool csv_header_recurs(struct csv_table *table);

/* Whether `text` is one of the space-separated `names`. */
bool csv_name_is(struct slice text, const char *names);
/* layout->count: no field has this name or synonym. */
size_t csv_field_named(const struct csv_layout *layout, struct slice name);
/* What `mappings`, the --column options, give for the field; NULL: nothing. */
const char *csv_mapping_of(const struct csv_layout *layout, char *const *mappings, size_t field);
bool csv_names_have(const struct csv_layout *layout, char *const *mappings,
                    const struct csv_row *names, size_t field);
/* How many of the fields they have. */
size_t csv_names_known(const struct csv_layout *layout, char *const *mappings,
                       const struct csv_row *names);
/* Lists the required fields that they lack, with a space before each. */
void csv_names_missing(const struct csv_layout *layout, const struct chat_log_options *options,
                       const struct csv_row *names, char out_list[CSV_NAMES_BYTES]);
/* "a, b, c", cut at a whole name. */
void csv_names_list(const struct csv_row *names, char out_list[CSV_NAMES_BYTES]);
void csv_names_split(const char *line, const char *separators, struct csv_row *out_names);

#endif
