#include "node/core/machine/background.h"

#include <sys/param.h>

#include "base/assert.h"
#include "node/core/state.h"

/* A base delay grows by a millisecond in this time, because a route can become longer. */
#define BASE_DRIFT_MS 10000U

static const uint8_t slowdown_max[BACKGROUND_TASKS] = {
    /* Until its hints arrive, a replica causes read repairs, which cost more. */
    [BACKGROUND_HINTS] = 8,
    /* The scrub has a second floor, which follows the store's size (scrub_pace.c). */
    [BACKGROUND_REPAIR] = 1U << BACKGROUND_HALVINGS_MAX,
    [BACKGROUND_LATE_REPAIR] = 16,
    /* Any slower, and the ranges of a busy cluster would grow faster than they are copied. */
    [BACKGROUND_AWAITED_REPAIR] = 4,
    /* It too has a second floor, which follows the size of the stream (stream_pace.c). */
    [BACKGROUND_STREAMING] = 16,
    [BACKGROUND_CLEANUP] = 8,
    /* At the default rate, these still cover 700 GB a day. */
    [BACKGROUND_BACKUP] = 8,
    [BACKGROUND_ERASURE] = 8,
    /* Any slower, and a saturated node would keep doing the reads that fingerprints save. */
    [BACKGROUND_FINGERPRINTS] = 2,
    [BACKGROUND_BACKFILL] = 16,
    [BACKGROUND_TABLE_WALK] = 8,
};

static uint32_t halvings_now(const struct core *core)
{
    const struct background *background = &core->background;
    COLUMBA_ASSERT(core->now_ms >= background->halved_ms);
    COLUMBA_ASSERT(background->halvings <= BACKGROUND_HALVINGS_MAX);
    const uint64_t recovered = (core->now_ms - background->halved_ms) / BACKGROUND_RECOVERY_MS;
    return background->halvings - (uint32_t)MIN(recovered, background->halvings);
}

void background_slow_down(struct core *core)
{
    struct background *background = &core->background;
    const uint32_t halvings = halvings_now(core);
    if (halvings > 0 && core->now_ms < background->halved_ms + BACKGROUND_WINDOW_MS) {
        return;
    }
    background->halvings = MIN(halvings + 1, BACKGROUND_HALVINGS_MAX);
    background->halved_ms = core->now_ms;
}

uint32_t queueing_delay_ms(struct base_delay *base, uint64_t now_ms, uint32_t response_ms)
{
    COLUMBA_ASSERT(now_ms >= base->measured_ms);
    const uint64_t base_ms = base->response_ms + (now_ms - base->measured_ms) / BASE_DRIFT_MS;
    if (base->measured_ms != 0 && response_ms > base_ms) {
        return response_ms - (uint32_t)base_ms;
    }
    *base = (struct base_delay){.measured_ms = now_ms, .response_ms = response_ms};
    return 0;
}

void background_sample(struct core *core, struct base_delay *base, uint32_t response_ms)
{
    struct background *background = &core->background;
    background->samples++;
    if (queueing_delay_ms(base, core->now_ms, response_ms) > BACKGROUND_TARGET_MS) {
        background->delayed++;
    }
    if (background->samples < BACKGROUND_SAMPLES ||
        core->now_ms < background->window_ms + BACKGROUND_WINDOW_MS) {
        return;
    }
    if (background->delayed > background->samples / BACKGROUND_SAMPLES) {
        background->congested_until_ms = core->now_ms + UINT64_C(2) * BACKGROUND_WINDOW_MS;
        background_slow_down(core);
    }
    background->window_ms = core->now_ms;
    background->samples = 0;
    background->delayed = 0;
}

bool background_is_congested(const struct core *core)
{
    return core->now_ms < core->background.congested_until_ms;
}

uint32_t background_slowdown(const struct core *core, enum background_task task)
{
    COLUMBA_ASSERT(task < BACKGROUND_TASKS);
    COLUMBA_ASSERT(slowdown_max[task] > 0);
    const uint32_t slowdown = 1U << halvings_now(core);
    return MIN(slowdown, slowdown_max[task]);
}

uint64_t background_rate(const struct core *core, enum background_task task, uint64_t ceiling)
{
    const uint32_t slowdown = background_slowdown(core, task);
    return (ceiling + slowdown - 1) / slowdown;
}

uint64_t background_rest_ms(const struct core *core, enum background_task task, uint32_t step_ms)
{
    return (uint64_t)step_ms * (background_slowdown(core, task) - 1);
}
