#include "client/database/database.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/assert.h"
#include "client/runtime/held_files.h"
#include "client/runtime/host.h"
#include "client/database/replacement.h"
#include "client/database/vault.h"

/* A reader beside us may hold the file for a moment. */
#define BUSY_MS 2000
#define SEALED_MIN_BYTES (FILE_HEADER_BYTES + FILE_PAGE_BYTES + FILE_SEAL_BYTES)
#define OPEN_FLAGS (SQLITE_OPEN_READWRITE | SQLITE_OPEN_NOMUTEX)
#define BAD_PAGE_TEXT "a page failed authentication"

static enum columba_error error_of(int result)
{
    switch (result & 0xff) {
    case SQLITE_FULL:
        return ERR_DISK_FULL;
    case SQLITE_BUSY:
    case SQLITE_LOCKED:
        return ERR_IN_USE;
    case SQLITE_NOMEM:
        return ERR_NO_MEMORY;
    case SQLITE_CORRUPT:
        return ERR_CORRUPT;
    case SQLITE_NOTADB:
        return ERR_WRONG_STORE;
    case SQLITE_ERROR:
    case SQLITE_MISUSE:
    case SQLITE_RANGE:
        return ERR_INTERNAL;
    default:
        return ERR_IO;
    }
}

static const char *advice(const struct database *database, enum columba_error error)
{
    if (error == ERR_CORRUPT && database->is_sealed) {
        return ": the file is corrupt or was altered. Restore a copy of it, or start with a new "
               "file";
    }
    switch (error) {
    case ERR_DISK_FULL:
        return ": free disk space; nothing was lost";
    case ERR_CORRUPT:
        return ": the file is corrupt. `sqlite3 FILE .recover` salvages what is readable; a new "
               "file reloads messages from the nodes, except end-to-end encrypted ones";
    case ERR_WRONG_CLUSTER:
        return ". Use an identity from its own cluster or, if that is gone, move this device's "
               "files (store and keys) away to start afresh";
    case ERR_WRONG_STORE:
        return ". The file was not changed";
    default:
        return "";
    }
}

void database_fail(struct database *database, enum columba_error error, const char *text)
{
    if (database->error == COLUMBA_OK) {
        database->error = error;
        snprintf(database->text, sizeof(database->text), "%s: %s%s", database->path, text,
                 advice(database, error));
    }
}

void database_fail_errno(struct database *database)
{
    database_fail(database, error_is_full_disk(errno) ? ERR_DISK_FULL : ERR_IO, strerror(errno));
}

/* It stays so: no caller may take what cannot be read for what is not there, and go on. */
static void damage_check(struct database *database)
{
    if (database->vault != NULL && database->vault->is_damaged) {
        database_fail(database, ERR_CORRUPT, BAD_PAGE_TEXT);
    }
}

static const char *text_of(const struct database *database, int result)
{
    if ((result & 0xff) == SQLITE_NOTADB) {
        return "it is not a Columba store";
    }
    return database->handle != NULL ? sqlite3_errmsg(database->handle) : sqlite3_errstr(result);
}

static bool is_well(struct database *database, int result)
{
    if (result == SQLITE_OK || result == SQLITE_ROW || result == SQLITE_DONE) {
        return true;
    }
    damage_check(database);
    /* SQLite takes a full disk for a failed write where it only learns it from a sync. */
    bool is_full = (result & 0xff) == SQLITE_IOERR && database->handle != NULL &&
                   error_is_full_disk(sqlite3_system_errno(database->handle));
    database_fail(database, is_full ? ERR_DISK_FULL : error_of(result), text_of(database, result));
    return false;
}

/* ---- open ---- */

bool database_file_ready(const char *path, bool makes)
{
    struct stat about;
    if (lstat(path, &about) != 0) {
        return errno == ENOENT && makes && (host_file_create(path) || errno == EEXIST);
    }
    if (S_ISLNK(about.st_mode) || S_ISDIR(about.st_mode)) {
        errno = S_ISLNK(about.st_mode) ? ELOOP : EISDIR;
        return false;
    }
    return host_file_is_writable(path);
}

bool database_file_is_new(const char *path)
{
    struct stat about;
    return lstat(path, &about) != 0 ? errno == ENOENT
                                    : S_ISREG(about.st_mode) && about.st_size == 0;
}

static bool handle_open(struct database *database, const char *path)
{
    const char *vfs = database->vault != NULL ? database->vault->name : NULL;
    return is_well(database, sqlite3_open_v2(path, &database->handle, OPEN_FLAGS, vfs));
}

/* The first page is the one that SQLite writes without its log: it comes whole, with the header. */
static void sealed_make(struct database *database)
{
    struct replacement made;
    if (!replacement_init(&made, database->path) ||
        !replacement_write(&made, slice_of(database->vault->key->header, FILE_HEADER_BYTES))) {
        database_fail_errno(database);
    } else if (handle_open(database, made.path)) {
        _Static_assert(FILE_PAGE_BYTES == 4096, "as SQLite is told");
        database_do_once(database, "PRAGMA page_size = 4096; PRAGMA journal_mode = OFF;"
                                   "PRAGMA journal_mode = WAL");
    }
    sqlite3_close(database->handle);
    database->handle = NULL;
    if (database->error == COLUMBA_OK && !replacement_commit(&made)) {
        database_fail_errno(database);
    }
    replacement_clear(&made);
}

/* `begin`: the file's header and first page, as far as it has them. */
static void vault_begin(struct database *database, const struct file_secret *secret,
                        struct slice begin)
{
    struct file_key *key;
    const char *text;
    enum columba_error error = begin.size == 0 ? file_key_create(secret, &key, &text)
                                               : file_key_derive(secret, begin, &key, &text);
    database->is_sealed = true;
    if (error != COLUMBA_OK) {
        database_fail(database, error, text);
    } else if ((database->vault = vault_create(key)) == NULL) {
        database_fail(database, ERR_NO_MEMORY, error_text(ERR_NO_MEMORY));
    } else if (begin.size == 0) {
        sealed_make(database);
    } else if (begin.size < SEALED_MIN_BYTES) {
        database_fail(database, ERR_CORRUPT, "it is truncated");
    }
}

/* Into `bytes`, of SEALED_MIN_BYTES. By a connection that does nothing else: SQLite puts off
 * closing a descriptor for as long as this process has locks on its file. */
static struct slice begin_read(struct database *database, uint8_t *bytes)
{
    struct stat about;
    sqlite3_file *file = NULL;
    if (stat(database->path, &about) != 0) {
        database_fail_errno(database);
        return slice_of(bytes, 0);
    }
    const int size = about.st_size < SEALED_MIN_BYTES ? (int)about.st_size : (int)SEALED_MIN_BYTES;
    if (is_well(database,
                sqlite3_open_v2(database->path, &database->handle, OPEN_FLAGS, host_sqlite_vfs)) &&
        is_well(database,
                sqlite3_file_control(database->handle, "main", SQLITE_FCNTL_FILE_POINTER, &file)) &&
        file->pMethods->xRead(file, bytes, size, 0) != SQLITE_OK) {
        database_fail(database, ERR_IO, "its header cannot be read");
    }
    sqlite3_close(database->handle);
    database->handle = NULL;
    return slice_of(bytes, (size_t)size);
}

static bool seal_check(struct database *database, bool is_read_only,
                       const struct file_secret *secret)
{
    uint8_t bytes[SEALED_MIN_BYTES];
    const struct slice begin = begin_read(database, bytes);
    if (database->error != COLUMBA_OK) {
        return false;
    }
    if (begin.size == 0 && is_read_only) {
        database_fail(database, ERR_NOT_FOUND, "it is still empty");
    } else if (file_secret_is_given(secret) || file_is_sealed(begin)) {
        vault_begin(database, secret, begin);
    }
    return database->error == COLUMBA_OK;
}

static bool is_foreign(struct database *database)
{
    database_begin(database, DATABASE_READ);
    const uint64_t kind = database_number(database, "PRAGMA application_id");
    const bool is_other =
        kind != DATABASE_OF_STORE && kind != DATABASE_OF_KEYS &&
        (kind != 0 || database_number(database, "SELECT count(*) FROM sqlite_schema") > 0);
    return database_end(database) == COLUMBA_OK ? is_other : database->error == ERR_WRONG_STORE;
}

/* The pages that auto_vacuum adds could be taken for those of a b-tree. */
static void gaps_watch(struct database *database)
{
    if (database->error != COLUMBA_OK) {
        return;
    }
    database_begin(database, DATABASE_READ);
    const bool has_vacuum = database_number(database, "PRAGMA auto_vacuum") != 0;
    if (database_end(database) == COLUMBA_OK && !has_vacuum) {
        page_gap_begin(&database->gap, database->handle);
    }
}

static bool connection_open(struct database *database, bool is_file, bool is_read_only)
{
    if (!handle_open(database, database->path)) {
        return false;
    }
#ifdef __APPLE__
    database_do_once(database, "PRAGMA fullfsync = 1"); /* fsync stops at the drive's cache there */
#endif
    sqlite3_extended_result_codes(database->handle, 1);
    sqlite3_busy_timeout(database->handle, BUSY_MS);
    const char *settings = is_read_only ? "PRAGMA query_only = 1;"
                                        : "PRAGMA synchronous = FULL; PRAGMA secure_delete = 1;";
    /* The journal mode is stored in the file (https://sqlite.org/wal.html, 3.3). */
    const bool writes_file = is_file && !is_read_only;
    database->is_foreign = writes_file && is_foreign(database);
    if (writes_file && !database->is_foreign) {
        database_do_once(database, "PRAGMA journal_mode = WAL");
        gaps_watch(database);
    }
    database_do_once(database, "PRAGMA temp_store = MEMORY");
    database_do_once(database, settings);
    return database->error == COLUMBA_OK;
}

bool database_open(struct database *database, const char *path, bool is_read_only,
                   const struct file_secret *secret)
{
    *database = (struct database){.path = path, .makes_sure = true};
    bool is_file = strcmp(path, ":memory:") != 0;
    return (!is_file || seal_check(database, is_read_only, secret)) &&
           connection_open(database, is_file, is_read_only);
}

static bool has_same_key(const struct database *database, struct slice begin)
{
    return database->vault == NULL
               ? !file_is_sealed(begin)
               : memcmp(begin.data, database->vault->key->header, FILE_HEADER_BYTES) == 0;
}

bool database_reopen(struct database *database, bool is_read_only)
{
    COLUMBA_ASSERT(database->is_released);
    *database = (struct database){.path = database->path,
                                  .vault = database->vault,
                                  .is_sealed = database->is_sealed,
                                  .makes_sure = true};
    uint8_t bytes[SEALED_MIN_BYTES];
    const struct slice begin = begin_read(database, bytes);
    if (database->error == COLUMBA_OK &&
        (begin.size < FILE_HEADER_BYTES || !has_same_key(database, begin))) {
        database_fail(database, ERR_WRONG_KEY,
                      "it was replaced or got a new key while the client was suspended: close it "
                      "and open it again");
    }
    return database->error == COLUMBA_OK && connection_open(database, true, is_read_only);
}

int database_lock_open(const char *path, bool *out_is_made)
{
    char name[PATH_MAX];
    if (snprintf(name, sizeof(name), "%s-lock", path) >= PATH_MAX) {
        errno = ENAMETOOLONG;
        return -1;
    }
    *out_is_made = access(name, F_OK) != 0;
    return open(name, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
}

void database_leave_untouched(struct database *database, bool has_made_lock)
{
    char name[PATH_MAX + sizeof("-lock")];
    struct stat about;
    snprintf(name, sizeof(name), "%s-wal", database->path);
    if (database->handle != NULL && stat(name, &about) == 0 && about.st_size > 0) {
        sqlite3_db_config(database->handle, SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, NULL);
    }
    snprintf(name, sizeof(name), "%s-lock", database->path);
    if (database->is_foreign && has_made_lock) {
        unlink(name);
    }
}

static void handle_close(struct database *database)
{
    for (unsigned i = 0; i < database->statement_count; i++) {
        sqlite3_finalize(database->statements[i].prepared);
    }
    database->statement_count = 0;
    sqlite3_close(database->handle);
}

bool database_move_to_memory(struct database *database)
{
    sqlite3 *copy = NULL;
    int result = sqlite3_open_v2(":memory:", &copy, OPEN_FLAGS, NULL);
    sqlite3_backup *backup =
        result == SQLITE_OK ? sqlite3_backup_init(copy, "main", database->handle, "main") : NULL;
    result = backup == NULL ? SQLITE_NOMEM : sqlite3_backup_step(backup, -1);
    sqlite3_backup_finish(backup);
    if (result != SQLITE_DONE) {
        damage_check(database);
        database_fail(database, error_of(result), sqlite3_errstr(result));
        sqlite3_close(copy);
        return false;
    }
    handle_close(database);
    database->handle = copy;
    database_do_once(database, "PRAGMA temp_store = MEMORY");
    return database->error == COLUMBA_OK;
}

bool database_log_empty(struct database *database)
{
    sqlite3_busy_timeout(database->handle, 0);
    const int result =
        sqlite3_wal_checkpoint_v2(database->handle, NULL, SQLITE_CHECKPOINT_TRUNCATE, NULL, NULL);
    sqlite3_busy_timeout(database->handle, BUSY_MS);
    return result == SQLITE_OK;
}

void database_release(struct database *database)
{
    handle_close(database);
    database->handle = NULL;
    database->is_released = true;
}

void database_close(struct database *database)
{
    handle_close(database);
    database->handle = NULL;
    vault_destroy(database->vault);
    database->vault = NULL;
}

/* ---- statements ---- */

static sqlite3_stmt *statement_of(struct database *database, const char *sql)
{
    for (unsigned i = 0; i < database->statement_count; i++) {
        if (database->statements[i].sql == sql) {
            return database->statements[i].prepared;
        }
    }
    COLUMBA_ASSERT(database->statement_count < DATABASE_STATEMENTS_MAX);
    sqlite3_stmt *prepared = NULL;
    int result =
        sqlite3_prepare_v3(database->handle, sql, -1, SQLITE_PREPARE_PERSISTENT, &prepared, NULL);
    if (!is_well(database, result)) {
        return NULL;
    }
    database->statements[database->statement_count++] = (struct database_statement){sql, prepared};
    return prepared;
}

static int value_bind(sqlite3_stmt *statement, int place, const struct value *value)
{
    const char *data = value->bytes.size > 0 ? (const char *)value->bytes.data : "";
    int size = (int)value->bytes.size;
    switch (value->type) {
    case VALUE_NUMBER:
        return sqlite3_bind_int64(statement, place, value->number);
    case VALUE_BYTES:
        return sqlite3_bind_blob(statement, place, data, size, SQLITE_STATIC);
    case VALUE_TEXT:
        return sqlite3_bind_text(statement, place, data, size, SQLITE_STATIC);
    case VALUE_NULL:
    case VALUE_END:
        break;
    }
    return sqlite3_bind_null(statement, place);
}

sqlite3_stmt *database_ask(struct database *database, const char *sql, const struct value *values)
{
    if (database->error != COLUMBA_OK) {
        return NULL;
    }
    sqlite3_stmt *statement = statement_of(database, sql);
    for (int i = 0; statement != NULL && values[i].type != VALUE_END; i++) {
        if (!is_well(database, value_bind(statement, i + 1, &values[i]))) {
            return NULL;
        }
    }
    return statement;
}

void database_enough(sqlite3_stmt *statement)
{
    if (statement != NULL) {
        sqlite3_reset(statement);
    }
}

bool database_row(struct database *database, sqlite3_stmt *statement)
{
    if (statement == NULL) {
        return false;
    }
    int result = sqlite3_step(statement);
    if (result == SQLITE_ROW) {
        return true;
    }
    (void)is_well(database, result);
    sqlite3_reset(statement);
    return false;
}

uint64_t database_number(struct database *database, const char *sql)
{
    sqlite3_stmt *statement = database_ask(database, sql, NO_VALUES);
    uint64_t number = database_row(database, statement) ? column_number(statement, 0) : 0;
    database_enough(statement);
    return number;
}

int database_do(struct database *database, const char *sql, const struct value *values)
{
    sqlite3_stmt *statement = database_ask(database, sql, values);
    while (database_row(database, statement)) {
    }
    return database->error == COLUMBA_OK ? sqlite3_changes(database->handle) : 0;
}

void database_do_once(struct database *database, const char *sql)
{
    if (database->error == COLUMBA_OK) {
        (void)is_well(database, sqlite3_exec(database->handle, sql, NULL, NULL, NULL));
    }
}

void database_bind(struct database *database, struct slice cluster)
{
    if (cluster.size == 0) {
        return;
    }
    database_do(database, "UPDATE owner SET cluster_key = ?1 WHERE cluster_key IS NULL",
                VALUES(of_bytes(cluster)));
    sqlite3_stmt *other = database_ask(database, "SELECT 1 FROM owner WHERE cluster_key != ?1",
                                       VALUES(of_bytes(cluster)));
    if (database_row(database, other)) {
        database_enough(other);
        database_fail(database, ERR_WRONG_CLUSTER,
                      "it belongs to another cluster, or to one that was destroyed and re-created");
    }
}

bool database_bind_now(struct database *database, struct slice cluster,
                       struct columba_error_info *out_error)
{
    database_begin(database, DATABASE_WRITE);
    database_bind(database, cluster);
    if (database_end(database) != COLUMBA_OK) {
        error_fill(out_error, database->error, "%s", database->text);
        return false;
    }
    return true;
}

struct slice column_bytes(sqlite3_stmt *statement, int column)
{
    const void *data = sqlite3_column_blob(statement, column);
    return slice_of(data, data == NULL ? 0 : (size_t)sqlite3_column_bytes(statement, column));
}

struct id column_id(sqlite3_stmt *statement, int column)
{
    struct id id = {{0}};
    (void)id_from_slice(column_bytes(statement, column), &id);
    return id;
}

/* ---- all or nothing ---- */

void database_begin(struct database *database, enum database_use use)
{
    database->error = COLUMBA_OK;
    database->text[0] = '\0';
    damage_check(database);
    if (database->is_released) {
        database_fail(database, ERR_IN_USE, RELEASED_TEXT);
        return;
    }
    bool makes_sure = use == DATABASE_MAKE_SURE;
    if (use != DATABASE_READ && makes_sure != database->makes_sure) {
        /* It takes effect as it is prepared, so it cannot be kept like the other statements. */
        const char *sql = makes_sure ? "PRAGMA synchronous = FULL" : "PRAGMA synchronous = NORMAL";
        if (is_well(database, sqlite3_exec(database->handle, sql, NULL, NULL, NULL))) {
            database->makes_sure = makes_sure;
        }
    }
    if (use == DATABASE_READ) {
        database_do(database, "BEGIN", NO_VALUES);
    } else {
        database_do(database, "BEGIN IMMEDIATE", NO_VALUES);
    }
}

enum columba_error database_end(struct database *database)
{
    database_do(database, "COMMIT", NO_VALUES);
    enum columba_error error = database->error;
    if (error != COLUMBA_OK && !database->is_released &&
        sqlite3_get_autocommit(database->handle) == 0) {
        /* Statements that were broken off would hold it back. */
        for (unsigned i = 0; i < database->statement_count; i++) {
            sqlite3_reset(database->statements[i].prepared);
        }
        sqlite3_exec(database->handle, "ROLLBACK", NULL, NULL, NULL);
    }
    return error;
}

/* All that SQLite does more for DATABASE_MAKE_SURE is this sync of its log; a transaction for its
 * sake alone would write a page, and change a setting there and back. */
enum columba_error database_make_sure(struct database *database)
{
    sqlite3_file *log = NULL;
    database->error = COLUMBA_OK;
    damage_check(database);
    if (is_well(database, sqlite3_file_control(database->handle, "main",
                                               SQLITE_FCNTL_JOURNAL_POINTER, &log)) &&
        log != NULL && log->pMethods != NULL &&
        log->pMethods->xSync(log, SQLITE_SYNC_FULL) != SQLITE_OK) {
        database_fail_errno(database);
    }
    return database->error;
}
