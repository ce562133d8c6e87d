#include "node/core/task/peer_change.h"

#include "base/assert.h"
#include "node/core/state.h"
#include "node/core/task/repair/hint_replay.h"
#include "node/core/task/repair/scrub.h"

void peer_changed(struct core *core, const struct event *event)
{
    uint16_t node = event->peer.node;
    COLUMBA_ASSERT(node < core->cluster.peer_count);
    bool was_up = core->cluster.peers[node].state == PEER_UP;
    if (event->peer.has_stopped && cluster_is_alive(&core->cluster, node)) {
        core->peer_stopped_ms = core->now_ms;
    }
    if (!event->peer.alive && cluster_is_alive(&core->cluster, node)) {
        core->cluster.peers[node].down_ms = core->now_ms;
        core->activity.has_lost_peer = true;
    }
    cluster_peer_set(&core->cluster, node, event->peer.alive, event->peer.connected);
    scrub_peer_changed(core, event, was_up);
    if (!was_up && core->cluster.peers[node].state == PEER_UP) {
        activity_hear(core, node);
        hint_replay_reached(core, node);
    } else if (was_up && core->cluster.peers[node].state != PEER_UP) {
        outbox_hurry(core);
    }
}
