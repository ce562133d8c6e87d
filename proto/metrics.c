#include "proto/metrics.h"

#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

/* Ends the description of a counter in `info` that can also fall. */
#define GAUGE_MARK " (now)"

struct metric {
    const char *object; /* in `info`; empty: the top level */
    const char *member;
    double divisor;
    const char *name;
    const char *help;
};

static const struct metric basic_metrics[] = {
    {"nodes", "live", 1, "nodes_live", "nodes that this node sees as up, including itself"},
    {"nodes", "down", 1, "nodes_down", "nodes of the ring that this node does not see as up"},
    {"nodes", "rebuilding", 1, "nodes_rebuilding",
     "nodes that are being rebuilt and are excluded from quorums"},
    {"node", "load_bytes", 1, "load_bytes", "size of the node's data"},
    {"engine", "disk_free_bytes", 1, "disk_free_bytes", "free space on the node's disk"},
    {"engine", "compaction_pending_bytes", 1, "compaction_pending_bytes",
     "data waiting for compaction"},
    {"connections", "clients", 1, "clients", "open client connections"},
    {"", "connections_max", 1, "clients_max", "limit on client connections"},
    {"clock", "offset_ms", 1e3, "clock_offset_seconds",
     "the node's clock minus the median of the other nodes' clocks"},
    {"", "uptime_ms", 1e3, "uptime_seconds", "time since the node started"},
    {"", "rss_bytes", 1, "resident_bytes", "resident memory of the process"},
    {"", "cpu_us", 1e6, "cpu_seconds_total", "CPU time used by the process"},
};

/* Left out when the node reports no value, because 0 would mean that all is well. */
static const struct metric optional_metrics[] = {
    {"risk", "ranges", 1, "ranges", "token ranges of all keyspaces"},
    {"risk", "ranges_under_replicated", 1, "ranges_under_replicated",
     "ranges with a replica that is down, rebuilding or out of disk space"},
    {"risk", "ranges_at_risk", 1, "ranges_at_risk",
     "under-replicated ranges that lose their quorum with one more failure"},
    {"risk", "ranges_unavailable", 1, "ranges_unavailable", "ranges without a quorum"},
    {"risk", "peers_unreachable", 1, "peers_unreachable",
     "nodes to which this node cannot send requests"},
    {"risk", "repair_age_ms", 1e3, "repair_age_seconds",
     "time since anti-entropy repair was last up to date"},
    {"risk", "scrub_age_ms", 1e3, "scrub_age_seconds",
     "longest time for which a range of this node has not been scrubbed"},
    {"risk", "scrub_interval_ms", 1e3, "scrub_interval_seconds", "the configured scrub_interval"},
    {"risk", "backup_age_ms", 1e3, "backup_age_seconds", "age of the node's newest backup"},
    {"risk", "backup_verified_age_ms", 1e3, "backup_verified_age_seconds",
     "time since the node verified the backups and found no problem"},
    {"risk", "backup_failed", 1, "backup_failed", "1 if the node's last backup failed"},
    {"risk", "backup_warnings", 1, "backup_warnings",
     "1 if the newest backup could not remove old ones, or met a lifecycle rule"},
    {"risk", "erasure_failed", 1, "erasure_failed",
     "1 if the node's last attempt to complete background erasures failed"},
    {"risk", "hints_held_back", 1, "hints_held_back",
     "1 while the node holds hints and their delivery is paused"},
    {"risk", "task_stalled_ms", 1e3, "task_stalled_seconds",
     "the longest time for which a running task has made no progress"},
    {"risk", "upgrade_pending", 1, "upgrade_pending",
     "1 while the cluster uses an older format than this node supports"},
    {"engine", "disk_total_bytes", 1, "disk_size_bytes", "size of the node's disk"},
    {"engine", "disk_writable_bytes", 1, "disk_writable_bytes",
     "free space that is left before writes are rejected"},
    {"engine", "commit_age_ms", 1e3, "commit_age_seconds",
     "time for which the current commit has been running"},
    {"engine", "commit_median_us", 1e6, "commit_median_seconds",
     "median commit time of the last five to ten seconds"},
    {"engine", "commit_samples", 1, "commit_samples", "commits on which that median is based"},
    {"risk", "push_backlog_ms", 1e3, "push_backlog_seconds",
     "time for which the push service has been failing or behind"},
    {"risk", "write_pressure", 1, "write_pressure_ratio",
     "backlog of flushes and compactions: 0 while they keep up, 1 when writes would stop"},
    {"risk", "core_load", 1, "core_load_ratio", "share of one CPU that the core thread uses"},
    {"risk", "core_wait", 1, "core_wait_ratio",
     "share of time that the core thread waits for a CPU"},
    {"risk", "memory_missing_bytes", 1, "memory_missing_bytes",
     "memory that the node may use beyond the limit of its container"},
    {"traffic", "errors", 1, "request_errors_total",
     "accepted client requests that failed through no fault of the client"},
    {"traffic", "slow", 1, "slow_requests_total", "client requests slower than slow_request"},
    {"traffic", "top_conversation_per_s", 1, "top_conversation_rate",
     "requests per second for the busiest conversation"},
    {"traffic", "top_conversation_share", 1, "top_conversation_ratio",
     "the busiest conversation's share of client requests"},
};

struct output {
    FILE *file;
    const char *node;
    const char *family; /* the one being written */
};

static const char *text_of(const json_t *value)
{
    return json_is_string(value) ? json_string_value(value) : "?";
}

static bool ends_with(const char *text, const char *end)
{
    return strlen(text) > strlen(end) && strcmp(text + strlen(text) - strlen(end), end) == 0;
}

static void quoted_put(FILE *file, const char *text)
{
    putc('"', file);
    for (; *text != '\0'; text++) {
        if (*text == '"' || *text == '\\' || *text == '\n') {
            putc('\\', file);
        }
        putc(*text == '\n' ? 'n' : *text, file);
    }
    putc('"', file);
}

static void family_begin(struct output *out, const char *name, const char *type, const char *help)
{
    out->family = name;
    fprintf(out->file, "# HELP columba_%s %s\n# TYPE columba_%s %s\n", name, help, name, type);
}

/* `labels`: names and values in turn, ended by NULL. */
static void sample_put(const struct output *out, const char *suffix, const char *const *labels,
                       double value)
{
    fprintf(out->file, "columba_%s%s{node=", out->family, suffix);
    quoted_put(out->file, out->node);
    for (; *labels != NULL; labels += 2) {
        fprintf(out->file, ",%s=", labels[0]);
        quoted_put(out->file, labels[1]);
    }
    fprintf(out->file, "} %.17g\n", value);
}

#define LABELS(...) ((const char *const[]){__VA_ARGS__, NULL})

static void single_put(struct output out, const char *name, bool is_gauge, const char *help,
                       double value)
{
    family_begin(&out, name, is_gauge ? "gauge" : "counter", help);
    sample_put(&out, "", LABELS(NULL), value);
}

static void metric_put(struct output out, const json_t *info, const struct metric *metric,
                       bool is_optional)
{
    const json_t *object = *metric->object == '\0' ? info : json_object_get(info, metric->object);
    const json_t *value = json_object_get(object, metric->member);
    if (!is_optional || json_is_number(value)) {
        single_put(out, metric->name, !ends_with(metric->name, "_total"), metric->help,
                   json_number_value(value) / metric->divisor);
    }
}

static void identity_put(struct output out, const json_t *info)
{
    const json_t *node = json_object_get(info, "node");
    family_begin(&out, "info", "gauge", "identifies the node in its labels; always 1");
    sample_put(&out, "",
               LABELS("cluster", text_of(json_object_get(info, "cluster")), "datacenter",
                      text_of(json_object_get(node, "datacenter")), "rack",
                      text_of(json_object_get(node, "rack")), "version",
                      text_of(json_object_get(info, "version"))),
               1);
}

static void states_put(struct output out, const json_t *info)
{
    const json_t *down = json_object_get(json_object_get(info, "risk"), "peers_down");
    family_begin(&out, "node_state", "gauge", "has the node's state in its label; always 1");
    sample_put(&out, "", LABELS("state", text_of(json_object_get(info, "state"))), 1);
    family_begin(&out, "peer_down", "gauge", "1 for each peer that this node sees as down");
    for (size_t i = 0; i < json_array_size(down); i++) {
        sample_put(&out, "", LABELS("peer", text_of(json_array_get(down, i))), 1);
    }
}

static void keyspaces_put(struct output out, json_t *sizes)
{
    const char *name = NULL;
    json_t *bytes = NULL;
    if (json_object_size(sizes) > 0) {
        family_begin(&out, "keyspace_bytes", "gauge",
                     "estimated size of a keyspace in the node's tables");
    }
    json_object_foreach(sizes, name, bytes)
    {
        sample_put(&out, "", LABELS("keyspace", name), json_number_value(bytes));
    }
}

static void counters_put(struct output out, json_t *counters, const json_t *texts)
{
    const char *key = NULL;
    json_t *value = NULL;
    json_object_foreach(counters, key, value)
    {
        char name[128];
        const char *help = text_of(json_object_get(texts, key));
        const bool is_gauge = ends_with(help, GAUGE_MARK);
        snprintf(name, sizeof name, "%s%s", key, is_gauge ? "" : "_total");
        single_put(out, name, is_gauge, help, json_number_value(value));
    }
}

static void histogram_put(const struct output *out, const char *label, const char *key,
                          const json_t *histogram)
{
    const double count = json_number_value(json_object_get(histogram, "count"));
    json_t *buckets = json_object_get(histogram, "up_to_us");
    const char *bound_us = NULL;
    json_t *value = NULL;
    json_object_foreach(buckets, bound_us, value)
    {
        char bound[32];
        snprintf(bound, sizeof bound, "%g", strtod(bound_us, NULL) / 1e6);
        sample_put(out, "_bucket", LABELS(label, key, "le", bound), json_number_value(value));
    }
    sample_put(out, "_bucket", LABELS(label, key, "le", "+Inf"), count);
    sample_put(out, "_sum", LABELS(label, key),
               json_number_value(json_object_get(histogram, "sum_us")) / 1e6);
    sample_put(out, "_count", LABELS(label, key), count);
}

static void histograms_put(const struct output *out, const char *label, json_t *histograms)
{
    const char *key = NULL;
    json_t *histogram = NULL;
    json_object_foreach(histograms, key, histogram)
    {
        histogram_put(out, label, key, histogram);
    }
}

void metrics_write(FILE *out, const json_t *info)
{
    struct output output = {
        .file = out, .node = text_of(json_object_get(json_object_get(info, "node"), "name"))};
    const json_t *texts = json_object_get(info, "texts");
    const json_t *traffic = json_object_get(info, "traffic");
    identity_put(output, info);
    for (size_t i = 0; i < sizeof basic_metrics / sizeof *basic_metrics; i++) {
        metric_put(output, info, &basic_metrics[i], false);
    }
    for (size_t i = 0; i < sizeof optional_metrics / sizeof *optional_metrics; i++) {
        metric_put(output, info, &optional_metrics[i], true);
    }
    keyspaces_put(output, json_object_get(info, "keyspace_bytes"));
    counters_put(output, json_object_get(info, "counters"), texts);
    counters_put(output, json_object_get(info, "shell"), texts);
    family_begin(&output, "latency_seconds", "histogram", "latency of client requests and commits");
    histograms_put(&output, "of", json_object_get(info, "latencies"));
    if (traffic != NULL) { /* 0.1.0 reports none of these */
        family_begin(&output, "request_duration_seconds", "histogram",
                     "latency of client requests by type; SYNC includes its long poll");
        histograms_put(&output, "type", json_object_get(traffic, "types"));
        states_put(output, info);
    }
}
