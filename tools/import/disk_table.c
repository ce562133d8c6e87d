#include "tools/import/disk_table.h"

#include <sqlite3.h>

/* The cache size (in KiB) also bounds the runs of SQLite's merge sort. */
static const char schema[] = "PRAGMA page_size = 16384; PRAGMA cache_size = -8192;"
                             "PRAGMA journal_mode = OFF; PRAGMA temp_store = FILE;"
                             "BEGIN; CREATE TABLE t (key BLOB, value BLOB)";

static bool check(struct disk_table *table, int code)
{
    if (code != SQLITE_OK && code != SQLITE_ROW && code != SQLITE_DONE && !table->problem) {
        table->problem = sqlite3_errstr(code);
    }
    return !table->problem;
}

static bool execute(struct disk_table *table, const char *sql)
{
    return check(table, sqlite3_exec(table->database, sql, NULL, NULL, NULL));
}

static bool prepare(struct disk_table *table, const char *sql, sqlite3_stmt **out_statement)
{
    return check(table, sqlite3_prepare_v2(table->database, sql, -1, out_statement, NULL));
}

static bool bind_blob(struct disk_table *table, sqlite3_stmt *statement, int at, struct slice bytes)
{
    return check(table, sqlite3_bind_blob64(statement, at, bytes.data, bytes.size, SQLITE_STATIC));
}

static bool ensure_open(struct disk_table *table)
{
    const int flags = SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE | SQLITE_OPEN_NOMUTEX;
    if (table->database || table->problem) {
        return !table->problem;
    }
    return check(table, sqlite3_open_v2("", &table->database, flags, NULL)) &&
           execute(table, schema) && prepare(table, "INSERT INTO t VALUES (?, ?)", &table->insert);
}

bool disk_table_add(struct disk_table *table, struct slice key, struct slice value)
{
    return ensure_open(table) && bind_blob(table, table->insert, 1, key) &&
           bind_blob(table, table->insert, 2, value) && check(table, sqlite3_step(table->insert)) &&
           check(table, sqlite3_reset(table->insert));
}

static struct slice column_of(sqlite3_stmt *statement, int column)
{
    const void *bytes = sqlite3_column_blob(statement, column);
    return slice_of(bytes, (size_t)sqlite3_column_bytes(statement, column));
}

bool disk_table_next(struct disk_table *table)
{
    int code = sqlite3_step(table->select);
    table->has_row = check(table, code) && code == SQLITE_ROW;
    if (table->has_row) {
        table->key = column_of(table->select, 0);
        table->value = column_of(table->select, 1);
    }
    return table->has_row;
}

bool disk_table_sort(struct disk_table *table, enum disk_table_ties ties)
{
    const char *sql = ties == TIES_REVERSED ? "SELECT key, value FROM t ORDER BY key, rowid DESC"
                                            : "SELECT key, value FROM t ORDER BY key, rowid";
    return ensure_open(table) && prepare(table, sql, &table->select) && disk_table_next(table);
}

bool disk_table_rewind(struct disk_table *table)
{
    check(table, sqlite3_reset(table->select));
    return disk_table_next(table);
}

bool disk_table_find(struct disk_table *table, struct slice key)
{
    if (ensure_open(table) && !table->select && execute(table, "CREATE INDEX i ON t (key)")) {
        prepare(table, "SELECT key, value FROM t WHERE key = ?", &table->select);
    }
    return check(table, sqlite3_reset(table->select)) && bind_blob(table, table->select, 1, key) &&
           disk_table_next(table);
}

void disk_table_clear(struct disk_table *table)
{
    sqlite3_finalize(table->insert);
    sqlite3_finalize(table->select);
    sqlite3_close(table->database);
    *table = (struct disk_table){0};
}
