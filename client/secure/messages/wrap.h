/*
 * A second layer of encryption for an edit or a reaction, which only the readers of its message can
 * open (docs/internals/design/end-to-end-encryption.md). A wrap takes the place of the content:
 *
 *   [format u8 = 128][change id 16][nonce 24][content, XChaCha20-Poly1305]
 *
 * A reaction is padded with NULs to COLUMBA_REACTION_MAX_BYTES. Its wrap is thus longer than any
 * reaction, and devices before 0.6 read it as none.
 *
 * The message's secret is a hash of its MLS signature, which travels only inside its ciphertext.
 * The change's key is derived from that secret and the ids of conversation, message and change. The
 * nonce is a keyed hash of the content. It therefore differs between contents under one change id,
 * and commits to key and content, so that a reporter cannot open a signed wrap to another text.
 */
#ifndef COLUMBA_CLIENT_SECURE_WRAP_H
#define COLUMBA_CLIENT_SECURE_WRAP_H

#include "client/secure/device.h"

#define WRAP_KEY_BYTES 32U
#define WRAP_OVERHEAD_BYTES (1U + ID_BYTES + 24U + 16U)

/* What makes the wrap of a content. A report discloses it. */
struct wrap_key {
    struct id change;
    uint8_t bytes[WRAP_KEY_BYTES];
};

/* Writes WRAP_KEY_BYTES. False: the message's proof is missing or malformed. */
bool wrap_secret_derive(struct slice proof, uint8_t *out_secret);
/* The same for a message of the task's conversation. False: the device has no secret, or the task
 * has failed. */
bool wrap_secret_find(struct device *device, const struct id *message, uint8_t *out_secret);
bool wrap_is(uint8_t kind, struct slice bytes);
/* Writes content.size + WRAP_OVERHEAD_BYTES. */
void wrap_write(const struct wrap_key *key, struct slice content, uint8_t *out);

/* A change as MLS has decrypted it. */
struct wrapped_change {
    uint8_t kind; /* TEXT_EDIT or TEXT_REACTION */
    struct id conversation;
    struct id message;
    struct slice sender;
    struct slice body;
    struct slice proof;
};

/* Replaces body and proof by the content and its proof, in the arena. ERR_WRONG_KEY: it has another
 * secret, or an edit is not its sender's. ERR_NO_MEMORY. */
enum columba_error wrap_open(struct wrapped_change *change, const uint8_t *secret,
                             struct arena *arena);

/* The wrap of the task's change, in the task's memory. Empty: the task has failed, with
 * ERR_WRONG_KEY if the device lacks the message's secret. */
struct slice wrap_task_seal(struct device *device);
/* Opens the task's wrapped change, or sets its problem and its wrap. False: the task has failed. */
bool wrap_task_open(struct device *device);

#endif
