#include "node/store/rocksdb_snapshot.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "node/store/data_format.h"
#include "node/store/durable_mark.h"
#include "node/store/rocksdb_status.h"

/* All of it in tables: a snapshot has no log that goes on in the store it was taken of. */
#define FLUSH_ALWAYS 0u

/* RocksDB reads the beginning of each, though a snapshot needs none, and does not name the file. */
#define KEPT_LOG_ADVICE                                                                            \
    ". If the node tells of no other damage, it is in a log that is kept for backups: delete the " \
    "files in store/archive. The next backup then has no journal"

static enum columba_error checkpoint_make(rocksdb_t *database, const char *directory,
                                          char *out_text)
{
    char said[ENGINE_TEXT_MAX_BYTES];
    char *errptr = NULL;
    rocksdb_checkpoint_t *checkpoint = rocksdb_checkpoint_object_create(database, &errptr);
    if (errptr == NULL) {
        rocksdb_checkpoint_create(checkpoint, directory, FLUSH_ALWAYS, &errptr);
    }
    rocksdb_checkpoint_object_destroy(checkpoint);
    enum columba_error error = rocksdb_status_take(errptr, said);
    if (error != COLUMBA_OK) {
        snprintf(out_text, ENGINE_TEXT_MAX_BYTES, "cannot make the snapshot %.160s: %.160s%s",
                 directory, said, error == ERR_CORRUPT ? KEPT_LOG_ADVICE : "");
    }
    return error;
}

static enum columba_error marks_write(const char *directory, char *out_text)
{
    struct durable_mark mark;
    enum columba_error error = data_format_write(directory, out_text);
    if (error == COLUMBA_OK) {
        error = durable_mark_open(&mark, directory, false, out_text);
    }
    if (error == COLUMBA_OK) {
        durable_mark_close(&mark);
    }
    return error;
}

enum columba_error rocksdb_snapshot_make(rocksdb_t *database, const char *directory, char *out_text)
{
    char unfinished[PATH_MAX];
    if (snprintf(unfinished, sizeof unfinished, "%s" SNAPSHOT_UNFINISHED, directory) >=
        (int)sizeof unfinished) {
        snprintf(out_text, ENGINE_TEXT_MAX_BYTES, "the path of %.200s... is too long", directory);
        return ERR_IO;
    }
    enum columba_error error = checkpoint_make(database, unfinished, out_text);
    if (error == COLUMBA_OK) {
        error = marks_write(unfinished, out_text);
    }
    if (error == COLUMBA_OK && rename(unfinished, directory) != 0) {
        snprintf(out_text, ENGINE_TEXT_MAX_BYTES, "cannot make the snapshot %.300s: %s", directory,
                 strerror(errno));
        error = ERR_IO;
    }
    return error;
}
