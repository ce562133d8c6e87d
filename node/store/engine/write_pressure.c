#include "node/store/engine/write_pressure.h"

#include <sys/param.h>

#include "base/assert.h"

/* With half of the headroom left, commits get a third of this rate. */
#define REFERENCE_BYTES_PER_S (64.0 * 1024 * 1024)
/* Room for a thousand ordinary sends, which are delayed rather than rejected. Near a write
 * stop that room shrinks too, to a multiple of what the rate allows. */
#define BATCH_ORDINARY_BYTES (UINT64_C(1024) * 1024)
#define BATCH_EXCESS_MAX 4u
#define BATCH_MIN_BYTES (UINT64_C(32) * 1024)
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

static double delay_ns_per_byte(uint32_t pressure)
{
    COLUMBA_ASSERT(pressure <= WRITE_PRESSURE_MAX);
    const double headroom = 1 - pressure / (WRITE_PRESSURE_MAX + 1.0);
    return 1e9 / REFERENCE_BYTES_PER_S * (1 / (headroom * headroom) - 1);
}

uint64_t write_pressure_delay_ns(uint32_t pressure, uint64_t commit_bytes)
{
    const double delay_ns = (double)commit_bytes * delay_ns_per_byte(pressure);
    return delay_ns < (double)WRITE_PRESSURE_DELAY_MAX_NS ? (uint64_t)delay_ns
                                                          : WRITE_PRESSURE_DELAY_MAX_NS;
}

uint64_t write_pressure_batch_bytes(uint32_t pressure)
{
    COLUMBA_ASSERT(pressure <= WRITE_PRESSURE_MAX);
    if (pressure == 0) {
        return UINT64_MAX;
    }
    const uint64_t bytes = (uint64_t)(WRITE_PRESSURE_DELAY_MAX_NS / delay_ns_per_byte(pressure));
    const uint64_t tolerated =
        MIN(BATCH_ORDINARY_BYTES, BATCH_MIN_BYTES + BATCH_EXCESS_MAX * bytes);
    return MAX(bytes, tolerated);
}

uint64_t write_pressure_speedup(uint32_t pressure)
{
    COLUMBA_ASSERT(pressure <= WRITE_PRESSURE_MAX);
    const uint32_t speedup = 1 + (pressure + PRESSURE_PER_SPEEDUP - 1) / PRESSURE_PER_SPEEDUP;
    return speedup < SPEEDUP_MAX ? speedup : SPEEDUP_MAX;
}
