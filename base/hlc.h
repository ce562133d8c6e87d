/*
 * A hybrid logical clock (Kulkarni et al., "Logical Physical Clocks", 2014): 48 bits of Unix
 * milliseconds, 16 bits of counter, in one number that orders events by cause and stays close to
 * the wall clock. The wall clock is an input.
 *
 * Whoever follows a stamp says how far ahead of the wall clock it may lie, so that one bad clock
 * cannot drag the cluster into the future.
 */
#ifndef COLUMBA_BASE_HLC_H
#define COLUMBA_BASE_HLC_H

#include <stdbool.h>
#include <stdint.h>

struct hlc {
    uint64_t last;
};

static inline uint64_t hlc_unix_ms(uint64_t stamp)
{
    return stamp >> 16;
}

static inline uint64_t hlc_of_unix_ms(uint64_t unix_ms)
{
    return unix_ms << 16;
}

/* The sender's wall clock said so itself: who follows another one's stamps counts on from those. */
static inline bool hlc_is_wall(uint64_t stamp)
{
    return (stamp & 0xffff) == 0;
}

/* Beside the stamp of a node's frame, and no part of it: the node's wall clock is more than
 * HLC_LED_MS behind. A stamp alone would never show that a clock which all follow was set back. */
#define HLC_IS_LED (UINT64_C(1) << 63)
#define HLC_LED_MS 500u

static inline uint64_t hlc_of_frame(uint64_t clock)
{
    return clock & ~HLC_IS_LED;
}

/* A stamp above every one this clock made or heard of. */
uint64_t hlc_next(struct hlc *clock, uint64_t now_unix_ms);
/* Follow a stamp that was heard. False: it lies further than `ahead_max_ms` ahead, and was ignored.
 */
bool hlc_follow(struct hlc *clock, uint64_t heard, uint64_t now_unix_ms, uint64_t ahead_max_ms);
/* The wall clock was wrong and is right again: if the stamps lead it by more than `ahead_max_ms`,
 * they begin anew from it, below those that were made. */
void hlc_settle(struct hlc *clock, uint64_t now_unix_ms, uint64_t ahead_max_ms);

#endif
