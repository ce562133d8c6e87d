/* A node's part in a version of the ring, and when it is done (core_settle in core.h). */
#include "base/assert.h"
#include "node/core/core.h"
#include "node/core/state.h"
#include "node/core/task/repair/catch_up.h"
#include "ring/node_set.h"

void core_settle(struct core *core)
{
    core->settle_ms = core->unix_ms;
    if (core->cluster.topology->is_changing) {
        gain_begin(core);
    } else if (!cluster_is_parting(&core->cluster)) {
        clean_begin(core);
    }
    if (core->is_rebuilding) {
        catch_up_restart(core);
        streaming_doubt(core);
        logs_take_begin(core);
    }
}

/* A node that is down is waited for if its ranges move. One whose disk is full is not, because the
 * change may be what makes room. Hints that nobody waits for are kept. */
static bool hints_are_awaited(const struct core *core, uint16_t node)
{
    const struct topology *topology = core->cluster.topology;
    const struct peer *peer = &core->cluster.peers[node];
    if (peer->position == POSITION_NONE || topology->nodes[peer->position].state != MEMBER_NORMAL ||
        (topology->is_changing && core->hints.targets[node].is_full)) {
        return false;
    }
    if (peer->state != PEER_DOWN) {
        return true;
    }
    const struct node_set affected = node_set_affected(topology);
    return node_set_has(&affected, peer->position);
}

/* Somebody who stays lacks something from before that others have: that it has missed it is known
 * only here. */
static bool is_hinted(const struct core *core)
{
    for (uint16_t node = 0; node < core->hints.target_count; node++) {
        const struct hinted *kept = &core->hints.targets[node].kept;
        if (kept->messages > 0 && kept->since_ms <= core->settle_ms &&
            hints_are_awaited(core, node)) {
            return true;
        }
    }
    return !core->hints.are_known;
}

bool core_has_settled(const struct core *core)
{
    if (cluster_is_parting(&core->cluster)) { /* of some messages only its outbox may know that they
                                                 are to be told */
        return core->outbox.count == 0 && recovery_is_whole(&core->outbox.recovery) &&
               !is_hinted(core);
    }
    return core->cluster.topology->is_changing ? core->gain.state == GAIN_DONE && !is_hinted(core)
                                               : core->clean.is_done && !core->is_rebuilding;
}

uint64_t core_versions_set(struct core *core, uint64_t oldest, uint64_t newest)
{
    COLUMBA_ASSERT(oldest <= core->cluster.topology->version);
    COLUMBA_ASSERT(newest >= core->cluster.topology->version);
    core->cluster.oldest = oldest;
    core->cluster.newest = newest;
    return core->batch.open;
}
