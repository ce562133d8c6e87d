/* Files on Windows. A descriptor is a HANDLE, of which only 32 bits are significant. */
#include <windows.h>

#include "base/assert.h"
#include "client/platform/windows/posix.h"
#include "client/runtime/host.h"

#define SHARE_ALL (FILE_SHARE_READ | FILE_SHARE_WRITE | FILE_SHARE_DELETE)
/* A lock keeps others from reading the bytes that it covers, so it lies beyond any file's end. */
#define LOCK_OFFSET (INT64_C(1) << 62)

const char host_sqlite_vfs[] = "win32";
const bool host_replaces_open_files = false;

static HANDLE handle_of(int fd)
{
    return (HANDLE)(intptr_t)fd; /* NOLINT(performance-no-int-to-ptr): a handle is a number */
}

static int result_of(BOOL has_succeeded)
{
    return has_succeeded ? 0 : windows_fail();
}

static bool widen(const char *path, wchar_t out_path[PATH_MAX])
{
    return MultiByteToWideChar(CP_UTF8, MB_ERR_INVALID_CHARS, path, -1, out_path, PATH_MAX) > 0;
}

static OVERLAPPED position(int64_t offset)
{
    return (OVERLAPPED){.Offset = (DWORD)offset, .OffsetHigh = (DWORD)(offset >> 32)};
}

/* ---- descriptors ---- */

static int handle_open(const char *path, DWORD rights, DWORD creation, DWORD flags)
{
    wchar_t wide[PATH_MAX];
    if (!widen(path, wide)) {
        return windows_fail();
    }
    const int fd = (int)(intptr_t)CreateFileW(wide, rights, SHARE_ALL, NULL, creation, flags, NULL);
    return fd < 0 ? windows_fail() : fd;
}

/* Of a file or a folder, only to ask about it. */
static int entry_open(const char *path, DWORD flags)
{
    return handle_open(path, FILE_READ_ATTRIBUTES, OPEN_EXISTING,
                       FILE_FLAG_BACKUP_SEMANTICS | flags);
}

int open(const char *path, int flags, ...)
{
    if (flags & O_DIRECTORY) {
        return entry_open(path, 0);
    }
    const DWORD rights = (flags & O_WRONLY ? FILE_READ_ATTRIBUTES : GENERIC_READ) |
                         (flags & (O_WRONLY | O_RDWR) ? GENERIC_WRITE : 0);
    const DWORD creation = flags & O_EXCL    ? CREATE_NEW
                           : flags & O_CREAT ? OPEN_ALWAYS
                                             : OPEN_EXISTING;
    const int fd =
        handle_open(path, rights, creation, flags & O_NOFOLLOW ? FILE_FLAG_OPEN_REPARSE_POINT : 0);
    struct stat about = {0};
    if (fd >= 0 && fstat(fd, &about) == 0 && S_ISLNK(about.st_mode)) {
        close(fd);
        errno = ELOOP;
        return -1;
    }
    return fd;
}

int close(int fd)
{
    return result_of(CloseHandle(handle_of(fd)));
}

static ssize_t bytes_read(int fd, void *out_bytes, size_t size, OVERLAPPED *at)
{
    COLUMBA_ASSERT(size <= MAXDWORD);
    DWORD done = 0;
    if (ReadFile(handle_of(fd), out_bytes, (DWORD)size, &done, at)) {
        return done;
    }
    return GetLastError() == ERROR_HANDLE_EOF ? 0 : windows_fail();
}

static ssize_t bytes_write(int fd, const void *bytes, size_t size, OVERLAPPED *at)
{
    COLUMBA_ASSERT(size <= MAXDWORD);
    DWORD done = 0;
    return WriteFile(handle_of(fd), bytes, (DWORD)size, &done, at) ? (ssize_t)done : windows_fail();
}

ssize_t read(int fd, void *out_bytes, size_t size)
{
    return bytes_read(fd, out_bytes, size, NULL);
}

ssize_t write(int fd, const void *bytes, size_t size)
{
    return bytes_write(fd, bytes, size, NULL);
}

ssize_t pread(int fd, void *out_bytes, size_t size, int64_t offset)
{
    OVERLAPPED at = position(offset);
    return bytes_read(fd, out_bytes, size, &at);
}

ssize_t pwrite(int fd, const void *bytes, size_t size, int64_t offset)
{
    OVERLAPPED at = position(offset);
    return bytes_write(fd, bytes, size, &at);
}

int ftruncate(int fd, int64_t size)
{
    FILE_END_OF_FILE_INFO end = {.EndOfFile.QuadPart = size};
    return result_of(
        SetFileInformationByHandle(handle_of(fd), FileEndOfFileInfo, &end, sizeof(end)));
}

int flock(int fd, int operation)
{
    OVERLAPPED at = position(LOCK_OFFSET);
    if (operation == LOCK_UN) {
        return result_of(UnlockFileEx(handle_of(fd), 0, 1, 0, &at));
    }
    COLUMBA_ASSERT(operation == (LOCK_EX | LOCK_NB));
    return result_of(LockFileEx(handle_of(fd), LOCKFILE_EXCLUSIVE_LOCK | LOCKFILE_FAIL_IMMEDIATELY,
                                0, 1, 0, &at));
}

int fstat(int fd, struct stat *out_about)
{
    HANDLE handle = handle_of(fd);
    if (GetFileType(handle) != FILE_TYPE_DISK) {
        *out_about = (struct stat){.st_mode = S_IFCHR};
        return 0;
    }
    FILE_ATTRIBUTE_TAG_INFO kind;
    LARGE_INTEGER size;
    if (!GetFileInformationByHandleEx(handle, FileAttributeTagInfo, &kind, sizeof(kind)) ||
        !GetFileSizeEx(handle, &size)) {
        return windows_fail();
    }
    /* Other reparse points, such as those of cloud storage, are ordinary files. */
    const bool is_link = (kind.FileAttributes & FILE_ATTRIBUTE_REPARSE_POINT) &&
                         IsReparseTagNameSurrogate(kind.ReparseTag);
    const bool is_folder = kind.FileAttributes & FILE_ATTRIBUTE_DIRECTORY;
    out_about->st_mode = is_link ? S_IFLNK : is_folder ? S_IFDIR : S_IFREG;
    out_about->st_size = size.QuadPart;
    return 0;
}

/* A folder needs nothing, because renames are written through. */
bool host_file_sync(int fd)
{
    struct stat about = {0};
    return fstat(fd, &about) == 0 &&
           (S_ISDIR(about.st_mode) || result_of(FlushFileBuffers(handle_of(fd))) == 0);
}

/* ---- paths ---- */

static int entry_describe(const char *path, DWORD flags, struct stat *out_about)
{
    const int fd = entry_open(path, flags);
    if (fd < 0) {
        return -1;
    }
    const int result = fstat(fd, out_about);
    close(fd);
    return result;
}

int stat(const char *path, struct stat *out_about)
{
    return entry_describe(path, 0, out_about);
}

int lstat(const char *path, struct stat *out_about)
{
    return entry_describe(path, FILE_FLAG_OPEN_REPARSE_POINT, out_about);
}

/* Locks belong to a handle here, so closing another one does SQLite no harm. */
static bool can_open(const char *path, int flags)
{
    const int fd = open(path, flags);
    return fd >= 0 && close(fd) == 0;
}

int access(const char *path, int mode)
{
    const int flags = mode & W_OK ? O_RDWR : mode & R_OK ? O_RDONLY : O_DIRECTORY;
    return can_open(path, flags) ? 0 : -1;
}

static int move(const char *from, const char *to, DWORD flags)
{
    wchar_t wide_from[PATH_MAX];
    wchar_t wide_to[PATH_MAX];
    return result_of(widen(from, wide_from) && widen(to, wide_to) &&
                     MoveFileExW(wide_from, wide_to, MOVEFILE_WRITE_THROUGH | flags));
}

int rename(const char *from, const char *to)
{
    return move(from, to, MOVEFILE_REPLACE_EXISTING);
}

bool host_file_rename_new(const char *from, const char *to)
{
    return move(from, to, 0) == 0;
}

int unlink(const char *path)
{
    wchar_t wide[PATH_MAX];
    return result_of(widen(path, wide) && DeleteFileW(wide));
}

char *realpath(const char *path, char out_path[PATH_MAX])
{
    const int fd = entry_open(path, 0);
    if (fd < 0) {
        return NULL;
    }
    wchar_t wide[PATH_MAX];
    const DWORD size = GetFinalPathNameByHandleW(handle_of(fd), wide, PATH_MAX, 0);
    if (size >= PATH_MAX) {
        SetLastError(ERROR_INSUFFICIENT_BUFFER);
    }
    const int result =
        result_of(size > 0 && size < PATH_MAX &&
                  WideCharToMultiByte(CP_UTF8, 0, wide, -1, out_path, PATH_MAX, NULL, NULL) > 0);
    close(fd);
    return result == 0 ? out_path : NULL;
}

bool host_file_create(const char *path)
{
    return can_open(path, O_WRONLY | O_CREAT | O_EXCL);
}

bool host_folder_create(const char *path)
{
    wchar_t wide[PATH_MAX];
    return result_of(widen(path, wide) && CreateDirectoryW(wide, NULL)) == 0;
}

bool host_file_is_writable(const char *path)
{
    return can_open(path, O_RDWR);
}
