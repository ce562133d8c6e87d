/*
 * Decrypts one conversation's ciphertexts from a snapshot of another device (escrow.h).
 *
 * The snapshot's group follows the commits on the nodes, in memory only. Where it has none, or
 * cannot go on, it looks for a later welcome for that device. The replay ends at a commit that the
 * device made itself, because that has a snapshot of its own. It writes nothing to the nodes.
 */
#ifndef COLUMBA_CLIENT_SECURE_RECOVERY_REPLAY_H
#define COLUMBA_CLIENT_SECURE_RECOVERY_REPLAY_H

#include "client/include/columba_secure.h"
#include "client/secure/device.h"

/* The caller's. It is not used after the future has ended or was destroyed. */
struct replay {
    struct id conversation;
    struct slice credential;
    struct slice key;      /* the device's public signature key */
    struct slice group;    /* empty: begin with a welcome */
    struct slice packages; /* MLS vectors */
    struct arena *arena;   /* reset for each ciphertext */

    /* Sets the next four fields to the next ciphertext, in the order of epochs and not before
     * `first_epoch`. False: there is none. */
    bool (*next)(struct replay *replay, uint64_t first_epoch);
    uint64_t epoch;
    uint8_t kind; /* TEXT_MESSAGE … */
    struct id message;
    struct slice sealed;

    /* It has been decrypted into the fields below, and a device of `sender` has signed it. */
    void (*opened)(struct replay *replay);
    char sender[COLUMBA_NAME_MAX_BYTES + 1];
    struct slice sender_key;
    struct slice text;
    struct slice proof;
    uint32_t retention_s;

    /* Set, and never cleared, if another replay of the snapshot might decrypt more. */
    bool is_incomplete;
};

struct columba_future *replay_begin(struct columba_secure *secure, struct replay *replay,
                                    const struct columba_call *call);

/* Whether a deletion is signed, by the rules of a session. The caller's, as a replay is. */
struct deletion_check {
    struct id conversation;
    char name[COLUMBA_NAME_MAX_BYTES + 1]; /* "": not known */
    struct id message;
    char sender[COLUMBA_NAME_MAX_BYTES + 1];
    bool is_signed;
    bool is_moderated;
};

struct columba_future *deletion_check_begin(struct columba_secure *secure,
                                            struct deletion_check *check,
                                            const struct columba_call *call);

#endif
