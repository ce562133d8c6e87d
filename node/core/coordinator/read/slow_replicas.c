#include "node/core/coordinator/read/slow_replicas.h"

#include "base/assert.h"
#include "node/core/state.h"

#define SLOWER_FACTOR 4U
/* Fewer can be cold disk blocks on a quiet node. */
#define LATE_READS_MIN 3U
/* A node that stutters may happen to run when reads try it again. */
#define RELAPSE_MS 2000U

void retry_budget_earn(struct read_pace *pace)
{
    pace->retry_debt -= pace->retry_debt > 0 ? 1 : 0;
}

bool retry_budget_take(struct read_pace *pace)
{
    COLUMBA_ASSERT(pace->retry_debt <= RETRY_BURST * READS_PER_RETRY);
    if (pace->retry_debt > (RETRY_BURST - 1) * READS_PER_RETRY) {
        return false;
    }
    pace->retry_debt += READS_PER_RETRY;
    return true;
}

static bool is_to_blame(const struct core *core, const struct peer *peer, uint16_t other)
{
    if (peer->late_reads >= LATE_READS_MIN) {
        return true;
    }
    return 2 * peer->read_ms >= core->config.speculative_read_ms &&
           peer->read_ms >= SLOWER_FACTOR * core->cluster.peers[other].read_ms;
}

static bool is_in_episode(const struct core *core, const struct peer *peer)
{
    return peer->slow_until_ms != 0 && core->now_ms < peer->slow_until_ms + RELAPSE_MS;
}

void slow_replicas_note(struct core *core, const struct coordinated_read *read, unsigned other)
{
    COLUMBA_ASSERT((read->asked >> other & 1U) == 0);
    const uint16_t other_node = partition_node(&core->cluster, &read->partition, other);
    const unsigned late = read->state == READ_ASKING ? read->awaited & read->chosen : 0U;
    for (unsigned i = 0; i < read->partition.replicas->count; i++) {
        const uint16_t node = partition_node(&core->cluster, &read->partition, i);
        struct peer *peer = &core->cluster.peers[node];
        if ((late >> i & 1U) == 0) {
            continue;
        }
        if (node != core->config.self) {
            peer->late_reads++;
        }
        if (!is_to_blame(core, peer, other_node)) {
            continue;
        }
        if (!is_in_episode(core, peer)) {
            peer->slow_since_ms = core->now_ms;
        }
        peer->slow_until_ms = core->now_ms + SLOW_REPLICA_AVOID_MS;
    }
}

bool slow_replica_is_avoided(const struct core *core, uint16_t node)
{
    COLUMBA_ASSERT(node < core->cluster.peer_count);
    return core->now_ms < core->cluster.peers[node].slow_until_ms;
}

bool core_peer_is_slow(const struct core *core, uint16_t node)
{
    COLUMBA_ASSERT(node < core->cluster.peer_count);
    const struct peer *peer = &core->cluster.peers[node];
    return is_in_episode(core, peer) &&
           peer->slow_until_ms - peer->slow_since_ms >= SLOW_REPLICA_REPORT_MS;
}

void slow_start_begin(struct core *core, uint16_t node)
{
    COLUMBA_ASSERT(node < core->cluster.peer_count);
    core->cluster.peers[node].warm_ms = core->now_ms + SLOW_START_MS;
}

void slow_start_extend(struct core *core, uint16_t node)
{
    if (core->now_ms < core->cluster.peers[node].warm_ms) {
        slow_start_begin(core, node);
    }
}

void slow_start_note_repair(struct core *core)
{
    struct read_pace *pace = &core->read_pace;
    if (core->now_ms >= pace->repairs_since_ms + 1000) {
        pace->repairs_since_ms = core->now_ms;
        pace->repairs = 0;
    }
    pace->repairs++;
    if (pace->repairs == CATCH_UP_WRITES) {
        slow_start_begin(core, core->config.self);
    }
}

bool slow_start_excludes(const struct core *core, uint16_t node, uint64_t token)
{
    COLUMBA_ASSERT(node < core->cluster.peer_count);
    return core->now_ms + token % SLOW_START_MS < core->cluster.peers[node].warm_ms;
}
