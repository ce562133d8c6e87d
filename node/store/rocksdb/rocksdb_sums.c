#include "node/store/rocksdb/rocksdb_sums.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <xxhash.h>

#include "base/limits.h"
#include "node/store/files/file_cipher.h"
#include "node/store/rocksdb/hooks/rocksdb_files.h"
#include "node/store/rocksdb/rocksdb_status.h"
#include "node/store/files/store_files.h"

/* Read at once, and between two words to the watch. */
#define PIECE_BYTES (1u * MIB)

struct summing {
    const char *directory;
    const struct data_keys *keys;
    const struct engine_files_watch *watch;
    uint8_t *piece; /* aligned for direct I/O */
    XXH3_state_t *sum;
    enum columba_error error;
};

static void damage_tell(const struct summing *summing, const char *path, const char *what)
{
    char text[DAMAGE_TEXT_MAX_BYTES];
    snprintf(text, sizeof text, "%.400s %s", path, what);
    summing->watch->damaged(summing->watch->context, text);
}

/* From the disk and not from what the system has of it, where the file system allows that. */
static int disk_open(const char *path)
{
    int fd = open(path, O_RDONLY | O_DIRECT | O_CLOEXEC);
    return fd >= 0 ? fd : open(path, O_RDONLY | O_CLOEXEC);
}

static enum columba_error content_sum(struct summing *summing, int fd,
                                      const struct file_cipher *cipher, uint64_t all_bytes)
{
    const struct engine_files_watch *watch = summing->watch;
    XXH3_64bits_reset(summing->sum);
    for (uint64_t at = 0;; at += PIECE_BYTES) {
        ssize_t size =
            pread(fd, summing->piece, PIECE_BYTES, (off_t)(file_cipher_offset(cipher) + at));
        if (size < 0) {
            return errno == EIO ? ERR_CORRUPT : ERR_IO;
        }
        file_cipher_decrypt(cipher, at, slice_of(summing->piece, (size_t)size), summing->piece);
        XXH3_64bits_update(summing->sum, summing->piece, (size_t)size);
        if (!watch->read(watch->context, (uint64_t)size, all_bytes)) {
            return ERR_CANCELLED;
        }
        if ((size_t)size < PIECE_BYTES) {
            return COLUMBA_OK;
        }
    }
}

static bool table_check(void *context, const struct table_sum *table)
{
    struct summing *summing = context;
    struct file_cipher cipher;
    char path[PATH_MAX];
    char said[FILE_CIPHER_TEXT_BYTES];
    snprintf(path, sizeof path, "%s/%s", summing->directory, table->name);
    int fd = disk_open(path);
    if (fd < 0) {
        summing->error = errno == ENOENT ? COLUMBA_OK : ERR_IO;
        return summing->error == COLUMBA_OK;
    }
    enum columba_error error = file_cipher_open(&cipher, summing->keys, path, said);
    if (error == COLUMBA_OK) {
        error = content_sum(summing, fd, &cipher, table->all_bytes);
    }
    close(fd);
    if (error == ERR_CORRUPT ||
        (error == COLUMBA_OK && XXH3_64bits_digest(summing->sum) != table->sum)) {
        damage_tell(summing, path, "has a wrong checksum");
        return true;
    }
    summing->error = error;
    return error == COLUMBA_OK;
}

static bool header_check(void *context, const char *path)
{
    struct file_header header;
    if (file_header_read(path, &header) && header.has_bad_padding) {
        damage_tell(context, path, "has a corrupt header");
    }
    return true;
}

enum columba_error rocksdb_sums_check(rocksdb_t *database, const struct rocksdb_setup *setup,
                                      const char *directory, const struct engine_files_watch *watch)
{
    struct summing summing = {.directory = directory,
                              .keys = setup->keys,
                              .watch = watch,
                              .piece = aligned_alloc(FILE_HEADER_BYTES, PIECE_BYTES),
                              .sum = XXH3_createState()};
    if (summing.piece == NULL || summing.sum == NULL) {
        summing.error = ERR_NO_MEMORY;
    } else if (!store_files_each(directory, header_check, &summing)) {
        summing.error = ERR_IO;
    } else {
        rocksdb_files_each_sum(database, table_check, &summing);
    }
    free(summing.piece);
    XXH3_freeState(summing.sum);
    return summing.error;
}

/* Which of the two sizes is right only the header tells, and that would be a read of the disk. */
static bool size_is_possible(const char *path, uint64_t content_bytes)
{
    struct stat file;
    if (stat(path, &file) != 0) {
        return true; /* a compaction has removed it */
    }
    const uint64_t bytes = (uint64_t)file.st_size;
    return bytes == content_bytes || bytes == content_bytes + FILE_HEADER_BYTES;
}

enum columba_error rocksdb_sizes_check(rocksdb_t *database, const char *directory, char *out_text)
{
    const rocksdb_livefiles_t *tables = rocksdb_livefiles(database);
    enum columba_error error = COLUMBA_OK;
    for (int i = 0; i < rocksdb_livefiles_count(tables) && error == COLUMBA_OK; i++) {
        char path[PATH_MAX];
        (void)snprintf(path, sizeof path, "%s%s", directory, rocksdb_livefiles_name(tables, i));
        if (!size_is_possible(path, rocksdb_livefiles_size(tables, i))) {
            char said[ENGINE_TEXT_MAX_BYTES];
            (void)snprintf(said, sizeof said, "table %.100s has the wrong size",
                           strrchr(path, '/') + 1);
            error = ERR_CORRUPT;
            rocksdb_open_failure_tell(error, directory, said, out_text);
        }
    }
    rocksdb_livefiles_destroy(tables);
    return error;
}
