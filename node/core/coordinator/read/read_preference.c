#include "node/core/coordinator/read/read_preference.h"

#include "base/assert.h"
#include "node/core/coordinator/read/slow_replicas.h"
#include "node/core/state.h"

#define ROTATION_CONVERSATIONS_MAX 1024u

/* With few conversations in use, replicas take turns, or one busy conversation would load them
 * unevenly. With many, the load evens out, and each replica that is asked needs a read from its
 * disk and room in its caches. So a partition is then always read from the same ones. */
static bool reads_are_sticky(const struct core *core)
{
    const struct members_cache *used = &core->members;
    return used->count >= ROTATION_CONVERSATIONS_MAX || used->count == used->capacity;
}

/* Only the replicas that a scan has read remember its dead rows. */
static bool read_is_sticky(const struct core *core, const struct op *op)
{
    return reads_are_sticky(core) || (op->read->query.flags & READ_SCANS_ROWS) != 0;
}

/* This node's position if it goes first, or -1. A read that crosses the network anyway gains no
 * time from a replica whose caches lack the partition. But a takeover may have the only copy. */
static int read_own_position(const struct core *core, const struct op *op)
{
    const struct coordinated_read *read = op->read;
    const struct cluster *cluster = &core->cluster;
    const int self = partition_position(cluster, &read->partition, cluster->self);
    const int needed = (int)read->plan.needed;
    const bool is_spare = needed > 1 && self >= needed && cluster->topology->datacenter_count == 1;
    return is_spare && !op->hands_on && read_is_sticky(core, op) ? -1 : self;
}

/* Lower ranks are asked first. A slow replica is still nearer than another data centre. */
enum { RANK_COLD = 1, RANK_SLOW = 2, RANK_REMOTE = 4, RANK_UNREACHABLE = 8 };

static unsigned rank_of(const struct core *core, uint16_t node, uint64_t token)
{
    const struct cluster *cluster = &core->cluster;
    unsigned rank = slow_replica_is_avoided(core, node) ? RANK_SLOW : 0U;
    rank += reads_are_sticky(core) && slow_start_excludes(core, node, token) ? RANK_COLD : 0U;
    rank += cluster_datacenter_of(cluster, node) != cluster_datacenter(cluster) ? RANK_REMOTE : 0U;
    rank += cluster->peers[node].state != PEER_UP ? RANK_UNREACHABLE : 0U;
    return rank;
}

unsigned read_preference(const struct core *core, const struct op *op, uint8_t *out_preference)
{
    const struct partition *partition = &op->read->partition;
    const unsigned replicas = partition->replicas->settled;
    const unsigned rotation = read_is_sticky(core, op) ? 0 : op->index;
    unsigned ranks[REPLICAS_MAX];
    unsigned count = 0;
    int self = read_own_position(core, op);
    if (!op->hands_on && rank_of(core, core->config.self, partition->token) != 0) {
        self = -1;
    }
    if (self >= 0 && (unsigned)self < replicas) {
        out_preference[count++] = (uint8_t)self;
    }
    for (unsigned i = 0; i < replicas; i++) {
        ranks[i] = rank_of(core, partition_node(&core->cluster, partition, i), partition->token);
    }
    for (unsigned rank = 0; count < replicas; rank++) {
        COLUMBA_ASSERT(rank <= RANK_COLD + RANK_SLOW + RANK_REMOTE + RANK_UNREACHABLE);
        for (unsigned i = 0; i < replicas; i++) {
            const unsigned position = (i + rotation) % replicas;
            if ((int)position != self && ranks[position] == rank) {
                out_preference[count++] = (uint8_t)position;
            }
        }
    }
    while (count < partition->replicas->count) {
        out_preference[count] = (uint8_t)count; /* behind the settled ones in the set, too */
        count++;
    }
    COLUMBA_ASSERT(count <= REPLICAS_MAX);
    return count;
}
