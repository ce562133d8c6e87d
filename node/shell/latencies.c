#include "node/shell/latencies.h"

#include "proto/request.h"

const uint32_t latency_bounds_us[LATENCY_BOUNDS] = {
    1000, 2500, 5000, 10000, 25000, 50000, 100000, 250000, 500000, 1000000, 2500000, 5000000};

static enum latency latency_of(enum message_type type)
{
    const struct request_kind *kind = request_kind_of(type);
    if (kind == NULL) {
        return LATENCY_COUNT;
    }
    if (type == MESSAGE_SYNC) {
        return LATENCY_COUNT; /* a long poll: its duration is not latency */
    }
    if (type == MESSAGE_SEND) {
        return LATENCY_SEND;
    }
    return kind->class == REQUEST_CLASS_READ ? LATENCY_READ : LATENCY_WRITE;
}

void latencies_add(struct latencies *latencies, enum latency latency, uint64_t elapsed_ns)
{
    histogram_add(&latencies->of[latency], elapsed_ns / 1000u);
}

void latencies_add_request(struct latencies *latencies, enum message_type type, uint64_t elapsed_ns)
{
    enum latency latency = latency_of(type);
    if (latency != LATENCY_COUNT) {
        latencies_add(latencies, latency, elapsed_ns);
    }
}
