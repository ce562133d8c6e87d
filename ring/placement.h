/*
 * Placement: which nodes hold a token. Replica sets are worked out once, when the topology is made,
 * for every range of the ring; a lookup is one binary search.
 *
 * The rule is that of Cassandra's NetworkTopologyStrategy. For each data centre, walk the ring from
 * the token on and take distinct nodes until the factor is reached, never a second node of a rack
 * unless the factor is above the number of racks: then that many nodes more.
 */
#ifndef COLUMBA_RING_PLACEMENT_H
#define COLUMBA_RING_PLACEMENT_H

#include <stdbool.h>
#include <stdint.h>

#include "base/limits.h"
#include "ring/topology.h"

/*
 * In ring order, the owner of the range first if its data centre has replicas.
 *
 * While the ring changes, a range that moves has the replicas from before and those from
 * afterwards, the former first, and a quorum of them is so large that it holds a quorum of both.
 * When that is over, those that are replicas no more stand behind the others: they still answer
 * whoever does not know it yet. See moving.h.
 */
struct replica_set {
    uint8_t count;
    uint8_t settled; /* the first so many have what is theirs, the rest are being given it */
    uint8_t former;  /* behind `count`: so many were replicas until now */
    bool is_thinned; /* a factor falls: those that stay have to be given what they lack, too */
    uint8_t variant; /* of the topology: whose factors its quorums go by */
    uint16_t after;  /* bitmap: those that hold it afterwards; 0: no change runs */
    uint16_t node[REPLICAS_MAX]; /* node indices */
};

/* One range of the ring, (after, up_to]. */
struct ring_range {
    uint64_t after;
    uint64_t up_to;
    uint16_t owner; /* the node whose token up_to is */
    const struct replica_set *replicas;
};

/* Lives as long as the topology. Never NULL, never empty. */
const struct replica_set *placement_replicas(const struct topology *topology, uint64_t token);

/* Ranges of the ring as its nodes' tokens make them, with the replicas of this variant of the
 * topology (as the shares below), ascending by up_to; the first wraps. index <
 * placement_range_count. */
uint32_t placement_range_count(const struct topology *topology);
struct ring_range placement_range(const struct topology *topology, uint32_t index);
/*
 * Whoever goes through all that a node holds goes from token to token:
 *
 *     for (uint64_t token = 0;; token = range.up_to + 1)      until up_to is the greatest one
 *         range = placement_range_at(topology, token)
 *
 * Each has one set of replicas and lies in one keyspace, or in none: there somebody may still have
 * what a keyspace held that was dropped. None wraps; `after` is the greatest token where the first
 * one begins.
 */
struct ring_range placement_range_at(const struct topology *topology, uint64_t token);
/* Does the token lie in a keyspace? */
bool placement_is_used(const struct topology *topology, uint64_t token);

/* Share of the ring, 0 to 1, whose ranges end with a token of the node: sums to 1. */
double placement_ownership(const struct topology *topology, uint16_t node);
/* Share of all data of which the node is a replica, 0 to 1: sums to the number of replicas. */
double placement_ownership_effective(const struct topology *topology, uint16_t node);

/* The node's position in the set, -1 if it is not a replica. */
static inline int replica_set_position(const struct replica_set *replicas, uint16_t node)
{
    for (unsigned i = 0; i < replicas->count; i++) {
        if (replicas->node[i] == node) {
            return (int)i;
        }
    }
    return -1;
}

#endif
