#include "trust/noise/symmetric.h"

#include <sodium.h>

#define BLOCK_BYTES 128u /* of BLAKE2b */

/* ---- HMAC and HKDF, as the framework has them ---- */

static void hash_begin(crypto_generichash_state *state, const uint8_t *key, uint8_t pad)
{
    uint8_t block[BLOCK_BYTES];
    memset(block, pad, sizeof block);
    for (unsigned i = 0; i < NOISE_HASH_BYTES; i++) {
        block[i] ^= key[i];
    }
    crypto_generichash_init(state, NULL, 0, NOISE_HASH_BYTES);
    crypto_generichash_update(state, block, sizeof block);
    sodium_memzero(block, sizeof block);
}

/* Of two parts, one after the other. */
static void hmac(const uint8_t *key, struct slice first, struct slice second, uint8_t *out)
{
    crypto_generichash_state state;
    uint8_t inner[NOISE_HASH_BYTES];
    hash_begin(&state, key, 0x36);
    crypto_generichash_update(&state, first.data, first.size);
    crypto_generichash_update(&state, second.data, second.size);
    crypto_generichash_final(&state, inner, sizeof inner);
    hash_begin(&state, key, 0x5c);
    crypto_generichash_update(&state, inner, sizeof inner);
    crypto_generichash_final(&state, out, NOISE_HASH_BYTES);
    sodium_memzero(inner, sizeof inner);
    sodium_memzero(&state, sizeof state);
}

static void hkdf(const uint8_t *chain, struct slice secret, uint8_t *out_first, uint8_t *out_second)
{
    static const uint8_t one = 1, two = 2;
    uint8_t extracted[NOISE_HASH_BYTES];
    hmac(chain, secret, slice_of(NULL, 0), extracted);
    hmac(extracted, slice_of(NULL, 0), slice_of(&one, 1), out_first);
    hmac(extracted, slice_of(out_first, NOISE_HASH_BYTES), slice_of(&two, 1), out_second);
    sodium_memzero(extracted, sizeof extracted);
}

/* ---- the state ---- */

void noise_symmetric_init(struct noise_symmetric *symmetric, struct slice protocol_name)
{
    *symmetric = (struct noise_symmetric){0};
    if (protocol_name.size <= NOISE_HASH_BYTES) {
        memcpy(symmetric->hash, protocol_name.data, protocol_name.size);
    } else {
        crypto_generichash(symmetric->hash, NOISE_HASH_BYTES, protocol_name.data,
                           protocol_name.size, NULL, 0);
    }
    memcpy(symmetric->chain, symmetric->hash, NOISE_HASH_BYTES);
}

void noise_mix_hash(struct noise_symmetric *symmetric, struct slice bytes)
{
    crypto_generichash_state state;
    crypto_generichash_init(&state, NULL, 0, NOISE_HASH_BYTES);
    crypto_generichash_update(&state, symmetric->hash, NOISE_HASH_BYTES);
    crypto_generichash_update(&state, bytes.data, bytes.size);
    crypto_generichash_final(&state, symmetric->hash, NOISE_HASH_BYTES);
}

void noise_mix_key(struct noise_symmetric *symmetric, struct slice secret)
{
    uint8_t chain[NOISE_HASH_BYTES];
    uint8_t key[NOISE_HASH_BYTES];
    hkdf(symmetric->chain, secret, chain, key);
    memcpy(symmetric->chain, chain, sizeof chain);
    noise_cipher_init(&symmetric->cipher, key);
    symmetric->has_key = true;
    sodium_memzero(chain, sizeof chain);
    sodium_memzero(key, sizeof key);
}

size_t noise_overhead(const struct noise_symmetric *symmetric)
{
    return symmetric->has_key ? NOISE_TAG_BYTES : 0;
}

void noise_seal_and_hash(struct noise_symmetric *symmetric, struct slice plaintext, uint8_t *out)
{
    if (symmetric->has_key) {
        noise_seal(&symmetric->cipher, slice_of(symmetric->hash, NOISE_HASH_BYTES), plaintext, out);
    } else if (plaintext.size > 0) {
        memcpy(out, plaintext.data, plaintext.size);
    }
    noise_mix_hash(symmetric, slice_of(out, plaintext.size + noise_overhead(symmetric)));
}

bool noise_open_and_hash(struct noise_symmetric *symmetric, struct slice sealed, uint8_t *out)
{
    if (symmetric->has_key) {
        if (!noise_open(&symmetric->cipher, slice_of(symmetric->hash, NOISE_HASH_BYTES), sealed,
                        out)) {
            return false;
        }
    } else if (sealed.size > 0) {
        memcpy(out, sealed.data, sealed.size);
    }
    noise_mix_hash(symmetric, sealed);
    return true;
}

void noise_split(const struct noise_symmetric *symmetric, struct noise_cipher *out_initiator,
                 struct noise_cipher *out_responder)
{
    uint8_t first[NOISE_HASH_BYTES];
    uint8_t second[NOISE_HASH_BYTES];
    hkdf(symmetric->chain, slice_of(NULL, 0), first, second);
    noise_cipher_init(out_initiator, first);
    noise_cipher_init(out_responder, second);
    sodium_memzero(first, sizeof first);
    sodium_memzero(second, sizeof second);
}
