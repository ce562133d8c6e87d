#include "node/shell/ring/gossip_keys.h"

#include <sodium.h>
#include <stdlib.h>

#include "base/assert.h"
#include "node/shell/node.h"

/* Nodes activate a format one after the other, as gossip brings it. */
static constexpr uint64_t SHARED_KEY_PROBES = 5;

static struct sender_keys *own_of(const struct node *node)
{
    return &node->gossip_keys.senders[node->self];
}

static bool is_in_use(const struct node *node)
{
    return node->directory.formats.active >= GOSSIP_KEYS_SINCE;
}

enum columba_error gossip_keys_open(struct node *node)
{
    if (*node->config->identity == '\0') {
        return COLUMBA_OK;
    }
    node->gossip_keys.senders = calloc(node->topology->node_count, sizeof(struct sender_keys));
    if (node->gossip_keys.senders == nullptr) {
        return ERR_NO_MEMORY;
    }
    struct sender_keys *own = own_of(node);
    randombytes_buf(own->keys[0], NOISE_KEY_BYTES);
    memcpy(own->keys[1], own->keys[0], NOISE_KEY_BYTES);
    return COLUMBA_OK;
}

void gossip_keys_clear(struct node *node)
{
    struct sender_keys *senders = node->gossip_keys.senders;
    if (senders != nullptr) {
        sodium_memzero(senders, node->topology->node_count * sizeof *senders);
        free(senders);
    }
}

struct slice gossip_keys_own(const struct node *node)
{
    return node->gossip_keys.senders == nullptr
               ? slice_of(nullptr, 0)
               : slice_of(own_of(node)->keys, sizeof own_of(node)->keys);
}

bool gossip_keys_learn(struct node *node, uint16_t index, struct slice keys, bool replaces)
{
    COLUMBA_ASSERT(index < node->topology->node_count && index != node->self);
    if (node->gossip_keys.senders == nullptr) {
        return false;
    }
    struct sender_keys *sender = &node->gossip_keys.senders[index];
    if (keys.size != sizeof sender->keys ||
        (sender->is_known &&
         (!replaces || sodium_memcmp(sender->keys, keys.data, keys.size) == 0))) {
        return false;
    }
    memcpy(sender->keys, keys.data, keys.size);
    sender->is_known = true;
    return true;
}

void gossip_keys_offer(struct node *node, uint16_t index)
{
    if (node->gossip_keys.senders == nullptr) {
        return;
    }
    const struct message ping = {.type = MESSAGE_PING,
                                 .ping = {.answer = true, .gossip_keys = gossip_keys_own(node)}};
    /* A peer that is not connected gets them with its next connection. */
    node->gossip_keys.senders[index].is_owed =
        node->peers[index].state == PEER_READY &&
        node->gossip_keys.send(node, index, 0, &ping) != COLUMBA_OK;
}

void gossip_keys_poll(struct node *node)
{
    if (node->gossip_keys.senders == nullptr) {
        return;
    }
    struct sender_keys *own = own_of(node);
    const bool switches = sodium_memcmp(own->keys[0], own->keys[1], NOISE_KEY_BYTES) != 0;
    memcpy(own->keys[0], own->keys[1], NOISE_KEY_BYTES);
    for (uint16_t i = 0; i < node->topology->node_count; i++) {
        /* Peers accept the old key until they hear that it is gone. */
        if (i != node->self && (switches || node->gossip_keys.senders[i].is_owed)) {
            gossip_keys_offer(node, i);
        }
    }
}

void gossip_keys_rotate(struct node *node)
{
    if (node->gossip_keys.senders == nullptr) {
        return;
    }
    randombytes_buf(own_of(node)->keys[1], NOISE_KEY_BYTES);
    for (uint16_t i = 0; i < node->topology->node_count; i++) {
        if (i != node->self) {
            node->gossip_keys.senders[i].is_known &= node->peers[i].state == PEER_READY;
            gossip_keys_offer(node, i);
        }
    }
}

void gossip_keys_seal(struct node *node, struct slice packet, uint8_t *out)
{
    if (is_in_use(node)) {
        datagram_seal_under(node->gossiper.datagrams, own_of(node)->keys[0], packet, out);
    } else {
        datagram_seal(node->gossiper.datagrams, packet, out);
    }
}

static bool is_from_member(struct node *node, struct slice sealed, uint8_t *out)
{
    struct datagrams *datagrams = node->gossiper.datagrams;
    const uint64_t now_ms = node_now_ms(node);
    for (uint16_t i = 0; i < node->topology->node_count; i++) {
        const struct sender_keys *sender = &node->gossip_keys.senders[i];
        if (sender->is_known && datagram_names(sealed, &node->topology->nodes[i].host_id) &&
            (datagram_open_under(datagrams, sender->keys[0], now_ms, sealed, out) ||
             datagram_open_under(datagrams, sender->keys[1], now_ms, sealed, out))) {
            return true;
        }
    }
    return false;
}

void gossip_keys_hold(struct node *node, const struct gossip_address *from, struct slice sealed)
{
    for (uint16_t i = 0; i < node->topology->node_count; i++) {
        struct held_packet *held = &node->gossip_keys.senders[i].held;
        if (sealed.size <= sizeof held->bytes &&
            datagram_names(sealed, &node->topology->nodes[i].host_id)) {
            held->from = *from;
            held->size = sealed.size;
            memcpy(held->bytes, sealed.data, sealed.size);
        }
    }
}

bool gossip_keys_release(struct node *node, uint16_t index, struct held_packet *out_packet)
{
    struct held_packet *held = &node->gossip_keys.senders[index].held;
    if (held->size == 0) {
        return false;
    }
    *out_packet = *held;
    held->size = 0;
    return true;
}

bool gossip_keys_unseal(struct node *node, struct slice sealed, uint8_t *out)
{
    const uint64_t now_ms = node_now_ms(node);
    if (!is_in_use(node)) {
        node->gossip_keys.shared_until_ms =
            now_ms + (SHARED_KEY_PROBES * node->config->probe_interval_ms);
    }
    return is_from_member(node, sealed, out) ||
           (now_ms < node->gossip_keys.shared_until_ms &&
            datagram_open(node->gossiper.datagrams, now_ms, sealed, out));
}
