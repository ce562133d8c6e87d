#include "node/store/rocksdb/rocksdb_snapshot.h"

#include <dirent.h>
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "node/store/files/data_format.h"
#include "node/store/rocksdb/durable_mark.h"
#include "node/store/engine/engine.h"
#include "node/store/rocksdb/hooks/rocksdb_files.h"
#include "node/store/rocksdb/rocksdb_status.h"
#include "node/store/files/store_files.h"

/* All of it in tables: a snapshot has no log that goes on in the store it was taken of. */
#define FLUSH_ALWAYS 0u

/* From RocksDB 9.5 on a checkpoint does not read kept logs, yet a corrupt one still blocks every
 * later journal. So the checkpoint is withdrawn, and fails as it does with older releases. */
static char *kept_logs_check(rocksdb_t *database, const char *checkpoint)
{
    char *errptr = rocksdb_files_logs_try(database);
    if (errptr != NULL) {
        char *ignored = NULL; /* what remains is marked as unfinished by its name */
        rocksdb_options_t *options = rocksdb_options_create();
        rocksdb_destroy_db(options, checkpoint, &ignored);
        rocksdb_options_destroy(options);
        rocksdb_free(ignored);
    }
    return errptr;
}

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
    if (errptr == NULL && !rocksdb_files_checkpoint_reads_logs()) {
        errptr = kept_logs_check(database, directory);
    }
    enum columba_error error = rocksdb_status_take(errptr, said);
    if (error != COLUMBA_OK) {
        snprintf(out_text, ENGINE_TEXT_MAX_BYTES, "cannot create the snapshot %.200s: %.250s",
                 directory, said);
    }
    return error;
}

static int is_log(const struct dirent *entry)
{
    return store_file_holds_rows(entry->d_name);
}

/* RocksDB does not say which one it is. But a journal has no holes: what is older than a rotten
 * log is of no use either. */
uint64_t rocksdb_snapshot_unblock(rocksdb_t *database, const char *store)
{
    char path[PATH_MAX];
    struct dirent **logs = NULL;
    uint64_t removed = 0;
    snprintf(path, sizeof path, "%s/archive", store);
    const int count = scandir(path, &logs, is_log, versionsort);
    bool is_blocked = true;
    for (int i = 0; i < count; i++) {
        is_blocked = is_blocked &&
                     rocksdb_status_take(rocksdb_files_logs_try(database), NULL) == ERR_CORRUPT;
        snprintf(path, sizeof path, "%s/archive/%s", store, logs[i]->d_name);
        removed += is_blocked && unlink(path) == 0;
        free(logs[i]);
    }
    free(logs);
    return removed;
}

static enum columba_error marks_write(const char *store, const char *directory, char *out_text)
{
    struct durable_mark mark;
    unsigned format;
    /* Read after the checkpoint, so it is at least the format of every row in that. */
    enum columba_error error = data_format_get(store, &format, out_text);
    if (error == COLUMBA_OK) {
        error = data_format_write(directory, format, out_text);
    }
    if (error == COLUMBA_OK) {
        error = durable_mark_open(&mark, directory, false, out_text);
    }
    if (error == COLUMBA_OK) {
        durable_mark_close(&mark);
    }
    return error;
}

enum columba_error rocksdb_snapshot_make(rocksdb_t *database, const char *store,
                                         const char *directory, char *out_text)
{
    char unfinished[PATH_MAX];
    if (snprintf(unfinished, sizeof unfinished, "%s" SNAPSHOT_UNFINISHED, directory) >=
        (int)sizeof unfinished) {
        snprintf(out_text, ENGINE_TEXT_MAX_BYTES, "the path of %.200s... is too long", directory);
        return ERR_IO;
    }
    enum columba_error error = checkpoint_make(database, unfinished, out_text);
    if (error == COLUMBA_OK) {
        error = marks_write(store, unfinished, out_text);
    }
    if (error == COLUMBA_OK && rename(unfinished, directory) != 0) {
        snprintf(out_text, ENGINE_TEXT_MAX_BYTES, "cannot create the snapshot %.300s: %s",
                 directory, strerror(errno));
        error = ERR_IO;
    }
    return error;
}
