/* Sets of a topology's nodes, by index, and the sets that its ranges define. */
#ifndef COLUMBA_RING_NODE_SET_H
#define COLUMBA_RING_NODE_SET_H

#include "base/limits.h"
#include "ring/topology.h"

struct node_set {
    uint8_t bits[NODES_MAX / 8];
};

static inline bool node_set_has(const struct node_set *set, uint16_t node)
{
    return (set->bits[node / 8] >> (node % 8) & 1U) != 0;
}

static inline void node_set_add(struct node_set *set, uint16_t node)
{
    set->bits[node / 8] |= (uint8_t)(1U << (node % 8));
}

/* The nodes that share a range of any keyspace with this one, which includes itself. */
struct node_set node_set_neighbours(const struct topology *topology, uint16_t node);
/* The old and new replicas of every range that moves, and the nodes whose state changes. Empty
 * unless the topology is changing. */
struct node_set node_set_affected(const struct topology *topology);

#endif
