/* The library's only look at the system's clocks: a simulation links its own in this file's place.
 */
#include <time.h>

#include "client/runtime/host.h"

#ifdef __APPLE__
#define CLOCK_BOOTTIME CLOCK_MONOTONIC_RAW /* which counts sleep there: clock_gettime(3) */
#endif

static uint64_t clock_ms(clockid_t which)
{
    struct timespec now;
    clock_gettime(which, &now);
    return (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000;
}

uint64_t library_wall_ms(void)
{
    return clock_ms(CLOCK_REALTIME);
}

uint64_t library_monotonic_ms(void)
{
    return clock_ms(CLOCK_BOOTTIME);
}
