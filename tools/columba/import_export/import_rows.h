/*
 * import --table and verify --table: any CSV table as rows (row_file.h).
 *
 * Both read each row before anything else. An import writes only a row that is not stored, so it
 * can be repeated, and it keeps what the application has changed since.
 *
 * import prints {"rows", "written", "differing", "bad_lines"}, and "dry_run" for one.
 * verify prints {"rows", "missing", "different", "bad_lines"}.
 */
#ifndef COLUMBA_TOOLS_IMPORT_ROWS_H
#define COLUMBA_TOOLS_IMPORT_ROWS_H

#include "tools/import/chat_options.h"

enum import_rows_mode {
    IMPORT_ROWS_ADD,
    IMPORT_ROWS_REPLACE, /* also rows that are stored otherwise */
    IMPORT_ROWS_DRY_RUN, /* reads only the file */
    IMPORT_ROWS_VERIFY,
};

/* Whether any option asks for rows. */
bool import_rows_applies(const struct chat_options *options);
/* Checks the options, does the work and prints the result. */
enum tool_exit import_rows(struct tool *tool, struct chat_options *options,
                           enum import_rows_mode mode);

#endif
