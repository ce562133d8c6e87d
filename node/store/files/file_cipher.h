/*
 * The encryption of one file: behind its header (file_header.h) byte n is XORed with byte n of the
 * XChaCha20 stream of a data key and a nonce that was drawn for this file. So any part can be read
 * alone, and a file can be copied and linked as it is.
 *
 * It hides, and does not authenticate: rot is found by the checksums inside, but whoever can write
 * the file can flip bits of his choice, checksums included
 * (docs/internals/design/node-security.md).
 *
 * A place in a file is encrypted once only: two texts under one stream give each other away. So a
 * cipher writes forwards, and that of a file which was there before does not write at all.
 *
 * Read by C++ too (rocksdb_files.cc).
 */
#ifndef COLUMBA_NODE_STORE_FILE_CIPHER_H
#define COLUMBA_NODE_STORE_FILE_CIPHER_H

#include "base/error.h"
#include "node/store/files/file_header.h"

#define FILE_CIPHER_TEXT_BYTES 512u

/* Offsets are those of the content, which begins behind the header. All zero: a plain file. */
struct file_cipher {
    struct file_header header;
    const struct data_key *key; /* NULL: bytes stay as they are */
    uint64_t unused_from;       /* nothing was encrypted from this offset on */
};

/* False: errno. */
bool file_header_read(const char *path, struct file_header *out_header);
/* So much of a file of that size is content. */
uint64_t file_content_bytes(const struct file_header *header, uint64_t file_bytes);

/* Of a new file, under the newest key. */
void file_cipher_begin(struct file_cipher *cipher, const struct data_keys *keys,
                       uint8_t out_header[FILE_HEADER_BYTES]);
/* Of a file that is there, encrypted or not; `keys` may be NULL. ERR_WRONG_KEY: its key is not
 * among them; ERR_CORRUPT, ERR_NEWER_FORMAT, ERR_IO: out_text (FILE_CIPHER_TEXT_BYTES) says why. */
enum columba_error file_cipher_open(struct file_cipher *cipher, const struct data_keys *keys,
                                    const char *path, char *out_text);
/* The same for a header that the caller has read. */
enum columba_error file_cipher_init(struct file_cipher *cipher, const struct data_keys *keys,
                                    struct file_header header, const char *path, char *out_text);
/* Where the content begins in the file. */
uint64_t file_cipher_offset(const struct file_cipher *cipher);

/* False: that place was encrypted before, or may have been. */
bool file_cipher_encrypt(struct file_cipher *cipher, uint64_t offset, struct slice plain,
                         uint8_t *out_bytes);
/* Any thread. `out_bytes` may be where they lie, as in the next. */
void file_cipher_decrypt(const struct file_cipher *cipher, uint64_t offset, struct slice stored,
                         uint8_t *out_bytes);
/*
 * The same for a block of one of RocksDB's logs. After power loss a file system may show zeros
 * behind the last record, where it had grown the file and not written yet. RocksDB takes these for
 * the end of the log, and would take what they decrypt to for damage: they stay zeros.
 */
void file_cipher_decrypt_log(const struct file_cipher *cipher, uint64_t offset, struct slice stored,
                             uint8_t *out_bytes);

#endif
