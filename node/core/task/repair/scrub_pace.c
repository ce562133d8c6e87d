#include "node/core/task/repair/scrub_pace.h"

#include <sys/param.h>

#include "base/assert.h"
#include "node/core/state.h"

/* At the default repair_rate this is 1 GiB/s, more than a lane's workers can read. */
#define ORDER_FACTOR 64U

/* A scrub takes at most half its interval, which leaves time for outages. The size on disk is
 * compressed, but is known before the first scrub. */
static uint64_t rate_floor(const struct core *core)
{
    const struct scrub *scrub = core->repair.scrub;
    COLUMBA_ASSERT(core->config.scrub_interval_ms > 0);
    return 2 * MAX(scrub->disk_bytes, scrub->scrubbed_bytes) * 1000 /
           core->config.scrub_interval_ms;
}

uint64_t scrub_rate(const struct core *core, enum scrub_lane_kind kind)
{
    if (kind == LANE_CATCH_UP) {
        const uint64_t rate = background_rate(core, BACKGROUND_AWAITED_REPAIR, repair_rate(core));
        return MAX(rate, rate_floor(core) + 1);
    }
    const struct scrub_lane *lane = &core->repair.scrub->lanes[kind];
    const bool is_late =
        kind == LANE_DOUBT && core->now_ms > lane->idle_ms + REPAIR_YIELD_MAX_S * 1000;
    const uint64_t ceiling =
        core->config.repair_bytes_per_s * (kind == LANE_ORDER ? ORDER_FACTOR : 1);
    const uint64_t rate =
        background_rate(core, is_late ? BACKGROUND_LATE_REPAIR : BACKGROUND_REPAIR, ceiling);
    return MAX(rate, rate_floor(core) + 1);
}
