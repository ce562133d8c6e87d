#include "node/core/machine/fair_window.h"

#include <sys/param.h>

#include "base/assert.h"

/* Beside lighter flows, the window grows by this fraction in a round trip. */
#define GROWTH_DIVISOR 16U
/* A busy node always has some late responses, and small commits cost throughput. Only responses
 * that take several times too long cut into these extra bytes, as when a replica falls behind. */
#define RESERVE_BYTES 65536U
#define VERY_LATE_FACTOR 2U

static void window_cut(struct fair_window *window, uint64_t extra_bytes, uint64_t regain_bytes,
                       uint64_t now_ms)
{
    COLUMBA_ASSERT(extra_bytes <= window->extra_bytes);
    window->extra_bytes = extra_bytes;
    window->regain_bytes = regain_bytes;
    window->cut_ms = now_ms;
}

static void fastest_record(struct fair_window *window, uint64_t took_ms, uint64_t now_ms)
{
    if (now_ms >= window->period_end_ms) {
        const bool is_recent =
            window->period_end_ms != 0 && now_ms < window->period_end_ms + FAIR_PERIOD_MS;
        window->fastest_ms[1] = is_recent ? window->fastest_ms[0] : took_ms;
        window->fastest_ms[0] = took_ms;
        window->period_end_ms = now_ms + FAIR_PERIOD_MS;
        if (now_ms < window->protects_until_ms) {
            window_cut(window, 0, window->extra_bytes / 2, now_ms);
        }
    }
    window->fastest_ms[0] = MIN(window->fastest_ms[0], took_ms);
}

/* No window makes up for a slow disk or a distant data centre. Even on an idle node, a write can
 * take twice as long as the fastest, because it waits for the commit before its own. */
static uint64_t late_ms(const struct fair_window *window)
{
    return 2 * MIN(window->fastest_ms[0], window->fastest_ms[1]) + FAIR_DELAY_MS;
}

static void protection_extend(struct fair_window *window, uint64_t now_ms)
{
    if (now_ms >= window->protects_until_ms) { /* it has grown without regard to delay */
        window_cut(window, 0, UINT64_MAX, now_ms);
    }
    window->protects_until_ms = now_ms + FAIR_PRESENCE_MS;
}

void fair_window_adapt(struct fair_window *window, const struct fair_sample *sample,
                       uint64_t now_ms)
{
    COLUMBA_ASSERT(sample->started_ms <= now_ms);
    const uint64_t took_ms = now_ms - sample->started_ms;
    if (sample->is_write && sample->window_bytes > 0 && !sample->has_failed) {
        fastest_record(window, took_ms, now_ms);
    }
    if (sample->is_of_lighter_flow) {
        protection_extend(window, now_ms);
    }
    if (sample->started_ms < window->cut_ms) {
        return; /* it says nothing about the present size */
    }
    const bool protects = now_ms < window->protects_until_ms;
    const uint64_t factor = window->extra_bytes > RESERVE_BYTES ? 1 : VERY_LATE_FACTOR;
    if (protects && took_ms > factor * late_ms(window)) {
        const bool is_very_late = took_ms > VERY_LATE_FACTOR * late_ms(window);
        const uint64_t kept_bytes = is_very_late ? 0 : RESERVE_BYTES;
        window_cut(window, MAX(window->extra_bytes / 2, kept_bytes), 0, now_ms);
    } else if (sample->has_waiters && !sample->has_failed) {
        const bool is_quick = !protects || window->extra_bytes < window->regain_bytes;
        window->extra_bytes += sample->window_bytes / (is_quick ? 1 : GROWTH_DIVISOR);
    }
}
