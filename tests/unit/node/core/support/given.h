/* What the other replicas have given to a node that rebuilds or gains ranges. */
#ifndef COLUMBA_TESTS_GIVEN_H
#define COLUMBA_TESTS_GIVEN_H

#include "node/core/machine/partition.h"
#include "node/core/state.h"
#include "node/core/task/repair/catch_up.h"

/* Of each range, summed up. Two ranges may share a segment, and unused keyspaces have no range. */
static inline uint32_t segments_held(const struct core *core)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < core->repair.scrub->range_count; i++) {
        const struct scrub_range *range = &core->repair.scrub->ranges[i];
        count += segment_of(range->last) - segment_of(range->first) + 1;
    }
    COLUMBA_ASSERT(count > SEGMENTS / 2);
    return count;
}

static inline void replica_gives_all(struct core *core, uint16_t node)
{
    for (uint32_t i = 0; i < core->repair.scrub->range_count; i++) {
        struct scrub_range *range = &core->repair.scrub->ranges[i];
        if (cluster_replicates(&core->cluster, range->replicas, node)) {
            range->catch_up.finished |= replicas_bit(&core->cluster, range->replicas, node);
        }
    }
}

static inline bool replica_has_given(const struct core *core, uint16_t node, uint64_t token)
{
    const struct scrub_range *range = scrub_range_from(core->repair.scrub, token);
    COLUMBA_ASSERT(range != NULL && range->first <= token);
    return (catch_up_given(core, range, segment_of(token)) &
            replicas_bit(&core->cluster, range->replicas, node)) != 0;
}

#endif
