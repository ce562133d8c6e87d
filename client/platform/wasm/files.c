/* The file calls of host.h. They take the place of wasi-libc's when the module is linked. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/assert.h"
#include "client/platform/wasm/imports.h"

const bool host_replaces_open_files = false;

int open(const char *path, int flags, ...)
{
    COLUMBA_ASSERT((flags & O_APPEND) == 0);
    if ((flags & O_EXCL) != 0 && access(path, F_OK) == 0) {
        return posix_result(-EEXIST);
    }
    if ((flags & O_TRUNC) != 0) {
        return posix_result(-ENOTSUP);
    }
    return posix_result(js_file_open(path, (flags & O_CREAT) != 0));
}

int close(int fd)
{
    return posix_result(js_file_close(fd));
}

ssize_t pread(int fd, void *out_bytes, size_t size, off_t offset)
{
    return posix_result(js_file_read(fd, out_bytes, size, (double)offset));
}

ssize_t pwrite(int fd, const void *bytes, size_t size, off_t offset)
{
    return posix_result(js_file_write(fd, bytes, size, (double)offset));
}

ssize_t read(int fd, void *out_bytes, size_t size)
{
    return pread(fd, out_bytes, size, FILE_AT_POSITION);
}

ssize_t write(int fd, const void *bytes, size_t size)
{
    return pwrite(fd, bytes, size, FILE_AT_POSITION);
}

int ftruncate(int fd, off_t size)
{
    return posix_result(js_file_truncate(fd, (double)size));
}

int fstat(int fd, struct stat *out_about)
{
    const double size = js_file_size(fd);
    if (size < 0) {
        return posix_result((int)size);
    }
    *out_about = (struct stat){.st_mode = S_IFREG | 0600, .st_size = (off_t)size};
    return 0;
}

int stat(const char *path, struct stat *out_about)
{
    const int fd = posix_result(js_file_open(path, false));
    if (fd < 0) {
        return -1;
    }
    const int result = fstat(fd, out_about);
    close(fd);
    return result;
}

int lstat(const char *path, struct stat *out_about)
{
    return stat(path, out_about);
}

int access(const char *path, int mode)
{
    struct stat about;
    (void)mode;
    return stat(path, &about);
}

/* JavaScript locks the whole folder before the module starts. */
int flock(int fd, int operation)
{
    (void)fd;
    (void)operation;
    return 0;
}

int rename(const char *from, const char *to)
{
    return posix_result(js_file_rename(from, to));
}

int unlink(const char *path)
{
    return posix_result(js_file_remove(path));
}

/* Only columba_reseal asks, which cannot work without an atomic rename. */
char *realpath(const char *path, char *out_path)
{
    (void)path;
    (void)out_path;
    errno = ENOTSUP;
    return NULL;
}

bool host_file_create(const char *path)
{
    const int fd = open(path, O_WRONLY | O_CREAT | O_EXCL, 0600);
    return fd >= 0 && close(fd) == 0;
}

bool host_folder_create(const char *path)
{
    (void)path; /* the host provides the folder */
    errno = EEXIST;
    return false;
}

bool host_file_is_writable(const char *path)
{
    return access(path, W_OK) == 0;
}

bool host_file_rename_new(const char *from, const char *to)
{
    return rename(from, to) == 0;
}

bool host_file_sync(int fd)
{
    return posix_result(js_file_sync(fd)) == 0;
}
