/*
 * Sender keys for gossip. Each node seals its packets with a random key, which it gives only to the
 * members of its ring, over their authenticated connections. So a node that has left, or whose
 * certificate no longer counts, can neither read nor forge packets once the keys have changed:
 *
 *   - Each ring version has new keys, because it has a new struct node.
 *   - After a change of the revocation list or the identity, the node announces its next key, and
 *     seals with it from the following sweep on. It also forgets the keys of unconnected peers.
 *
 * A PING on the node's own connection carries both keys, and replaces what the receiver knew. A
 * WELCOME carries them too, for a peer that cannot be called. It only fills a gap, because it is
 * not ordered with those PINGs.
 *
 * Before GOSSIP_KEYS_SINCE, packets are sealed with the key in every node's identity.
 */
#ifndef COLUMBA_NODE_SHELL_GOSSIP_KEYS_H
#define COLUMBA_NODE_SHELL_GOSSIP_KEYS_H

#include "base/error.h"
#include "gossip/gossip.h"
#include "proto/message.h"
#include "trust/datagram.h"

struct node;

struct held_packet {
    struct gossip_address from;
    size_t size; /* 0: there is none */
    uint8_t bytes[GOSSIP_PACKET_MAX_BYTES + DATAGRAM_OVERHEAD_BYTES];
};

struct sender_keys {
    struct held_packet held;
    uint8_t keys[2][NOISE_KEY_BYTES]; /* the current one and the next, which may be the same */
    bool is_known;
    bool is_owed; /* that node lacks this node's newest keys */
};

struct gossip_keys {
    struct sender_keys *senders; /* by the topology's index; NULL: the node has no identity */
    uint64_t shared_until_ms;    /* packets under the shared key are accepted until then */
    enum columba_error (*send)(struct node *node, uint16_t index, uint64_t request_id,
                               const struct message *message);
};

/* Before the first connection. ERR_NO_MEMORY. */
[[nodiscard]] enum columba_error gossip_keys_open(struct node *node);
void gossip_keys_clear(struct node *node);
/* For a member of the ring alone. Empty: the node has none. */
struct slice gossip_keys_own(const struct node *node);
/* What that member has sent. True: it is news. */
bool gossip_keys_learn(struct node *node, uint16_t index, struct slice keys, bool replaces);
/* The node's connection to that member has become ready. */
void gossip_keys_offer(struct node *node, uint16_t index);
/* At each sweep, and before a gossip_keys_rotate in it. */
void gossip_keys_poll(struct node *node);
/* After the connections of those who no longer count were closed. */
void gossip_keys_rotate(struct node *node);

/* As datagram_seal and datagram_open, with the right keys. */
void gossip_keys_seal(struct node *node, struct slice packet, uint8_t *out);
bool gossip_keys_unseal(struct node *node, struct slice sealed, uint8_t *out);
/* A starting node's first packet overtakes its key. The newest unreadable packet of each sender
 * therefore waits for the next key, or that node would be unknown for a probe interval. */
void gossip_keys_hold(struct node *node, const struct gossip_address *from, struct slice sealed);
/* False: none waits. */
bool gossip_keys_release(struct node *node, uint16_t index, struct held_packet *out_packet);

#endif
