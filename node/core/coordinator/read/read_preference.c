#include "node/core/coordinator/read/read_preference.h"

#include "base/assert.h"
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

/* This node's position if it goes first, or -1. A read that crosses the network anyway gains no
 * time from a replica whose caches lack the partition. But a takeover may have the only copy. */
static int read_own_position(const struct core *core, const struct op *op)
{
    const struct coordinated_read *read = op->read;
    const struct cluster *cluster = &core->cluster;
    const int self = partition_position(cluster, &read->partition, cluster->self);
    const int needed = (int)read->plan.needed;
    const bool is_spare = needed > 1 && self >= needed && cluster->topology->datacenter_count == 1;
    return is_spare && !op->hands_on && reads_are_sticky(core) ? -1 : self;
}

unsigned read_preference(const struct core *core, const struct op *op, uint8_t *out_preference)
{
    const struct partition *partition = &op->read->partition;
    const struct cluster *cluster = &core->cluster;
    unsigned replicas = partition->replicas->settled;
    unsigned count = 0;
    const unsigned rotation = reads_are_sticky(core) ? 0 : op->index;
    int self = read_own_position(core, op);
    if (self >= 0 && (unsigned)self < replicas) {
        out_preference[count++] = (uint8_t)self;
    }
    const int farthest = cluster->topology->datacenter_count == 1 ? 1 : 3;
    for (int distance = 0; distance <= farthest; distance++) {
        for (unsigned i = 0; i < replicas; i++) {
            unsigned position = (i + rotation) % replicas;
            uint16_t node = partition_node(cluster, partition, position);
            int its = (cluster->peers[node].state == PEER_UP ? 0 : farthest / 2 + 1) +
                      (farthest == 1 ||
                               cluster_datacenter_of(cluster, node) == cluster_datacenter(cluster)
                           ? 0
                           : 1);
            if ((int)position != self && its == distance) {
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
