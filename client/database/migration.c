#include "client/database/migration.h"

#include <stdio.h>

#include "base/assert.h"

static uint64_t format_of(struct database *database)
{
    return database_number(database, "PRAGMA user_version");
}

static bool is_of_kind(struct database *database, const struct file_format *format)
{
    return database_number(database, "PRAGMA application_id") == format->application_id;
}

static void pragma_set(struct database *database, const char *name, uint64_t value)
{
    char sql[64];
    snprintf(sql, sizeof(sql), "PRAGMA %s = %llu", name, (unsigned long long)value);
    database_do_once(database, sql);
}

void migration_mark_new(struct database *database, const struct file_format *format)
{
    pragma_set(database, "application_id", format->application_id);
    pragma_set(database, "user_version", format->oldest);
}

bool migration_check(struct database *database, const struct file_format *format)
{
    const unsigned long long found = format_of(database);
    const bool is_newer = found > format->newest;
    if (!is_of_kind(database, format)) {
        database_fail(database, ERR_WRONG_STORE, "another program's database");
    } else if (is_newer || found < format->oldest) {
        char text[DATABASE_TEXT_BYTES];
        snprintf(text, sizeof(text),
                 "%s version of this library wrote it, in format %llu; version " COLUMBA_VERSION
                 " reads formats %u to %u: %s",
                 is_newer ? "a newer" : "an older", found, format->oldest, format->newest,
                 is_newer ? "upgrade the library" : format->if_too_old);
        database_fail(database, is_newer ? ERR_NEWER_FORMAT : ERR_OLDER_FORMAT, text);
    }
    return database->error == COLUMBA_OK;
}

void migration_run(struct database *database, const struct file_format *format)
{
    const uint64_t found = format_of(database);
    for (uint64_t next = found + 1; database->error == COLUMBA_OK && next <= format->newest;
         next++) {
        COLUMBA_ASSERT(format->migrations[next] != NULL);
        database_do_once(database, format->migrations[next]);
        pragma_set(database, "user_version", next);
    }
}

bool migration_copy(struct database *database, const struct file_format *format)
{
    database_begin(database, DATABASE_READ);
    const uint64_t found = format_of(database);
    const bool is_due =
        found >= format->oldest && found < format->newest && is_of_kind(database, format);
    return database_end(database) == COLUMBA_OK && is_due && database_move_to_memory(database);
}
