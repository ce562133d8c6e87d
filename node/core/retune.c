#include "node/core/retune.h"

#include <string.h>

#include "base/assert.h"
#include "node/core/coordinator/read/read.h"
#include "node/core/state.h"
#include "node/core/task/repair/scrub_state.h"

bool quota_retune(struct quota *quota, struct memory *memory, const struct quota_limits *limits)
{
    struct quota fresh;
    if (memcmp(&quota->limits, limits, sizeof *limits) == 0) {
        return true;
    }
    if (quota_init(&fresh, memory, limits) != 0) {
        return false;
    }
    quota_clear(quota, memory);
    *quota = fresh;
    return true;
}

/* Deadlines are queued in order, so a shorter timeout must also shorten those already set. */
static void timeout_set(struct core *core, enum deadline_class kind, uint32_t timeout_ms)
{
    const uint64_t latest_ms = core->now_ms + timeout_ms;
    core->ops.durations_ms[kind] = timeout_ms;
    list_for_each(link, &core->ops.deadlines[kind])
    {
        struct op *op = container_of(link, struct op, link);
        op->deadline_ms = op->deadline_ms < latest_ms ? op->deadline_ms : latest_ms;
    }
}

static void speculation_set(struct core *core, uint32_t delay_ms)
{
    const uint64_t latest_ms = core->now_ms + delay_ms;
    timeout_set(core, DEADLINE_SILENCE, SILENCE_FACTOR * delay_ms);
    list_for_each(link, &core->speculation)
    {
        uint64_t *due_ms = &container_of(link, struct coordinated_read, awaiting)->speculate_at_ms;
        *due_ms = *due_ms < latest_ms ? *due_ms : latest_ms;
    }
}

bool core_retune(struct core *core, const struct core_config *config)
{
    struct core_config *running = &core->config;
    COLUMBA_ASSERT((running->repair_bytes_per_s == 0) == (config->repair_bytes_per_s == 0));
    if (!quota_retune(&core->quota, core->memory, &config->quotas)) {
        return false;
    }
    running->quotas = config->quotas;
    running->quotas_sparing_backends = config->quotas_sparing_backends;
    running->write_timeout_ms = config->write_timeout_ms;
    running->read_timeout_ms = config->read_timeout_ms;
    running->speculative_read_ms = config->speculative_read_ms;
    running->stream_bytes_per_s = config->stream_bytes_per_s;
    running->scrub_interval_ms = config->scrub_interval_ms;
    running->hint_window_ms = config->hint_window_ms;
    running->hint_bytes_max = config->hint_bytes_max;
    running->hints_bytes_max = config->hints_bytes_max;
    running->hint_bytes_per_s = config->hint_bytes_per_s;
    running->repair_bytes_per_s = config->repair_bytes_per_s;
    running->fingerprint_bytes_per_s = config->fingerprint_bytes_per_s;
    /* A tiny rate may have put them days ahead. */
    core->fingerprints.pacer = pacer_at(0);
    for (unsigned lane = 0; lane < SCRUB_LANES; lane++) {
        core->repair.scrub->lanes[lane].pacer = pacer_at(0);
    }
    timeout_set(core, DEADLINE_WRITE, config->write_timeout_ms);
    timeout_set(core, DEADLINE_READ, config->read_timeout_ms);
    speculation_set(core, config->speculative_read_ms);
    return true;
}
