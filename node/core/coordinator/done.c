#include "node/core/coordinator/done.h"

#include "base/assert.h"
#include "node/core/machine/partition.h"
#include "node/core/state.h"

/* Told in one message; more go in the next one. */
#define PEER_DONE_MAX 512u

static void done_to_peer(struct core *core, uint16_t node, const struct message_outbox_entry *entry)
{
    COLUMBA_ASSERT(node < core->cluster.peer_count);
    COLUMBA_ASSERT(core->cluster.peers_with_done <= core->cluster.peer_count);
    struct peer *peer = &core->cluster.peers[node];
    if (peer->done == NULL) {
        peer->done = memory_allocate(core->memory, PEER_DONE_MAX * sizeof(*peer->done));
        if (peer->done == NULL) {
            core->counters.effects_dropped++;
            return;
        }
    }
    if (peer->done_count == PEER_DONE_MAX) {
        done_flush(core);
    }
    COLUMBA_ASSERT(peer->done_count < PEER_DONE_MAX);
    if (peer->done_count++ == 0) {
        core->cluster.peers_with_done++;
    }
    peer->done[peer->done_count - 1] = *entry;
}

void done_tell(struct core *core, const struct message_outbox_entry *entry)
{
    struct partition partition = partition_conversation(&core->cluster, &entry->conversation);
    for (unsigned i = 0; i < partition.replicas->count; i++) {
        uint16_t node = partition_node(&core->cluster, &partition, i);
        if (cluster_is_alive(&core->cluster, node)) {
            done_to_peer(core, node, entry);
        }
    }
    /* This node was a replica once, and has seen to what its outbox still held. */
    if (core->takeovers.under_way > 0 && !partition_is_here(&core->cluster, &partition)) {
        done_to_peer(core, core->config.self, entry);
    }
}

void done_flush(struct core *core)
{
    struct cluster *cluster = &core->cluster;
    for (uint16_t node = 0; cluster->peers_with_done > 0 && node < cluster->peer_count; node++) {
        struct peer *peer = &cluster->peers[node];
        if (peer->done_count == 0) {
            continue;
        }
        struct message *message = effects_message(&core->effects, MESSAGE_OUTBOX_DONE);
        size_t bytes = peer->done_count * sizeof(*peer->done);
        struct message_outbox_entry *entries = effects_allocate(&core->effects, bytes);
        if (message != NULL && entries != NULL) {
            memcpy(entries, peer->done, bytes);
            message->outbox_done.entries = entries;
            message->outbox_done.entry_count = peer->done_count;
            mail_ask(core, node, 0, message);
        }
        peer->done_count = 0;
        cluster->peers_with_done--;
    }
    COLUMBA_ASSERT(cluster->peers_with_done == 0);
}
