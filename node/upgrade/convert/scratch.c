#include "node/upgrade/convert/scratch.h"

#include <stdarg.h>

#include "base/arena.h"
#include "base/assert.h"
#include "node/upgrade/convert/convert.h"
#include "node/store/row/row.h"

/* Two versions of the largest row and their merge, with room to spare. */
#define MERGE_MAX_BYTES (8u * MIB)

static const char schema[] =
    "PRAGMA temp_store = FILE; PRAGMA cache_size = -32768; PRAGMA journal_mode = OFF; BEGIN;"
    /* Rows of the tables CONVERSATION (1), MEMBER (2) and MESSAGE (3), merged over the replicas. */
    "CREATE TABLE stored(kind, conversation, id, row, PRIMARY KEY(kind, conversation, id));"
    /* An empty blob is "none", so that max() merges. */
    "CREATE TABLE inbox(conversation, user, last, marker, PRIMARY KEY(conversation, user))"
    "  WITHOUT ROWID;"
    "CREATE TABLE unread(conversation, user, message, PRIMARY KEY(conversation, user, message))"
    "  WITHOUT ROWID;"
    /* Messages whose fan-out may not have finished when the cluster stopped. */
    "CREATE TABLE outbox(conversation, message, sender, PRIMARY KEY(conversation, message))"
    "  WITHOUT ROWID;"
    "CREATE TABLE name(kind, id, old, new, PRIMARY KEY(kind, id), UNIQUE(kind, new))"
    "  WITHOUT ROWID;"
    /* The messages that can be read. */
    "CREATE TABLE message(conversation, id, sender, PRIMARY KEY(conversation, id)) WITHOUT ROWID;";

static void check(sqlite3 *scratch, int result)
{
    if (result != SQLITE_OK) {
        convert_fail("the scratch file failed: %s. It needs about as much space as one copy of the "
                     "data; set TMPDIR to a directory with enough",
                     sqlite3_errmsg(scratch));
    }
}

static struct slice value_bytes(sqlite3_value *value)
{
    const void *bytes = sqlite3_value_blob(value);
    return slice_of(bytes, (size_t)sqlite3_value_bytes(value));
}

static void result_bytes(sqlite3_context *context, struct slice bytes)
{
    /* NOLINTNEXTLINE(performance-no-int-to-ptr): SQLite's own constant */
    sqlite3_result_blob64(context, bytes.data, bytes.size, SQLITE_TRANSIENT);
}

/* merge(table, row, row). The columns of format 1 have kept their numbers and merge rules. */
static void merge_function(sqlite3_context *context, int count, sqlite3_value **values)
{
    COLUMBA_ASSERT(count == 3);
    const struct slice versions[] = {value_bytes(values[1]), value_bytes(values[2])};
    struct slice merged;
    struct arena arena;
    arena_init(&arena, memory_system(), MERGE_MAX_BYTES);
    enum columba_error error =
        row_merge((uint8_t)sqlite3_value_int(values[0]), versions, 2, &arena, &merged);
    if (error != COLUMBA_OK) {
        convert_fail("cannot merge two replicas of a row: %s", error_text(error));
    }
    result_bytes(context, merged);
    arena_clear(&arena);
}

/* cell(row, column): its value, or NULL. */
static void cell_function(sqlite3_context *context, int count, sqlite3_value **values)
{
    COLUMBA_ASSERT(count == 2);
    struct cell cell;
    if (row_find(value_bytes(values[0]), (uint8_t)sqlite3_value_int(values[1]), &cell)) {
        result_bytes(context, cell.value);
    }
}

sqlite3 *scratch_open(void)
{
    sqlite3 *scratch = NULL;
    int result = sqlite3_open("", &scratch);
    check(scratch, result);
    check(scratch, sqlite3_create_function(scratch, "merge", 3, SQLITE_UTF8, NULL, merge_function,
                                           NULL, NULL));
    check(scratch, sqlite3_create_function(scratch, "cell", 2, SQLITE_UTF8, NULL, cell_function,
                                           NULL, NULL));
    scratch_run(scratch, schema);
    return scratch;
}

void scratch_close(sqlite3 *scratch)
{
    for (sqlite3_stmt *query; (query = sqlite3_next_stmt(scratch, NULL)) != NULL;) {
        sqlite3_finalize(query);
    }
    sqlite3_close(scratch);
}

void scratch_run(sqlite3 *scratch, const char *sql)
{
    check(scratch, sqlite3_exec(scratch, sql, NULL, NULL, NULL));
}

/* SQLite's own list of statements is the cache; the newest, which a loop uses, come first. */
static sqlite3_stmt *prepared(sqlite3 *scratch, const char *sql)
{
    sqlite3_stmt *query = NULL;
    while ((query = sqlite3_next_stmt(scratch, query)) != NULL) {
        if (strcmp(sqlite3_sql(query), sql) == 0) {
            sqlite3_reset(query);
            return query;
        }
    }
    check(scratch, sqlite3_prepare_v2(scratch, sql, -1, &query, NULL));
    return query;
}

static int bytes_bind(sqlite3_stmt *query, int at, struct slice bytes)
{
    return bytes.size == 0 ? sqlite3_bind_zeroblob(query, at, 0)
                           : sqlite3_bind_blob64(query, at, bytes.data, bytes.size, SQLITE_STATIC);
}

sqlite3_stmt *scratch_query(sqlite3 *scratch, const char *sql, const char *types, ...)
{
    sqlite3_stmt *query = prepared(scratch, sql);
    COLUMBA_ASSERT((size_t)sqlite3_bind_parameter_count(query) == strlen(types));
    va_list arguments;
    va_start(arguments, types);
    for (int at = 1; types[at - 1] != '\0'; at++) {
        char type = types[at - 1];
        if (type == 'i') {
            check(scratch, sqlite3_bind_int(query, at, va_arg(arguments, int)));
        } else if (type == 'd') {
            const struct id *id = va_arg(arguments, const struct id *);
            check(scratch, sqlite3_bind_blob(query, at, id, ID_BYTES, SQLITE_STATIC));
        } else if (type == 'b') {
            check(scratch, bytes_bind(query, at, va_arg(arguments, struct slice)));
        } else {
            COLUMBA_ASSERT(type == 't');
            check(scratch,
                  sqlite3_bind_text(query, at, va_arg(arguments, const char *), -1, SQLITE_STATIC));
        }
    }
    va_end(arguments);
    return query;
}

bool scratch_next(sqlite3_stmt *query)
{
    int result = sqlite3_step(query);
    if (result != SQLITE_ROW && result != SQLITE_DONE) {
        check(sqlite3_db_handle(query), result);
    }
    return result == SQLITE_ROW;
}

int64_t scratch_number(sqlite3_stmt *query)
{
    int64_t number = scratch_next(query) ? sqlite3_column_int64(query, 0) : 0;
    sqlite3_reset(query);
    return number;
}

struct slice scratch_bytes(sqlite3_stmt *query, int column)
{
    const void *bytes = sqlite3_column_blob(query, column);
    return slice_of(bytes, (size_t)sqlite3_column_bytes(query, column));
}

struct id scratch_id(sqlite3_stmt *query, int column)
{
    struct id id = {{0}};
    struct slice bytes = scratch_bytes(query, column);
    if (bytes.size == ID_BYTES) {
        memcpy(id.bytes, bytes.data, ID_BYTES);
    }
    return id;
}

const char *scratch_text(sqlite3_stmt *query, int column)
{
    const unsigned char *text = sqlite3_column_text(query, column);
    return text != NULL ? (const char *)text : "";
}
