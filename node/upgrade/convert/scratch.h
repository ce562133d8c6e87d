/*
 * The scratch database: SQLite's unnamed temporary file, which sorts and joins in a bounded cache
 * and vanishes with the process. Sealed bodies stay sealed in it. Ids are those of format 1.
 */
#ifndef COLUMBA_CONVERT_SCRATCH_H
#define COLUMBA_CONVERT_SCRATCH_H

#include <sqlite3.h>
#include <stdbool.h>

#include "base/id.h"
#include "base/slice.h"

sqlite3 *scratch_open(void);
void scratch_close(sqlite3 *scratch);
void scratch_run(sqlite3 *scratch, const char *sql);

/*
 * The statement for `sql`, prepared once and reset, with one argument for each letter of `types`:
 * i int, d const struct id * (NULL: SQL's NULL), b struct slice, t const char *. The arguments are
 * not copied.
 */
sqlite3_stmt *scratch_query(sqlite3 *scratch, const char *sql, const char *types, ...);
/* False: no further row. */
bool scratch_next(sqlite3_stmt *query);
/* The first column of the first row; 0 if there is no row. */
int64_t scratch_number(sqlite3_stmt *query);

/* Columns of the current row. NULL is empty, or the zero id. */
struct slice scratch_bytes(sqlite3_stmt *query, int column);
struct id scratch_id(sqlite3_stmt *query, int column);
const char *scratch_text(sqlite3_stmt *query, int column);

#endif
