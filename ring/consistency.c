#include "ring/consistency.h"

#include <stddef.h>
#include <string.h>

#include "base/assert.h"
#include "ring/placement.h"
#include "ring/topology.h"

const char *consistency_name(enum consistency level)
{
    switch (level) {
#define X(name, number)                                                                            \
    case CONSISTENCY_##name:                                                                       \
        return #name;
        CONSISTENCY_TABLE(X)
#undef X
    }
    return "UNKNOWN";
}

static uint8_t ascii_upper(uint8_t letter)
{
    return letter >= 'a' && letter <= 'z' ? (uint8_t)(letter - ('a' - 'A')) : letter;
}

static bool name_equals_upper(struct slice name, const char *upper)
{
    if (name.size != strlen(upper)) {
        return false;
    }
    for (size_t i = 0; i < name.size; i++) {
        if (ascii_upper(name.data[i]) != (uint8_t)upper[i]) {
            return false;
        }
    }
    return true;
}

bool consistency_from_name(struct slice name, enum consistency *out_level)
{
#define X(level_name, number)                                                                      \
    if (name_equals_upper(name, #level_name)) {                                                    \
        *out_level = CONSISTENCY_##level_name;                                                     \
        return true;                                                                               \
    }
    CONSISTENCY_TABLE(X)
#undef X
    return false;
}

bool consistency_from_number(uint32_t number, enum consistency *out_level)
{
    switch (number) {
#define X(name, value) case value:
        CONSISTENCY_TABLE(X)
#undef X
        *out_level = (enum consistency)number;
        return true;
    default:
        return false;
    }
}

/* So many of a factor's replicas. */
typedef unsigned share_of(unsigned factor);

static unsigned all_of(unsigned factor)
{
    return factor;
}

/* The variant whose factors these replicas go by. */
static const struct topology *variant_of(const struct topology *topology,
                                         const struct replica_set *replicas)
{
    return topology->variants->of[replicas->variant];
}

/* The factors, of a data centre or of all, before the range moves and afterwards. */
struct factors {
    unsigned before;
    unsigned after;
};

static struct factors factors_in(const struct topology *topology, uint8_t datacenter)
{
    const struct topology_datacenter *its = &topology->datacenters[datacenter];
    return (struct factors){.before = its->factor, .after = its->other_factor};
}

static struct factors factors_total(const struct topology *topology)
{
    return (struct factors){.before = topology->factor_total,
                            .after = topology->other_factor_total};
}

static unsigned count_of(unsigned positions)
{
    return (unsigned)__builtin_popcount(positions);
}

/* Whatever is left out of `members`, the share of those that hold the range on one side is met. */
static unsigned side_needed(share_of *share, unsigned factor, unsigned members, unsigned holders)
{
    return factor == 0 ? 0 : share(factor) + count_of(members & ~holders);
}

static uint8_t needed(const struct replica_set *replicas, uint16_t members, struct factors factors,
                      share_of *share)
{
    const unsigned settled = (1u << replicas->settled) - 1;
    if (replicas->after == 0) {
        return (uint8_t)share(factors.before);
    }
    unsigned before = side_needed(share, factors.before, members, settled);
    unsigned after = side_needed(share, factors.after, members, replicas->after);
    unsigned most = before > after ? before : after;
    return (uint8_t)(most > 0 ? most : 1); /* nobody is never enough */
}

static uint16_t positions_in(const struct topology *topology, const struct replica_set *replicas,
                             uint8_t datacenter)
{
    uint16_t positions = 0;
    for (unsigned i = 0; i < replicas->count; i++) {
        if (topology->nodes[replicas->node[i]].datacenter == datacenter) {
            positions = (uint16_t)(positions | 1u << i);
        }
    }
    return positions;
}

static uint16_t positions_all(const struct replica_set *replicas)
{
    return (uint16_t)((1u << replicas->count) - 1);
}

static void plan_add(struct consistency_plan *plan, uint16_t members, uint8_t of_them)
{
    plan->groups[plan->group_count++] = (struct consistency_group){members, of_them};
    plan->needed = (uint8_t)(plan->needed + of_them);
}

static void plan_add_each(struct consistency_plan *plan, const struct topology *topology,
                          const struct replica_set *replicas)
{
    for (uint8_t i = 0; i < topology->datacenter_count; i++) {
        const struct factors factors = factors_in(topology, i);
        uint16_t members = positions_in(topology, replicas, i);
        if (factors.before > 0 || (replicas->after != 0 && factors.after > 0)) {
            plan_add(plan, members, needed(replicas, members, factors, consistency_quorum_of));
        }
    }
}

/* A quorum of before and one of afterwards, each counted for itself: fewer than as many as hold
 * both whichever they are. Who is in the ring is a register's value: a change of it has to come to
 * its end, or be taken back, though one of those that are only to get something is dead. */
static void plan_add_serial(struct consistency_plan *plan, const struct topology *topology,
                            const struct replica_set *replicas)
{
    const struct factors factors = factors_total(topology);
    uint16_t before = (uint16_t)((1u << replicas->settled) - 1);
    plan_add(plan, before, (uint8_t)consistency_quorum_of(factors.before));
    if (replicas->after != 0) {
        plan_add(plan, replicas->after, (uint8_t)consistency_quorum_of(factors.after));
    }
}

bool consistency_serves_alone(const struct topology *topology, uint8_t datacenter)
{
    const struct factors factors = factors_in(topology, datacenter);
    return factors.before > 0 && (!topology->is_changing || factors.after > 0);
}

/* Those that can answer without the other data centres. */
static uint16_t positions_local(const struct topology *topology, const struct replica_set *replicas,
                                uint8_t datacenter)
{
    return consistency_serves_alone(topology, datacenter)
               ? positions_in(topology, replicas, datacenter)
               : 0;
}

unsigned consistency_quorum(const struct topology *topology, const struct replica_set *replicas)
{
    topology = variant_of(topology, replicas);
    if (replicas->after == 0) { /* asked for each member of a conversation */
        return consistency_quorum_of(topology->factor_total);
    }
    return needed(replicas, positions_all(replicas), factors_total(topology),
                  consistency_quorum_of);
}

unsigned consistency_quorum_in(const struct topology *topology, const struct replica_set *replicas,
                               uint8_t datacenter)
{
    return needed(replicas, positions_in(topology, replicas, datacenter),
                  factors_in(variant_of(topology, replicas), datacenter), consistency_quorum_of);
}

unsigned consistency_quorum_settled(const struct topology *topology,
                                    const struct replica_set *replicas)
{
    return consistency_quorum_of(variant_of(topology, replicas)->factor_total);
}

void consistency_plan_init(struct consistency_plan *plan, const struct topology *topology,
                           const struct replica_set *replicas, enum consistency level,
                           uint8_t local_datacenter)
{
    COLUMBA_ASSERT(local_datacenter < topology->datacenter_count);
    const uint16_t everyone = positions_all(replicas);
    uint16_t local;
    topology = variant_of(topology, replicas);
    *plan = (struct consistency_plan){0};
    switch (level) {
    case CONSISTENCY_ONE:
        plan_add(plan, everyone, 1);
        return;
    case CONSISTENCY_TWO:
        plan_add(plan, everyone, 2);
        return;
    case CONSISTENCY_THREE:
        plan_add(plan, everyone, 3);
        return;
    case CONSISTENCY_QUORUM:
        plan_add(plan, everyone, (uint8_t)consistency_quorum(topology, replicas));
        return;
    case CONSISTENCY_SERIAL:
        plan_add_serial(plan, topology, replicas);
        return;
    case CONSISTENCY_ALL:
        plan_add(plan, everyone, needed(replicas, everyone, factors_total(topology), all_of));
        return;
    case CONSISTENCY_LOCAL_ONE:
        plan_add(plan, positions_local(topology, replicas, local_datacenter), 1);
        return;
    case CONSISTENCY_LOCAL_QUORUM:
        local = positions_local(topology, replicas, local_datacenter);
        plan_add(
            plan, local,
            needed(replicas, local, factors_in(topology, local_datacenter), consistency_quorum_of));
        return;
    case CONSISTENCY_EACH_QUORUM:
        plan_add_each(plan, topology, replicas);
        return;
    }
    COLUMBA_ASSERT(false && "a consistency level of the table");
}

void consistency_plan_outlast(struct consistency_plan *plan, const struct replica_set *replicas)
{
    for (unsigned i = 0; i < plan->group_count; i++) {
        struct consistency_group *group = &plan->groups[i];
        unsigned least = count_of(group->members & ~(unsigned)replicas->after) + 1;
        if ((group->members & replicas->after) != 0 && group->needed < least) {
            plan->needed = (uint8_t)(plan->needed + least - group->needed);
            group->needed = (uint8_t)least;
        }
    }
}

static void count_out(unsigned *out_needed, unsigned *out_alive, unsigned needed, unsigned alive)
{
    if (out_needed != NULL) {
        *out_needed = needed;
    }
    if (out_alive != NULL) {
        *out_alive = alive;
    }
}

bool consistency_is_possible(const struct consistency_plan *plan, uint16_t alive,
                             unsigned *out_needed, unsigned *out_alive)
{
    unsigned alive_total = 0;
    for (unsigned i = 0; i < plan->group_count; i++) {
        const struct consistency_group *group = &plan->groups[i];
        unsigned group_alive = (unsigned)__builtin_popcount(alive & group->members);
        if (group_alive < group->needed) {
            count_out(out_needed, out_alive, group->needed, group_alive);
            return false;
        }
        alive_total += group_alive;
    }
    count_out(out_needed, out_alive, plan->needed, alive_total);
    return true;
}

uint16_t consistency_choose(const struct consistency_plan *plan, uint16_t alive,
                            const uint8_t *preference, unsigned count)
{
    uint16_t chosen = 0;
    for (unsigned i = 0; i < plan->group_count; i++) {
        const struct consistency_group *group = &plan->groups[i];
        unsigned has = count_of(chosen & group->members);
        unsigned missing = group->needed > has ? group->needed - has : 0;
        for (unsigned at = 0; at < count && missing > 0; at++) {
            uint16_t bit = (uint16_t)(1u << preference[at]);
            if ((bit & alive & group->members & ~chosen) != 0) {
                chosen = (uint16_t)(chosen | bit);
                missing--;
            }
        }
    }
    return chosen;
}
