#include "gossip/clocks.h"

#include <string.h>

#include "base/assert.h"
#include "base/limits.h"

/* Right again: well within what makes it wrong, so that it does not go to and fro. */
#define RIGHT_AGAIN_MS (CLOCK_WRONG_MS / 2)

_Static_assert(GOSSIP_CLOCK_ROUND_MAX_MS / 2 < CLOCK_WARN_MS, "a long way is no warning");

static void offsets_sort(int64_t *offsets, size_t count)
{
    for (size_t i = 1; i < count; i++) {
        int64_t moved = offsets[i];
        size_t at = i;
        for (; at > 0 && offsets[at - 1] > moved; at--) {
            offsets[at] = offsets[at - 1];
        }
        offsets[at] = moved;
    }
}

/* Ours less each of the others', in order. Ours itself would be 0. */
static size_t offsets_make(const struct gossip_clocks *clocks, bool with_ours, int64_t *out_offsets)
{
    size_t count = 0;
    for (size_t i = 0; i < clocks->count; i++) {
        out_offsets[count++] = clocks->base_ms - clocks->samples[i].base_ms;
    }
    if (with_ours) {
        out_offsets[count++] = 0;
    }
    offsets_sort(out_offsets, count);
    return count;
}

static uint64_t distance(int64_t offset_ms)
{
    return offset_ms < 0 ? (uint64_t)-offset_ms : (uint64_t)offset_ms;
}

/* Of two in the middle the one nearer to ours, or the one further away. */
static int64_t median(const int64_t *offsets, size_t count, bool is_nearer)
{
    if (count == 0) {
        return 0;
    }
    int64_t low = offsets[(count - 1) / 2];
    int64_t high = offsets[count / 2];
    return (distance(low) <= distance(high)) == is_nearer ? low : high;
}

static void changed(struct gossip_clocks *clocks)
{
    int64_t offsets[GOSSIP_CLOCKS_MAX + 1];
    size_t count = clocks->has_wall ? offsets_make(clocks, false, offsets) : 0;
    clocks->offset_ms = median(offsets, count, true);
    clocks->is_judged = false;
}

void gossip_clocks_wall(struct gossip_clocks *clocks, uint64_t now_ms, uint64_t unix_ms)
{
    const int64_t base_ms = (int64_t)(unix_ms - now_ms);
    if (!clocks->has_wall || base_ms != clocks->base_ms) {
        clocks->has_wall = true;
        clocks->base_ms = base_ms;
        changed(clocks);
    }
}

static void sample_remove(struct gossip_clocks *clocks, size_t at)
{
    COLUMBA_ASSERT(at < clocks->count);
    clocks->count--;
    memmove(&clocks->samples[at], &clocks->samples[at + 1],
            (clocks->count - at) * sizeof clocks->samples[0]);
}

static size_t sample_find(const struct gossip_clocks *clocks, const struct id *host)
{
    size_t at = 0;
    while (at < clocks->count && !id_equal(&clocks->samples[at].host, host)) {
        at++;
    }
    return at;
}

bool gossip_clocks_are_confirmed(const struct gossip_clocks *clocks)
{
    return clocks->was_confirmed && !clocks->is_wrong &&
           distance(clocks->base_ms - clocks->confirmed_base_ms) <= RIGHT_AGAIN_MS;
}

/* A slow answer shows only an interval. Its point nearest to our clock raises no false alarm. */
static int64_t base_estimate(const struct gossip_clocks *clocks, uint64_t asked_ms, uint64_t now_ms,
                             uint64_t unix_ms)
{
    const uint64_t round_ms = now_ms - asked_ms;
    if (round_ms <= GOSSIP_CLOCK_ROUND_MAX_MS) {
        return (int64_t)(unix_ms - (asked_ms + round_ms / 2));
    }
    const int64_t least_ms = (int64_t)(unix_ms - now_ms);
    const int64_t most_ms = (int64_t)(unix_ms - asked_ms);
    if (clocks->base_ms < least_ms) {
        return least_ms;
    }
    return clocks->base_ms > most_ms ? most_ms : clocks->base_ms;
}

bool gossip_clocks_hear(struct gossip_clocks *clocks, const struct id *host, uint64_t asked_ms,
                        uint64_t now_ms, uint64_t told)
{
    const uint64_t unix_ms = told & ~GOSSIP_CLOCK_CONFIRMED;
    COLUMBA_ASSERT(asked_ms <= now_ms);
    const bool is_waiting = clocks->quorum > 1 && !gossip_clocks_are_confirmed(clocks);
    const uint64_t most_ms =
        is_waiting ? GOSSIP_CLOCK_SLOW_ROUND_MAX_MS : GOSSIP_CLOCK_ROUND_MAX_MS;
    if (now_ms - asked_ms > most_ms || unix_ms == 0 || unix_ms > INT64_MAX / 2) {
        return false;
    }
    size_t at = sample_find(clocks, host);
    if (at < clocks->count) {
        sample_remove(clocks, at);
    } else if (clocks->count == GOSSIP_CLOCKS_MAX) {
        sample_remove(clocks, 0);
    }
    clocks->samples[clocks->count++] = (struct gossip_clock_sample){
        .host = *host,
        .base_ms = base_estimate(clocks, asked_ms, now_ms, unix_ms),
        .at_ms = now_ms,
        .is_confirmed = (told & GOSSIP_CLOCK_CONFIRMED) != 0,
    };
    changed(clocks);
    return true;
}

uint64_t gossip_clocks_told(const struct gossip_clocks *clocks, uint64_t now_ms)
{
    int64_t unix_ms = clocks->base_ms + (int64_t)now_ms;
    if (!clocks->has_wall || unix_ms <= 0) {
        return 0;
    }
    return (uint64_t)unix_ms | (gossip_clocks_are_confirmed(clocks) ? GOSSIP_CLOCK_CONFIRMED : 0);
}

/* Only for as long as the other is confirmed: else both could stand aside, each for the other. */
static bool must_give_way(const struct gossip_clocks *clocks)
{
    return clocks->count == 1 && clocks->samples[0].is_confirmed &&
           !gossip_clocks_are_confirmed(clocks) &&
           distance(clocks->offset_ms) > (clocks->gives_way ? RIGHT_AGAIN_MS : CLOCK_WRONG_MS);
}

/* How many clocks are within the limit of ours, which is one of them. */
static size_t agreeing_count(const struct gossip_clocks *clocks)
{
    size_t count = 1;
    for (size_t i = 0; i < clocks->count; i++) {
        count += distance(clocks->base_ms - clocks->samples[i].base_ms) <= CLOCK_WRONG_MS;
    }
    return count;
}

static bool is_outnumbered(const struct gossip_clocks *clocks)
{
    return 2 * agreeing_count(clocks) <= clocks->count + 1;
}

/* It must be close, because the errors add up along a chain of such confirmations. */
static bool is_near_confirmed(const struct gossip_clocks *clocks, int64_t base_ms)
{
    for (size_t i = 0; i < clocks->count; i++) {
        const struct gossip_clock_sample *sample = &clocks->samples[i];
        if (sample->is_confirmed && distance(base_ms - sample->base_ms) <= RIGHT_AGAIN_MS) {
            return true;
        }
    }
    return false;
}

static bool has_majority(const struct gossip_clocks *clocks)
{
    const size_t most = GOSSIP_CLOCKS_MAX / 2 + 1;
    const size_t needed = clocks->quorum < most ? clocks->quorum : most;
    return !clocks->is_wrong && !is_outnumbered(clocks) &&
           (agreeing_count(clocks) >= needed || is_near_confirmed(clocks, clocks->base_ms));
}

static void confirm(struct gossip_clocks *clocks)
{
    clocks->was_confirmed = true;
    clocks->confirmed_base_ms = clocks->base_ms;
}

void gossip_clocks_judge(struct gossip_clocks *clocks, uint64_t now_ms)
{
    while (clocks->count > 0 && now_ms > clocks->samples[0].at_ms + GOSSIP_CLOCK_AGE_MAX_MS) {
        sample_remove(clocks, 0);
        changed(clocks);
    }
    if (clocks->quorum == 1 && clocks->has_wall) {
        confirm(clocks);
    }
    if (clocks->is_judged || !clocks->has_wall || clocks->count == 0) {
        return;
    }
    clocks->is_judged = true;
    int64_t offsets[GOSSIP_CLOCKS_MAX + 1];
    size_t count = offsets_make(clocks, true, offsets);
    const bool most_agree = distance(median(offsets, count, false)) <= RIGHT_AGAIN_MS;
    if (clocks->is_wrong && !clocks->gives_way) {
        clocks->is_wrong = !most_agree;
    } else {
        clocks->is_wrong = distance(median(offsets, count, true)) > CLOCK_WRONG_MS;
    }
    clocks->gives_way = !clocks->is_wrong && must_give_way(clocks);
    clocks->is_wrong = clocks->is_wrong || clocks->gives_way;
    /* A confirmed clock may drift along with the others, but not away from them. */
    if (gossip_clocks_are_confirmed(clocks) ? most_agree : has_majority(clocks)) {
        confirm(clocks);
    }
}

bool gossip_clocks_are_disputed(const struct gossip_clocks *clocks)
{
    return clocks->has_wall && !clocks->is_wrong && !gossip_clocks_are_confirmed(clocks) &&
           is_outnumbered(clocks);
}

bool gossip_clocks_know_time(const struct gossip_clocks *clocks)
{
    return gossip_clocks_are_confirmed(clocks) ||
           (clocks->is_wrong && is_near_confirmed(clocks, clocks->base_ms - clocks->offset_ms));
}

int64_t gossip_clocks_confirmed_base_ms(const struct gossip_clocks *clocks)
{
    if (gossip_clocks_know_time(clocks)) {
        return clocks->base_ms - (clocks->is_wrong ? clocks->offset_ms : 0);
    }
    return clocks->was_confirmed ? clocks->confirmed_base_ms : 0;
}

int64_t gossip_clocks_offset_ms(const struct gossip_clocks *clocks)
{
    return clocks->offset_ms;
}

bool gossip_clocks_agree(const struct gossip_clocks *clocks)
{
    return clocks->count > 0 && distance(gossip_clocks_offset_ms(clocks)) <= CLOCK_WRONG_MS;
}

bool gossip_clocks_find(const struct gossip_clocks *clocks, const struct id *host,
                        int64_t *out_offset_ms)
{
    size_t at = sample_find(clocks, host);
    if (at == clocks->count || !clocks->has_wall) {
        return false;
    }
    *out_offset_ms = clocks->base_ms - clocks->samples[at].base_ms;
    return true;
}

uint64_t gossip_clocks_unix_ms(const struct gossip_clocks *clocks, uint64_t now_ms)
{
    if (!clocks->has_wall) {
        return 0;
    }
    int64_t offset_ms = gossip_clocks_offset_ms(clocks);
    int64_t base_ms = clocks->base_ms;
    if (clocks->is_wrong || offset_ms < 0) {
        base_ms -= offset_ms;
    }
    int64_t unix_ms = base_ms + (int64_t)now_ms;
    return unix_ms > 0 ? (uint64_t)unix_ms : 0;
}
