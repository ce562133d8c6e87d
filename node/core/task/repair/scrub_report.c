#include "node/core/task/repair/scrub_report.h"

#include <sys/param.h>

#include "base/assert.h"
#include "node/core/machine/doubts.h"
#include "node/core/state.h"
#include "node/core/task/repair/scrub_state.h"

static const struct scrub_range *range_next(const struct scrub *scrub,
                                            const struct scrub_range *range)
{
    return range + 1 < scrub->ranges + scrub->range_count ? range + 1 : NULL;
}

uint64_t scrub_through_ms(const struct core *core, uint64_t first, uint64_t last)
{
    const struct scrub *scrub = core->repair.scrub;
    uint64_t through_ms = UINT64_MAX;
    for (const struct scrub_range *range = scrub_range_from(scrub, first);
         range != NULL && range->first <= last; range = range_next(scrub, range)) {
        const uint64_t its_ms = range->replicas->count == 1 ? core->unix_ms : range->through_ms;
        through_ms = MIN(through_ms, its_ms);
    }
    return through_ms == UINT64_MAX ? 0 : through_ms;
}

bool scrub_is_confirmed(const struct core *core, uint64_t first, uint64_t last)
{
    const struct scrub *scrub = core->repair.scrub;
    for (const struct scrub_range *range = scrub_range_from(scrub, first);
         range != NULL && range->first <= last; range = range_next(scrub, range)) {
        if (scrub_range_confirmed(core, range) != scrub_range_all(range)) {
            return false;
        }
    }
    return true;
}

uint64_t scrub_age_ms(const struct core *core)
{
    const struct scrub *scrub = core->repair.scrub;
    uint64_t oldest_ms = core->unix_ms;
    for (uint32_t i = 0; i < scrub->range_count; i++) {
        const struct scrub_range *range = &scrub->ranges[i];
        const uint64_t since_ms = MAX(range->through_ms, range->unknown_since_ms);
        if (since_ms != 0) {
            oldest_ms = MIN(oldest_ms, since_ms);
        }
    }
    return core->unix_ms - oldest_ms;
}

static uint32_t segments_between(uint64_t first, uint64_t last)
{
    COLUMBA_ASSERT(first <= last);
    return segment_of(last) - segment_of(first) + 1;
}

static uint32_t pass_segments(const struct scrub_pass *pass)
{
    return pass->cursor.size == 0 ? 0 : segments_between(scrub_pass_token(pass), pass->last);
}

static uint16_t range_absent(const struct core *core, const struct scrub_range *range)
{
    return scrub_range_all(range) & (uint16_t)~scrub_range_up(core, range);
}

struct scrub_backlog scrub_order_backlog(const struct core *core)
{
    const struct scrub *scrub = core->repair.scrub;
    struct scrub_backlog backlog = {0};
    for (uint32_t i = 0; i < scrub->range_count; i++) {
        const struct scrub_range *range = &scrub->ranges[i];
        const uint32_t segments = pass_segments(&range->order);
        const uint16_t absent = segments == 0 ? 0 : range_absent(core, range);
        const uint32_t absent_count = (uint32_t)__builtin_popcount(absent);
        const bool only_waits = absent != 0 && range->order.needs_all;
        backlog.left += segments * (only_waits ? absent_count : range->replicas->count - 1U);
        backlog.held_up += segments * absent_count;
        if (absent != 0) {
            const uint16_t position = range->replicas->node[__builtin_ctz(absent)];
            backlog.awaited = core->cluster.topology->nodes[position].name;
        }
    }
    return backlog;
}

static void doubts_count(const struct core *core, struct core_counters *counters)
{
    const struct token_spans *spans = &core->repair.doubts->spans;
    for (uint32_t i = 0; i < spans->count; i++) {
        const struct token_span *span = &spans->all[i];
        const uint32_t segments = segments_between(span->first, span->last);
        counters->comparisons_left += segments;
        if (core->cluster.peers[span->node].state != PEER_UP) {
            counters->comparisons_held_up += segments;
        }
    }
    for (unsigned i = 0; i < SCRUB_WORKERS; i++) {
        const struct scrub_worker *worker = core->repair.scrub->lanes[LANE_DOUBT].workers[i];
        if (worker != NULL && !worker->is_finished) {
            counters->comparisons_left += pass_segments(worker->pass);
        }
    }
}

void scrub_gauges_add(const struct core *core, struct core_counters *counters)
{
    const struct scrub *scrub = core->repair.scrub;
    if (core->config.repair_bytes_per_s == 0) {
        return;
    }
    const struct scrub_backlog ordered = scrub_order_backlog(core);
    counters->comparisons_left += ordered.left;
    counters->comparisons_held_up += ordered.held_up;
    doubts_count(core, counters);
    for (uint32_t i = 0; i < scrub->range_count; i++) {
        const struct scrub_range *range = &scrub->ranges[i];
        counters->scrub_ranges_left += scrub_range_is_due(core, range);
        /* A routine scrub is no backlog, but replicas that were never compared may well differ. */
        if (range->through_ms == 0 && range->order.cursor.size == 0) {
            const uint64_t segments = segments_between(range->first, range->last);
            counters->comparisons_left += segments * (range->replicas->count - 1U);
            counters->comparisons_held_up +=
                segments * (unsigned)__builtin_popcount(range_absent(core, range));
        }
    }
}
