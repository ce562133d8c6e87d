/* The process and its files on macOS and iOS. */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "client/runtime/host.h"

const char host_sqlite_vfs[] = "unix";
const bool host_replaces_open_files = true;

/* All clients of a process share one mark. A child clears it and makes its own. */
static uint8_t *shared_mark;

static void mark_renew(void)
{
    if (shared_mark != NULL) {
        *shared_mark = 0;
    }
    shared_mark = malloc(1);
    if (shared_mark != NULL) {
        *shared_mark = 1;
    }
}

static void mark_init(void)
{
    if (pthread_atfork(NULL, NULL, mark_renew) == 0) {
        mark_renew();
    }
}

uint8_t *process_mark_create(void)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, mark_init);
    return shared_mark;
}

void process_mark_destroy(uint8_t *mark)
{
    (void)mark;
}

const char *process_variable(const char *name)
{
    return issetugid() ? NULL : getenv(name);
}

/* mknod needs privileges here, so the file is closed before it gets its name. */
bool host_file_create(const char *path)
{
    char temporary[PATH_MAX];
    if (snprintf(temporary, sizeof(temporary), "%s-XXXXXX", path) >= PATH_MAX) {
        errno = ENAMETOOLONG;
        return false;
    }
    const int fd = mkostemp(temporary, O_CLOEXEC);
    if (fd < 0) {
        return false;
    }
    close(fd);
    if (host_file_rename_new(temporary, path)) {
        return true;
    }
    const int failed = errno;
    unlink(temporary);
    errno = failed;
    return false;
}

bool host_folder_create(const char *path)
{
    return mkdir(path, 0700) == 0;
}

bool host_file_is_writable(const char *path)
{
    return faccessat(AT_FDCWD, path, R_OK | W_OK, AT_EACCESS) == 0;
}

bool host_file_rename_new(const char *from, const char *to)
{
    return renamex_np(from, to, RENAME_EXCL) == 0;
}

/* fsync alone stops at the drive's cache, but some file systems offer nothing more. */
bool host_file_sync(int fd)
{
    if (fcntl(fd, F_FULLFSYNC) == 0) {
        return true;
    }
    return (errno == ENOTSUP || errno == EINVAL || errno == ENOTTY) && fsync(fd) == 0;
}
