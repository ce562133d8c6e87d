#include "node/shell/backup/journal.h"

#include <stdlib.h>

#include "base/assert.h"
#include "base/bytes.h"

#define HEAD_BYTES 20u
#define PIECE_BYTES 4096u

/* ---- writing ---- */

bool journal_begin(struct journal *journal, const struct data_keys *keys)
{
    uint8_t header[FILE_HEADER_BYTES];
    journal->cipher = (struct file_cipher){0};
    if (keys == NULL) {
        return true;
    }
    file_cipher_begin(&journal->cipher, keys, header);
    return fwrite(header, sizeof header, 1, journal->file) == 1;
}

static bool bytes_write(struct journal *journal, struct slice bytes)
{
    uint8_t piece[PIECE_BYTES];
    struct file_cipher *cipher = &journal->cipher;
    bool is_written = true;
    for (size_t at = 0; is_written && at < bytes.size; at += sizeof piece) {
        size_t size = bytes.size - at < sizeof piece ? bytes.size - at : sizeof piece;
        is_written = file_cipher_encrypt(cipher, cipher->unused_from,
                                         slice_of(bytes.data + at, size), piece) &&
                     fwrite(piece, size, 1, journal->file) == 1;
    }
    return is_written;
}

bool journal_append(struct journal *journal, const struct engine_commit *commit)
{
    uint8_t head[HEAD_BYTES];
    COLUMBA_ASSERT(commit->bytes.size > 0 && commit->bytes.size <= UINT32_MAX);
    bytes_put_u64_be(head, commit->first);
    bytes_put_u64_be(head + 8, commit->unix_ms);
    bytes_put_u32_be(head + 16, (uint32_t)commit->bytes.size);
    return bytes_write(journal, slice_of(head, sizeof head)) && bytes_write(journal, commit->bytes);
}

/* ---- reading ---- */

static bool bytes_read(const struct journal *journal, uint8_t *out_bytes, size_t size)
{
    uint64_t offset = (uint64_t)ftello(journal->file) - file_cipher_offset(&journal->cipher);
    if (fread(out_bytes, size, 1, journal->file) != 1) {
        return false;
    }
    file_cipher_decrypt(&journal->cipher, offset, slice_of(out_bytes, size), out_bytes);
    return true;
}

/* A size is believed as far as the file has that much. */
static enum columba_error head_read(const struct journal *journal, off_t end,
                                    struct engine_commit *out_commit)
{
    uint8_t head[HEAD_BYTES];
    if (!bytes_read(journal, head, sizeof head)) {
        return ferror(journal->file) ? ERR_IO : ERR_CORRUPT;
    }
    uint32_t size = bytes_get_u32_be(head + 16);
    if (size == 0 || size > end - ftello(journal->file)) {
        return ERR_CORRUPT;
    }
    *out_commit = (struct engine_commit){
        .first = bytes_get_u64_be(head), .unix_ms = bytes_get_u64_be(head + 8), .bytes.size = size};
    return COLUMBA_OK;
}

static enum columba_error commit_apply(const struct journal *journal, struct engine *engine,
                                       struct engine_commit commit)
{
    uint8_t *bytes = malloc(commit.bytes.size);
    if (bytes == NULL) {
        return ERR_NO_MEMORY;
    }
    commit.bytes.data = bytes;
    enum columba_error error = bytes_read(journal, bytes, commit.bytes.size)
                                   ? engine->table->log->apply(engine, &commit)
                                   : ERR_IO;
    free(bytes);
    return error;
}

enum columba_error journal_replay(const struct journal *journal, struct engine *engine,
                                  uint64_t until_ms)
{
    FILE *file = journal->file;
    if (journal->cipher.header.kind == FILE_EMPTY) {
        return COLUMBA_OK;
    }
    off_t begin = (off_t)file_cipher_offset(&journal->cipher);
    off_t end = fseeko(file, 0, SEEK_END) == 0 ? ftello(file) : -1;
    enum columba_error error = end >= 0 && fseeko(file, begin, SEEK_SET) == 0 ? COLUMBA_OK : ERR_IO;
    while (error == COLUMBA_OK && ftello(file) < end) {
        struct engine_commit commit;
        error = head_read(journal, end, &commit);
        if (error != COLUMBA_OK || commit.unix_ms > until_ms) {
            break;
        }
        error = commit_apply(journal, engine, commit);
    }
    return error;
}
