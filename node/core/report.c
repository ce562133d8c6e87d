/* What a shell may ask of its core between two steps (core.h). */
#include "base/assert.h"
#include "node/core/core.h"
#include "node/core/state.h"
#include "node/core/task/repair/scrub_report.h"

uint64_t core_in_flight(const struct core *core)
{
    /* Hints are there for the next process, too, and what differs between replicas. */
    uint32_t replaying = core->hints.replays + core->hints.sent + core->repair.mending +
                         core->fingerprints.is_scanning;
    COLUMBA_ASSERT(core->ops.running >= replaying); /* each is an operation */
    return (uint64_t)core->ops.running - replaying + core->batch.waiters.count +
           (core_has_writes(core) ? 1 : 0);
}

uint32_t core_unfolded(const struct core *core)
{
    return core->user_log.tail.unfolded;
}

void core_counters_get(const struct core *core, struct core_counters *out_counters)
{
    *out_counters = core->counters;
    out_counters->outbox_entries = core->outbox.count;
    out_counters->log_unfolded = core->user_log.tail.unfolded;
    out_counters->hints = core->hints.messages;
    out_counters->hint_bytes = core->hints.bytes;
    out_counters->operations = core->ops.running;
    out_counters->sessions = core->sessions.count;
    out_counters->background_yield_percent = 100 - background_rate(core, BACKGROUND_REPAIR, 100);
    scrub_gauges_add(core, out_counters);
    out_counters->operation_bytes = core->ops.arenas.held_bytes;
    out_counters->effects_dropped += core->effects.dropped;
}

uint64_t core_repaired_through_ms(const struct core *core, uint64_t first, uint64_t last)
{
    return scrub_through_ms(core, first, last);
}

bool core_is_rebuilding(const struct core *core)
{
    return core->is_rebuilding;
}

bool core_damage_is_in_the_way(const struct core *core)
{
    return core->is_damage_in_the_way;
}

struct tasks *core_tasks(struct core *core)
{
    return &core->tasks;
}
