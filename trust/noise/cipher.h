/*
 * One direction of a Noise session: ChaCha20-Poly1305 under one key, with a counter for the nonce.
 * What is sealed first has to be opened first; anything left out, doubled, moved or altered fails
 * to open, and then the session is of no more use.
 */
#ifndef COLUMBA_NOISE_CIPHER_H
#define COLUMBA_NOISE_CIPHER_H

#include <stdint.h>

#include "base/slice.h"

#define NOISE_KEY_BYTES 32u
#define NOISE_TAG_BYTES 16u
/* The protocol's own bound on a message, whatever it carries. */
#define NOISE_MESSAGE_MAX_BYTES 65535u

struct noise_cipher {
    uint8_t key[NOISE_KEY_BYTES];
    uint64_t counter;
};

void noise_cipher_init(struct noise_cipher *cipher, const uint8_t *key);
/* Writes plaintext.size + NOISE_TAG_BYTES bytes; `out` may be where the plaintext lies. */
void noise_seal(struct noise_cipher *cipher, struct slice bound, struct slice plaintext,
                uint8_t *out);
/* Writes sealed.size - NOISE_TAG_BYTES bytes, only if it is genuine; `out` may be where it lies. */
bool noise_open(struct noise_cipher *cipher, struct slice bound, struct slice sealed, uint8_t *out);
/* The key gives way to one that does not lead back to it. Both sides do so at the same place. */
void noise_rekey(struct noise_cipher *cipher);

#endif
