#include "base/fastest_clock.h"

#include "base/assert.h"

void fastest_clock_hear(struct fastest_clock *fastest, uint64_t now_ms, uint64_t unix_ms)
{
    COLUMBA_ASSERT(now_ms >= fastest->since_ms);
    uint64_t ahead_ms = unix_ms > now_ms ? unix_ms - now_ms : 0;
    uint64_t age_ms = now_ms - fastest->since_ms;
    if (age_ms >= FASTEST_CLOCK_SPAN_MS) {
        fastest->before_ms = age_ms < 2 * FASTEST_CLOCK_SPAN_MS ? fastest->ahead_ms : 0;
        fastest->ahead_ms = 0;
        fastest->since_ms = now_ms;
    }
    if (ahead_ms > fastest->ahead_ms) {
        fastest->ahead_ms = ahead_ms;
    }
}

uint64_t fastest_clock_unix_ms(const struct fastest_clock *fastest, uint64_t now_ms)
{
    const uint64_t age_ms = now_ms - fastest->since_ms;
    uint64_t ahead_ms = age_ms < 2 * FASTEST_CLOCK_SPAN_MS ? fastest->ahead_ms : 0;
    if (age_ms < FASTEST_CLOCK_SPAN_MS && fastest->before_ms > ahead_ms) {
        ahead_ms = fastest->before_ms;
    }
    return ahead_ms == 0 ? 0 : now_ms + ahead_ms;
}
