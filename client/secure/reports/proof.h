/*
 * A proof is the sender's MLS signature of a message or an edit, with all that it covers except the
 * content. A device shows no text without having verified that signature, so whatever is readable
 * has a proof, whichever client sent it. A message's signature is also the source of the keys
 * of its wrapped edits (messages/wrap.h).
 *
 *   [device's key 32][signature 64][content's type u8][GroupContext sized]
 *   [FramedContent up to the content, to the end]
 *
 * The proof of a wrapped edit is followed by [change id 16][the edit's key 32].
 *
 * The type is there because devices store a user's "system message" as a text.
 */
#ifndef COLUMBA_CLIENT_SECURE_PROOF_H
#define COLUMBA_CLIENT_SECURE_PROOF_H

#include "client/secure/device.h"
#include "client/secure/messages/wrap.h"

/* Inside `attend`, for a message or an edit that message_fits. Empty: no memory. */
struct slice proof_make(const struct mls_outcome *outcome, struct arena *arena);
/* The same for a message that the device with this key encrypts. */
struct slice proof_make_own(const struct mls_outcome *outcome, struct slice key,
                            struct slice content, struct arena *arena);
/* Turns the proof of a wrap into that of its content. Empty: no memory. */
struct slice proof_add_key(struct slice proof, uint8_t type, const struct wrap_key *key,
                           struct arena *arena);
/* Both empty: the proof is malformed. */
struct slice proof_key(struct slice proof);
struct slice proof_signature(struct slice proof);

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
