/*
 * What stands in front of an encrypted file (file_cipher.h):
 *
 *   [magic 8][format u8][id of the key 8][nonce 24][XXH3-64 of these three, big-endian]
 *   and zeros up to FILE_HEADER_BYTES
 *
 * It is written once, and is on the disk before anything behind it: so one that power loss has torn
 * is all there is of its file. The checksum needs no key, so that a header that has rotted is never
 * taken for one under another key, nor the other way round. No plain table, log or journal begins
 * with the magic.
 */
#ifndef COLUMBA_NODE_STORE_FILE_HEADER_H
#define COLUMBA_NODE_STORE_FILE_HEADER_H

#include "base/data_keys.h"
#include "base/slice.h"

/* A page: what follows is as aligned on the disk as in the file, which direct I/O needs. */
#define FILE_HEADER_BYTES 4096u
#define FILE_NONCE_BYTES 24u

enum file_kind {
    FILE_PLAIN,
    FILE_ENCRYPTED,
    FILE_EMPTY, /* nothing behind its header, which may be torn: it needs no key */
    FILE_DAMAGED,
    FILE_NEWER, /* of a format to come */
};

struct file_header {
    enum file_kind kind;
    uint8_t key_id[DATA_KEY_ID_BYTES]; /* FILE_ENCRYPTED, as the rest */
    uint8_t nonce[FILE_NONCE_BYTES];
    bool has_bad_padding; /* its zeros have rotted: the file can be read all the same */
};

void file_header_encode(const struct file_header *header, uint8_t out_bytes[FILE_HEADER_BYTES]);
/* `begin`: all of the file, or more than FILE_HEADER_BYTES of it. */
struct file_header file_header_decode(struct slice begin);

#endif
