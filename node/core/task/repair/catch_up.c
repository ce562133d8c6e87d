#include "node/core/task/repair/catch_up.h"

#include <sys/param.h>

#include "base/assert.h"
#include "node/core/machine/partition.h"
#include "node/core/state.h"

void catch_up_restart(struct core *core)
{
    struct scrub *scrub = core->repair.scrub;
    for (uint32_t i = 0; i < scrub->range_count; i++) {
        scrub->ranges[i].catch_up = (struct catch_up){};
    }
    scrub->lanes[LANE_CATCH_UP].may_have_work = true;
}

static uint16_t sources_of(const struct core *core, const struct scrub_range *range)
{
    const uint16_t self = replicas_bit(&core->cluster, range->replicas, core->cluster.self);
    return (uint16_t)(((1U << range->replicas->settled) - 1) & ~(unsigned)self);
}

void catch_up_take_stream(struct core *core)
{
    struct scrub *scrub = core->repair.scrub;
    COLUMBA_ASSERT(!core->streaming.is_under_way);
    for (uint32_t i = 0; i < scrub->range_count; i++) {
        struct scrub_range *range = &scrub->ranges[i];
        unsigned vouched = 0;
        for (unsigned position = 0; position < range->replicas->settled; position++) {
            const bool is_absent = core->streaming.is_absent[range->replicas->node[position]];
            vouched |= is_absent ? 0 : 1U << position;
        }
        range->catch_up.vouched = (uint16_t)(vouched & sources_of(core, range));
    }
    scrub->lanes[LANE_CATCH_UP].may_have_work = true;
}

uint16_t catch_up_given(const struct core *core, const struct scrub_range *range, uint32_t segment)
{
    COLUMBA_ASSERT(segment_of(range->first) <= segment && segment <= segment_of(range->last));
    const struct catch_up *progress = &range->catch_up;
    unsigned given = progress->finished;
    given |= segments_have(&core->streaming.left, segment) ? 0 : progress->vouched;
    for (unsigned position = 0; position < range->replicas->settled; position++) {
        given |= progress->next[position] > segment_last(segment) ? 1U << position : 0;
    }
    return (uint16_t)given;
}

/* Moves the replicas that have vouched to the next segment that streaming has left. */
static void verified_skip(const struct core *core, struct scrub_range *range)
{
    struct catch_up *progress = &range->catch_up;
    for (unsigned position = 0; position < range->replicas->settled; position++) {
        uint64_t *next = &progress->next[position];
        *next = MAX(*next, range->first);
        while (((progress->vouched & ~(unsigned)progress->finished) >> position & 1U) != 0 &&
               !segments_have(&core->streaming.left, segment_of(*next))) {
            const uint64_t last = segment_last(segment_of(*next));
            if (last >= range->last) {
                progress->finished |= (uint16_t)(1U << position);
            } else {
                *next = last + 1;
            }
        }
    }
}

/* The last token of the segments that streaming has left from this one on. */
static uint64_t unverified_last(const struct core *core, uint64_t first, uint64_t range_last)
{
    uint32_t segment = segment_of(first);
    COLUMBA_ASSERT(segments_have(&core->streaming.left, segment));
    while (segment < segment_of(range_last) && segments_have(&core->streaming.left, segment + 1)) {
        segment++;
    }
    return MIN(segment_last(segment), range_last);
}

/* Those of the candidates that are furthest behind, which can share a pass. */
static uint16_t rearmost(const struct catch_up *progress, unsigned candidates)
{
    unsigned chosen = 0;
    uint64_t first = UINT64_MAX;
    for (; candidates != 0; candidates &= candidates - 1) {
        const unsigned position = (unsigned)__builtin_ctz(candidates);
        if (progress->next[position] <= first) {
            chosen = (progress->next[position] == first ? chosen : 0) | 1U << position;
            first = progress->next[position];
        }
    }
    return (uint16_t)chosen;
}

static uint16_t others_choose(const struct catch_up *progress, unsigned candidates)
{
    COLUMBA_ASSERT(candidates != 0);
    /* Any replica can make a shared pass fail, so they then take turns. */
    if (progress->failures > 0) {
        for (uint32_t i = progress->failures % (unsigned)__builtin_popcount(candidates); i > 0;
             i--) {
            candidates &= candidates - 1;
        }
        return (uint16_t)(1U << __builtin_ctz(candidates));
    }
    /* Those that have vouched cost less, and may be enough. */
    const unsigned vouched = candidates & progress->vouched;
    return rearmost(progress, vouched != 0 ? vouched : candidates);
}

uint16_t catch_up_plan(struct core *core, struct scrub_range *range)
{
    struct catch_up *progress = &range->catch_up;
    COLUMBA_ASSERT(progress->pass.worker == nullptr && !core->streaming.is_under_way);
    if (!givers_lacks(core, range->replicas)) {
        return 0;
    }
    verified_skip(core, range);
    const unsigned candidates =
        sources_of(core, range) & scrub_range_up(core, range) & ~(unsigned)progress->finished;
    if (candidates == 0) {
        return 0;
    }
    const struct givers givers = givers_of(core, range->replicas);
    if (givers_suffice(&givers, progress->finished)) {
        return 0;
    }
    const uint16_t others = others_choose(progress, candidates);
    const uint64_t first = progress->next[__builtin_ctz(others)];
    const bool have_vouched = (others & progress->vouched) != 0;
    const uint64_t last = have_vouched ? unverified_last(core, first, range->last) : range->last;
    progress->pass = scrub_pass_of(first, last, 0);
    return others;
}

void catch_up_advance(struct scrub_range *range, uint16_t others, bool is_complete)
{
    struct catch_up *progress = &range->catch_up;
    const struct scrub_pass *pass = &progress->pass;
    COLUMBA_ASSERT(others != 0 && (others & progress->finished) == 0);
    progress->failures += is_complete ? 0 : 1;
    if (is_complete && pass->last == range->last) {
        progress->finished |= others;
        return;
    }
    for (unsigned left = others; left != 0; left &= left - 1) {
        uint64_t *next = &progress->next[__builtin_ctz(left)];
        COLUMBA_ASSERT(*next == pass->first);
        *next = is_complete ? pass->last + 1 : scrub_pass_token(pass);
    }
}
