/*
 * Reading a device's file beside its owner, which may be another process. Such a reader changes no
 * page and never checkpoints, so it may be killed at any moment. In WAL mode it does not block the
 * owner's transactions.
 */
#ifndef COLUMBA_CLIENT_DATABASE_BESIDE_H
#define COLUMBA_CLIENT_DATABASE_BESIDE_H

#include "client/database/database.h"

/* As database_open. NOT_FOUND: there is no such file. */
bool database_open_beside(struct database *database, const char *path,
                          const struct file_secret *secret);
/* As database_reopen, but after a failure it is released already. */
bool database_reopen_beside(struct database *database);
/* Inside a transaction of each: gives a copy its original's application_id and user_version. */
void database_mark_as(struct database *copy, struct database *original);

#endif
