/*
 * How many bytes the heavy flows of a fair queue may have in flight together.
 *
 * Those bytes are ahead of everyone else's in peer links and commits, and the pauses of write
 * pressure grow with them. Response times show all of that, also on other nodes. So while lighter
 * flows are present, a late response halves the window, and timely ones widen it slowly. Without
 * lighter flows it doubles in each round trip, until nobody waits.
 */
#ifndef COLUMBA_NODE_CORE_MACHINE_FAIR_WINDOW_H
#define COLUMBA_NODE_CORE_MACHINE_FAIR_WINDOW_H

#include <stdbool.h>
#include <stdint.h>

#define FAIR_WINDOW_MIN_BYTES 32768U
/* The queueing delay that makes a response late. */
#define FAIR_DELAY_MS 20U
/* For how long a flow counts as present after a request. */
#define FAIR_PRESENCE_MS 5000U
/* The fastest write is remembered for one to two such periods. Each begins with the smallest
 * window, because otherwise the window's own queue would come to count as normal. */
#define FAIR_PERIOD_MS 10000U

/* Starts as zeros. */
struct fair_window {
    uint64_t extra_bytes; /* its size beyond the minimum */
    uint64_t used_bytes;
    uint64_t regain_bytes; /* up to which extra_bytes grows quickly */
    uint64_t cut_ms;
    uint64_t protects_until_ms;
    uint64_t period_end_ms;
    uint64_t fastest_ms[2]; /* in this period and in the one before */
};

/* A request that has its response. */
struct fair_sample {
    uint64_t started_ms;
    uint32_t window_bytes; /* 0: it ran on its flow's allowance */
    bool is_write;
    bool has_failed;
    bool is_of_lighter_flow;
    bool has_waiters;
};

void fair_window_adapt(struct fair_window *window, const struct fair_sample *sample,
                       uint64_t now_ms);

#endif
