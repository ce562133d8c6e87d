#include "node/shell/monitor/monitor.h"

#include <stdlib.h>

#include "base/assert.h"
#include "node/shell/config/memory_plan.h"
#include "node/shell/monitor/overview.h"
#include "node/shell/monitor/risk.h"
#include "node/shell/monitor/slow_log.h"
#include "node/shell/monitor/strain.h"
#include "node/shell/monitor/survey.h"
#include "node/shell/monitor/symptoms.h"
#include "node/shell/monitor/top.h"
#include "node/shell/monitor/traffic.h"
#include "node/shell/node.h"
#include "node/shell/report/admin_call.h"
#include "node/shell/report/report.h"
#include "node/shell/report/task_report.h"
#include "proto/request.h"

#define TICK_MS 1000U
/* Finished tasks in a node's activity report. */
#define FINISHED_TASKS_MAX 3U

struct monitor {
    struct observer observer;
    const char *http_address;
    const char *token;
    uv_timer_t tick;
    bool has_met_peers;
    struct names names;
    struct top top;
    struct traffic traffic;
    struct slow_log slow;
    struct risk risk;
    struct strain strain;
    struct symptoms symptoms;
    struct survey survey;
    uint64_t top_requests[INTAKE_ADMINISTRATION_REQUESTS]; /* ids; they wait for the survey */
    unsigned top_request_count;
};

static struct monitor *monitor_of(const struct node *node)
{
    return container_of(node->observer, struct monitor, observer);
}

/* ---- reports ---- */

const char *monitor_unready_reason(struct node *node)
{
    struct monitor *monitor = monitor_of(node);
    if (node->mode != NODE_NORMAL || node->ring.keeper.is_out) {
        return "draining";
    }
    if (gossiper_stands_aside(node, node->self)) {
        return "clock_wrong";
    }
    if (node->directory.is_rebuilding) {
        return "rebuilding";
    }
    monitor->has_met_peers = monitor->has_met_peers || ready_has_met_peers(node);
    return monitor->has_met_peers ? NULL : "starting";
}

static const char *state_name(struct node *node)
{
    const struct topology_node *self = &node->topology->nodes[node->self];
    const char *reason = monitor_unready_reason(node);
    if (reason != NULL) {
        return reason;
    }
    if (node->disk.is_full) {
        return "disk_full";
    }
    if (topology_node_joins(self)) {
        return "joining";
    }
    return member_is_going(self->state) && !self->goes_on ? "leaving" : "normal";
}

static json_t *disk_report(struct node *node)
{
    const struct disk_usage disk = disk_usage_of(node);
    const struct recent_latency commits =
        traffic_recent(&monitor_of(node)->traffic, node, LATENCY_COMMIT);
    struct committer *committer = &node->committer;
    const uint64_t age_ms = committer->is_busy ? committer_elapsed_ns(committer) / 1000000U : 0;
    return json_pack("{s:o, s:I, s:I, s:I, s:I, s:I, s:I}", "directory",
                     report_text(slice_of_text(node->directory.path)), "disk_free_bytes",
                     (json_int_t)disk.free_bytes, "disk_total_bytes", (json_int_t)disk.total_bytes,
                     "disk_writable_bytes", (json_int_t)disk.writable_bytes, "commit_age_ms",
                     (json_int_t)age_ms, "commit_median_us", (json_int_t)commits.p50_us,
                     "commit_samples", (json_int_t)commits.count);
}

/* The part of `info` that is cheap enough to examine every second. */
static json_t *vitals_report(struct node *node)
{
    const struct monitor *monitor = monitor_of(node);
    const struct top_rate busiest = top_busiest_conversation(&monitor->top, node_now_ms(node));
    const uint64_t needed = memory_plan_ceiling_bytes(node->config);
    const uint64_t allowed = node->config->container_bytes;
    const uint64_t missing = needed > allowed ? needed - allowed : 0;
    return json_pack(
        "{s:{s:b}, s:o, s:{s:f, s:f}, s:{s:I, s:I, s:f, s:f, s:f}}", "node", "disk_full",
        node->disk.is_full, "engine", disk_report(node), "traffic", "top_conversation_per_s",
        busiest.per_s, "top_conversation_share", busiest.share, "risk", "push_backlog_ms",
        (json_int_t)risk_push_backlog_ms(&monitor->risk, node), "memory_missing_bytes",
        (json_int_t)missing, "write_pressure", monitor->strain.write_pressure, "core_load",
        monitor->strain.core_load, "core_wait", monitor->strain.core_wait);
}

static void info_extend(struct node *node, json_t *info)
{
    struct monitor *monitor = monitor_of(node);
    json_object_set_new(info, "traffic",
                        json_pack("{s:I, s:I, s:o}", "errors", (json_int_t)monitor->traffic.errors,
                                  "slow", (json_int_t)monitor->slow.count, "types",
                                  traffic_types_report(&monitor->traffic)));
    json_object_update_new(info,
                           json_pack("{s:s?, s:b, s:s, s:o}", "http_address",
                                     *monitor->http_address ? monitor->http_address : NULL, "ready",
                                     monitor_unready_reason(node) == NULL, "state",
                                     state_name(node), "risk", risk_report(&monitor->risk, node)));
    json_t *vitals = vitals_report(node);
    json_object_update_recursive(info, vitals);
    json_decref(vitals);
    repair_risk_add(node, json_object_get(info, "risk"));
}

static json_t *recent_tasks_report(struct node *node)
{
    json_t *report = tasks_report(core_tasks(node->core), node->turn.unix_ms);
    const json_t *all = json_object_get(report, "tasks");
    json_t *recent = json_array();
    for (size_t i = 0, finished = 0; i < json_array_size(all); i++) {
        json_t *task = json_array_get(all, i);
        if (json_is_null(json_object_get(task, "ended_ms")) || finished++ < FINISHED_TASKS_MAX) {
            json_array_append(recent, task);
        }
    }
    json_decref(report);
    return recent;
}

static json_t *activity_report(struct node *node)
{
    struct monitor *monitor = monitor_of(node);
    const struct disk_usage disk = disk_usage_of(node);
    json_t *report =
        json_pack("{s:I, s:I, s:I, s:I, s:I, s:o, s:o, s:o}", "uptime_ms",
                  (json_int_t)(totals_get(node).uptime_ns / 1000000U), "rss_bytes",
                  (json_int_t)report_resident_bytes(), "clients",
                  (json_int_t)node->intake.sides[INTAKE_CLIENTS].connections, "disk_free_bytes",
                  (json_int_t)disk.free_bytes, "disk_total_bytes", (json_int_t)disk.total_bytes,
                  "tasks", recent_tasks_report(node), "top", top_report(&monitor->top, node),
                  "slow", slow_log_report(&monitor->slow, node, &monitor->names));
    json_object_update_new(report, symptoms_report(node));
    json_object_update_new(report, traffic_recent_report(&monitor->traffic, node));
    return report;
}

json_t *monitor_cluster_report(struct node *node)
{
    struct survey *survey = &monitor_of(node)->survey;
    survey_ask(survey, node);
    return survey_report(survey, node, activity_report(node));
}

static json_t *cluster_top_report(struct node *node)
{
    json_t *cluster = survey_report(&monitor_of(node)->survey, node, activity_report(node));
    overview_merge(cluster);
    const json_t *nodes = json_object_get(cluster, "nodes");
    json_t *missing = json_array();
    for (size_t i = 0; i < json_array_size(nodes); i++) {
        const json_t *member = json_array_get(nodes, i);
        if (json_is_null(json_object_get(member, "activity"))) {
            json_array_append(missing, json_object_get(member, "name"));
        }
    }
    json_t *top = json_incref(json_object_get(cluster, "top"));
    json_object_set_new(top, "missing", missing);
    json_decref(cluster);
    return top;
}

/* ---- admin commands ---- */

static bool call_has_monitor(const struct call *call)
{
    if (call->node->observer == NULL) {
        request_refuse(call->node, call->request, ERR_STARTING, "this node is not monitored yet");
    }
    return call->node->observer != NULL;
}

static void top_requests_answer(struct node *node)
{
    struct monitor *monitor = monitor_of(node);
    while (monitor->top_request_count > 0 && !survey_is_waiting(&monitor->survey, node)) {
        struct request *request =
            requests_find(&node->requests, monitor->top_requests[--monitor->top_request_count]);
        if (request != NULL) {
            answer_json(node, request, cluster_top_report(node));
        }
    }
}

void top_run(const struct call *call)
{
    struct node *node = call->node;
    if (call_has_monitor(call)) {
        struct monitor *monitor = monitor_of(node);
        COLUMBA_ASSERT(monitor->top_request_count < INTAKE_ADMINISTRATION_REQUESTS);
        monitor->top_requests[monitor->top_request_count++] =
            requests_id(&node->requests, call->request);
        survey_ask(&monitor->survey, node);
        top_requests_answer(node);
    }
}

void activity_run(const struct call *call)
{
    if (!call_has_monitor(call)) {
        return;
    }
    json_t *report = activity_report(call->node);
    if (call->request->connection->state != CONNECTION_NODE) { /* monitor identities get no names */
        json_object_del(report, "top");
        json_object_del(report, "slow");
    }
    answer_json(call->node, call->request, report);
}

void console_run(const struct call *call)
{
    if (!call_has_monitor(call)) {
        return;
    }
    const struct monitor *monitor = monitor_of(call->node);
    if (*monitor->http_address == '\0') {
        request_refuse(call->node, call->request, ERR_NOT_SUPPORTED,
                       "this node does not serve HTTP: set http_listen in its configuration");
        return;
    }
    answer_json(call->node, call->request,
                json_pack("{s:s+++, s:s, s:s}", "url", "http://", monitor->http_address,
                          "/#token=", monitor->token, "address", monitor->http_address, "token",
                          monitor->token));
}

/* ---- events ---- */

static void request_observe(struct node *node, const struct request *request,
                            const struct message *message)
{
    top_add(&monitor_of(node)->top, request, message);
}

static void response_observe(struct node *node, const struct request *request,
                             const struct message *message)
{
    if (request_kind_of(request->type) != NULL) {
        struct monitor *monitor = monitor_of(node);
        const enum columba_error error =
            message->type == MESSAGE_STATUS ? message->status.error : COLUMBA_OK;
        traffic_add(&monitor->traffic, node, request, error);
        slow_log_add(&monitor->slow, node, request, error);
    }
}

static void peer_response_observe(struct node *node, uint16_t peer, const struct message *message)
{
    survey_receive(&monitor_of(node)->survey, node, peer, message);
    top_requests_answer(node);
}

static void tick_fired(uv_timer_t *timer)
{
    struct node *node = timer->data;
    struct monitor *monitor = monitor_of(node);
    if (node->mode == NODE_STOPPING) {
        return;
    }
    turn_begin(node);
    top_tick(&monitor->top, node);
    traffic_tick(&monitor->traffic, node);
    risk_tick(&monitor->risk, node);
    strain_tick(&monitor->strain, node);
    json_t *vitals = vitals_report(node);
    symptoms_log(&monitor->symptoms, node, vitals);
    json_decref(vitals);
    top_requests_answer(node);
}

struct monitor *monitor_create(const char *http_address, const char *token)
{
    const uint64_t now_ms = uv_hrtime() / 1000000U;
    struct monitor *monitor = calloc(1, sizeof *monitor);
    if (monitor != NULL) {
        monitor->observer = (struct observer){request_observe, response_observe,
                                              peer_response_observe, info_extend};
        monitor->http_address = http_address;
        monitor->token = token;
        monitor->risk.repair_idle_ms = now_ms;
        top_init(&monitor->top, &monitor->names, now_ms);
    }
    return monitor;
}

void monitor_destroy(struct monitor *monitor)
{
    free(monitor);
}

void monitor_attach(struct monitor *monitor, struct node *node)
{
    node->observer = &monitor->observer;
    traffic_window_reset(&monitor->traffic, node);
    uv_timer_init(&node->loop, &monitor->tick);
    monitor->tick.data = node;
    uv_timer_start(&monitor->tick, tick_fired, TICK_MS, TICK_MS);
    uv_unref((uv_handle_t *)&monitor->tick); /* so that node_run can end */
}

void monitor_detach(struct monitor *monitor)
{
    uv_close((uv_handle_t *)&monitor->tick, NULL);
    survey_clear(&monitor->survey);
    monitor->top_request_count = 0;
}
