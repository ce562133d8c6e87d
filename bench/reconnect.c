#include "bench/reconnect.h"

#include <poll.h>

#include "bench/bare.h"
#include "bench/report.h"

/* Under way at once: enough that neither side waits for the other. */
#define CALLERS 16u
#define TURN_MS 100

struct caller {
    struct columba_client *client;
    struct columba_future *connected;
    uint64_t began_us;
};

static void caller_leave(struct caller *caller)
{
    columba_future_destroy(caller->connected);
    columba_client_destroy(caller->client);
    *caller = (struct caller){.client = NULL};
}

/* False: said. */
static bool caller_turn(struct tool *tool, const struct columba_options *options,
                        struct caller *caller, struct histogram *latencies)
{
    struct columba_error_info error;
    if (caller->client != NULL) {
        columba_dispatch(caller->client, 0);
        if (!columba_future_is_done(caller->connected)) {
            return true;
        }
        if (!tool_wait(tool, caller->connected, "connecting")) {
            return false;
        }
        histogram_add(latencies, load_now_us() - caller->began_us);
        caller_leave(caller);
    }
    caller->began_us = load_now_us();
    caller->client = columba_client_create(options, &error);
    if (caller->client == NULL) {
        tool_say_error(tool, "starting", &error);
        return false;
    }
    caller->connected = columba_connect(caller->client, NULL);
    return true;
}

static bool callers_run(struct tool *tool, double seconds, struct histogram *latencies)
{
    enum tool_exit ignored;
    struct columba_options *options = tool_options(tool, &ignored);
    struct caller callers[CALLERS] = {{.client = NULL}};
    struct pollfd ready[CALLERS] = {{.fd = 0}};
    bool is_good = options != NULL;
    for (uint64_t end_us = load_now_us() + (uint64_t)(seconds * 1e6);
         is_good && (load_now_us() < end_us || latencies->count == 0);) {
        for (size_t i = 0; is_good && i < CALLERS; i++) {
            if (callers[i].client == NULL || ready[i].revents != 0) {
                is_good = caller_turn(tool, options, &callers[i], latencies);
                ready[i] = (struct pollfd){.fd = columba_fd(callers[i].client), .events = POLLIN};
            }
        }
        poll(ready, CALLERS, TURN_MS);
    }
    for (size_t i = 0; i < CALLERS; i++) {
        caller_leave(&callers[i]);
    }
    columba_options_destroy(options);
    return is_good;
}

/* A client of the library cannot be told to connect again, so these are bare. They come together,
 * and each counts as long as all take. */
static bool returners_run(struct tool *tool, double seconds, struct histogram *latencies)
{
    struct bare_crowd crowd;
    bool is_good = bare_crowd_init(&crowd, tool);
    for (uint64_t end_us = load_now_us() + (uint64_t)(seconds * 1e6);
         is_good && (load_now_us() < end_us || latencies->count == 0);) {
        uint64_t began_us = load_now_us();
        is_good = bare_crowd_open(&crowd, CALLERS, 0);
        for (uint32_t i = 0; i < crowd.count; i++) {
            histogram_add(latencies, load_now_us() - began_us);
        }
        bare_crowd_close(&crowd);
    }
    return is_good;
}

static bool measure(struct tool *tool, double seconds, const char *mode,
                    bool (*run)(struct tool *tool, double seconds, struct histogram *latencies))
{
    struct node_cpu before = {0}, after = {0};
    struct histogram latencies = {0};
    bool is_good = node_cpu_take(&before, tool->client, tool->program) &&
                   run(tool, seconds, &latencies) &&
                   node_cpu_take(&after, tool->client, tool->program);
    if (is_good) {
        const double count = (double)latencies.count;
        const struct report report = {
            .mode = mode,
            .ops = latencies.count,
            .seconds = seconds,
            .ops_per_s = count / seconds,
            .in_flight_max = CALLERS,
            .p50_us = (double)histogram_quantile(&latencies, 0.5),
            .p99_us = (double)histogram_quantile(&latencies, 0.99),
            .p999_us = (double)histogram_quantile(&latencies, 0.999),
            .max_us = (double)latencies.max,
            .node_cpu_us_per_op = (double)(after.nodes_us - before.nodes_us) / count,
            .generator_cpu_us_per_op = (double)(after.generator_us - before.generator_us) / count};
        report_print(&report, NULL, tool->is_json);
        tool->has_printed = true;
    }
    node_cpu_clear(&before);
    node_cpu_clear(&after);
    return is_good;
}

bool reconnect_run(struct tool *tool, double seconds)
{
    return measure(tool, seconds, "reconnect", callers_run);
}

bool reconnect_again_run(struct tool *tool, double seconds)
{
    return measure(tool, seconds, "return", returners_run);
}
