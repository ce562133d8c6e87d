#include "ring/node_set.h"

#include "base/assert.h"
#include "ring/placement.h"

static void replicas_add(struct node_set *set, const struct replica_set *replicas)
{
    COLUMBA_ASSERT(replicas->count + replicas->former <= REPLICAS_MAX);
    for (unsigned i = 0; i < replicas->count; i++) {
        node_set_add(set, replicas->node[i]);
    }
}

struct node_set node_set_neighbours(const struct topology *topology, uint16_t node)
{
    COLUMBA_ASSERT(node < topology->node_count);
    struct node_set set = {{0}};
    node_set_add(&set, node);
    for (uint8_t variant = 0; variant < topology->variants->count; variant++) {
        const struct topology *ring = topology->variants->of[variant];
        for (uint32_t i = 0; i < placement_range_count(ring); i++) {
            const struct replica_set *replicas = placement_range(ring, i).replicas;
            if (replica_set_position(replicas, node) >= 0) {
                replicas_add(&set, replicas);
            }
        }
    }
    return set;
}

static bool range_moves(const struct replica_set *replicas)
{
    const unsigned all = (1U << replicas->count) - 1;
    return replicas->settled != replicas->count || replicas->after != all;
}

struct node_set node_set_affected(const struct topology *topology)
{
    struct node_set set = {{0}};
    if (!topology->is_changing) {
        return set;
    }
    for (uint16_t i = 0; i < topology->node_count; i++) {
        const struct topology_node *node = &topology->nodes[i];
        /* A factor decides the size of a quorum even where the replicas stay. */
        if (node->state != MEMBER_NORMAL || node->is_moving || topology->are_factors_changing) {
            node_set_add(&set, i);
        }
    }
    for (uint8_t variant = 0; variant < topology->variants->count; variant++) {
        const struct topology *ring = topology->variants->of[variant];
        for (uint32_t i = 0; i < placement_range_count(ring); i++) {
            const struct replica_set *replicas = placement_range(ring, i).replicas;
            if (range_moves(replicas)) {
                replicas_add(&set, replicas);
            }
        }
    }
    return set;
}
