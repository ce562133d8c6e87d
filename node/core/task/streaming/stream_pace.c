#include "node/core/task/streaming/stream_pace.h"

#include <string.h>
#include <sys/param.h>

#include "base/assert.h"
#include "node/core/state.h"
#include "node/store/scan/chunk.h"

/* A quarter of the latency that clients may expect. */
#define DELAY_MAX_MS 25U
/* The default `stream_rate`, in multiples of `repair_rate`. */
#define REPAIR_RATES 16U
/* A node without repair must still get the ranges that it gains. */
#define UNREPAIRED_BYTES_PER_S (UINT64_C(256) * MIB)
/* A chunk holds its rows twice, and all chunks may take a third of the operations' memory. */
#define BUDGET_PER_CHUNK_BYTES (UINT64_C(6) * (uint64_t)CHUNK_BYTES_MAX)
/* These wait for a commit. Of the others, half wait for their rows and half for hashes. */
#define COMMITTING_CHUNKS 4U
/* A tick that comes this late loses nothing of the rate. */
#define LATE_MAX_MS 4U
/* A delay that lasts this long at the smallest window is a longer route, and no queue. */
#define REMEASURE_MS 60000U
/* At its floor, a stream takes about this long, whatever its size. */
#define STREAM_MAX_S 86400U
/* One large partition must not pass for the density of the whole ring. */
#define SAMPLE_MIN_SEGMENTS (SEGMENTS / 64U)

static void distances_forget(struct stream_pace *pace, uint64_t now_ms)
{
    memset(pace->bases, 0, sizeof pace->bases);
    pace->calm_ms = now_ms;
}

void stream_pace_init(struct stream_pace *pace, uint64_t now_ms)
{
    *pace = (struct stream_pace){.window = STREAM_WINDOW_MIN, .first_segment = SEGMENTS};
    distances_forget(pace, now_ms);
}

uint32_t stream_pace_requests_max(const struct stream_pace *pace)
{
    COLUMBA_ASSERT(pace->window >= STREAM_WINDOW_MIN);
    return (pace->window - COMMITTING_CHUNKS) / 2;
}

void stream_pace_advance(struct stream_pace *pace, uint64_t token, uint64_t bytes)
{
    const uint32_t segment = segment_of(token);
    pace->received_bytes += bytes;
    pace->first_segment = MIN(pace->first_segment, segment);
    pace->last_segment = MAX(pace->last_segment, segment);
}

static uint64_t rate_floor(const struct stream_pace *pace)
{
    if (pace->received_bytes == 0) {
        return 0;
    }
    COLUMBA_ASSERT(pace->first_segment <= pace->last_segment);
    const uint32_t spanned = pace->last_segment - pace->first_segment + 1;
    const uint64_t segment_bytes = pace->received_bytes / MAX(spanned, SAMPLE_MIN_SEGMENTS);
    return segment_bytes * SEGMENTS / STREAM_MAX_S;
}

uint64_t stream_pace_bytes_per_s(const struct core *core)
{
    const struct core_config *config = &core->config;
    uint64_t highest = config->stream_bytes_per_s;
    if (highest == 0) {
        highest = REPAIR_RATES * config->repair_bytes_per_s;
    }
    if (highest == 0) {
        highest = UNREPAIRED_BYTES_PER_S;
    }
    const uint64_t lowest = rate_floor(&core->streaming.pace);
    const uint64_t rate = background_rate(core, BACKGROUND_STREAMING, highest);
    COLUMBA_ASSERT(rate > 0);
    return MAX(rate, MIN(lowest, highest));
}

uint32_t stream_pace_request(struct stream_pace *pace, const struct core *core)
{
    const uint64_t from_ms = core->now_ms - MIN(core->now_ms, LATE_MAX_MS);
    pacer_charge(&pace->pacer, from_ms, pace->chunk_bytes, stream_pace_bytes_per_s(core));
    return pace->chunk_bytes;
}

void stream_pace_receive(struct stream_pace *pace, const struct core *core, uint32_t estimate_bytes,
                         uint32_t bytes)
{
    const uint64_t rate = stream_pace_bytes_per_s(core);
    pacer_charge(&pace->pacer, 0, bytes, rate);
    pacer_refund(&pace->pacer, estimate_bytes, rate);
    pace->chunk_bytes = bytes;
}

static void round_begin(struct stream_pace *pace, uint64_t window)
{
    const uint32_t capped = (uint32_t)MIN(window, STREAM_WINDOW_MAX);
    pace->window = MAX(capped, STREAM_WINDOW_MIN);
    pace->round_chunks = 0;
    pace->round_queued = 0;
}

static void speed_up(struct stream_pace *pace, const struct core_config *config)
{
    const uint64_t affordable =
        MIN(config->operations_bytes_max / BUDGET_PER_CHUNK_BYTES, config->operations_max / 4);
    const uint32_t wanted = pace->window + 2 + pace->window / 8;
    round_begin(pace, MIN(wanted, affordable));
}

void stream_pace_finish(struct stream_pace *pace, const struct core_config *config, uint64_t now_ms,
                        uint32_t delay_ms)
{
    COLUMBA_ASSERT(pace->round_chunks < pace->window);
    pace->round_chunks++;
    if (delay_ms > DELAY_MAX_MS) {
        pace->round_queued++;
    }
    if (pace->round_queued > pace->window / 4) {
        round_begin(pace, pace->window * 3 / 4);
    } else if (pace->round_chunks == pace->window) {
        speed_up(pace, config);
        pace->calm_ms = now_ms;
    }
    if (pace->window == STREAM_WINDOW_MIN && now_ms > pace->calm_ms + REMEASURE_MS) {
        distances_forget(pace, now_ms);
    }
}

void stream_pace_fail(struct stream_pace *pace)
{
    round_begin(pace, STREAM_WINDOW_MIN);
}
