/*
 * `columbactl metrics`: what `info` says, in the text format of Prometheus. Every sample has the
 * node's name, so that those of several nodes may lie in one place; what is only counted up is a
 * counter and ends in _total, and units are seconds and bytes, as is usual there.
 */
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/tools/columbactl/columbactl_tables.h"

/* At the end of a counter's text in `info`: it goes down, too. */
#define GAUGE_MARK " (now)"

/* X(object or "", member, divisor, name, type, text): what is told beside the counters. */
#define METRICS(X)                                                                                 \
    X("nodes", "live", 1, "nodes_live", "gauge",                                                   \
      "nodes that this node sees as up, including itself")                                         \
    X("nodes", "down", 1, "nodes_down", "gauge",                                                   \
      "nodes of the ring that this node does not see as up")                                       \
    X("nodes", "rebuilding", 1, "nodes_rebuilding", "gauge",                                       \
      "nodes that are being rebuilt and are excluded from quorums")                                \
    X("node", "load_bytes", 1, "load_bytes", "gauge", "size of the node's data")                   \
    X("engine", "disk_free_bytes", 1, "disk_free_bytes", "gauge", "free space on the node's disk") \
    X("engine", "compaction_pending_bytes", 1, "compaction_pending_bytes", "gauge",                \
      "data waiting for compaction")                                                               \
    X("connections", "clients", 1, "clients", "gauge", "open client connections")                  \
    X("", "connections_max", 1, "clients_max", "gauge", "limit on client connections")             \
    X("clock", "offset_ms", 1e3, "clock_offset_seconds", "gauge",                                  \
      "the node's clock minus the median of the other nodes' clocks")                              \
    X("", "uptime_ms", 1e3, "uptime_seconds", "gauge", "time since the node started")              \
    X("", "rss_bytes", 1, "resident_bytes", "gauge", "resident memory of the process")             \
    X("", "cpu_us", 1e6, "cpu_seconds_total", "counter", "CPU time used by the process")

/* A label's value: what would end it is escaped. */
static void value_put(const char *text)
{
    for (; *text != '\0'; text++) {
        if (*text == '"' || *text == '\\') {
            putchar('\\');
        }
        putchar(*text);
    }
}

static void label_put(const char *before, const json_t *object, const char *key)
{
    printf("%s%s=\"", before, key);
    value_put(show_text(object, key));
    putchar('"');
}

static void family_put(const char *name, const char *type, const char *text)
{
    printf("# HELP columba_%s %s\n# TYPE columba_%s %s\n", name, text, name, type);
}

/* `of` and `up_to`: a histogram's further labels, or NULL. */
struct sample {
    const char *name;
    const char *node;
    const char *of;
    const char *up_to;
};

static void sample_put(const struct sample *sample, double value)
{
    printf("columba_%s{node=\"", sample->name);
    value_put(sample->node);
    if (sample->of != NULL) {
        printf("\",of=\"%s", sample->of);
    }
    if (sample->up_to != NULL) {
        printf("\",le=\"%s", sample->up_to);
    }
    printf("\"} %.17g\n", value);
}

static void info_put(const json_t *answer)
{
    const json_t *node = json_object_get(answer, "node");
    family_put("info", "gauge", "identifies the node in its labels; always 1");
    printf("columba_info{node=\"");
    value_put(show_text(node, "name"));
    putchar('"');
    label_put(",", answer, "cluster");
    label_put(",", node, "datacenter");
    label_put(",", node, "rack");
    label_put(",", answer, "version");
    puts("} 1");
}

static void counters_put(const json_t *counters, const json_t *texts, const char *node)
{
    const char *key;
    json_t *value;
    json_object_foreach((json_t *)(uintptr_t)counters, key, value)
    {
        char name[128];
        const char *text = show_text(texts, key);
        size_t size = strlen(text);
        size_t mark = strlen(GAUGE_MARK);
        bool is_gauge = size > mark && strcmp(text + size - mark, GAUGE_MARK) == 0;
        snprintf(name, sizeof(name), "%s%s", key, is_gauge ? "" : "_total");
        family_put(name, is_gauge ? "gauge" : "counter", text);
        sample_put(&(struct sample){name, node, NULL, NULL}, json_number_value(value));
    }
}

static void latency_put(const char *of, const json_t *latency, const char *node)
{
    const char *limit_us;
    json_t *count;
    const double all = json_number_value(json_object_get(latency, "count"));
    const double sum_us = json_number_value(json_object_get(latency, "sum_us"));
    json_object_foreach(json_object_get(latency, "up_to_us"), limit_us, count)
    {
        char up_to[32];
        snprintf(up_to, sizeof(up_to), "%g", strtod(limit_us, NULL) / 1e6);
        sample_put(&(struct sample){"latency_seconds_bucket", node, of, up_to},
                   json_number_value(count));
    }
    sample_put(&(struct sample){"latency_seconds_bucket", node, of, "+Inf"}, all);
    sample_put(&(struct sample){"latency_seconds_sum", node, of, NULL}, sum_us / 1e6);
    sample_put(&(struct sample){"latency_seconds_count", node, of, NULL}, all);
}

static void latencies_put(const json_t *latencies, const char *node)
{
    const char *of;
    json_t *latency;
    family_put("latency_seconds", "histogram", "latency of client requests and commits");
    json_object_foreach((json_t *)(uintptr_t)latencies, of, latency)
    {
        latency_put(of, latency, node);
    }
}

void show_metrics(const json_t *answer)
{
    const json_t *texts = json_object_get(answer, "texts");
    const char *node = show_text(json_object_get(answer, "node"), "name");
    info_put(answer);
#define X(object, member, divisor, name, type, text)                                               \
    {                                                                                              \
        const json_t *in = *(object) == '\0' ? answer : json_object_get(answer, object);           \
        family_put(name, type, text);                                                              \
        sample_put(&(struct sample){name, node, NULL, NULL},                                       \
                   json_number_value(json_object_get(in, member)) / (divisor));                    \
    }
    METRICS(X)
#undef X
    counters_put(json_object_get(answer, "counters"), texts, node);
    counters_put(json_object_get(answer, "shell"), texts, node);
    latencies_put(json_object_get(answer, "latencies"), node);
}
