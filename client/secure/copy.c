#include "client/secure/copy.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/assert.h"
#include "client/runtime/login.h"
#include "client/runtime/path.h"
#include "client/secure/file.h"
#include "client/secure/job.h"
#include "client/database/beside.h"

struct key_source {
    struct columba_client *client;
    struct database database;
    char *path;
    char user[COLUMBA_NAME_MAX_BYTES + 1];
    char device[COLUMBA_NAME_MAX_BYTES + 1];
};

/* ---- rows ---- */

#define OF_CONVERSATION " WHERE conversation = ?1"
#define OF_GROUP " WHERE owner = (SELECT number FROM groups WHERE conversation = ?1)"
#define OF_USERS " WHERE name IN (?3, ?4)"

/* ?1: the conversation, ?2: the message, ?3: its sender, ?4: the device's user. Tables that are not
 * listed are copied whole. */
static const struct {
    const char *table;
    const char *select; /* NULL: only sending and the device's reports need its rows */
} filters[] = {
    {"groups", "SELECT * FROM groups" OF_CONVERSATION},
    {"records", "SELECT * FROM records" OF_GROUP},
    {"commits", "SELECT owner, epoch, key, NULL FROM commits" OF_GROUP},
    {"texts", "SELECT * FROM texts" OF_CONVERSATION " AND message = ?2"},
    {"moved", "SELECT * FROM moved" OF_CONVERSATION},
    {"forgotten", "SELECT * FROM forgotten" OF_CONVERSATION},
    {"removed", "SELECT * FROM removed" OF_CONVERSATION},
    {"renewed", "SELECT * FROM renewed" OF_CONVERSATION},
    {"setbacks", "SELECT * FROM setbacks" OF_CONVERSATION},
    {"unvouched", "SELECT * FROM unvouched" OF_CONVERSATION},
    {"titles", "SELECT * FROM titles" OF_CONVERSATION},
    {"title_keys", "SELECT * FROM title_keys" OF_CONVERSATION},
    {"users", "SELECT * FROM users" OF_USERS},
    {"replaced", "SELECT * FROM replaced" OF_USERS},
    {"arrivals", NULL},
    {"awaited", NULL},
    {"notices", NULL},
    {"refusals", NULL},
    {"senders", NULL},
    {"snapshots", NULL},
    {"uploads", NULL},
    {"welcomed", NULL},
};

struct copying {
    struct database *from;
    struct database *to;
    struct slice values[4]; /* of the filters */
};

/* Takes `sql`, which is SQLite's memory. NULL: the transaction has failed. */
static sqlite3_stmt *statement_make(struct database *database, char *sql)
{
    sqlite3_stmt *statement = NULL;
    if (sql == NULL) {
        database_fail(database, ERR_NO_MEMORY, error_text(ERR_NO_MEMORY));
    } else if (sqlite3_prepare_v2(database->handle, sql, -1, &statement, NULL) != SQLITE_OK) {
        database_fail(database, ERR_IO, sqlite3_errmsg(database->handle));
    }
    sqlite3_free(sql);
    return statement;
}

static char *insert_sql(const char *table, int column_count)
{
    sqlite3_str *sql = sqlite3_str_new(NULL);
    sqlite3_str_appendf(sql, "INSERT INTO \"%w\" VALUES (?", table);
    for (int i = 1; i < column_count; i++) {
        sqlite3_str_appendall(sql, ", ?");
    }
    sqlite3_str_appendall(sql, ")");
    return sqlite3_str_finish(sql);
}

static void row_copy(struct database *to, sqlite3_stmt *row, sqlite3_stmt *insert)
{
    for (int i = 0; i < sqlite3_column_count(row); i++) {
        if (sqlite3_bind_value(insert, i + 1, sqlite3_column_value(row, i)) != SQLITE_OK) {
            database_fail(to, ERR_NO_MEMORY, error_text(ERR_NO_MEMORY));
        }
    }
    (void)database_row(to, insert);
}

static void rows_copy(const struct copying *copying, const char *table, char *select)
{
    sqlite3_stmt *rows = statement_make(copying->from, select);
    if (rows == NULL) {
        return;
    }
    for (int i = 0; i < sqlite3_bind_parameter_count(rows); i++) {
        const struct slice value = copying->values[i];
        sqlite3_bind_blob(rows, i + 1, value.data, (int)value.size, SQLITE_STATIC);
    }
    sqlite3_stmt *insert =
        statement_make(copying->to, insert_sql(table, sqlite3_column_count(rows)));
    while (copying->to->error == COLUMBA_OK && database_row(copying->from, rows)) {
        row_copy(copying->to, rows, insert);
    }
    sqlite3_finalize(insert);
    sqlite3_finalize(rows);
}

static void table_copy(const struct copying *copying, const char *table)
{
    for (size_t i = 0; i < sizeof(filters) / sizeof(filters[0]); i++) {
        if (strcmp(filters[i].table, table) != 0) {
            continue;
        }
        if (filters[i].select != NULL) {
            rows_copy(copying, table, sqlite3_mprintf("%s", filters[i].select));
        }
        return;
    }
    rows_copy(copying, table, sqlite3_mprintf("SELECT * FROM \"%w\"", table));
}

/* With the file's own schema: after an upgrade, a push may come before the device has migrated. */
static void tables_copy(const struct copying *copying)
{
    sqlite3_stmt *next = database_ask(copying->from,
                                      "SELECT sql, name, type = 'table' FROM sqlite_schema"
                                      " WHERE name NOT GLOB 'sqlite_*' ORDER BY type != 'table'",
                                      NO_VALUES);
    while (copying->to->error == COLUMBA_OK && database_row(copying->from, next)) {
        const char *sql = (const char *)sqlite3_column_text(next, 0);
        const char *name = (const char *)sqlite3_column_text(next, 1);
        if (sql == NULL || name == NULL) {
            database_fail(copying->to, ERR_NO_MEMORY, error_text(ERR_NO_MEMORY));
            break;
        }
        database_do_once(copying->to, sql);
        if (column_number(next, 2) != 0) {
            table_copy(copying, name);
        }
    }
    database_enough(next);
    database_mark_as(copying->to, copying->from);
}

/* ---- the source ---- */

static bool is_well(const struct database *database, struct columba_error_info *out_error)
{
    if (database->error != COLUMBA_OK) {
        error_fill(out_error, database->error, "%s", database->text);
    }
    return database->error == COLUMBA_OK;
}

/* The source's file is open, and is released here. NULL: see out_error. */
static struct device *device_copy(struct key_source *source, const struct copying *wanted,
                                  struct columba_error_info *out_error)
{
    struct device *device = device_create(source->path, source->user, source->device, out_error);
    if (device == NULL) {
        database_release(&source->database);
        return NULL;
    }
    struct copying copying = *wanted;
    copying.from = &source->database;
    copying.to = &device->database;
    if (database_open(copying.to, ":memory:", false, NULL)) {
        copying.to->path = device->path; /* for the texts of errors */
        database_begin(copying.to, DATABASE_WRITE);
        database_begin(copying.from, DATABASE_READ);
        if (file_format_check(copying.from)) {
            tables_copy(&copying);
        }
        database_end(copying.from);
        database_end(copying.to);
    }
    database_release(copying.from);
    if (!is_well(copying.from, out_error) || !is_well(copying.to, out_error) ||
        !file_load(device, out_error)) {
        device_close(device);
        return NULL;
    }
    return device;
}

static void name_default(char name[COLUMBA_NAME_MAX_BYTES + 1], struct slice stored)
{
    if (name[0] == '\0' && stored.size > 0) {
        snprintf(name, COLUMBA_NAME_MAX_BYTES + 1, "%.*s", (int)stored.size,
                 (const char *)stored.data);
    }
}

/* Fills in the names that were not given. Loading the copy checks the others. */
static void owner_read(struct key_source *source)
{
    struct database *database = &source->database;
    database_begin(database, DATABASE_READ);
    if (file_format_check(database)) {
        sqlite3_stmt *row = database_ask(database, "SELECT user, device FROM owner", NO_VALUES);
        if (database_row(database, row)) {
            name_default(source->user, column_bytes(row, 0));
            name_default(source->device, column_bytes(row, 1));
        }
        database_enough(row);
    }
    database_end(database);
}

struct key_source *key_source_open(struct columba_client *client,
                                   const struct columba_secure_new *open,
                                   struct columba_error_info *out_error)
{
    struct key_source *source = calloc(1, sizeof(*source));
    if (source == NULL || (source->path = path_copy(open->path)) == NULL) {
        error_fill(out_error, ERR_NO_MEMORY, "%s", error_text(ERR_NO_MEMORY));
        free(source);
        return NULL;
    }
    source->client = client;
    snprintf(source->user, sizeof(source->user), "%s", open->user);
    snprintf(source->device, sizeof(source->device), "%s", open->device);
    const struct file_secret secret = {open->store_key, open->passphrase};
    if (database_open_beside(&source->database, source->path, &secret)) {
        owner_read(source);
    }
    struct device *device = is_well(&source->database, out_error)
                                ? device_copy(source, &(struct copying){.from = NULL}, out_error)
                                : NULL;
    if (device == NULL) {
        key_source_close(source);
        return NULL;
    }
    login_set_owner(client->login, source->user, source->device, LOGIN_KEY_FILE,
                    mls_identity_seed(device->identity));
    device_close(device);
    return source;
}

void key_source_owner(const struct key_source *source, char out_user[COLUMBA_NAME_MAX_BYTES + 1],
                      char out_device[COLUMBA_NAME_MAX_BYTES + 1])
{
    memcpy(out_user, source->user, sizeof(source->user));
    memcpy(out_device, source->device, sizeof(source->device));
}

void key_source_close(struct key_source *source)
{
    if (source != NULL) {
        database_close(&source->database);
        free(source->path);
        free(source);
    }
}

/* ---- a copy ---- */

struct columba_secure *secure_copy_open(struct key_source *source, const struct id *conversation,
                                        const struct columba_message *message,
                                        struct columba_error_info *out_error)
{
    const struct copying wanted = {
        .values = {slice_of(conversation->bytes, ID_BYTES), slice_of(message->id.bytes, ID_BYTES),
                   slice_of_text(message->from), slice_of_text(source->user)}};
    if (!database_reopen_beside(&source->database)) {
        (void)is_well(&source->database, out_error);
        return NULL;
    }
    struct columba_secure *copy = calloc(1, sizeof(*copy));
    if (copy == NULL) {
        database_release(&source->database);
        error_fill(out_error, ERR_NO_MEMORY, "%s", error_text(ERR_NO_MEMORY));
        return NULL;
    }
    copy->client = source->client;
    list_init(&copy->jobs);
    questions_init(copy);
    copy->device = device_copy(source, &wanted, out_error);
    if (copy->device == NULL ||
        !database_bind_now(&copy->device->database, library_cluster_key(copy->client), out_error)) {
        secure_copy_close(copy);
        return NULL;
    }
    device_speak_as(copy->device, copy->client->identity);
    return copy;
}

void secure_copy_close(struct columba_secure *copy)
{
    if (copy == NULL) {
        return;
    }
    questions_clear(copy);
    while (!list_is_empty(&copy->jobs)) {
        struct job *job = container_of(copy->jobs.next, struct job, link);
        COLUMBA_ASSERT(job->future == NULL);
        job_free(job);
    }
    device_close(copy->device);
    free(copy);
}
