#include "client/core/latency.h"

#include "base/assert.h"

#define LATE_MEDIANS 4U
/* The application may have slept for any time. This bounds how long a node is avoided for that. */
#define SAMPLE_MAX_MS 4000U
/* The clock counts whole milliseconds, so finer steps would mean nothing. */
#define MEDIAN_STEP_MIN_US 100U

static uint32_t sample_us(uint64_t sample_ms)
{
    return (uint32_t)(sample_ms < SAMPLE_MAX_MS ? sample_ms : SAMPLE_MAX_MS) * 1000U;
}

static uint32_t decayed_mean_us(const struct node_latency *node, uint64_t now_ms)
{
    COLUMBA_ASSERT(now_ms >= node->measured_ms);
    const uint64_t halvings = (now_ms - node->measured_ms) / LATENCY_HALF_LIFE_MS;
    return halvings < 32 ? node->mean_us >> halvings : 0;
}

/* A step towards each sample ends where as many lie above as below (frugal streaming). */
static uint32_t median_step(uint32_t median_us, uint32_t measured_us)
{
    const uint32_t step_us = median_us / 16 + MEDIAN_STEP_MIN_US;
    if (median_us == 0) {
        return measured_us + 1;
    }
    if (measured_us > median_us) {
        return median_us + step_us;
    }
    return median_us > step_us ? median_us - step_us : 1;
}

void latency_init(struct latency *latency)
{
    *latency = (struct latency){.credit = HEDGES_FIRST * HEDGE_COST_REQUESTS};
}

void latency_record(struct latency *latency, struct node_latency *node, uint64_t now_ms,
                    uint64_t response_ms)
{
    latency->median_us = median_step(latency->median_us, sample_us(response_ms));
    COLUMBA_ASSERT(latency->median_us > 0);
    if (latency->credit < HEDGES_SAVED_MAX * HEDGE_COST_REQUESTS) {
        latency->credit++;
    }
    node->mean_us = (7 * decayed_mean_us(node, now_ms) + sample_us(response_ms)) / 8;
    node->measured_ms = now_ms;
}

void latency_record_stall(struct node_latency *node, uint64_t now_ms, uint64_t stall_ms)
{
    const uint32_t mean_us = decayed_mean_us(node, now_ms);
    node->mean_us = mean_us > sample_us(stall_ms) ? mean_us : sample_us(stall_ms);
    node->measured_ms = now_ms;
}

uint32_t latency_late_ms(const struct latency *latency)
{
    if (latency->median_us == 0) {
        return 0;
    }
    const uint32_t late_ms = LATE_MEDIANS * latency->median_us / 1000;
    return late_ms > LATE_MIN_MS ? late_ms : LATE_MIN_MS;
}

uint32_t latency_stuck_ms(const struct latency *latency)
{
    const uint32_t late_ms = latency_late_ms(latency);
    return late_ms > STUCK_MIN_MS ? late_ms : STUCK_MIN_MS;
}

bool latency_is_slow(const struct latency *latency, const struct node_latency *node,
                     uint64_t now_ms)
{
    return decayed_mean_us(node, now_ms) / 1000 > latency_late_ms(latency);
}

bool latency_spend_hedge(struct latency *latency)
{
    if (latency->credit < HEDGE_COST_REQUESTS) {
        return false;
    }
    latency->credit -= HEDGE_COST_REQUESTS;
    return true;
}
