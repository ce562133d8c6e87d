#include "gateway/metrics.h"

#include <inttypes.h>

#include "gateway/gateway.h"

#define PREFIX "columba_gateway_"
#define DURATION PREFIX "request_duration_seconds"

static const double bounds_s[METRICS_BUCKETS] = {0.001, 0.0025, 0.005, 0.01, 0.025, 0.05,
                                                 0.1,   0.25,   0.5,   1,    5,     30};

void metrics_record(struct method_metrics *metrics, enum status_code code, double duration_s)
{
    metrics->calls[code]++;
    metrics->count++;
    metrics->sum_s += duration_s;
    for (unsigned i = 0; i < METRICS_BUCKETS; i++) {
        metrics->buckets[i] += duration_s <= bounds_s[i];
    }
}

static void family_print(FILE *out, const char *name, const char *type, const char *help)
{
    fprintf(out, "# HELP %s %s\n# TYPE %s %s\n", name, help, name, type);
}

static void single_print(FILE *out, const char *name, const char *type, uint64_t value,
                         const char *help)
{
    family_print(out, name, type, help);
    fprintf(out, "%s %" PRIu64 "\n", name, value);
}

static void calls_print(FILE *out, const char *method, const struct method_metrics *metrics)
{
    for (enum status_code code = STATUS_OK; code < STATUS_CODE_COUNT; code++) {
        if (code == STATUS_OK || metrics->calls[code] > 0) {
            fprintf(out, PREFIX "requests_total{method=\"%s\",code=\"%s\"} %" PRIu64 "\n", method,
                    status_code_name(code), metrics->calls[code]);
        }
    }
}

static void durations_print(FILE *out, const char *method, const struct method_metrics *metrics)
{
    for (unsigned i = 0; i < METRICS_BUCKETS; i++) {
        fprintf(out, DURATION "_bucket{method=\"%s\",le=\"%g\"} %" PRIu64 "\n", method, bounds_s[i],
                metrics->buckets[i]);
    }
    fprintf(out, DURATION "_bucket{method=\"%s\",le=\"+Inf\"} %" PRIu64 "\n", method,
            metrics->count);
    fprintf(out, DURATION "_sum{method=\"%s\"} %f\n", method, metrics->sum_s);
    fprintf(out, DURATION "_count{method=\"%s\"} %" PRIu64 "\n", method, metrics->count);
}

static void tunnels_print(FILE *out, const struct tunnels *tunnels)
{
    single_print(out, PREFIX "tunnels", "gauge", tunnels->count, "Tunnels with a valid token.");
    single_print(out, PREFIX "tunnels_opened_total", "counter", tunnels->opened,
                 "Accepted logins.");
    single_print(out, PREFIX "tunnels_rejected_total", "counter", tunnels->rejected,
                 "Rejected logins.");
    single_print(out, PREFIX "tunnels_displaced_total", "counter", tunnels->displaced,
                 "Tunnels closed because their user had too many.");
    single_print(out, PREFIX "tunnel_timeouts_total", "counter", tunnels->timeouts,
                 "Tunnels closed because their client was silent.");
    single_print(out, PREFIX "tunnel_node_failures_total", "counter", tunnels->totals.node_failures,
                 "Tunnels whose node could not be reached.");
    single_print(out, PREFIX "tunnel_received_bytes_total", "counter",
                 tunnels->totals.received_bytes, "Bytes from clients.");
    single_print(out, PREFIX "tunnel_sent_bytes_total", "counter", tunnels->totals.sent_bytes,
                 "Bytes to clients.");
}

static void files_print(FILE *out, const struct files *files)
{
    single_print(out, PREFIX "file_transfers", "gauge", files->count, "Uploads and downloads.");
    single_print(out, PREFIX "file_received_bytes_total", "counter", files->received_bytes,
                 "Bytes of uploads.");
    single_print(out, PREFIX "file_sent_bytes_total", "counter", files->sent_bytes,
                 "Bytes of downloads.");
    single_print(out, PREFIX "file_sweeps_total", "counter", files->sweeper.sweeps,
                 "Finished sweeps.");
    single_print(out, PREFIX "file_sweep_failures_total", "counter", files->sweeper.failed_sweeps,
                 "Sweeps that could not check or remove every file.");
}

static void webhooks_print(FILE *out, struct webhook_metrics webhooks)
{
    single_print(out, PREFIX "webhook_sender", "gauge", webhooks.is_sender,
                 "1 if this gateway sends webhooks.");
    single_print(out, PREFIX "webhook_parts", "gauge", webhooks.parts,
                 "Parts of the change stream that this gateway sends, of 8.");
    single_print(out, PREFIX "webhook_backlog_seconds", "gauge", webhooks.backlog_s,
                 "How far the webhooks are behind.");
    single_print(out, PREFIX "webhook_events_total", "counter", webhooks.delivered,
                 "Events that the backend accepted.");
    single_print(out, PREFIX "webhook_failures_total", "counter", webhooks.failures,
                 "Failed attempts to read or deliver events.");
    single_print(out, PREFIX "webhook_gaps_total", "counter", webhooks.gaps,
                 "Times that undelivered events left the change stream.");
}

static const char *method_name(unsigned index)
{
    return index < CHAT_SERVICE.n_methods
               ? CHAT_SERVICE.methods[index].name
               : BACKEND_SERVICE.methods[index - CHAT_SERVICE.n_methods].name;
}

void metrics_print(const struct gateway *gateway, FILE *out)
{
    size_t resident_bytes = 0;
    uv_resident_set_memory(&resident_bytes);
    single_print(out, "process_resident_memory_bytes", "gauge", resident_bytes, "Resident memory.");
    single_print(out, PREFIX "ready", "gauge", gateway->is_ready, "1 if the cluster is reachable.");
    single_print(out, PREFIX "connections", "gauge", gateway->http.connection_count,
                 "Open HTTP connections.");
    single_print(out, PREFIX "requests_in_flight", "gauge", gateway->call_count,
                 "Calls that wait for the cluster, including Sync.");
    single_print(out, PREFIX "requests_delayed_total", "counter", gateway->user_queue.delayed,
                 "Calls that waited for earlier calls of the same user.");
    single_print(out, PREFIX "sessions", "gauge", gateway->sessions.count,
                 "Devices with a session on this gateway.");
    single_print(out, PREFIX "sessions_opened_total", "counter", gateway->sessions.opened,
                 "Sync calls that could not continue a session.");
    tunnels_print(out, &gateway->tunnels);
    files_print(out, &gateway->files);
    webhooks_print(out, webhooks_metrics(gateway->webhooks));
    single_print(out, PREFIX "read_timeouts_total", "counter", gateway->http.timeouts,
                 "Requests that arrived too slowly.");
    single_print(out, PREFIX "reload_failures_total", "counter", gateway->failed_reloads,
                 "Reloads that left the previous keys in use.");
    single_print(out, PREFIX "jwks_failures_total", "counter", gateway->provider.failures,
                 "Failed fetches of the identity provider's keys.");
    family_print(out, PREFIX "requests_total", "counter", "Finished calls.");
    for (unsigned i = 0; i < GATEWAY_METHODS; i++) {
        calls_print(out, method_name(i), &gateway->metrics[i]);
    }
    family_print(out, DURATION, "histogram", "Time from a complete request to its response.");
    for (unsigned i = 0; i < GATEWAY_METHODS; i++) {
        if (gateway->metrics[i].count > 0) {
            durations_print(out, method_name(i), &gateway->metrics[i]);
        }
    }
}
