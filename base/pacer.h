/*
 * Keeps work to a rate in bytes per second. Its owner charges what it has done, and waits until the
 * pacer is due. Fractions of a millisecond add up, so small steps neither wait nor go free.
 */
#ifndef COLUMBA_BASE_PACER_H
#define COLUMBA_BASE_PACER_H

#include <stdint.h>
#include <sys/param.h>

#include "base/assert.h"

/* All zeros: it is due. */
struct pacer {
    uint64_t due_us;
};

static inline struct pacer pacer_at(uint64_t due_ms)
{
    COLUMBA_ASSERT(due_ms <= UINT64_MAX / 1000);
    return (struct pacer){.due_us = due_ms * 1000};
}

static inline uint64_t pacer_due_ms(const struct pacer *pacer)
{
    return pacer->due_us / 1000;
}

/* Also waits for the last fraction, for an owner that would rather do more work at a time. */
static inline uint64_t pacer_paid_ms(const struct pacer *pacer)
{
    return (pacer->due_us + 999) / 1000;
}

static inline uint64_t pacer_cost_us(uint64_t bytes, uint64_t bytes_per_s)
{
    COLUMBA_ASSERT(bytes_per_s > 0);
    COLUMBA_ASSERT(bytes <= UINT64_MAX / 1000000);
    return bytes * 1000000 / bytes_per_s;
}

/* Time before `from_ms` is no credit. Pass an earlier time than now to let the owner catch up. */
static inline void pacer_charge(struct pacer *pacer, uint64_t from_ms, uint64_t bytes,
                                uint64_t bytes_per_s)
{
    pacer->due_us = MAX(pacer->due_us, pacer_at(from_ms).due_us);
    pacer->due_us += pacer_cost_us(bytes, bytes_per_s);
}

/* For an owner that keeps its own due time. The last fraction of a millisecond is still owed. */
static inline void pacer_move(struct pacer *pacer, uint64_t due_ms)
{
    pacer->due_us = pacer_at(due_ms).due_us + pacer->due_us % 1000;
}

/* Takes back an estimate. */
static inline void pacer_refund(struct pacer *pacer, uint64_t bytes, uint64_t bytes_per_s)
{
    const uint64_t cost_us = pacer_cost_us(bytes, bytes_per_s);
    pacer->due_us -= MIN(pacer->due_us, cost_us);
}

#endif
