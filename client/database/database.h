/*
 * The store's file: SQLite, with statements that are prepared once and errors that are asked once.
 *
 * Everything happens between database_begin and database_end. A step that fails fails the whole:
 * the steps after it do nothing, database_end takes back what was done and says what went wrong.
 * So either all of it is in the file, or nothing.
 *
 * Nobody but SQLite opens the file: a process that closes any descriptor of it loses all its locks
 * on it, also those of another connection (https://sqlite.org/howtocorrupt.html, 2.2).
 */
#ifndef COLUMBA_CLIENT_DATABASE_H
#define COLUMBA_CLIENT_DATABASE_H

#include <sqlite3.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/error.h"
#include "base/id.h"
#include "base/slice.h"
#include "client/database/file_key.h"
#include "client/database/page_gap.h"

/* Texts of statements in the store's sources; each is a literal. */
#define DATABASE_STATEMENTS_MAX 320u
#define DATABASE_TEXT_BYTES 400u
/* SQLite's application_id of a store ("Colu") and of a key file ("cmls"). */
#define DATABASE_OF_STORE 1131375733u
#define DATABASE_OF_KEYS 1668115571u

enum database_use {
    DATABASE_READ,
    DATABASE_WRITE,    /* a power failure may take it back, together with all that came later */
    DATABASE_MAKE_SURE /* it is on the disk when database_end returns */
};

struct database {
    sqlite3 *handle;
    bool is_sealed;
    bool is_released;
    bool is_foreign;     /* another program's: no setting of ours was written into it */
    struct vault *vault; /* of a sealed one, once its key is known */
    struct page_gap gap;
    struct database_statement {
        const char *sql;
        sqlite3_stmt *prepared;
    } statements[DATABASE_STATEMENTS_MAX];
    unsigned statement_count;
    bool makes_sure; /* what SQLite is set to */
    enum columba_error error;
    char text[DATABASE_TEXT_BYTES]; /* of the error */
    const char *path;
};

/* It is no link, and can be read and written. `makes`: where there is none an empty one is made,
 * for its owner only; SQLite would make it readable for everybody. False: errno says why. */
bool database_file_ready(const char *path, bool makes);
/* It is missing or empty, so opening it decides whether it is encrypted. */
bool database_file_is_new(const char *path);
/* `path` is the caller's and outlives it. `secret` may be NULL; an empty file is sealed with it.
 * False: database->error says why. To be closed either way. */
bool database_open(struct database *database, const char *path, bool is_read_only,
                   const struct file_secret *secret);
void database_close(struct database *database);
/* Closes the file, but keeps its key. Transactions fail with IN_USE until it is opened again. */
void database_release(struct database *database);
/* False: database->error says why, and it is to be released again. */
bool database_reopen(struct database *database, bool is_read_only);
/* After a refusal: closing will not fold a log that was found into the file. `has_made_lock`: the
 * caller has created PATH-lock, which is removed from beside another program's file. */
void database_leave_untouched(struct database *database, bool has_made_lock);
/* Opens PATH-lock, or creates it. -1: errno says why. */
int database_lock_open(const char *path, bool *out_is_made);
/* From now on it is a copy in memory, and can be written. Between transactions. */
bool database_move_to_memory(struct database *database);
/* Folds the log into the file and cuts it to nothing; waits for no reader. False: not now. */
bool database_log_empty(struct database *database);

void database_begin(struct database *database, enum database_use use);
/* COLUMBA_OK, or what went wrong, with database->text. */
enum columba_error database_end(struct database *database);
/* Between transactions: all before are on the disk. Fails as database_end. */
enum columba_error database_make_sure(struct database *database);
/* As if a step had failed. */
void database_fail(struct database *database, enum columba_error error, const char *text);
void database_fail_errno(struct database *database);

/* What a statement's ?1, ?2, … stand for. */
struct value {
    enum { VALUE_END, VALUE_NUMBER, VALUE_BYTES, VALUE_TEXT, VALUE_NULL } type;
    int64_t number;
    struct slice bytes;
};

static inline struct value of_number(uint64_t number)
{
    return (struct value){.type = VALUE_NUMBER, .number = (int64_t)number};
}

static inline struct value of_bytes(struct slice bytes)
{
    return (struct value){.type = VALUE_BYTES, .bytes = bytes};
}

static inline struct value of_id(const struct id *id)
{
    return of_bytes(slice_of(id->bytes, ID_BYTES));
}

static inline struct value of_text(const char *text)
{
    return (struct value){.type = VALUE_TEXT, .bytes = slice_of_text(text)};
}

#define VALUES(...)                                                                                \
    (const struct value[])                                                                         \
    {                                                                                              \
        __VA_ARGS__, (struct value)                                                                \
        {                                                                                          \
            .type = VALUE_END                                                                      \
        }                                                                                          \
    }
#define NO_VALUES ((const struct value[]){{.type = VALUE_END}})

/* One that returns nothing; how many rows it changed. */
int database_do(struct database *database, const char *sql, const struct value *values);
/* The same, of a statement that is not worth keeping. */
void database_do_once(struct database *database, const char *sql);
/* One that returns rows: database_row until it says false. What the values point to lives as long.
 * NULL where something has failed before; database_row takes it. */
sqlite3_stmt *database_ask(struct database *database, const char *sql, const struct value *values);
bool database_row(struct database *database, sqlite3_stmt *statement);
/* The first column of the first row; 0: there is none. */
uint64_t database_number(struct database *database, const char *sql);
/* Before its last row. */
void database_enough(sqlite3_stmt *statement);

/* A device's file is of the first cluster that it is used with, by the column `cluster_key` of its
 * table `owner`; another one fails with WRONG_CLUSTER. Empty: it is not known which this is. */
void database_bind(struct database *database, struct slice cluster);
/* The same in a transaction of its own. */
struct columba_error_info;
bool database_bind_now(struct database *database, struct slice cluster,
                       struct columba_error_info *out_error);

/* Columns of a row, until the next database_row. */
static inline uint64_t column_number(sqlite3_stmt *statement, int column)
{
    return (uint64_t)sqlite3_column_int64(statement, column);
}
struct slice column_bytes(sqlite3_stmt *statement, int column);
struct id column_id(sqlite3_stmt *statement, int column); /* zero where it is none */

#endif
