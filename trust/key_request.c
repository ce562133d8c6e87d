#include "trust/key_request.h"

#include <sodium.h>

static struct slice jwt_hash(const char *jwt, uint8_t out[crypto_generichash_BYTES])
{
    crypto_generichash(out, crypto_generichash_BYTES, (const uint8_t *)jwt, strlen(jwt),
                       (const uint8_t *)KEY_REQUEST_CONTEXT, strlen(KEY_REQUEST_CONTEXT));
    return slice_of(out, crypto_generichash_BYTES);
}

void key_request_make(const struct noise_pair *pair, const char *jwt, const uint8_t *random,
                      char out_text[KEY_REQUEST_TEXT_BYTES])
{
    uint8_t hash[crypto_generichash_BYTES];
    uint8_t bytes[NOISE_KEY_BYTES + XEDDSA_BYTES];
    memcpy(bytes, pair->public, NOISE_KEY_BYTES);
    xeddsa_sign(pair->secret, jwt_hash(jwt, hash), random, bytes + NOISE_KEY_BYTES);
    sodium_bin2hex(out_text, KEY_REQUEST_TEXT_BYTES, bytes, sizeof(bytes));
}

bool key_request_check(const char *text, const char *jwt, uint8_t out_key[NOISE_KEY_BYTES])
{
    uint8_t hash[crypto_generichash_BYTES];
    uint8_t bytes[NOISE_KEY_BYTES + XEDDSA_BYTES];
    size_t size = 0;
    if (sodium_hex2bin(bytes, sizeof(bytes), text, strlen(text), NULL, &size, NULL) != 0 ||
        size != sizeof(bytes) ||
        !xeddsa_check(bytes, jwt_hash(jwt, hash), bytes + NOISE_KEY_BYTES)) {
        return false;
    }
    memcpy(out_key, bytes, NOISE_KEY_BYTES);
    return true;
}
