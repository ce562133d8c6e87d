#include "bench/counter.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/histogram.h"
#include "bench/load.h"

#define NAME_BYTES 128u
/* As many calls as a client has under way by default. */
#define ADDERS_MAX 2000
#define SECONDS_MAX 120.0

struct counter_options {
    const char *prefix;
    uint32_t adders;
    uint32_t values;    /* adder i adds to value i modulo this */
    uint32_t additions; /* of each adder */
};

struct counter;

struct adder {
    struct counter *counter;
    char name[NAME_BYTES];
    uint64_t revision;
    uint64_t count; /* as the value says */
    uint32_t left;
    uint64_t began_us;
};

struct counter {
    struct tool *tool;
    const struct counter_options *options;
    struct adder *adders;
    uint32_t busy;
    uint64_t end_us;   /* no addition is asked for after it */
    bool is_cut_short; /* by that */
    uint64_t added;
    uint64_t attempts;
    uint64_t failed;
    struct histogram latencies;
};

static void value_name(const struct counter_options *options, uint32_t value, char *out_name)
{
    snprintf(out_name, NAME_BYTES, "%s-%u", options->prefix, value);
}

static uint64_t count_of(const struct columba_cas_value *value)
{
    uint64_t count = 0;
    if (value->value_bytes == sizeof(count)) {
        memcpy(&count, value->value, sizeof(count));
    }
    return count;
}

static void add(struct adder *adder);

static void answered(struct columba_future *future, void *user)
{
    struct adder *adder = user;
    struct counter *counter = adder->counter;
    const struct columba_cas_value *value = columba_future_cas(future);
    if (!value) {
        if (counter->failed++ == 0) {
            tool_say_error(counter->tool, adder->name, columba_future_error(future));
        }
        counter->busy--;
        columba_future_destroy(future);
        return;
    }
    adder->revision = value->revision;
    adder->count = count_of(value);
    if (value->was_changed) {
        uint64_t now_us = load_now_us();
        histogram_add(&counter->latencies, now_us - adder->began_us);
        adder->began_us = now_us;
        adder->left--;
        counter->added++;
    }
    columba_future_destroy(future);
    counter->is_cut_short =
        counter->is_cut_short || (adder->left > 0 && load_now_us() >= counter->end_us);
    if (adder->left > 0 && !counter->is_cut_short) {
        add(adder);
    } else {
        counter->busy--;
    }
}

static void add(struct adder *adder)
{
    const uint64_t next = adder->count + 1;
    adder->counter->attempts++;
    struct columba_future *future = columba_cas(adder->counter->tool->client,
                                                &(struct columba_cas_change){
                                                    .name = adder->name,
                                                    .revision = adder->revision,
                                                    .value = &next,
                                                    .value_bytes = sizeof(next),
                                                },
                                                NULL);
    columba_future_set_callback(future, answered, adder);
}

/* The sum of all values; UINT64_MAX: one cannot be read (said). */
static uint64_t values_sum(struct counter *counter)
{
    uint64_t sum = 0;
    for (uint32_t i = 0; i < counter->options->values; i++) {
        char name[NAME_BYTES];
        value_name(counter->options, i, name);
        struct columba_future *future = columba_cas_read(counter->tool->client, name, NULL);
        bool is_read = tool_wait(counter->tool, future, "value %s", name);
        sum += is_read ? count_of(columba_future_cas(future)) : 0;
        columba_future_destroy(future);
        if (!is_read) {
            return UINT64_MAX;
        }
    }
    return sum;
}

static void print(const struct counter *counter, double seconds, uint64_t sum)
{
    const struct histogram *latencies = &counter->latencies;
    double p50_ms = (double)histogram_quantile(latencies, 0.5) / 1e3;
    double p99_ms = (double)histogram_quantile(latencies, 0.99) / 1e3;
    if (counter->tool->is_json) {
        tool_print_json(counter->tool,
                        json_pack("{s:s, s:I, s:I, s:I, s:I, s:f, s:f, s:f, s:f}", "mode",
                                  "counter", "added", (json_int_t)counter->added, "sum",
                                  (json_int_t)sum, "attempts", (json_int_t)counter->attempts,
                                  "errors", (json_int_t)counter->failed, "seconds", seconds,
                                  "added_per_s", (double)counter->added / seconds, "p50_ms", p50_ms,
                                  "p99_ms", p99_ms));
        return;
    }
    printf("counter: %" PRIu64 " added in %.1f s by %u clients, %.0f/s, %" PRIu64
           " attempts; the values' sum has grown by %" PRIu64
           "\n  latency of an addition p50 %.2f ms, p99 %.2f ms\n",
           counter->added, seconds, counter->options->adders, (double)counter->added / seconds,
           counter->attempts, sum, p50_ms, p99_ms);
}

static bool counter_drive(struct counter *counter)
{
    const struct counter_options *options = counter->options;
    uint64_t before = values_sum(counter);
    if (before == UINT64_MAX) {
        return false;
    }
    uint64_t start_us = load_now_us();
    counter->end_us = start_us + (uint64_t)(SECONDS_MAX * 1e6);
    for (uint32_t i = 0; i < options->adders; i++) {
        struct adder *adder = &counter->adders[i];
        *adder =
            (struct adder){.counter = counter, .left = options->additions, .began_us = start_us};
        value_name(options, i % options->values, adder->name);
        counter->busy++;
        add(adder);
    }
    while (counter->busy > 0) {
        columba_dispatch(counter->tool->client, 50);
    }
    double seconds = (double)(load_now_us() - start_us) / 1e6;
    uint64_t sum = values_sum(counter);
    if (sum == UINT64_MAX) {
        return false;
    }
    print(counter, seconds, sum - before);
    if (counter->is_cut_short) {
        tool_say(counter->tool, "some clients had not finished after %.0f s: lower --additions",
                 seconds);
        return false;
    }
    /* What failed may have been done all the same. */
    bool is_exact =
        sum - before >= counter->added && sum - before <= counter->added + counter->failed;
    if (!is_exact) {
        tool_say(counter->tool, "%" PRIu64 " were added, and the values have grown by %" PRIu64,
                 counter->added, sum - before);
    }
    return is_exact && counter->failed == 0;
}

static enum tool_exit counter_run(struct tool *tool, const struct counter_options *options)
{
    struct counter *counter = calloc(1, sizeof(*counter));
    struct adder *adders = calloc(options->adders, sizeof(*adders));
    enum tool_exit result = TOOL_FAILED;
    if (counter && adders) {
        *counter = (struct counter){.tool = tool, .options = options, .adders = adders};
        result = counter_drive(counter) ? TOOL_DONE : TOOL_FAILED;
    } else {
        tool_say(tool, "out of memory");
    }
    free(adders);
    free(counter);
    return result;
}

enum tool_exit counter_command(struct tool *tool, int argc, const char **argv)
{
    char *adders = NULL, *values = NULL, *additions = NULL, *prefix = NULL;
    const struct poptOption table[] = {
        {"adders", 0, POPT_ARG_STRING, &adders, 0, "concurrent clients (default 250)", "N"},
        {"values", 0, POPT_ARG_STRING, &values, 0, "values that the clients share (default 1)",
         "N"},
        {"additions", 0, POPT_ARG_STRING, &additions, 0, "additions per client (default 1)", "N"},
        {"prefix", 0, POPT_ARG_STRING, &prefix, 0, "prefix of the values' names (default counter)",
         "NAME"},
        POPT_TABLEEND,
    };
    enum tool_exit result;
    uint64_t adder_count = 250, value_count = 1, addition_count = 1;
    if (tool_parse(tool, argc, argv, table, 0, 0, &result)) {
        result = TOOL_USAGE;
        if ((!adders || tool_number(tool, "--adders", adders, 1, ADDERS_MAX, &adder_count)) &&
            (!values || tool_number(tool, "--values", values, 1, ADDERS_MAX, &value_count)) &&
            (!additions ||
             tool_number(tool, "--additions", additions, 1, UINT32_MAX, &addition_count)) &&
            tool_connect(tool, &result)) {
            result =
                counter_run(tool, &(struct counter_options){.prefix = prefix ? prefix : "counter",
                                                            .adders = (uint32_t)adder_count,
                                                            .values = (uint32_t)value_count,
                                                            .additions = (uint32_t)addition_count});
        }
    }
    free(adders);
    free(values);
    free(additions);
    free(prefix);
    return result;
}
