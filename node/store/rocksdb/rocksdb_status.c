#include "node/store/rocksdb/rocksdb_status.h"

#include <errno.h>
#include <rocksdb/c.h>
#include <stdio.h>

#include "node/store/files/data_format.h"

struct status_row {
    const char *begin; /* RocksDB's Status::ToString begins with its code */
    enum columba_error error;
    int cause; /* the errno that it must name; 0: any, or none */
};

static const struct status_row status_rows[] = {
    {"Corruption", ERR_CORRUPT, 0},
    /* A bad sector; and all rot, where the file system has sums of its own. */
    {"IO error: While pread", ERR_CORRUPT, EIO},
    {"IO error: While reading", ERR_CORRUPT, EIO},
    {"Result incomplete", ERR_OVERLOADED, 0},
    {"Compaction too large", ERR_DISK_FULL, 0},
    {"IO error: lock ", ERR_IN_USE, 0},
    {"IO error: While lock file", ERR_IN_USE, 0},
};

/* RocksDB calls it corruption when it cannot get at a table, for whatever reason. These say nothing
 * of the file, and for damage a store is written anew. */
static bool is_of_the_process(const char *text)
{
    static const int causes[] = {EMFILE, ENFILE, ENOMEM, EACCES};
    for (size_t i = 0; i < sizeof(causes) / sizeof(causes[0]); i++) {
        if (strstr(text, strerror(causes[i])) != NULL) {
            return true;
        }
    }
    return false;
}

static enum columba_error status_error(const char *text)
{
    for (size_t i = 0; i < sizeof(status_rows) / sizeof(status_rows[0]); i++) {
        if (strncmp(text, status_rows[i].begin, strlen(status_rows[i].begin)) == 0) {
            const int cause = status_rows[i].cause;
            return cause == 0 || strstr(text, strerror(cause)) != NULL ? status_rows[i].error
                                                                       : ERR_IO;
        }
    }
    return ERR_IO;
}

enum columba_error rocksdb_status_take(char *errptr, char *out_text)
{
    if (errptr == NULL) {
        return COLUMBA_OK;
    }
    enum columba_error error = status_error(errptr);
    if (error == ERR_CORRUPT && is_of_the_process(errptr)) {
        error = ERR_IO;
    }
    if (out_text != NULL) {
        snprintf(out_text, ENGINE_TEXT_MAX_BYTES, "%s", errptr);
    }
    rocksdb_free(errptr);
    return error;
}

void rocksdb_open_failure_tell(enum columba_error error, const char *directory, const char *said,
                               char *out_text)
{
    if (error == ERR_IN_USE) {
        snprintf(out_text, ENGINE_TEXT_MAX_BYTES,
                 "another node uses the data directory %.250s: stop it, or give this node a"
                 " directory of its own",
                 directory);
    } else if (error == ERR_CORRUPT) {
        snprintf(out_text, ENGINE_TEXT_MAX_BYTES,
                 "the database in %.130s is corrupt (%.150s). " DATA_LOSS_ADVICE, directory, said);
    } else {
        snprintf(out_text, ENGINE_TEXT_MAX_BYTES, "cannot open the database in %.200s: %.250s",
                 directory, said);
    }
}
