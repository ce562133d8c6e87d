/*
 * What both sides of a handshake have in common so far: a hash over all that was said, and a chain
 * of keys from all that was agreed on (the SymmetricState of the Noise Protocol Framework, with
 * BLAKE2b).
 */
#ifndef COLUMBA_NOISE_SYMMETRIC_H
#define COLUMBA_NOISE_SYMMETRIC_H

#include "trust/noise/cipher.h"

#define NOISE_HASH_BYTES 64u

struct noise_symmetric {
    struct noise_cipher cipher;
    uint8_t chain[NOISE_HASH_BYTES];
    uint8_t hash[NOISE_HASH_BYTES];
    bool has_key; /* else what is said is not sealed yet */
};

void noise_symmetric_init(struct noise_symmetric *symmetric, struct slice protocol_name);
void noise_mix_hash(struct noise_symmetric *symmetric, struct slice bytes);
void noise_mix_key(struct noise_symmetric *symmetric, struct slice secret);

/* How much longer a sealed text is than its plaintext. */
size_t noise_overhead(const struct noise_symmetric *symmetric);
void noise_seal_and_hash(struct noise_symmetric *symmetric, struct slice plaintext, uint8_t *out);
bool noise_open_and_hash(struct noise_symmetric *symmetric, struct slice sealed, uint8_t *out);

/* The keys of the two directions: the initiator's first. */
void noise_split(const struct noise_symmetric *symmetric, struct noise_cipher *out_initiator,
                 struct noise_cipher *out_responder);

#endif
