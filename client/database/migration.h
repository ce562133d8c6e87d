/*
 * The formats of a device's files. SQLite's application_id says what a file is, and its
 * user_version which format it has.
 *
 * A new file is made in the oldest format and then migrated like any other, so each table has one
 * definition. All steps run in the transaction that opens the file: after a crash the file has the
 * format that it had before, or the newest.
 */
#ifndef COLUMBA_CLIENT_DATABASE_MIGRATION_H
#define COLUMBA_CLIENT_DATABASE_MIGRATION_H

#include "client/database/database.h"

struct file_format {
    uint32_t application_id;
    uint32_t oldest;
    uint32_t newest;
    const char *const *migrations; /* [n]: the SQL that turns format n - 1 into format n */
    const char *if_too_old;        /* what the user can do */
};

#define MIGRATIONS_NEWEST(migrations) (sizeof(migrations) / sizeof((migrations)[0]) - 1)

/* These run inside a transaction, and fail it. */
/* Marks a file whose tables have just been created. */
void migration_mark_new(struct database *database, const struct file_format *format);
/* False: WRONG_STORE, NEWER_FORMAT or OLDER_FORMAT. */
bool migration_check(struct database *database, const struct file_format *format);
/* Brings a file that passed the check to the newest format. */
void migration_run(struct database *database, const struct file_format *format);

/* Before the first transaction of a reader, which must not write: if the file needs a migration,
 * the database becomes a copy of it in memory. True: it has, and can be written. */
bool migration_copy(struct database *database, const struct file_format *format);

#endif
