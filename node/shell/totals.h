/*
 * Counters over the life of the process. A node is created anew for each ring version
 * (topology/ring_watch.h) and counts from zero; reports add what its predecessors counted.
 */
#ifndef COLUMBA_NODE_SHELL_TOTALS_H
#define COLUMBA_NODE_SHELL_TOTALS_H

#include "node/core/core.h"
#include "node/shell/counters.h"
#include "node/shell/latencies.h"

struct node;

struct totals {
    struct core_counters core;
    struct shell_counters shell;
    uint64_t uptime_ns;
};

/* What a node passes to its successor, which uses the same open store. */
struct handover {
    struct totals totals;
    struct latencies latencies;
    bool are_hints_paused;
    bool is_clock_confirmed;
    int64_t clock_base_ms; /* the wall clock less the monotonic one */
};

/* Gauges have their present value. */
struct totals totals_get(const struct node *node);
void totals_hand_over(const struct node *node, struct handover *out_handover);

#endif
