/*
 * SQLite's file system. A database has one connection, in the worker that holds the device's lock.
 * So locks always succeed, and the log's index is ordinary memory that SQLite rebuilds at opening.
 */
#include <fcntl.h>
#include <sodium.h>
#include <sqlite3.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/list.h"
#include "client/platform/wasm/imports.h"

#pragma GCC diagnostic ignored "-Wunused-parameter"

/* Each region indexes 16 MiB of log, which is emptied at 4 MiB unless a migration is running. */
#define REGIONS_MAX 256
#define PATH_MAX_BYTES 256
#define SECTOR_BYTES 4096
#define JULIAN_DAY_OF_1970 2440587.5
#define DAY_MS 86400000.0

const char host_sqlite_vfs[] = "javascript";

struct file {
    sqlite3_file base;
    int fd;
    void *regions[REGIONS_MAX];
};

static struct file *own(sqlite3_file *file)
{
    return container_of(file, struct file, base);
}

static int result_of(bool is_done, int failure)
{
    if (is_done) {
        return SQLITE_OK;
    }
    return errno == ENOSPC ? SQLITE_FULL : failure;
}

static int file_close(sqlite3_file *file)
{
    return result_of(close(own(file)->fd) == 0, SQLITE_IOERR_CLOSE);
}

static int file_read(sqlite3_file *file, void *out_bytes, int size, sqlite3_int64 offset)
{
    const ssize_t got = pread(own(file)->fd, out_bytes, (size_t)size, offset);
    if (got < 0) {
        return result_of(false, SQLITE_IOERR_READ);
    }
    COLUMBA_ASSERT(got <= size);
    memset((uint8_t *)out_bytes + got, 0, (size_t)(size - got));
    return got == size ? SQLITE_OK : SQLITE_IOERR_SHORT_READ;
}

static int file_write(sqlite3_file *file, const void *bytes, int size, sqlite3_int64 offset)
{
    return result_of(pwrite(own(file)->fd, bytes, (size_t)size, offset) == size,
                     SQLITE_IOERR_WRITE);
}

static int file_truncate(sqlite3_file *file, sqlite3_int64 size)
{
    return result_of(ftruncate(own(file)->fd, size) == 0, SQLITE_IOERR_TRUNCATE);
}

static int file_sync(sqlite3_file *file, int flags)
{
    return result_of(host_file_sync(own(file)->fd), SQLITE_IOERR_FSYNC);
}

static int file_size(sqlite3_file *file, sqlite3_int64 *out_size)
{
    struct stat about;
    if (fstat(own(file)->fd, &about) != 0) {
        return SQLITE_IOERR_FSTAT;
    }
    *out_size = about.st_size;
    return SQLITE_OK;
}

static int file_lock(sqlite3_file *file, int level)
{
    return SQLITE_OK;
}

static int file_is_reserved(sqlite3_file *file, int *out_is_reserved)
{
    *out_is_reserved = 0;
    return SQLITE_OK;
}

static int file_control(sqlite3_file *file, int operation, void *argument)
{
    return SQLITE_NOTFOUND;
}

static int file_sector_size(sqlite3_file *file)
{
    return SECTOR_BYTES;
}

static int file_characteristics(sqlite3_file *file)
{
    return SQLITE_IOCAP_POWERSAFE_OVERWRITE;
}

static int index_map(sqlite3_file *file, int region, int size, int extends,
                     void volatile **out_memory)
{
    if (region >= REGIONS_MAX) {
        return SQLITE_IOERR_SHMSIZE;
    }
    void **memory = &own(file)->regions[region];
    if (*memory == NULL && extends) {
        *memory = calloc(1, (size_t)size);
    }
    *out_memory = *memory;
    return *memory == NULL && extends ? SQLITE_NOMEM : SQLITE_OK;
}

static int index_lock(sqlite3_file *file, int offset, int count, int flags)
{
    return SQLITE_OK;
}

static void index_barrier(sqlite3_file *file)
{
}

static int index_unmap(sqlite3_file *file, int deletes)
{
    for (int i = 0; i < REGIONS_MAX; i++) {
        free(own(file)->regions[i]);
        own(file)->regions[i] = NULL;
    }
    return SQLITE_OK;
}

static const sqlite3_io_methods methods = {
    .iVersion = 2,
    .xClose = file_close,
    .xRead = file_read,
    .xWrite = file_write,
    .xTruncate = file_truncate,
    .xSync = file_sync,
    .xFileSize = file_size,
    .xLock = file_lock,
    .xUnlock = file_lock,
    .xCheckReservedLock = file_is_reserved,
    .xFileControl = file_control,
    .xSectorSize = file_sector_size,
    .xDeviceCharacteristics = file_characteristics,
    .xShmMap = index_map,
    .xShmLock = index_lock,
    .xShmBarrier = index_barrier,
    .xShmUnmap = index_unmap,
};

static int vfs_open(sqlite3_vfs *vfs, const char *path, sqlite3_file *file, int flags,
                    int *out_flags)
{
    const int mode = O_RDWR | ((flags & SQLITE_OPEN_CREATE) != 0 ? O_CREAT : 0);
    const int fd = path == NULL ? -1 : open(path, mode, 0600);
    *own(file) = (struct file){.base.pMethods = fd < 0 ? NULL : &methods, .fd = fd};
    if (out_flags != NULL) {
        *out_flags = flags;
    }
    return fd < 0 ? SQLITE_CANTOPEN : SQLITE_OK;
}

static int vfs_delete(sqlite3_vfs *vfs, const char *path, int syncs_folder)
{
    return result_of(unlink(path) == 0 || errno == ENOENT, SQLITE_IOERR_DELETE);
}

/* As in SQLite's own file systems, an empty file counts as absent. */
static int vfs_access(sqlite3_vfs *vfs, const char *path, int flags, int *out_exists)
{
    struct stat about;
    *out_exists = stat(path, &about) == 0 && about.st_size > 0;
    return SQLITE_OK;
}

static int vfs_full_path(sqlite3_vfs *vfs, const char *path, int size, char *out_path)
{
    sqlite3_snprintf(size, out_path, "%s", path);
    return strlen(path) < (size_t)size ? SQLITE_OK : SQLITE_CANTOPEN;
}

static int vfs_randomness(sqlite3_vfs *vfs, int size, char *out_bytes)
{
    randombytes_buf(out_bytes, (size_t)size);
    return size;
}

static int vfs_sleep(sqlite3_vfs *vfs, int microseconds)
{
    return 0;
}

static int vfs_time(sqlite3_vfs *vfs, double *out_julian_day)
{
    *out_julian_day = JULIAN_DAY_OF_1970 + js_wall_ms() / DAY_MS;
    return SQLITE_OK;
}

static int vfs_last_error(sqlite3_vfs *vfs, int size, char *out_text)
{
    return errno;
}

int sqlite3_os_init(void)
{
    static sqlite3_vfs vfs = {
        .iVersion = 1,
        .szOsFile = sizeof(struct file),
        .mxPathname = PATH_MAX_BYTES,
        .zName = host_sqlite_vfs,
        .xOpen = vfs_open,
        .xDelete = vfs_delete,
        .xAccess = vfs_access,
        .xFullPathname = vfs_full_path,
        .xRandomness = vfs_randomness,
        .xSleep = vfs_sleep,
        .xCurrentTime = vfs_time,
        .xGetLastError = vfs_last_error,
    };
    return sqlite3_vfs_register(&vfs, 1);
}

int sqlite3_os_end(void)
{
    return SQLITE_OK;
}
