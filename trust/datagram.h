/*
 * Packets between nodes, each sealed by itself under a key that its receivers have:
 *
 *     sender u32 | start u48 | random 6 | counter u64 | XChaCha20-Poly1305 of the packet
 *
 * The first 24 bytes are the nonce. The sender is the begin of its host id, the start when its
 * process began (Unix time, ms), and no two packets have the same counter. So a packet counts once:
 * a window for each sender knows those that have come, and of an earlier start nothing is taken,
 * unless the later one has been silent for DATAGRAM_FORGET_MS (then a clock was set back).
 *
 * The key is the sender's own, or one that all nodes share. While the shared key is being changed
 * there are two, and packets under either are taken.
 *
 * Whoever has not heard a sender since its own start cannot tell an old packet from a new one: it
 * takes one that was recorded before, until the next genuine one comes.
 */
#ifndef COLUMBA_TRUST_DATAGRAM_H
#define COLUMBA_TRUST_DATAGRAM_H

#include "base/id.h"
#include "base/limits.h"
#include "trust/noise/cipher.h"

#define DATAGRAM_NONCE_BYTES 24u
#define DATAGRAM_OVERHEAD_BYTES (DATAGRAM_NONCE_BYTES + NOISE_TAG_BYTES)
/* Packets that overtook each other on the way are still taken. */
#define DATAGRAM_WINDOW 64u
/* Nodes are heard every second. One that starts again with its clock set back is missing for this
 * long. */
#define DATAGRAM_FORGET_MS 4000u
#define DATAGRAM_RANDOM_BYTES 6u

/* What has come from a sender. */
struct datagram_window {
    uint8_t sender[4];
    uint8_t start[6 + DATAGRAM_RANDOM_BYTES]; /* the time first, so that later ones are greater */
    uint64_t highest;                         /* counter */
    uint64_t seen;                            /* bit i: highest - i has come */
    uint64_t heard_ms;
};

struct datagrams {
    uint8_t key[NOISE_KEY_BYTES];
    uint8_t other[NOISE_KEY_BYTES];      /* is taken, too */
    uint8_t nonce[DATAGRAM_NONCE_BYTES]; /* of the packet sent last */
    struct datagram_window windows[NODES_MAX];
    uint32_t window_count;
};

void datagrams_init(struct datagrams *datagrams, const uint8_t *key, const struct id *host,
                    uint64_t unix_ms, const uint8_t *random);
/* From now on packets are sealed with `key`, and those under `other` taken as well; it may be the
 * same. */
void datagrams_rekey(struct datagrams *datagrams, const uint8_t *key, const uint8_t *other);
/* Writes packet.size + DATAGRAM_OVERHEAD_BYTES bytes. */
void datagram_seal(struct datagrams *datagrams, struct slice packet, uint8_t *out);
/* Writes sealed.size - DATAGRAM_OVERHEAD_BYTES bytes. False: it is of nobody who has the key, or
 * has come before. */
bool datagram_open(struct datagrams *datagrams, uint64_t now_ms, struct slice sealed, uint8_t *out);
/* The same two under a sender's own key. */
void datagram_seal_under(struct datagrams *datagrams, const uint8_t *key, struct slice packet,
                         uint8_t *out);
bool datagram_open_under(struct datagrams *datagrams, const uint8_t *key, uint64_t now_ms,
                         struct slice sealed, uint8_t *out);
/* Whether the packet says that it is from this host. Hosts may share that prefix of their ids. */
bool datagram_names(struct slice sealed, const struct id *host);

#endif
