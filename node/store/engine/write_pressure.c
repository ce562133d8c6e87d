#include "node/store/engine/write_pressure.h"

#include "base/assert.h"

/* With half of the headroom left, commits get a third of this rate. */
#define REFERENCE_BYTES_PER_S (64.0 * 1024 * 1024)
#define SPEEDUP_MAX 8u
#define PRESSURE_PER_SPEEDUP 100u

uint32_t write_pressure_between(double backlog, double begin, double stop)
{
    COLUMBA_ASSERT(begin < stop);
    if (backlog >= stop) {
        return WRITE_PRESSURE_MAX;
    }
    return backlog <= begin ? 0
                            : (uint32_t)(WRITE_PRESSURE_MAX * (backlog - begin) / (stop - begin));
}

uint64_t write_pressure_delay_ns(uint32_t pressure, uint64_t commit_bytes)
{
    COLUMBA_ASSERT(pressure <= WRITE_PRESSURE_MAX);
    const double headroom = 1 - pressure / (WRITE_PRESSURE_MAX + 1.0);
    const double delay_ns =
        1e9 * (double)commit_bytes / REFERENCE_BYTES_PER_S * (1 / (headroom * headroom) - 1);
    return delay_ns < (double)WRITE_PRESSURE_DELAY_MAX_NS ? (uint64_t)delay_ns
                                                          : WRITE_PRESSURE_DELAY_MAX_NS;
}

uint64_t write_pressure_speedup(uint32_t pressure)
{
    COLUMBA_ASSERT(pressure <= WRITE_PRESSURE_MAX);
    const uint32_t speedup = 1 + (pressure + PRESSURE_PER_SPEEDUP - 1) / PRESSURE_PER_SPEEDUP;
    return speedup < SPEEDUP_MAX ? speedup : SPEEDUP_MAX;
}
