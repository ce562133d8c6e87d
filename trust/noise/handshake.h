/*
 * A handshake of the Noise Protocol Framework, revision 34: Noise_*_25519_ChaChaPoly_BLAKE2b.
 *
 *     noise_begin, then in turn noise_write and noise_read until noise_is_done, then noise_finish
 *
 *   XX          neither side knows the other's static key; both are sent, sealed
 *   IK          the initiator knows the responder's
 *   KK          each knows the other's
 *   XXfallback  the responder could not read an IK: it goes on from the initiator's ephemeral key
 *
 * Pure: the fresh key pair comes from the caller, who uses it for one handshake only. A failed read
 * ends the handshake. noise_wipe and noise_finish leave no secret behind.
 */
#ifndef COLUMBA_NOISE_HANDSHAKE_H
#define COLUMBA_NOISE_HANDSHAKE_H

#include "trust/noise/memo.h"
#include "trust/noise/symmetric.h"

enum noise_pattern { NOISE_XX, NOISE_IK, NOISE_KK, NOISE_XX_FALLBACK, NOISE_PATTERNS };

struct noise_pair {
    uint8_t secret[NOISE_KEY_BYTES];
    uint8_t public[NOISE_KEY_BYTES];
};

struct noise_setup {
    enum noise_pattern pattern;
    bool is_initiator;
    struct slice prologue; /* both sides have to have the same */
    const struct noise_pair *own;
    const struct noise_pair *fresh;
    /* What is known beforehand: the responder's static key in an IK, either's in a KK, the
     * initiator's fresh one in an XXfallback. Else NULL. */
    const uint8_t *remote;
    /* For the secret of the two static keys, which is always the same; or NULL. */
    struct memo *memo;
};

struct noise_handshake {
    struct noise_symmetric symmetric;
    struct noise_pair own;
    struct noise_pair fresh;
    uint8_t remote_static[NOISE_KEY_BYTES];
    uint8_t remote_fresh[NOISE_KEY_BYTES];
    struct memo *memo;
    const char *const *step; /* the next message's tokens; at NULL it is done */
    bool is_initiator;
    bool is_writing; /* the next message is ours */
};

/* The public half. */
void noise_pair_init(struct noise_pair *pair, const uint8_t *secret);

void noise_begin(struct noise_handshake *handshake, const struct noise_setup *setup);
/* How long the next message is with so much payload; at most NOISE_MESSAGE_MAX_BYTES may be. */
size_t noise_write_size(const struct noise_handshake *handshake, size_t payload_bytes);
/* False: the other side's key is no key. */
bool noise_write(struct noise_handshake *handshake, struct slice payload, uint8_t *out_message);
/* False: it is not from one who has the keys it needs, or was altered. The payload has room in
 * message.size bytes, which are not the message's own. */
bool noise_read(struct noise_handshake *handshake, struct slice message, uint8_t *out_payload,
                size_t *out_payload_bytes);
bool noise_is_done(const struct noise_handshake *handshake);
/* Once done. */
void noise_finish(struct noise_handshake *handshake, struct noise_cipher *out_sending,
                  struct noise_cipher *out_receiving);
void noise_wipe(struct noise_handshake *handshake);

#endif
