#include "base/clocks/fastest_clock.h"

#include "base/assert.h"

void fastest_clock_hear(struct fastest_clock *fastest, uint64_t now_ms, uint16_t node,
                        uint64_t unix_ms)
{
    COLUMBA_ASSERT(now_ms >= fastest->since_ms);
    const struct heard_clock none = {0};
    uint64_t ahead_ms = unix_ms > now_ms ? unix_ms - now_ms : 0;
    uint64_t age_ms = now_ms - fastest->since_ms;
    if (age_ms >= FASTEST_CLOCK_SPAN_MS) {
        fastest->before = age_ms < 2 * FASTEST_CLOCK_SPAN_MS ? fastest->running : none;
        fastest->running = none;
        fastest->since_ms = now_ms;
    }
    if (ahead_ms > fastest->running.ahead_ms) {
        fastest->running = (struct heard_clock){.ahead_ms = ahead_ms, .node = node};
    }
}

static void heard_bound(struct heard_clock *heard, uint64_t now_ms, uint16_t node, uint64_t most_ms)
{
    if (heard->node == node && now_ms + heard->ahead_ms > most_ms) {
        heard->ahead_ms = 0;
    }
}

void fastest_clock_bound(struct fastest_clock *fastest, uint64_t now_ms, uint16_t node,
                         uint64_t most_ms)
{
    heard_bound(&fastest->running, now_ms, node, most_ms);
    heard_bound(&fastest->before, now_ms, node, most_ms);
}

uint64_t fastest_clock_unix_ms(const struct fastest_clock *fastest, uint64_t now_ms)
{
    const uint64_t age_ms = now_ms - fastest->since_ms;
    uint64_t ahead_ms = age_ms < 2 * FASTEST_CLOCK_SPAN_MS ? fastest->running.ahead_ms : 0;
    if (age_ms < FASTEST_CLOCK_SPAN_MS && fastest->before.ahead_ms > ahead_ms) {
        ahead_ms = fastest->before.ahead_ms;
    }
    return ahead_ms == 0 ? 0 : now_ms + ahead_ms;
}
