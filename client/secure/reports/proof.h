/*
 * A proof is the sender's MLS signature of a message or an edit, with all that it covers except the
 * content. A device shows no text without having verified that signature, so whatever is readable
 * has a proof, whichever client sent it. It holds no secret.
 *
 *   [device's key 32][signature 64][content's type u8][GroupContext sized]
 *   [FramedContent up to the content, to the end]
 *
 * The type is there because devices store a user's "system message" as a text.
 */
#ifndef COLUMBA_CLIENT_SECURE_PROOF_H
#define COLUMBA_CLIENT_SECURE_PROOF_H

#include "client/secure/device.h"

/* Inside `attend`, for a message or an edit that message_fits. Empty: no memory. */
struct slice proof_make(const struct mls_outcome *outcome, struct arena *arena);
/* Empty: the proof is malformed. */
struct slice proof_key(struct slice proof);

struct proof_claim {
    struct id conversation;
    struct id message;
    uint8_t kind; /* TEXT_MESSAGE or TEXT_EDIT */
    struct slice content;
};

/* OK: proof_key has signed the claim. Otherwise ERR_WRONG_KEY or ERR_NO_MEMORY. */
enum columba_error proof_verify(struct slice proof, const struct proof_claim *claim,
                                struct arena *arena);

#endif
