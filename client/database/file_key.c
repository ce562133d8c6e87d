#include "client/database/file_key.h"

#include <sodium.h>

#include "base/bytes.h"

#define MAGIC "Columba sealed"
#define FORMAT 1u
#define FIELD_BYTES 16u
#define NONCE_BYTES crypto_aead_xchacha20poly1305_ietf_NPUBBYTES
#define PLACE_BYTES 9u
/* RFC 9106, section 4, for little memory; libsodium has one lane. They belong to the format, so
 * that no header can ask for less, or for all of the machine. */
#define ARGON_PASSES 3u
#define ARGON_BYTES (64u << 20)

enum { AT_FORMAT = 14, AT_KIND = 15, AT_SALT = 16, AT_CHECK = 32, AT_SUM = 48 };
enum { KIND_KEY = 1, KIND_PASSPHRASE = 2 };

bool file_is_sealed(struct slice begin)
{
    return begin.size >= AT_FORMAT && memcmp(begin.data, MAGIC, AT_FORMAT) == 0;
}

static uint8_t kind_of(const struct file_secret *secret)
{
    return secret->key != NULL ? KIND_KEY : KIND_PASSPHRASE;
}

static bool root_derive(const struct file_secret *secret, const uint8_t *salt, uint8_t *out)
{
    if (secret->key != NULL) {
        return crypto_generichash(out, crypto_kdf_KEYBYTES, salt, FIELD_BYTES, secret->key,
                                  crypto_generichash_KEYBYTES) == 0;
    }
    return crypto_pwhash(out, crypto_kdf_KEYBYTES, secret->passphrase, strlen(secret->passphrase),
                         salt, ARGON_PASSES, ARGON_BYTES, crypto_pwhash_ALG_ARGON2ID13) == 0;
}

static enum columba_error key_make(const struct file_secret *secret, const uint8_t *salt,
                                   struct file_key **out_key, const char **out_text)
{
    uint8_t root[crypto_kdf_KEYBYTES];
    if (secret->passphrase != NULL && (secret->key != NULL || secret->passphrase[0] == '\0')) {
        *out_text = "give either a store key or a passphrase that is not empty";
        return ERR_INVALID;
    }
    struct file_key *key = sodium_malloc(sizeof(*key));
    if (key == NULL || !root_derive(secret, salt, root)) {
        sodium_free(key);
        *out_text = "there is not enough memory to derive its key";
        return ERR_NO_MEMORY;
    }
    memcpy(key->header, MAGIC, AT_FORMAT);
    key->header[AT_FORMAT] = FORMAT;
    key->header[AT_KIND] = kind_of(secret);
    memcpy(key->header + AT_SALT, salt, FIELD_BYTES);
    crypto_kdf_derive_from_key(key->bytes, sizeof(key->bytes), 1, "colufile", root);
    crypto_kdf_derive_from_key(key->header + AT_CHECK, FIELD_BYTES, 2, "colufile", root);
    crypto_generichash(key->header + AT_SUM, FIELD_BYTES, key->header, AT_SUM, NULL, 0);
    sodium_memzero(root, sizeof(root));
    *out_key = key;
    return COLUMBA_OK;
}

enum columba_error file_key_create(const struct file_secret *secret, struct file_key **out_key,
                                   const char **out_text)
{
    uint8_t salt[FIELD_BYTES];
    randombytes_buf(salt, sizeof(salt));
    return key_make(secret, salt, out_key, out_text);
}

static bool header_is_whole(struct slice begin)
{
    uint8_t sum[FIELD_BYTES];
    return begin.size >= FILE_HEADER_BYTES &&
           crypto_generichash(sum, sizeof(sum), begin.data, AT_SUM, NULL, 0) == 0 &&
           memcmp(sum, begin.data + AT_SUM, sizeof(sum)) == 0;
}

static enum columba_error header_check(const struct file_secret *secret, struct slice begin,
                                       const char **out_text)
{
    if (!file_is_sealed(begin)) {
        *out_text = "it is not encrypted. If it was before, it has been altered or replaced; "
                    "otherwise encrypt it first (columba seal, columba_reseal)";
        return ERR_WRONG_KEY;
    }
    if (!header_is_whole(begin)) {
        *out_text = "its header is corrupt";
        return ERR_CORRUPT;
    }
    if (begin.data[AT_FORMAT] != FORMAT) {
        *out_text = "a newer version of this library encrypted it: upgrade the library";
        return ERR_NEWER_FORMAT;
    }
    if (!file_secret_is_given(secret) || kind_of(secret) != begin.data[AT_KIND]) {
        *out_text = begin.data[AT_KIND] == KIND_KEY ? "it is encrypted: give its store key"
                                                    : "it is encrypted: give its passphrase";
        return ERR_WRONG_KEY;
    }
    return COLUMBA_OK;
}

enum columba_error file_key_derive(const struct file_secret *secret, struct slice begin,
                                   struct file_key **out_key, const char **out_text)
{
    struct file_key *key = NULL;
    enum columba_error error = header_check(secret, begin, out_text);
    if (error == COLUMBA_OK) {
        error = key_make(secret, begin.data + AT_SALT, &key, out_text);
    }
    if (error != COLUMBA_OK) {
        return error;
    }
    if (sodium_memcmp(key->header, begin.data, FILE_HEADER_BYTES) != 0) {
        sodium_free(key);
        *out_text = secret->key != NULL ? "wrong store key: give the one it was encrypted with"
                                        : "wrong passphrase: give the one it was encrypted with";
        return ERR_WRONG_KEY;
    }
    *out_key = key;
    return COLUMBA_OK;
}

/* ---- blocks ---- */

static void place_write(enum file_part part, uint64_t number, uint8_t *out)
{
    out[0] = (uint8_t)part;
    bytes_put_u64_be(out + 1, number);
}

void file_block_seal(const struct file_key *key, enum file_part part, uint64_t number,
                     struct slice plain, uint8_t *out)
{
    uint8_t place[PLACE_BYTES];
    place_write(part, number, place);
    randombytes_buf(out, NONCE_BYTES);
    crypto_aead_xchacha20poly1305_ietf_encrypt(out + NONCE_BYTES, NULL, plain.data, plain.size,
                                               place, sizeof(place), NULL, out, key->bytes);
}

bool file_block_open(const struct file_key *key, enum file_part part, uint64_t number,
                     struct slice sealed, uint8_t *out)
{
    uint8_t place[PLACE_BYTES];
    place_write(part, number, place);
    return sealed.size >= FILE_SEAL_BYTES &&
           crypto_aead_xchacha20poly1305_ietf_decrypt(out, NULL, NULL, sealed.data + NONCE_BYTES,
                                                      sealed.size - NONCE_BYTES, place,
                                                      sizeof(place), sealed.data, key->bytes) == 0;
}
