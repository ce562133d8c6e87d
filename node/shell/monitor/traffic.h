/*
 * Latency and errors of client requests: totals by request type for Prometheus, and rates and
 * quantiles of the last five to ten seconds for the console.
 */
#ifndef COLUMBA_NODE_SHELL_TRAFFIC_H
#define COLUMBA_NODE_SHELL_TRAFFIC_H

#include <jansson.h>

#include "node/shell/latencies.h"

/* Client requests have type numbers below this (proto/message.h). */
#define TRAFFIC_TYPES 64U

struct node;
struct request;

struct type_totals {
    uint64_t count;
    uint64_t sum_us;
    uint64_t buckets[LATENCY_BOUNDS];
};

struct traffic_snapshot {
    uint64_t taken_ms;
    uint64_t errors;
    uint64_t cpu_us;
    struct latencies latencies;
};

struct traffic {
    struct type_totals types[TRAFFIC_TYPES];
    uint64_t errors; /* that are the cluster's fault, not the caller's */
    struct traffic_snapshot snapshots[2];
    unsigned older; /* the snapshot at which the window starts */
};

struct recent_latency {
    uint64_t count;
    uint64_t p50_us;
    uint64_t p99_us;
};

/* Starts an empty window, because a new node may count from zero. */
void traffic_window_reset(struct traffic *traffic, const struct node *node);
void traffic_tick(struct traffic *traffic, const struct node *node);
void traffic_add(struct traffic *traffic, const struct node *node, const struct request *request,
                 enum columba_error error);
struct recent_latency traffic_recent(const struct traffic *traffic, const struct node *node,
                                     enum latency latency);
/* {"cpu": x, "errors_per_s": x, "send": {"per_s": x, "p50_us": n, "p99_us": n}, "read": …} */
json_t *traffic_recent_report(const struct traffic *traffic, const struct node *node);
/* {"SEND": {"count": n, "sum_us": n, "up_to_us": {…}}, …}, of the types that have occurred. */
json_t *traffic_types_report(const struct traffic *traffic);

#endif
