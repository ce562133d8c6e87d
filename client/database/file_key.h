/*
 * The key of one sealed file, and the header from which it is derived
 * (docs/internals/design/end-to-end-encryption.md):
 *
 *   14 "Columba sealed", u8 format, u8 kind of secret, 16 salt
 *   16 derived from the secret like the key: tells a wrong secret
 *   16 BLAKE2b of all that: tells a damaged header from a wrong secret
 *
 * Behind it are blocks, each [24 random nonce][XChaCha20-Poly1305 of it], bound to their place.
 */
#ifndef COLUMBA_CLIENT_DATABASE_FILE_KEY_H
#define COLUMBA_CLIENT_DATABASE_FILE_KEY_H

#include <stdbool.h>
#include <stdint.h>

#include "base/error.h"
#include "base/slice.h"

#define FILE_HEADER_BYTES 64u
#define FILE_PAGE_BYTES 4096u
#define FILE_SEAL_BYTES 40u

/* What the application gives: one of them, or neither for a file that is not sealed. */
struct file_secret {
    const uint8_t *key; /* 32 bytes */
    const char *passphrase;
};

#define FILE_SECRET_MISSING_TEXT                                                                   \
    "a new device needs a store key or a passphrase; to leave its files unencrypted, set "         \
    "plainFiles (plain_files in Python, the flag for plain files in C)"

static inline bool file_secret_is_given(const struct file_secret *secret)
{
    return secret != NULL && (secret->key != NULL || secret->passphrase != NULL);
}

struct file_key {
    uint8_t header[FILE_HEADER_BYTES];
    uint8_t bytes[32];
};

/* `begin`: the first bytes of a file. */
bool file_is_sealed(struct slice begin);
/* For a new file, and for one that is there. The key is in locked memory: sodium_free. Errors come
 * with a sentence. */
enum columba_error file_key_create(const struct file_secret *secret, struct file_key **out_key,
                                   const char **out_text);
enum columba_error file_key_derive(const struct file_secret *secret, struct slice begin,
                                   struct file_key **out_key, const char **out_text);

enum file_part { FILE_PAGES, FILE_LOG };

/* `out` takes FILE_SEAL_BYTES more … */
void file_block_seal(const struct file_key *key, enum file_part part, uint64_t number,
                     struct slice plain, uint8_t *out);
/* … or less. False: it is not what was written to this place of this file. */
bool file_block_open(const struct file_key *key, enum file_part part, uint64_t number,
                     struct slice sealed, uint8_t *out);

#endif
