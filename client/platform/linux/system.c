/* The process and its files on Linux and Android. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/auxv.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "client/runtime/host.h"

#ifndef __GLIBC__
#include <linux/fs.h>
/* Older releases of musl have no wrapper. */
#define renameat2(...) syscall(SYS_renameat2, __VA_ARGS__)
#endif

#ifdef __ANDROID__
#define IS_ANDROID true
#else
#define IS_ANDROID false
#endif

const char host_sqlite_vfs[] = "unix";
const bool host_replaces_open_files = true;

uint8_t *process_mark_create(void)
{
    const size_t size = (size_t)sysconf(_SC_PAGESIZE);
    uint8_t *page = mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    if (page == MAP_FAILED) {
        return NULL;
    }
    /* Kernels before 4.14 lack it. Some phones have those, and their applications do not fork. */
    if (madvise(page, size, MADV_WIPEONFORK) != 0 && !IS_ANDROID) {
        process_mark_destroy(page);
        return NULL;
    }
    *page = 1;
    return page;
}

void process_mark_destroy(uint8_t *mark)
{
    if (mark != NULL) {
        munmap(mark, (size_t)sysconf(_SC_PAGESIZE));
    }
}

/* This is secure_getenv, which Android lacks. */
const char *process_variable(const char *name)
{
    return getauxval(AT_SECURE) != 0 ? NULL : getenv(name);
}

bool host_file_create(const char *path)
{
    return mknod(path, S_IFREG | 0600, 0) == 0;
}

bool host_folder_create(const char *path)
{
    return mkdir(path, 0700) == 0;
}

bool host_file_is_writable(const char *path)
{
    /* Android rejects the flag, and has no set-user-ID programs. */
    return faccessat(AT_FDCWD, path, R_OK | W_OK, IS_ANDROID ? 0 : AT_EACCESS) == 0;
}

bool host_file_rename_new(const char *from, const char *to)
{
#ifdef __ANDROID__
    /* Older releases kill an application that calls renameat2, and all forbid hard links. So a file
     * that appears between these two calls is replaced. */
    struct stat existing;
    if (lstat(to, &existing) == 0) {
        errno = EEXIST;
        return false;
    }
    return errno == ENOENT && rename(from, to) == 0;
#else
    return renameat2(AT_FDCWD, from, AT_FDCWD, to, RENAME_NOREPLACE) == 0;
#endif
}

bool host_file_sync(int fd)
{
    return fsync(fd) == 0;
}
