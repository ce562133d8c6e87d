#include "node/shell/storage/pace.h"

#include <sys/param.h>

#include "base/assert.h"

/* A measurement's weight is one in this many: one busy window is no load yet. */
#define SMOOTHING 4u

bool pace_is_due(const struct pace *pace, uint64_t now_ns)
{
    return now_ns - pace->window_began_ns >= PACE_WINDOW_NS;
}

static uint32_t smoothed(uint32_t before, uint64_t measured, uint64_t elapsed_ns)
{
    /* A long window was a wait: what lay before it says nothing about now. */
    if (elapsed_ns >= SMOOTHING * (uint64_t)PACE_WINDOW_NS) {
        return (uint32_t)measured;
    }
    return (uint32_t)(((uint64_t)before * (SMOOTHING - 1) + measured) / SMOOTHING);
}

void pace_measure(struct pace *pace, uint64_t now_ns, uint64_t cpu_ns)
{
    uint64_t elapsed_ns = now_ns - pace->window_began_ns;
    if (elapsed_ns == 0) {
        return;
    }
    uint64_t used_ns = cpu_ns > pace->window_cpu_ns ? cpu_ns - pace->window_cpu_ns : 0;
    uint64_t permille = used_ns * 1000u / elapsed_ns;
    uint64_t reads_per_s = pace->window_reads * UINT64_C(1000000000) / elapsed_ns;
    pace->load_permille = smoothed(pace->load_permille, permille, elapsed_ns);
    pace->reads_per_s = smoothed(pace->reads_per_s, reads_per_s, elapsed_ns);
    pace->window_reads = 0;
    pace->window_began_ns = now_ns;
    pace->window_cpu_ns = cpu_ns;
}

static uint64_t ramp_ns(uint32_t load, uint32_t low, uint32_t high, uint64_t max_ns)
{
    COLUMBA_ASSERT(low < high);
    return load <= low ? 0 : max_ns * (MIN(load, high) - low) / (high - low);
}

uint64_t pace_wait_ns(const struct pace *pace, uint64_t began_ns, uint64_t now_ns, uint64_t max_ns)
{
    const uint64_t by_cpu_ns =
        ramp_ns(pace->load_permille, PACE_FREE_PERMILLE, PACE_FULL_PERMILLE, max_ns);
    const uint64_t by_reads_ns = ramp_ns(pace->reads_per_s, PACE_FREE_READS_PER_S,
                                         PACE_FULL_READS_PER_S, PACE_READS_FACTOR * max_ns);
    uint64_t spacing_ns = MAX(by_cpu_ns, by_reads_ns);
    uint64_t passed_ns = now_ns - began_ns;
    return passed_ns >= spacing_ns ? 0 : spacing_ns - passed_ns;
}
