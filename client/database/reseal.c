/*
 * columba_reseal: a device's file under another secret. Its log is folded into it, and its pages
 * are copied into a replacement with a key of its own: the old secret opens nothing that is written
 * later.
 */
#include <errno.h>
#include <sodium.h>
#include <stdio.h>
#include <sys/file.h>
#include <unistd.h>

#include "client/include/columba_store.h"
#include "client/runtime/file_lock.h"
#include "client/runtime/library.h"
#include "client/database/database.h"
#include "client/database/replacement.h"

/* SQLite has its locks there, and never writes that page. */
#define LOCK_PAGE_OFFSET 0x40000000

static bool number_is(struct database *database, const char *sql, uint64_t expected)
{
    return database_number(database, sql) == expected && database->error == COLUMBA_OK;
}

/* Nobody else has it open, or can open it, and all of it is in the one file. */
static bool database_settle(struct database *database)
{
    if (database->is_foreign || !number_is(database, "PRAGMA page_size", FILE_PAGE_BYTES) ||
        !number_is(database, "SELECT count(*) FROM sqlite_schema WHERE name = 'owner'", 1)) {
        database_fail(database, ERR_WRONG_STORE, "it is not a device's store or key file");
    }
    database_do_once(database, "PRAGMA locking_mode = EXCLUSIVE; BEGIN EXCLUSIVE; COMMIT");
    if (!number_is(database, "PRAGMA wal_checkpoint(TRUNCATE)", 0)) {
        database_fail(database, ERR_IN_USE,
                      "another process is reading it: stop that process first");
    }
    return database->error == COLUMBA_OK;
}

/* Through SQLite's own file, which opens what is sealed. */
static void pages_copy(struct database *database, const struct file_key *key,
                       struct replacement *to)
{
    uint8_t page[FILE_PAGE_BYTES] = {0}, block[FILE_PAGE_BYTES + FILE_SEAL_BYTES];
    sqlite3_file *from = NULL;
    sqlite3_int64 size = 0;
    sqlite3_file_control(database->handle, "main", SQLITE_FCNTL_FILE_POINTER, &from);
    int result = from->pMethods->xFileSize(from, &size);
    for (sqlite3_int64 at = 0; at < size && result == SQLITE_OK; at += FILE_PAGE_BYTES) {
        sodium_memzero(page, sizeof(page));
        if (at != LOCK_PAGE_OFFSET) {
            result = from->pMethods->xRead(from, page, FILE_PAGE_BYTES, at);
        }
        file_block_seal(key, FILE_PAGES, (uint64_t)at / FILE_PAGE_BYTES,
                        slice_of(page, sizeof(page)), block);
        if (!replacement_write(to, slice_of(block, sizeof(block)))) {
            database_fail_errno(database);
            break;
        }
    }
    sodium_memzero(page, sizeof(page));
    if (result != SQLITE_OK) {
        database_fail(database, result == SQLITE_IOERR_DATA ? ERR_CORRUPT : ERR_IO,
                      "a page cannot be read");
    }
}

static void file_replace(struct database *database, const struct file_secret *secret)
{
    struct replacement replacement;
    struct file_key *key;
    const char *text;
    enum columba_error error = file_key_create(secret, &key, &text);
    if (error != COLUMBA_OK) {
        database_fail(database, error, text);
        return;
    }
    if (replacement_init(&replacement, database->path) &&
        replacement_write(&replacement, slice_of(key->header, FILE_HEADER_BYTES))) {
        pages_copy(database, key, &replacement);
    } else {
        database_fail_errno(database);
    }
    if (!host_replaces_open_files) {
        database_close(database); /* a reader that opens it now makes the rename fail */
    }
    if (database->error == COLUMBA_OK && !replacement_commit(&replacement)) {
        database_fail_errno(database);
    }
    replacement_clear(&replacement);
    sodium_free(key);
}

static bool is_sealed_with(const char *path, const struct file_secret *secret)
{
    struct database database;
    bool is = database_open(&database, path, true, secret);
    database_close(&database);
    return is;
}

static void file_reseal(const char *path, const struct columba_file_reseal *reseal,
                        bool has_made_lock, struct columba_error_info *out_error)
{
    const struct file_secret before = {reseal->store_key, reseal->passphrase};
    const struct file_secret after = {reseal->new_store_key, reseal->new_passphrase};
    struct database database;
    if (database_open(&database, path, false, &before) && database_settle(&database)) {
        file_replace(&database, &after);
    } else {
        database_leave_untouched(&database, has_made_lock);
    }
    database_close(&database);
    if (database.error == ERR_WRONG_KEY && is_sealed_with(path, &after)) {
        error_fill(out_error, COLUMBA_OK, "%s", "");
    } else {
        error_fill(out_error, database.error, "%s", database.text);
    }
}

/* The lock of whoever has it open to write. -1, and why. */
static int lock_take(const char *path, bool *out_is_made, struct columba_error_info *out_error)
{
    int lock = database_lock_open(path, out_is_made);
    if (lock < 0) {
        error_fill(out_error, ERR_IO, "%s-lock: %s", path, strerror(errno));
    } else if (flock(lock, LOCK_EX | LOCK_NB) != 0) {
        error_fill(out_error, ERR_IN_USE, "%s: it is open: close it first", path);
        close(lock);
        return -1;
    }
    return lock;
}

enum columba_error_code columba_reseal(const struct columba_file_reseal *given,
                                       struct columba_error_info *out_error)
{
    struct columba_error_info ignored;
    struct columba_error_info *error = out_error != NULL ? out_error : &ignored;
    struct columba_file_reseal reseal;
    char path[PATH_MAX];
    int lock;
    bool has_made_lock = false;
    const char *refusal = arguments_take(given, &reseal, sizeof(reseal));
    if (refusal != NULL) {
        error_fill(error, ERR_INVALID, "%s", refusal);
    } else if (reseal.path == NULL ||
               (reseal.new_store_key == NULL && reseal.new_passphrase == NULL)) {
        error_fill(error, ERR_INVALID,
                   "encrypting a file needs a path, and a new store key or passphrase");
    } else if (sodium_init() < 0) {
        error_fill(error, ERR_INTERNAL, "cannot initialise libsodium");
    } else if (realpath(reseal.path, path) == NULL) {
        error_fill(error, errno == ENOENT ? ERR_NOT_FOUND : ERR_IO, "%s: %s", reseal.path,
                   strerror(errno));
    } else if ((lock = lock_take(path, &has_made_lock, error)) >= 0) {
        file_reseal(path, &reseal, has_made_lock, error);
        file_lock_close(lock, true);
    }
    return error->code;
}
