/*
 * A partition and where it lives, worked out once for each request.
 */
#ifndef COLUMBA_NODE_CORE_MACHINE_PARTITION_H
#define COLUMBA_NODE_CORE_MACHINE_PARTITION_H

#include "node/core/machine/cluster.h"
#include "node/store/row/key.h"
#include "ring/token.h"

struct partition {
    uint32_t kind; /* enum partition_kind */
    struct id id;
    uint64_t token;
    const struct replica_set *replicas; /* positions in the topology; bit i stands for the i-th */
};

struct partition partition_of(const struct cluster *cluster, uint32_t kind, const struct id *id);
static inline struct partition partition_conversation(const struct cluster *cluster,
                                                      const struct id *id)
{
    return partition_of(cluster, PARTITION_CONVERSATION, id);
}
static inline struct partition partition_user(const struct cluster *cluster, const struct id *id)
{
    return partition_of(cluster, PARTITION_USER, id);
}

/* The one whose kind gives the key's token; false: none does. */
bool partition_of_key(const struct cluster *cluster, const struct row_key *key,
                      struct partition *out_partition);

/* Where a user's partition is, for who needs no more of it: a send asks for many. */
const struct replica_set *partition_user_replicas(const struct cluster *cluster,
                                                  const struct id *id);

/* The handle of the replica at a position, and back: -1 for a node that is none. */
static inline uint16_t partition_node(const struct cluster *cluster,
                                      const struct partition *partition, unsigned position)
{
    COLUMBA_ASSERT(position < partition->replicas->count);
    return cluster->handles[partition->replicas->node[position]];
}
int partition_position(const struct cluster *cluster, const struct partition *partition,
                       uint16_t node);
bool partition_is_here(const struct cluster *cluster, const struct partition *partition);
/* Where this node stands behind the replicas, because it was one until now; -1: it does not, or
 * has let go of what it had. */
int partition_former_position(const struct cluster *cluster, const struct partition *partition);
/* It is a replica, or was until now: whoever does not know yet that it moved is answered. Not who
 * asks under a newer `version`, by which it comes back or its keyspace is made: what it brought
 * would be cleaned up, or given up. */
bool partition_is_held(const struct cluster *cluster, const struct id *id,
                       const struct replica_set *replicas, uint64_t version);
/* Is it answered here, to who asks under that version of the topology? Else what that one is told.
 */
enum columba_error partition_check(const struct cluster *cluster, const struct partition *partition,
                                   uint64_t version);
/* The node's position as a bit; 0: it is none of them. */
uint16_t replicas_bit(const struct cluster *cluster, const struct replica_set *replicas,
                      uint16_t node);
/* Positions whose node is alive. */
uint16_t replicas_alive(const struct cluster *cluster, const struct replica_set *replicas);
static inline uint16_t partition_alive(const struct cluster *cluster,
                                       const struct partition *partition)
{
    return replicas_alive(cluster, partition->replicas);
}
/* All positions. */
static inline uint16_t partition_all(const struct partition *partition)
{
    return (uint16_t)((1u << partition->replicas->count) - 1);
}

#endif
