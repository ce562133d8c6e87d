#include "node/store/rocksdb/rocksdb_replay.h"

#include <fnmatch.h>
#include <inttypes.h>
#include <stdio.h>

#include "node/store/files/data_format.h"
#include "node/store/files/file_cipher.h"
#include "node/store/files/log_frames.h"
#include "node/store/rocksdb/hooks/rocksdb_files.h"
#include "node/store/rocksdb/rocksdb_status.h"
#include "node/store/files/store_files.h"

static bool blocks_are_framed(FILE *log, const struct file_cipher *cipher)
{
    uint8_t block[LOG_BLOCK_BYTES];
    for (uint64_t at = 0;; at += sizeof block) {
        const struct slice read = slice_of(block, fread(block, 1, sizeof block, log));
        file_cipher_decrypt(cipher, at, read, block);
        if (read.size < sizeof block || !log_block_is_framed(read)) {
            return log_block_is_framed(read);
        }
    }
}

/* What cannot be read is for RocksDB to tell. */
static bool log_is_framed(void *context, const char *path)
{
    const struct data_keys *const *keys = context;
    struct file_cipher cipher;
    char said[FILE_CIPHER_TEXT_BYTES];
    if (fnmatch("*.log", path, 0) != 0 ||
        file_cipher_open(&cipher, *keys, path, said) != COLUMBA_OK ||
        cipher.header.kind == FILE_EMPTY) {
        return true;
    }
    FILE *log = fopen(path, "re");
    if (log == NULL) {
        return true;
    }
    bool is_framed = fseek(log, (long)file_cipher_offset(&cipher), SEEK_SET) == 0 &&
                     blocks_are_framed(log, &cipher);
    fclose(log);
    return is_framed;
}

enum columba_error rocksdb_replay_check(rocksdb_t *database, const char *directory, uint64_t synced,
                                        char *out_text)
{
    uint64_t sequence = rocksdb_get_latest_sequence_number(database);
    if (sequence >= synced) {
        return COLUMBA_OK;
    }
    snprintf(out_text, ENGINE_TEXT_MAX_BYTES,
             "the write-ahead log in %.130s ends at write %" PRIu64 ", but write %" PRIu64
             " had been synced: it was deleted, truncated or corrupted. " DATA_LOSS_ADVICE,
             directory, sequence, synced);
    return ERR_CORRUPT;
}

/* RocksDB itself refuses where a table is newer than the place at which the logs break off. */
static enum columba_error replay_to_break(const struct rocksdb_setup *setup,
                                          const struct rocksdb_files *files, const char *directory,
                                          uint64_t synced, char *out_text)
{
    const rocksdb_options_t *const spaces[SPACES] = {setup->rows, setup->local};
    rocksdb_column_family_handle_t *families[SPACES];
    char said[ENGINE_TEXT_MAX_BYTES];
    char *errptr = NULL;
    rocksdb_options_t *options = rocksdb_options_create_copy(setup->rows);
    rocksdb_files_use(options, files);
    rocksdb_options_set_wal_recovery_mode(options, rocksdb_point_in_time_recovery);
    rocksdb_t *database = rocksdb_open_for_read_only_column_families(
        options, directory, SPACES, rocksdb_family_names, spaces, families, 0, &errptr);
    rocksdb_options_destroy(options);
    enum columba_error error = rocksdb_status_take(errptr, said);
    if (error != COLUMBA_OK) {
        rocksdb_open_failure_tell(error, directory, said, out_text);
        return error;
    }
    error = rocksdb_replay_check(database, directory, synced, out_text);
    for (unsigned i = 0; i < SPACES; i++) {
        rocksdb_column_family_handle_destroy(families[i]);
    }
    rocksdb_close(database);
    return error;
}

enum columba_error rocksdb_replay_try(const struct rocksdb_setup *setup, const char *directory,
                                      uint64_t synced, char *out_text)
{
    const struct data_keys *keys = setup->keys;
    if (synced == 0 || store_files_each_live(directory, log_is_framed, &keys)) {
        return COLUMBA_OK;
    }
    struct rocksdb_files *files = rocksdb_files_create(keys, FILES_EXPECT_ROT);
    enum columba_error error = replay_to_break(setup, files, directory, synced, out_text);
    rocksdb_files_destroy(files);
    return error;
}
