#include "tests/unit/support/call_faults.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <cmocka.h>

static _Thread_local struct {
    const char *calls; /* NULL: nothing is set */
    unsigned left;
    int error;
    const char *met;
    int input; /* what descriptor 0 was */
    char made[1024];
    char synced[1024];
} fault;

_Atomic long long fault_free_bytes = -1;

void fault_set(const char *calls, unsigned k, int error)
{
    fault.calls = calls;
    fault.left = k;
    fault.error = error;
    fault.met = NULL;
    fault.made[0] = '\0';
    fault.synced[0] = '\0';
}

bool fault_is_due(const char *calls, unsigned k, int error)
{
    if (k > 1 && fault.met == NULL) {
        assert_true(k > 2);
        return false;
    }
    fault_set(calls, k, error);
    return true;
}

const char *fault_end(void)
{
    fault.calls = NULL;
    if (fault.met != NULL && fault.error == FAULT_DESCRIPTOR_0) {
        assert_int_equal(fcntl(0, F_GETFD), -1);
        dup2(fault.input, 0);
        close(fault.input);
    }
    return fault.met;
}

const char *fault_calls_made(void)
{
    return fault.made;
}

const char *fault_synced(void)
{
    return fault.synced;
}

static bool is_among(const char *calls, const char *call)
{
    const size_t size = strlen(call);
    for (const char *at = calls; (at = strstr(at, call)) != NULL; at += size) {
        if ((at == calls || at[-1] == ' ') && (at[size] == ' ' || at[size] == '\0')) {
            return true;
        }
    }
    return false;
}

bool fault_comes(const char *call)
{
    if (fault.calls == NULL || !is_among(fault.calls, call)) {
        return false;
    }
    const size_t used = strlen(fault.made);
    snprintf(fault.made + used, sizeof fault.made - used, "%s ", call);
    if (fault.left == 0 || --fault.left > 0) {
        return false;
    }
    fault.met = call;
    errno = fault.error > 0 ? fault.error : errno;
    return true;
}

#define WRAP(type, name, failed, parameters, arguments)                                            \
    type __real_##name parameters;                                                                 \
    type __wrap_##name parameters;                                                                 \
    type __wrap_##name parameters                                                                  \
    {                                                                                              \
        return fault_comes(#name) ? failed : __real_##name arguments;                              \
    }

/* clang-format off */
WRAP(void *, malloc, NULL, (size_t size), (size))
WRAP(void *, calloc, NULL, (size_t count, size_t size), (count, size))
WRAP(void *, realloc, NULL, (void *old, size_t size), (old, size))
WRAP(FILE *, fopen, NULL, (const char *path, const char *mode), (path, mode))
WRAP(FILE *, fdopen, NULL, (int file, const char *mode), (file, mode))
WRAP(ssize_t, read, -1, (int file, void *bytes, size_t size), (file, bytes, size))
WRAP(int, ftruncate, -1, (int file, off_t size), (file, size))
WRAP(int, rename, -1, (const char *from, const char *to), (from, to))
WRAP(int, renameat2, -1, (int in, const char *from, int into, const char *to, unsigned flags),
     (in, from, into, to, flags))
WRAP(int, mkdir, -1, (const char *path, mode_t mode), (path, mode))
WRAP(int, symlink, -1, (const char *from, const char *to), (from, to))
WRAP(int, scandir, -1, (const char *path, struct dirent ***out, int (*is_wanted)(const struct dirent *),
                        int (*order)(const struct dirent **, const struct dirent **)),
     (path, out, is_wanted, order))
WRAP(int, remove, -1, (const char *path), (path))
/* clang-format on */

int __real_fsync(int file);
int __wrap_fsync(int file);
int __wrap_fsync(int file)
{
    char link[32], path[PATH_MAX] = "", size[24];
    struct stat found;
    snprintf(link, sizeof link, "/proc/self/fd/%d", file);
    if (fault.calls != NULL && fstat(file, &found) == 0 && readlink(link, path, PATH_MAX - 1) > 0) {
        const size_t used = strlen(fault.synced);
        snprintf(size, sizeof size, "=%lld", (long long)found.st_size);
        snprintf(fault.synced + used, sizeof fault.synced - used, "%s%s ", strrchr(path, '/') + 1,
                 S_ISDIR(found.st_mode) ? "" : size);
    }
    return fault_comes("fsync") ? -1 : __real_fsync(file);
}

/* The descriptor is gone all the same. */
int __real_close(int file);
int __wrap_close(int file);
int __wrap_close(int file)
{
    const int failed = __real_close(file);
    return fault_comes("close") ? -1 : failed;
}

ssize_t __real_write(int file, const void *bytes, size_t size);
ssize_t __wrap_write(int file, const void *bytes, size_t size);
ssize_t __wrap_write(int file, const void *bytes, size_t size)
{
    if (!fault_comes("write")) {
        return __real_write(file, bytes, size);
    }
    if (fault.error == FAULT_SHORT) {
        return __real_write(file, bytes, (size + 1) / 2);
    }
    return fault.error == FAULT_NOTHING ? 0 : -1;
}

ssize_t __real_pwrite(int file, const void *bytes, size_t size, off_t at);
ssize_t __wrap_pwrite(int file, const void *bytes, size_t size, off_t at);
ssize_t __wrap_pwrite(int file, const void *bytes, size_t size, off_t at)
{
    if (!fault_comes("pwrite")) {
        return __real_pwrite(file, bytes, size, at);
    }
    return fault.error == FAULT_SHORT ? __real_pwrite(file, bytes, (size + 1) / 2, at) : -1;
}

FILE *__real_open_memstream(char **bytes, size_t *size);
FILE *__wrap_open_memstream(char **bytes, size_t *size);
FILE *__wrap_open_memstream(char **bytes, size_t *size)
{
    if (!fault_comes("open_memstream")) {
        return __real_open_memstream(bytes, size);
    }
    FILE *file = fault.error == FAULT_SHORT ? __real_open_memstream(bytes, size) : NULL;
    if (file != NULL) {
        file->_flags |= _IO_ERR_SEEN;
    }
    return file;
}

int __real_open(const char *path, int flags, ...);
int __wrap_open(const char *path, int flags, ...);
int __wrap_open(const char *path, int flags, ...)
{
    va_list arguments;
    va_start(arguments, flags);
    const mode_t mode = (flags & O_CREAT) != 0 ? va_arg(arguments, mode_t) : 0;
    va_end(arguments);
    if (fault_comes("open")) {
        if (fault.error != FAULT_DESCRIPTOR_0) {
            return -1;
        }
        fault.input = fcntl(0, F_DUPFD_CLOEXEC, 0);
        close(0);
    }
    return __real_open(path, flags, mode);
}

int __real_statvfs(const char *path, struct statvfs *disk);
int __wrap_statvfs(const char *path, struct statvfs *disk);
int __wrap_statvfs(const char *path, struct statvfs *disk)
{
    const int failed = fault_comes("statvfs") ? -1 : __real_statvfs(path, disk);
    const long long free_bytes = fault_free_bytes;
    if (failed == 0 && free_bytes >= 0) {
        disk->f_blocks *= disk->f_frsize;
        disk->f_frsize = disk->f_bsize = 1;
        disk->f_bavail = (fsblkcnt_t)free_bytes;
        disk->f_bfree = disk->f_bavail + disk->f_blocks / 20; /* the rest is root's */
    }
    return failed;
}

/* In front of the C library's, for RocksDB too. */
__attribute__((visibility("default"))) int fsync(int file)
{
    return fcntl(file, F_GETFD) < 0 ? -1 : 0;
}

__attribute__((visibility("default"))) int fdatasync(int file)
{
    return fcntl(file, F_GETFD) < 0 ? -1 : 0;
}
