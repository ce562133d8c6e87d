#include "node/store/files/file_cipher.h"

#include <errno.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "node/store/files/log_frames.h"

#define STREAM_BLOCK_BYTES 64u

_Static_assert(FILE_NONCE_BYTES == crypto_stream_xchacha20_NONCEBYTES, "it is XChaCha20's");
_Static_assert(DATA_KEY_BYTES == crypto_stream_xchacha20_KEYBYTES, "it is XChaCha20's");

/* ---- headers ---- */

bool file_header_read(const char *path, struct file_header *out_header)
{
    uint8_t begin[FILE_HEADER_BYTES + 1];
    FILE *file = fopen(path, "re");
    if (file == NULL) {
        return false;
    }
    size_t size = fread(begin, 1, sizeof begin, file);
    int failed = ferror(file) ? errno : 0;
    fclose(file);
    errno = failed;
    if (failed == 0) {
        *out_header = file_header_decode(slice_of(begin, size));
    }
    return failed == 0;
}

uint64_t file_content_bytes(const struct file_header *header, uint64_t file_bytes)
{
    if (header->kind == FILE_PLAIN) {
        return file_bytes;
    }
    return file_bytes > FILE_HEADER_BYTES ? file_bytes - FILE_HEADER_BYTES : 0;
}

void file_cipher_begin(struct file_cipher *cipher, const struct data_keys *keys,
                       uint8_t out_header[FILE_HEADER_BYTES])
{
    *cipher = (struct file_cipher){.header.kind = FILE_ENCRYPTED, .key = data_keys_newest(keys)};
    memcpy(cipher->header.key_id, cipher->key->id, DATA_KEY_ID_BYTES);
    randombytes_buf(cipher->header.nonce, FILE_NONCE_BYTES);
    file_header_encode(&cipher->header, out_header);
}

static enum columba_error key_miss(const struct file_header *header, const struct data_keys *keys,
                                   const char *path, char *out_text)
{
    char id[DATA_KEY_ID_TEXT_BYTES];
    data_key_id_text(header->key_id, id);
    snprintf(out_text, FILE_CIPHER_TEXT_BYTES,
             "%.250s is encrypted under the key %s, %s. The data is intact and unchanged: give "
             "that key (data_key_file or data_key_command in the configuration)",
             path, id, keys == NULL ? "and no key was given" : "which is not among those given");
    return ERR_WRONG_KEY;
}

enum columba_error file_cipher_open(struct file_cipher *cipher, const struct data_keys *keys,
                                    const char *path, char *out_text)
{
    *cipher = (struct file_cipher){.unused_from = UINT64_MAX};
    if (!file_header_read(path, &cipher->header)) {
        const int cause = errno;
        snprintf(out_text, FILE_CIPHER_TEXT_BYTES, "cannot read %.300s: %s", path, strerror(cause));
        return cause == EIO ? ERR_CORRUPT : ERR_IO;
    }
    return file_cipher_init(cipher, keys, cipher->header, path, out_text);
}

enum columba_error file_cipher_init(struct file_cipher *cipher, const struct data_keys *keys,
                                    struct file_header header, const char *path, char *out_text)
{
    *cipher = (struct file_cipher){.header = header, .unused_from = UINT64_MAX};
    switch (cipher->header.kind) {
    case FILE_DAMAGED:
        snprintf(out_text, FILE_CIPHER_TEXT_BYTES, "the header of %.300s is corrupt", path);
        return ERR_CORRUPT;
    case FILE_NEWER:
        snprintf(out_text, FILE_CIPHER_TEXT_BYTES,
                 "%.300s was encrypted by a newer version: start that version", path);
        return ERR_NEWER_FORMAT;
    case FILE_ENCRYPTED:
        cipher->key = data_keys_find(keys, cipher->header.key_id);
        return cipher->key != NULL ? COLUMBA_OK : key_miss(&cipher->header, keys, path, out_text);
    default:
        return COLUMBA_OK;
    }
}

uint64_t file_cipher_offset(const struct file_cipher *cipher)
{
    return cipher->key == NULL ? 0 : FILE_HEADER_BYTES;
}

/* ---- content ---- */

/* The stream can be entered at the beginning of its blocks only. */
static void stream_xor(const struct file_cipher *cipher, uint64_t offset, struct slice bytes,
                       uint8_t *out_bytes)
{
    const uint8_t *nonce = cipher->header.nonce;
    uint64_t block = offset / STREAM_BLOCK_BYTES;
    size_t before = offset % STREAM_BLOCK_BYTES;
    size_t done = 0;
    if (cipher->key == NULL) {
        memmove(out_bytes, bytes.data, bytes.size);
        return;
    }
    if (before > 0) {
        uint8_t first[STREAM_BLOCK_BYTES] = {0};
        done = bytes.size < sizeof first - before ? bytes.size : sizeof first - before;
        memcpy(first + before, bytes.data, done);
        crypto_stream_xchacha20_xor_ic(first, first, sizeof first, nonce, block++,
                                       cipher->key->secret);
        memcpy(out_bytes, first + before, done);
    }
    crypto_stream_xchacha20_xor_ic(out_bytes + done, bytes.data + done, bytes.size - done, nonce,
                                   block, cipher->key->secret);
}

bool file_cipher_encrypt(struct file_cipher *cipher, uint64_t offset, struct slice plain,
                         uint8_t *out_bytes)
{
    if (offset < cipher->unused_from) {
        return false;
    }
    cipher->unused_from = offset + plain.size;
    stream_xor(cipher, offset, plain, out_bytes);
    return true;
}

void file_cipher_decrypt(const struct file_cipher *cipher, uint64_t offset, struct slice stored,
                         uint8_t *out_bytes)
{
    stream_xor(cipher, offset, stored, out_bytes);
}

/* A record may end with zeros like any other bytes, so only its size tells where it ends. But it
 * does not begin with LOG_HEAD_BYTES of them, save once in 2^56. */
void file_cipher_decrypt_log(const struct file_cipher *cipher, uint64_t offset, struct slice stored,
                             uint8_t *out_bytes)
{
    size_t zeros_from = stored.size;
    while (zeros_from > 0 && stored.data[zeros_from - 1] == 0) {
        zeros_from--;
    }
    stream_xor(cipher, offset, stored, out_bytes);
    if (offset % LOG_BLOCK_BYTES != 0 || stored.size - zeros_from < LOG_HEAD_BYTES) {
        return;
    }
    size_t record = 0;
    while (record < zeros_from) {
        record += log_record_bytes(out_bytes + record);
    }
    if (record < stored.size) {
        memset(out_bytes + record, 0, stored.size - record);
    }
}
