#include "client/database/beside.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>

static bool file_is_there(struct database *database)
{
    database->error = COLUMBA_OK;
    if (database_file_ready(database->path, false)) {
        return true;
    }
    if (errno == ENOENT) {
        database_fail(database, ERR_NOT_FOUND, "there is no such file: no device is signed in");
    } else {
        database_fail_errno(database);
    }
    return false;
}

static void checkpoints_forbid(struct database *database)
{
    sqlite3_db_config(database->handle, SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, NULL);
}

bool database_open_beside(struct database *database, const char *path,
                          const struct file_secret *secret)
{
    *database = (struct database){.path = path};
    if (!file_is_there(database) || !database_open(database, path, true, secret)) {
        return false;
    }
    checkpoints_forbid(database);
    return true;
}

bool database_reopen_beside(struct database *database)
{
    if (!file_is_there(database) || !database_reopen(database, true)) {
        database_release(database);
        return false;
    }
    checkpoints_forbid(database);
    return true;
}

void database_mark_as(struct database *copy, struct database *original)
{
    char sql[128];
    const uint64_t kind = database_number(original, "PRAGMA application_id");
    const uint64_t format = database_number(original, "PRAGMA user_version");
    snprintf(sql, sizeof(sql),
             "PRAGMA application_id = %" PRIu64 "; PRAGMA user_version = %" PRIu64, kind, format);
    database_do_once(copy, sql);
}
