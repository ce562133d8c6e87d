/* Counters and latencies per method, in Prometheus's text format. */
#ifndef COLUMBA_GATEWAY_METRICS_H
#define COLUMBA_GATEWAY_METRICS_H

#include <stdio.h>

#include "gateway/codec/status.h"

#define METRICS_BUCKETS 12u

struct method_metrics {
    uint64_t calls[STATUS_CODE_COUNT];
    uint64_t buckets[METRICS_BUCKETS]; /* cumulative */
    uint64_t count;
    double sum_s;
};

struct gateway;

void metrics_record(struct method_metrics *metrics, enum status_code code, double duration_s);
void metrics_print(const struct gateway *gateway, FILE *out);

#endif
