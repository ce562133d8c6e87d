/*
 * The tables of a store's file, and whose it is.
 *
 * migration.h says how its format changes.
 */
#ifndef COLUMBA_CLIENT_STORE_SCHEMA_H
#define COLUMBA_CLIENT_STORE_SCHEMA_H

#include "client/database/migration.h"

extern const struct file_format schema_format;

struct schema_owner {
    const char *user;
    const char *device; /* "": any */
    bool is_searchable; /* of a new file; then, of the file */
    bool is_secure;     /* it is opened with a device's keys; then, the file always is */
};

/* Makes the tables in an empty file, or checks what is there; migrates nothing of a file that it
 * refuses. Inside a transaction; false: it has failed. */
bool schema_open(struct database *database, bool is_read_only, struct schema_owner *owner);

#define SCHEMA_SEED_BYTES 32U
/* The file's random bytes for logins (runtime/login.h), made at the first call. Inside a writing
 * transaction, which it may fail. */
void schema_seed(struct database *database, uint8_t out_seed[SCHEMA_SEED_BYTES]);
/* Before schema_open: replaces the allocated name by the file's, if it has one. */
void schema_adopt_name(struct database *database, char **device);

#endif
