#include "node/core/machine/partition.h"

#include "base/assert.h"

struct partition partition_of(const struct cluster *cluster, uint32_t kind, const struct id *id)
{
    uint64_t token = token_of_partition((enum partition_kind)kind, id);
    const struct replica_set *replicas = placement_replicas(cluster->topology, token);
    return (struct partition){.kind = kind, .id = *id, .token = token, .replicas = replicas};
}

bool partition_of_key(const struct cluster *cluster, const struct row_key *key,
                      struct partition *out_partition)
{
    const uint32_t kinds[] = {PARTITION_CONVERSATION, PARTITION_USER, PARTITION_REGISTER,
                              PARTITION_WIDE};
    for (unsigned i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++) {
        *out_partition = partition_of(cluster, kinds[i], &key->partition);
        if (out_partition->token == key->token) {
            return true;
        }
    }
    return false;
}

const struct replica_set *partition_user_replicas(const struct cluster *cluster,
                                                  const struct id *id)
{
    return placement_replicas(cluster->topology, token_of_partition(PARTITION_USER, id));
}

int partition_position(const struct cluster *cluster, const struct partition *partition,
                       uint16_t node)
{
    for (unsigned i = 0; i < partition->replicas->count; i++) {
        if (partition_node(cluster, partition, i) == node) {
            return (int)i;
        }
    }
    return -1;
}

bool partition_is_here(const struct cluster *cluster, const struct partition *partition)
{
    return partition_position(cluster, partition, cluster->self) >= 0;
}

int partition_former_position(const struct cluster *cluster, const struct partition *partition)
{
    const struct replica_set *replicas = partition->replicas;
    if (cluster->has_let_go) {
        return -1;
    }
    for (unsigned i = replicas->count; i < replicas->count + replicas->former; i++) {
        if (cluster->handles[replicas->node[i]] == cluster->self) {
            return (int)i;
        }
    }
    return -1;
}

bool partition_is_held(const struct cluster *cluster, const struct id *id,
                       const struct replica_set *replicas, uint64_t version)
{
    const bool is_newer = version > cluster->topology->version;
    if (is_newer && !cluster_has_keyspace(cluster, id)) {
        return false;
    }
    bool former_counts = !is_newer;
    const struct partition partition = {.replicas = replicas};
    return partition_is_here(cluster, &partition) ||
           (former_counts && partition_former_position(cluster, &partition) >= 0);
}

enum columba_error partition_check(const struct cluster *cluster, const struct partition *partition,
                                   uint64_t version)
{
    if (!cluster_takes(cluster, version)) {
        return ERR_STALE_TOPOLOGY;
    }
    return partition_is_held(cluster, &partition->id, partition->replicas, version)
               ? COLUMBA_OK
               : cluster_disowns(cluster, version);
}

uint16_t replicas_bit(const struct cluster *cluster, const struct replica_set *replicas,
                      uint16_t node)
{
    int position = partition_position(cluster, &(struct partition){.replicas = replicas}, node);
    return position < 0 ? 0 : (uint16_t)(1u << position);
}

uint16_t replicas_alive(const struct cluster *cluster, const struct replica_set *replicas)
{
    uint16_t alive = 0;
    for (unsigned i = 0; i < replicas->count; i++) {
        if (cluster_is_alive(cluster, cluster->handles[replicas->node[i]])) {
            alive |= (uint16_t)(1u << i);
        }
    }
    return alive;
}
