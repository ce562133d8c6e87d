/*
 * SQLite's write-ahead log keeps every earlier version of a page, and with it used keys and deleted
 * texts (https://sqlite.org/wal.html, 2). Shortly after a commit the log is therefore folded into
 * the file, where secure_delete has overwritten them, and cut to nothing.
 */
#ifndef COLUMBA_CLIENT_DATABASE_SCRUB_H
#define COLUMBA_CLIENT_DATABASE_SCRUB_H

#include "client/runtime/library.h"
#include "client/database/database.h"

/* From a commit to the emptying of the log, which costs two syncs; and between two attempts. */
#define SCRUB_AFTER_MS 2000u

struct scrub {
    struct alarm alarm;
    struct columba_client *client;
    struct database *database;
};

/* Removes what a crash or a migration has left behind, and watches the commits from now on. */
void scrub_begin(struct scrub *scrub, struct columba_client *client, struct database *database);
/* Before the database is closed. */
void scrub_end(struct scrub *scrub);

#endif
