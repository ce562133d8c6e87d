#include "node/store/rocksdb/compaction/rocksdb_trash.h"

#include <dirent.h>
#include <errno.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#include "base/assert.h"
#include "node/store/rocksdb/compaction/rocksdb_upkeep.h"

#define POLL_NS 20000000
/* A minute without one step of 2 MiB. RocksDB does not retry a file that it failed to delete. */
#define IDLE_POLLS_MAX 3000U

struct waiting {
    const struct rocksdb_setup *setup;
    bool (*goes_on)(void *context);
    void *context;
};

static int is_trash(const struct dirent *file)
{
    return fnmatch("*.trash", file->d_name, 0) == 0;
}

static enum columba_error file_await(const struct waiting *waiting, const char *path)
{
    uint64_t before_bytes = 0;
    for (unsigned idle_polls = 0; idle_polls < IDLE_POLLS_MAX; idle_polls++) {
        if (access(path, F_OK) != 0) {
            return errno == ENOENT ? COLUMBA_OK : ERR_IO;
        }
        if (!waiting->goes_on(waiting->context)) {
            return ERR_CANCELLED;
        }
        const uint64_t bytes = rocksdb_upkeep_use(waiting->setup->upkeep).trash_bytes;
        if (bytes < before_bytes) {
            idle_polls = 0;
        }
        before_bytes = bytes;
        nanosleep(&(struct timespec){.tv_nsec = POLL_NS}, NULL);
    }
    return ERR_IO;
}

static enum columba_error folder_await(const struct waiting *waiting, const char *directory,
                                       const char *folder)
{
    char path[PATH_MAX];
    struct dirent **files = NULL;
    (void)snprintf(path, sizeof path, "%s/%s", directory, folder);
    const int count = scandir(path, &files, is_trash, NULL);
    if (count < 0) {
        return errno == ENOENT ? COLUMBA_OK : ERR_IO;
    }
    enum columba_error error = COLUMBA_OK;
    for (int i = 0; i < count; i++) {
        if (error == COLUMBA_OK) {
            (void)snprintf(path, sizeof path, "%s/%s%s", directory, folder, files[i]->d_name);
            error = file_await(waiting, path);
        }
        free(files[i]);
    }
    free((void *)files);
    return error;
}

enum columba_error rocksdb_trash_await(const struct rocksdb_setup *setup, const char *directory,
                                       bool (*goes_on)(void *context), void *context)
{
    COLUMBA_ASSERT(goes_on != NULL);
    const struct waiting waiting = {setup, goes_on, context};
    const enum columba_error error = folder_await(&waiting, directory, "");
    return error != COLUMBA_OK ? error : folder_await(&waiting, directory, "archive/");
}
