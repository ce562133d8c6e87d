/*
 * The POSIX functions that the library uses (client/runtime/host.h). Those of Windows' C library
 * take no UTF-8, translate line ends, and cannot rename a file that is open. The build includes
 * this header ahead of the source files that may use them.
 */
#ifndef COLUMBA_CLIENT_PLATFORM_WINDOWS_POSIX_H
#define COLUMBA_CLIENT_PLATFORM_WINDOWS_POSIX_H

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#undef PATH_MAX
#define PATH_MAX 1040 /* bytes of UTF-8; SQLite's limit on Windows */

#define O_CLOEXEC 0 /* no handle is inherited */
#define O_NONBLOCK 0
#define O_NOFOLLOW 0x1000000
#define O_DIRECTORY 0x2000000
#define S_IFLNK 0xa000
#define S_ISLNK(mode) (((mode)&S_IFMT) == S_IFLNK)
#define LOCK_EX 2
#define LOCK_NB 4
#define LOCK_UN 8
#define EDQUOT 1000 /* never reported: an exceeded quota is ENOSPC */

#undef stat
#undef fstat
#undef ftruncate
#define access windows_access
#define close windows_close
#define flock windows_flock
#define fstat windows_fstat
#define ftruncate windows_ftruncate
#define lstat windows_lstat
#define open windows_open
#define pread windows_pread
#define pwrite windows_pwrite
#define read windows_read
#define realpath windows_realpath
#define rename windows_rename
#define stat windows_stat
#define strndup windows_strndup
#define unlink windows_unlink
#define write windows_write

struct stat {
    unsigned st_mode;
    int64_t st_size;
};

/* The mode is ignored: a new file inherits its folder's access list. */
int open(const char *path, int flags, ...);
int close(int fd);
ssize_t read(int fd, void *out_bytes, size_t size);
ssize_t write(int fd, const void *bytes, size_t size);
/* These two also move the file's position. */
ssize_t pread(int fd, void *out_bytes, size_t size, int64_t offset);
ssize_t pwrite(int fd, const void *bytes, size_t size, int64_t offset);
int ftruncate(int fd, int64_t size);
int flock(int fd, int operation); /* LOCK_EX | LOCK_NB, or LOCK_UN */
int fstat(int fd, struct stat *out_about);
int stat(const char *path, struct stat *out_about);
int lstat(const char *path, struct stat *out_about);
int access(const char *path, int mode);
int rename(const char *from, const char *to);
int unlink(const char *path);
char *realpath(const char *path, char out_path[PATH_MAX]);
char *strndup(const char *text, size_t size_max);

/* The errno for a code of GetLastError or of Winsock. */
int windows_errno(unsigned long code);
/* Sets errno from GetLastError, and returns -1. */
int windows_fail(void);

#endif
