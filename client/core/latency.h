/*
 * What a client knows of response times, and how many requests it may hedge.
 *
 * A request is late after four times the median of all response times. A node is slow while its
 * own mean is beyond that. The median follows a distant or saturated cluster, and ignores one slow
 * node among several.
 */
#ifndef COLUMBA_CLIENT_CORE_LATENCY_H
#define COLUMBA_CLIENT_CORE_LATENCY_H

#include <stdbool.h>
#include <stdint.h>

/* A quarter of the latency that users expect. Healthy nodes commit well within it. */
#define LATE_MIN_MS 25U
/* Worth a second commit of a write, or a session's catch-up on another node. */
#define STUCK_MIN_MS 50U
/* A slow node gets no requests, so only time can clear it: its mean halves this often. */
#define LATENCY_HALF_LIFE_MS 1000U
/* So many requests earn one hedge. */
#define HEDGE_COST_REQUESTS 25U
/* A device sends too little to have earned any when it first needs one. */
#define HEDGES_FIRST 4U
/* All that a busy gateway has in flight on a node that freezes. */
#define HEDGES_SAVED_MAX 1024U

struct latency {
    uint32_t median_us; /* an estimate; 0: nothing has been measured */
    uint32_t credit;    /* in requests */
};

struct node_latency {
    uint32_t mean_us;
    uint64_t measured_ms;
};

void latency_init(struct latency *latency);
/* A request has been answered. */
void latency_record(struct latency *latency, struct node_latency *node, uint64_t now_ms,
                    uint64_t response_ms);
/* The node has sent nothing for this long, although it was asked. */
void latency_record_stall(struct node_latency *node, uint64_t now_ms, uint64_t stall_ms);
/* 0: not known yet. */
uint32_t latency_late_ms(const struct latency *latency);
/* A node is stuck when it has ignored a PING, or kept a request waiting, for this long. */
uint32_t latency_stuck_ms(const struct latency *latency);
bool latency_is_slow(const struct latency *latency, const struct node_latency *node,
                     uint64_t now_ms);
/* False: the budget is used up. */
bool latency_spend_hedge(struct latency *latency);

#endif
