/*
 * The fastest clock that was heard of late. It goes on where nobody hears it any more, so it is
 * kept as what it was ahead of this node's monotonic clock. Two spans are kept, the one that runs
 * and the one before, so that what was heard is remembered for one span at least and forgotten
 * after two: somebody may have put that clock right.
 */
#ifndef COLUMBA_BASE_CLOCKS_FASTEST_CLOCK_H
#define COLUMBA_BASE_CLOCKS_FASTEST_CLOCK_H

#include <stdint.h>

#define FASTEST_CLOCK_SPAN_MS (10u * 60u * 1000u)

struct heard_clock {
    uint64_t ahead_ms; /* of the monotonic clock; 0: none was heard */
    uint16_t node;
};

struct fastest_clock {
    struct heard_clock running;
    struct heard_clock before;
    uint64_t since_ms; /* when the span began */
};

/* A node's Unix time was heard. */
void fastest_clock_hear(struct fastest_clock *fastest, uint64_t now_ms, uint16_t node,
                        uint64_t unix_ms);
/* A node's Unix time is so much at most. If it is remembered as later, it was set back, and is
 * forgotten at once. */
void fastest_clock_bound(struct fastest_clock *fastest, uint64_t now_ms, uint16_t node,
                         uint64_t most_ms);
/* What that clock says now; 0: none was heard of late. */
uint64_t fastest_clock_unix_ms(const struct fastest_clock *fastest, uint64_t now_ms);

#endif
