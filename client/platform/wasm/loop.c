/* Clocks and the poller. JavaScript's event loop does the waiting, and then starts a dispatch. */
#include "base/assert.h"
#include "client/platform/wasm/imports.h"

/* The library takes a time of zero for "never", and subtracts intervals from the present. */
#define MONOTONIC_START_MS UINT64_C(86400000)

uint64_t library_wall_ms(void)
{
    return (uint64_t)js_wall_ms();
}

uint64_t library_monotonic_ms(void)
{
    return MONOTONIC_START_MS + (uint64_t)js_monotonic_ms();
}

bool poller_open(struct poller *poller)
{
    (void)poller;
    return true;
}

void poller_close(struct poller *poller)
{
    (void)poller;
    js_timer_clear();
}

void poller_set_timer(struct poller *poller, uint64_t due_ms)
{
    js_timer_set(poller, (double)due_ms - (double)library_monotonic_ms());
}

void poller_wake(struct poller *poller)
{
    (void)poller;
    js_wake();
}

int poller_wait(struct poller *poller, struct poller_event out_events[POLLER_EVENTS_MAX],
                int timeout_ms)
{
    (void)poller;
    COLUMBA_ASSERT(timeout_ms == 0);
    return js_ready_take(out_events, POLLER_EVENTS_MAX);
}
