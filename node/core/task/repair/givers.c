#include "node/core/task/repair/givers.h"

#include "base/assert.h"
#include "node/core/state.h"
#include "node/core/task/repair/scrub_state.h"

static unsigned count(unsigned bits)
{
    return (unsigned)__builtin_popcount(bits);
}

/* Of those that leave and are away, the ones that are not waited for. One alone is like any replica
 * that is down. Several may be a quorum, and alone with what it has acknowledged: only who has
 * taken them out can give that up. */
static uint16_t gone_of(const struct core *core, const struct replica_set *replicas)
{
    unsigned away = 0, gone = 0;
    for (unsigned i = 0; i < replicas->settled; i++) {
        const struct topology_node *node = &core->cluster.topology->nodes[replicas->node[i]];
        if (node->state == MEMBER_LEAVING &&
            !cluster_is_alive(&core->cluster, core->cluster.handles[replicas->node[i]])) {
            away |= 1u << i;
            gone |= node->is_gone ? 1u << i : 0u;
        }
    }
    return (uint16_t)(count(away) == 1 ? away : gone);
}

struct givers givers_of(const struct core *core, const struct replica_set *replicas)
{
    COLUMBA_ASSERT(replicas->settled <= replicas->count && replicas->count <= REPLICAS_MAX);
    const struct topology *topology = core->cluster.topology;
    const enum consistency by_itself =
        replicas->is_thinned ? CONSISTENCY_EACH_QUORUM : CONSISTENCY_LOCAL_QUORUM;
    uint8_t datacenter = cluster_datacenter(&core->cluster);
    struct givers givers = {.gone = gone_of(core, replicas)};
    /* Those that are being given it have nothing to give. */
    struct replica_set settled = *replicas;
    settled.count = settled.settled;
    settled.after = 0;
    consistency_plan_init(&givers.everywhere, topology, &settled, CONSISTENCY_QUORUM, datacenter);
    consistency_plan_init(&givers.here, topology, &settled, by_itself, datacenter);
    for (unsigned i = 0; i < settled.count; i++) {
        uint16_t node = core->cluster.handles[replicas->node[i]];
        bool is_self = node == core->config.self;
        bool is_gone = (givers.gone >> i & 1u) != 0;
        bool is_given_up = is_gone && topology->nodes[replicas->node[i]].is_gone;
        bool is_whole = !is_self && !is_gone && !core->repair.scrub->peers[node].was_rebuilding;
        givers.self |= (uint16_t)(is_self ? 1u << i : 0u);
        givers.others |= (uint16_t)(is_self || is_given_up ? 0u : 1u << i);
        givers.whole |= (uint16_t)(is_whole ? 1u << i : 0u);
    }
    if (replicas->after != 0 && !core->is_rebuilding) {
        givers.losing = (uint16_t)(givers.whole & ~(unsigned)replicas->after);
    }
    return givers;
}

/* Whatever a level's replicas had acknowledged is on one of those at least that were heard. This
 * one may have been among them, and have lost it; if not, one of the others has it in any case. */
static bool is_enough(const struct givers *givers, const struct consistency_plan *plan,
                      uint16_t heard)
{
    for (unsigned i = 0; i < plan->group_count; i++) {
        const struct consistency_group *group = &plan->groups[i];
        unsigned members = count(group->members);
        bool was_alone = (givers->self & group->members) != 0 && group->needed == 1;
        unsigned needed = was_alone || group->needed > members ? 0 : members + 1u - group->needed;
        unsigned whole = count(givers->whole & group->members);
        if (count(heard & group->members) < needed ||
            count(heard & givers->whole & group->members) < (needed < whole ? needed : whole)) {
            return false;
        }
    }
    return true;
}

/* Who is gone says no more. But if nobody else has it, whoever leaves may only be starting again.
 * One that was taken out is not: then all others are enough, for mended ones have nearly all. */
bool givers_cover(const struct givers *givers, uint16_t heard)
{
    COLUMBA_ASSERT((givers->whole & (givers->self | givers->gone)) == 0);
    const bool is_any_left = (givers->self | givers->others) != 0;
    if (givers->whole != 0 || (is_any_left && (givers->others & ~heard) == 0)) {
        heard |= givers->gone;
    }
    return is_enough(givers, &givers->everywhere, heard) && is_enough(givers, &givers->here, heard);
}

bool givers_suffice(const struct givers *givers, uint16_t heard)
{
    return givers_cover(givers, heard) && (givers->losing & ~heard) == 0;
}

bool givers_gains(const struct cluster *cluster, const struct replica_set *replicas)
{
    for (unsigned i = 0; i < replicas->count; i++) {
        if (cluster->handles[replicas->node[i]] == cluster->self) {
            bool stays = (replicas->after >> i & 1u) != 0;
            return i >= replicas->settled || (replicas->is_thinned && stays);
        }
    }
    return false;
}

bool givers_lacks(const struct core *core, const struct replica_set *replicas)
{
    return core->is_rebuilding
               ? cluster_replicates(&core->cluster, replicas, core->config.self)
               : core->gain.state == GAIN_UNDER_WAY && givers_gains(&core->cluster, replicas);
}
