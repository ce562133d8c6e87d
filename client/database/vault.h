/*
 * A file system for SQLite (a VFS) that seals all it writes of one database.
 *
 * A block is what SQLite writes at once: a page; of the write-ahead log its header, a frame's
 * header and a frame's page. So no write touches what was written before, and SQLite recovers from
 * a crash as it does without us. Files of any other kind are refused: nothing can spill in the
 * clear.
 *
 * A page that does not open is SQLITE_IOERR_DATA.
 */
#ifndef COLUMBA_CLIENT_DATABASE_VAULT_H
#define COLUMBA_CLIENT_DATABASE_VAULT_H

#include <sqlite3.h>

#include "client/database/file_key.h"

struct vault {
    sqlite3_vfs vfs;
    sqlite3_vfs *below;
    char name[32]; /* for sqlite3_open_v2 */
    struct file_key *key;
    bool is_damaged; /* a page did not open */
};

/* Takes the key, also where it fails. NULL: no memory. */
struct vault *vault_create(struct file_key *key);
/* After its database is closed. Takes NULL. */
void vault_destroy(struct vault *vault);

#endif
