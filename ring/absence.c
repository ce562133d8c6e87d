#include "ring/absence.h"

#include "ring/consistency.h"
#include "ring/placement.h"
#include "ring/token.h"

static uint16_t all_of(const struct replica_set *replicas)
{
    return (uint16_t)((1u << replicas->count) - 1);
}

static uint16_t positions_of(const struct replica_set *replicas, const uint8_t *away)
{
    uint16_t positions = 0;
    for (unsigned i = 0; i < replicas->count; i++) {
        uint16_t node = replicas->node[i];
        positions = (uint16_t)(positions | (away[node / 8] >> (node % 8) & 1u) << i);
    }
    return positions;
}

static struct replica_set before_move(const struct replica_set *replicas)
{
    struct replica_set before = *replicas;
    if (before.after != 0) {
        before.count = before.settled;
        before.after = 0;
    }
    return before;
}

/* Could these acknowledge a write that is asked for in the data centre? */
static bool is_enough(const struct topology *topology, const struct replica_set *replicas,
                      enum consistency level, uint8_t datacenter, uint16_t positions)
{
    struct consistency_plan plan;
    consistency_plan_init(&plan, topology, replicas, level, datacenter);
    return consistency_is_possible(&plan, positions, NULL, NULL);
}

/* Its replicas are those of this variant of the topology. */
static bool is_of(const struct topology *variant, uint16_t keyspace)
{
    return topology_of_keyspace(variant, variant->keyspaces[keyspace].number) == variant;
}

/* ---- for good ---- */

/* At levels below these nobody is promised that what was acknowledged stays. */
static bool may_be_alone(const struct topology *topology, const struct replica_set *replicas,
                         uint16_t positions)
{
    bool may = false, is_local = false;
    for (uint16_t i = 0; i < topology->keyspace_count; i++) {
        const enum consistency its = topology->keyspaces[i].write_consistency;
        is_local = is_local || (is_of(topology, i) &&
                                (its == CONSISTENCY_LOCAL_QUORUM || its == CONSISTENCY_LOCAL_ONE));
    }
    const enum consistency level = is_local ? CONSISTENCY_LOCAL_QUORUM : CONSISTENCY_QUORUM;
    for (uint8_t i = 0; i < topology->datacenter_count && !may; i++) {
        may = is_enough(topology, replicas, level, i, positions);
    }
    return may;
}

static struct absence_losses variant_losses(const struct topology *topology, const uint8_t *away)
{
    struct absence_losses losses = {0};
    for (uint32_t i = 0; i < placement_range_count(topology); i++) {
        const struct ring_range range = placement_range(topology, i);
        const struct replica_set replicas = before_move(range.replicas);
        const uint16_t positions = positions_of(&replicas, away);
        const double share = token_range_fraction(range.after, range.up_to);
        if (positions != 0 && positions == all_of(&replicas)) {
            losses.all += share;
        } else if (may_be_alone(topology, &replicas, positions)) {
            losses.newest += share;
        }
    }
    return losses;
}

/* Of whichever keyspaces lose most. */
struct absence_losses absence_losses(const struct topology *topology, const uint8_t *away)
{
    struct absence_losses most = {0};
    for (uint8_t i = 0; i < topology->variants->count; i++) {
        const struct absence_losses losses = variant_losses(topology->variants->of[i], away);
        most.all = losses.all > most.all ? losses.all : most.all;
        most.newest = losses.newest > most.newest ? losses.newest : most.newest;
    }
    return most;
}

/* ---- while the ring changes ---- */

static bool is_held_up(const struct topology *topology, const struct replica_set *replicas,
                       enum consistency level, uint16_t there)
{
    const struct replica_set before = before_move(replicas);
    for (uint8_t i = 0; i < topology->datacenter_count; i++) {
        if (is_enough(topology, &before, level, i, (uint16_t)(there & all_of(&before))) &&
            !is_enough(topology, replicas, level, i, there)) {
            return true;
        }
    }
    return false;
}

/* … who write to any keyspace. */
static bool are_held_up(const struct topology *topology, const struct replica_set *replicas,
                        uint16_t there)
{
    bool are = false;
    for (uint16_t i = 0; i < topology->keyspace_count && !are; i++) {
        are = is_of(topology, i) &&
              is_held_up(topology, replicas, topology->keyspaces[i].write_consistency, there);
    }
    return are;
}

static bool variant_is_held_up(const struct topology *topology, const uint8_t *away)
{
    bool is = false;
    for (uint32_t i = 0; i < placement_range_count(topology) && !is; i++) {
        const struct replica_set *replicas = placement_range(topology, i).replicas;
        uint16_t missing = positions_of(replicas, away);
        is = replicas->after != 0 && missing != 0 &&
             are_held_up(topology, replicas, (uint16_t)(all_of(replicas) & ~missing));
    }
    return is;
}

bool absence_holds_up(const struct topology *topology, const uint8_t *away)
{
    bool is = false;
    for (uint8_t i = 0; i < topology->variants->count && !is; i++) {
        is = variant_is_held_up(topology->variants->of[i], away);
    }
    return is;
}
