/*
 * What a benchmark found: one JSON object, or lines for people.
 */
#ifndef COLUMBA_BENCH_REPORT_H
#define COLUMBA_BENCH_REPORT_H

#include <stdbool.h>
#include <stdint.h>

#include "bench/load.h"

struct report {
    const char *mode;
    double ops_per_s;
    double p50_us;
    double p99_us;
    double p999_us;
    double max_us;
    uint64_t errors;
    double node_cpu_us_per_op; /* all nodes together */
    double generator_cpu_us_per_op;
    uint64_t ops;
    double seconds;
    double rate_per_s;      /* 0: as fast as it went */
    uint32_t in_flight_max; /* 0: does not apply */
    /* Of devices that listen; 0: there are none. */
    uint32_t devices;
    uint32_t served;     /* of them, were told of something */
    double device_bytes; /* of the nodes' memory, for each */
    double sent_p50_us;  /* until the send itself was acknowledged */
    double sent_p99_us;
    double delivered_p99_us; /* where the latencies above are those of requests; 0: none */
};

struct report report_of_load(const char *mode, const struct load *load);
/* `load` may be NULL; where it measured two kinds of calls, each is shown as well. */
void report_print(const struct report *report, const struct load *load, bool is_json);

#endif
