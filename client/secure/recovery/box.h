/*
 * Bytes for one recipient, from any device that has the archive: a libsodium sealed box inside a
 * secret box. Anybody can make a sealed box, so the outer one, under the archive's wrapping key,
 * keeps the nodes from forging it.
 */
#ifndef COLUMBA_CLIENT_SECURE_RECOVERY_BOX_H
#define COLUMBA_CLIENT_SECURE_RECOVERY_BOX_H

#include <sodium.h>

#include "base/id.h"
#include "base/slice.h"

#define BOX_KEY_BYTES 32u
#define BOX_OVERHEAD_BYTES                                                                         \
    (crypto_secretbox_NONCEBYTES + crypto_secretbox_MACBYTES + crypto_box_SEALBYTES)

/* Where an archive's boxes go, and the recovery key as their recipient. It is stored as it is. */
struct escrow {
    struct id partition;
    uint8_t wrapping[BOX_KEY_BYTES];
    uint8_t recipient[BOX_KEY_BYTES];
};

/* `out` takes BOX_OVERHEAD_BYTES more than `plain`. False: `recipient` is no X25519 key. */
bool box_wrap(const uint8_t *wrapping, const uint8_t *recipient, struct slice plain, uint8_t *out);
/* Decrypts in place, and returns a view of `box`. Empty: it is not for this secret key. */
struct slice box_unwrap(const uint8_t *wrapping, const uint8_t *secret, uint8_t *box, size_t size);

#endif
