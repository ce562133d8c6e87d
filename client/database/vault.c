#include "client/database/vault.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/list.h"
#include "client/runtime/host.h"

/* https://sqlite.org/fileformat2.html#walformat */
#define LOG_HEADER_BYTES 32
#define FRAME_HEAD_BYTES 24

struct vault_file {
    sqlite3_file file;
    struct vault *vault;
    enum file_part part;
    sqlite3_file below[]; /* one, of the size that its file system says */
};

static struct vault_file *own(sqlite3_file *file)
{
    return container_of(file, struct vault_file, file);
}

/* ---- where blocks are ---- */

/* A file as SQLite sees it, and as it is on the disk. */
struct layout {
    int64_t header_bytes;
    int64_t seal_bytes;
};
static const struct layout plain = {0, 0}, sealed = {FILE_HEADER_BYTES, FILE_SEAL_BYTES};

static int64_t block_offset(const struct layout *layout, enum file_part part, int64_t number)
{
    int64_t seals = number * layout->seal_bytes;
    if (part == FILE_PAGES) {
        return layout->header_bytes + number * FILE_PAGE_BYTES + seals;
    }
    int64_t heads = number / 2, pages = (number - 1) / 2;
    return number == 0
               ? 0
               : LOG_HEADER_BYTES + heads * FRAME_HEAD_BYTES + pages * FILE_PAGE_BYTES + seals;
}

static int64_t block_at(const struct layout *layout, enum file_part part, int64_t offset)
{
    int64_t page = FILE_PAGE_BYTES + layout->seal_bytes;
    if (part == FILE_PAGES) {
        return (offset - layout->header_bytes) / page;
    }
    int64_t head = FRAME_HEAD_BYTES + layout->seal_bytes;
    int64_t rest = offset - block_offset(layout, part, 1);
    return rest < 0 ? 0 : 1 + 2 * (rest / (head + page)) + (rest % (head + page) >= head);
}

static size_t block_bytes(enum file_part part, int64_t number)
{
    return (size_t)(block_offset(&plain, part, number + 1) - block_offset(&plain, part, number));
}

/* ---- reading and writing ---- */

static int block_read(struct vault_file *file, int64_t number, uint8_t *out)
{
    uint8_t bytes[FILE_PAGE_BYTES + FILE_SEAL_BYTES];
    size_t size = block_bytes(file->part, number) + FILE_SEAL_BYTES;
    int result = file->below->pMethods->xRead(file->below, bytes, (int)size,
                                              block_offset(&sealed, file->part, number));
    if (result != SQLITE_OK && result != SQLITE_IOERR_SHORT_READ) {
        return result;
    }
    return file_block_open(file->vault->key, file->part, (uint64_t)number, slice_of(bytes, size),
                           out)
               ? SQLITE_OK
               : SQLITE_IOERR_DATA;
}

static int range_read(struct vault_file *file, uint8_t *out, size_t size, int64_t offset)
{
    uint8_t block[FILE_PAGE_BYTES];
    int64_t number = block_at(&plain, file->part, offset);
    size_t skipped = (size_t)(offset - block_offset(&plain, file->part, number));
    int result = SQLITE_OK;
    while (size > 0 && (result = block_read(file, number, block)) == SQLITE_OK) {
        size_t left = block_bytes(file->part, number++) - skipped;
        size_t taken = left < size ? left : size;
        memcpy(out, block + skipped, taken);
        out += taken;
        size -= taken;
        skipped = 0;
    }
    sodium_memzero(block, sizeof(block));
    return result;
}

/* Where SQLite expects what a crash has torn: in the log's header and its frames, which it reads to
 * find the log's end; and in the database's header, at which it glances before it has the log. */
static bool may_be_torn(const struct vault_file *file, int size, int64_t offset)
{
    if (file->part == FILE_PAGES) {
        return offset + size < FILE_PAGE_BYTES;
    }
    return offset == 0 || size == FRAME_HEAD_BYTES + FILE_PAGE_BYTES;
}

static int file_read(sqlite3_file *given, void *out, int size, sqlite3_int64 offset)
{
    struct vault_file *file = own(given);
    int result = range_read(file, out, (size_t)size, offset);
    if (result == SQLITE_IOERR_DATA && may_be_torn(file, size, offset)) {
        memset(out, 0, (size_t)size);
        return SQLITE_OK;
    }
    file->vault->is_damaged |= result == SQLITE_IOERR_DATA;
    return result;
}

static int file_write(sqlite3_file *given, const void *bytes, int size, sqlite3_int64 offset)
{
    struct vault_file *file = own(given);
    uint8_t block[FILE_PAGE_BYTES + FILE_SEAL_BYTES];
    int64_t number = block_at(&plain, file->part, offset);
    if (offset != block_offset(&plain, file->part, number) ||
        (size_t)size != block_bytes(file->part, number)) {
        return SQLITE_IOERR_WRITE;
    }
    file_block_seal(file->vault->key, file->part, (uint64_t)number, slice_of(bytes, (size_t)size),
                    block);
    return file->below->pMethods->xWrite(file->below, block, size + (int)FILE_SEAL_BYTES,
                                         block_offset(&sealed, file->part, number));
}

static int file_truncate(sqlite3_file *given, sqlite3_int64 size)
{
    struct vault_file *file = own(given);
    int64_t blocks = block_at(&plain, file->part, size);
    return file->below->pMethods->xTruncate(file->below, block_offset(&sealed, file->part, blocks));
}

static int file_size(sqlite3_file *given, sqlite3_int64 *out_size)
{
    struct vault_file *file = own(given);
    sqlite3_int64 size = 0;
    int result = file->below->pMethods->xFileSize(file->below, &size);
    *out_size = block_offset(&plain, file->part, block_at(&sealed, file->part, size));
    return result;
}

/* SQLite's default. Without it, it would split writes at the bounds of sectors. */
static int file_characteristics(sqlite3_file *file)
{
    (void)file;
    return SQLITE_IOCAP_POWERSAFE_OVERWRITE;
}

/* ---- what is passed on ---- */

static int file_close(sqlite3_file *file)
{
    return own(file)->below->pMethods->xClose(own(file)->below);
}

static int file_sync(sqlite3_file *file, int flags)
{
    return own(file)->below->pMethods->xSync(own(file)->below, flags);
}

static int file_lock(sqlite3_file *file, int level)
{
    return own(file)->below->pMethods->xLock(own(file)->below, level);
}

static int file_unlock(sqlite3_file *file, int level)
{
    return own(file)->below->pMethods->xUnlock(own(file)->below, level);
}

static int file_is_reserved(sqlite3_file *file, int *out_is_reserved)
{
    return own(file)->below->pMethods->xCheckReservedLock(own(file)->below, out_is_reserved);
}

static int file_control(sqlite3_file *file, int operation, void *argument)
{
    return own(file)->below->pMethods->xFileControl(own(file)->below, operation, argument);
}

static int file_sector_size(sqlite3_file *file)
{
    return own(file)->below->pMethods->xSectorSize(own(file)->below);
}

static int file_index_map(sqlite3_file *file, int region, int size, int extends,
                          void volatile **out_memory)
{
    return own(file)->below->pMethods->xShmMap(own(file)->below, region, size, extends, out_memory);
}

static int file_index_lock(sqlite3_file *file, int offset, int count, int flags)
{
    return own(file)->below->pMethods->xShmLock(own(file)->below, offset, count, flags);
}

static void file_index_barrier(sqlite3_file *file)
{
    own(file)->below->pMethods->xShmBarrier(own(file)->below);
}

static int file_index_unmap(sqlite3_file *file, int deletes)
{
    return own(file)->below->pMethods->xShmUnmap(own(file)->below, deletes);
}

/* Version 2 has no mapping of pages into memory, which would go past us. */
static const sqlite3_io_methods methods = {
    .iVersion = 2,
    .xClose = file_close,
    .xRead = file_read,
    .xWrite = file_write,
    .xTruncate = file_truncate,
    .xSync = file_sync,
    .xFileSize = file_size,
    .xLock = file_lock,
    .xUnlock = file_unlock,
    .xCheckReservedLock = file_is_reserved,
    .xFileControl = file_control,
    .xSectorSize = file_sector_size,
    .xDeviceCharacteristics = file_characteristics,
    .xShmMap = file_index_map,
    .xShmLock = file_index_lock,
    .xShmBarrier = file_index_barrier,
    .xShmUnmap = file_index_unmap,
};

/* ---- the file system ---- */

static int vault_open(sqlite3_vfs *vfs, const char *name, sqlite3_file *given, int flags,
                      int *out_flags)
{
    struct vault *vault = container_of(vfs, struct vault, vfs);
    struct vault_file *file = own(given);
    given->pMethods = NULL;
    if ((flags & (SQLITE_OPEN_MAIN_DB | SQLITE_OPEN_WAL)) == 0) {
        return SQLITE_CANTOPEN;
    }
    file->vault = vault;
    file->part = (flags & SQLITE_OPEN_WAL) != 0 ? FILE_LOG : FILE_PAGES;
    int result = vault->below->xOpen(vault->below, name, file->below, flags, out_flags);
    given->pMethods = file->below->pMethods != NULL ? &methods : NULL;
    return result;
}

struct vault *vault_create(struct file_key *key)
{
    sqlite3_vfs *below = sqlite3_vfs_find(host_sqlite_vfs);
    struct vault *vault = below == NULL ? NULL : malloc(sizeof(*vault));
    if (vault == NULL) {
        sodium_free(key);
        return NULL;
    }
    /* Not a copy of the whole: other threads change its link to the next one. */
    *vault = (struct vault){.below = below, .key = key};
    vault->vfs = (sqlite3_vfs){.iVersion = 1,
                               .szOsFile = (int)sizeof(struct vault_file) + below->szOsFile,
                               .mxPathname = below->mxPathname,
                               .zName = vault->name,
                               .xOpen = vault_open,
                               .xDelete = below->xDelete,
                               .xAccess = below->xAccess,
                               .xFullPathname = below->xFullPathname,
                               .xRandomness = below->xRandomness,
                               .xSleep = below->xSleep,
                               .xCurrentTime = below->xCurrentTime,
                               .xGetLastError = below->xGetLastError};
    snprintf(vault->name, sizeof(vault->name), "columba-%p", (void *)vault);
    sqlite3_vfs_register(&vault->vfs, 0);
    return vault;
}

void vault_destroy(struct vault *vault)
{
    if (vault != NULL) {
        sqlite3_vfs_unregister(&vault->vfs);
        sodium_free(vault->key);
        free(vault);
    }
}
