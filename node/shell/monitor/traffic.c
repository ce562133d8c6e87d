#include "node/shell/monitor/traffic.h"

#include <time.h>

#include "base/assert.h"
#include "node/shell/node.h"

#define SNAPSHOT_INTERVAL_MS 5000U

static uint64_t process_cpu_us(void)
{
    struct timespec used;
    clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &used);
    return (uint64_t)used.tv_sec * 1000000U + (uint64_t)used.tv_nsec / 1000U;
}

/* Requests that admission control rejects never reach traffic_add. */
static uint64_t error_count(const struct traffic *traffic, const struct node *node)
{
    return traffic->errors + node->counters.requests_refused;
}

static void snapshot_take(struct traffic *traffic, const struct node *node)
{
    struct traffic_snapshot *snapshot = &traffic->snapshots[traffic->older];
    snapshot->taken_ms = node_now_ms(node);
    snapshot->errors = error_count(traffic, node);
    snapshot->cpu_us = process_cpu_us();
    snapshot->latencies = node->latencies;
    traffic->older ^= 1U;
}

void traffic_window_reset(struct traffic *traffic, const struct node *node)
{
    snapshot_take(traffic, node);
    snapshot_take(traffic, node);
}

void traffic_tick(struct traffic *traffic, const struct node *node)
{
    const struct traffic_snapshot *newer = &traffic->snapshots[traffic->older ^ 1U];
    if (node_now_ms(node) - newer->taken_ms >= SNAPSHOT_INTERVAL_MS) {
        snapshot_take(traffic, node);
    }
}

static bool is_server_error(enum columba_error error)
{
    switch (error) {
    case ERR_UNAVAILABLE:
    case ERR_TIMEOUT:
    case ERR_OVERLOADED:
    case ERR_OUTCOME_UNKNOWN:
    case ERR_DISK_FULL:
    case ERR_CLOCK_WRONG:
    case ERR_BAD_ANSWER:
    case ERR_NO_MEMORY:
    case ERR_IO:
    case ERR_CORRUPT:
    case ERR_INTERNAL:
        return true;
    default:
        return false;
    }
}

void traffic_add(struct traffic *traffic, const struct node *node, const struct request *request,
                 enum columba_error error)
{
    COLUMBA_ASSERT(request->type < TRAFFIC_TYPES);
    const uint64_t elapsed_us = (node->turn.now_ns - request->started_ns) / 1000U;
    struct type_totals *totals = &traffic->types[request->type];
    traffic->errors += is_server_error(error);
    totals->count++;
    totals->sum_us += elapsed_us;
    for (unsigned i = 0; i < LATENCY_BOUNDS; i++) {
        if (elapsed_us <= latency_bounds_us[i]) {
            totals->buckets[i]++;
            return;
        }
    }
}

struct recent_latency traffic_recent(const struct traffic *traffic, const struct node *node,
                                     enum latency latency)
{
    const struct histogram *before = &traffic->snapshots[traffic->older].latencies.of[latency];
    struct histogram window = node->latencies.of[latency];
    window.count -= before->count;
    for (unsigned i = 0; i < HISTOGRAM_BUCKETS; i++) {
        window.buckets[i] -= before->buckets[i];
    }
    return (struct recent_latency){window.count, histogram_quantile(&window, 0.5),
                                   histogram_quantile(&window, 0.99)};
}

json_t *traffic_recent_report(const struct traffic *traffic, const struct node *node)
{
    static const char *const keys[LATENCY_COUNT] = {"send", "read", "write", "commit"};
    const struct traffic_snapshot *before = &traffic->snapshots[traffic->older];
    const uint64_t elapsed_ms = node_now_ms(node) - before->taken_ms;
    const double seconds = elapsed_ms < 1000 ? 1 : (double)elapsed_ms / 1e3;
    json_t *report =
        json_pack("{s:f, s:f}", "cpu", (double)(process_cpu_us() - before->cpu_us) / 1e6 / seconds,
                  "errors_per_s", (double)(error_count(traffic, node) - before->errors) / seconds);
    for (unsigned i = 0; i < LATENCY_COUNT; i++) {
        const struct recent_latency recent = traffic_recent(traffic, node, (enum latency)i);
        json_object_set_new(report, keys[i],
                            json_pack("{s:f, s:I, s:I}", "per_s", (double)recent.count / seconds,
                                      "p50_us", (json_int_t)recent.p50_us, "p99_us",
                                      (json_int_t)recent.p99_us));
    }
    return report;
}

static json_t *totals_report(const struct type_totals *totals)
{
    json_t *up_to = json_object();
    uint64_t count = 0;
    for (unsigned i = 0; i < LATENCY_BOUNDS; i++) {
        char bound[12];
        snprintf(bound, sizeof bound, "%u", latency_bounds_us[i]);
        count += totals->buckets[i];
        json_object_set_new(up_to, bound, json_integer((json_int_t)count));
    }
    return json_pack("{s:I, s:I, s:o}", "count", (json_int_t)totals->count, "sum_us",
                     (json_int_t)totals->sum_us, "up_to_us", up_to);
}

json_t *traffic_types_report(const struct traffic *traffic)
{
    json_t *report = json_object();
    for (unsigned type = 0; type < TRAFFIC_TYPES; type++) {
        if (traffic->types[type].count > 0) {
            json_object_set_new(report, message_type_name((enum message_type)type),
                                totals_report(&traffic->types[type]));
        }
    }
    return report;
}
