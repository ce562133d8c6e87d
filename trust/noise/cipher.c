#include "trust/noise/cipher.h"

#include <sodium.h>

#include "base/assert.h"

/* Kept for noise_rekey: no message has it. */
#define COUNTER_REKEY UINT64_MAX

static void nonce_write(uint64_t counter, uint8_t *out_nonce)
{
    memset(out_nonce, 0, 4);
    for (unsigned i = 0; i < 8; i++) {
        out_nonce[4 + i] = (uint8_t)(counter >> (8 * i));
    }
}

void noise_cipher_init(struct noise_cipher *cipher, const uint8_t *key)
{
    memcpy(cipher->key, key, sizeof cipher->key);
    cipher->counter = 0;
}

void noise_seal(struct noise_cipher *cipher, struct slice bound, struct slice plaintext,
                uint8_t *out)
{
    uint8_t nonce[crypto_aead_chacha20poly1305_ietf_NPUBBYTES];
    COLUMBA_ASSERT(cipher->counter != COUNTER_REKEY);
    nonce_write(cipher->counter++, nonce);
    crypto_aead_chacha20poly1305_ietf_encrypt(out, NULL, plaintext.data, plaintext.size, bound.data,
                                              bound.size, NULL, nonce, cipher->key);
}

bool noise_open(struct noise_cipher *cipher, struct slice bound, struct slice sealed, uint8_t *out)
{
    uint8_t nonce[crypto_aead_chacha20poly1305_ietf_NPUBBYTES];
    if (sealed.size < NOISE_TAG_BYTES || cipher->counter == COUNTER_REKEY) {
        return false;
    }
    nonce_write(cipher->counter, nonce);
    if (crypto_aead_chacha20poly1305_ietf_decrypt(out, NULL, NULL, sealed.data, sealed.size,
                                                  bound.data, bound.size, nonce,
                                                  cipher->key) != 0) {
        return false;
    }
    cipher->counter++;
    return true;
}

void noise_rekey(struct noise_cipher *cipher)
{
    static const uint8_t zeros[NOISE_KEY_BYTES];
    uint8_t nonce[crypto_aead_chacha20poly1305_ietf_NPUBBYTES];
    uint8_t sealed[NOISE_KEY_BYTES + NOISE_TAG_BYTES];
    nonce_write(COUNTER_REKEY, nonce);
    crypto_aead_chacha20poly1305_ietf_encrypt(sealed, NULL, zeros, sizeof zeros, NULL, 0, NULL,
                                              nonce, cipher->key);
    memcpy(cipher->key, sealed, sizeof cipher->key);
    sodium_memzero(sealed, sizeof sealed);
}
