#include "node/shell/monitor/risk.h"

#include <stdio.h>

#include "node/core/task/repair/scrub.h"
#include "node/shell/maintenance/copying.h"
#include "node/shell/node.h"
#include "node/shell/report/report.h"
#include "ring/placement.h"

static void range_count(struct range_health *health, const struct topology *topology,
                        const struct replica_set *replicas, const bool *is_healthy)
{
    const unsigned quorum = consistency_quorum(topology, replicas);
    unsigned healthy = 0;
    for (unsigned i = 0; i < replicas->count; i++) {
        healthy += is_healthy[replicas->node[i]];
    }
    health->total++;
    health->under_replicated += healthy < replicas->count;
    health->at_risk += healthy < replicas->count && healthy == quorum;
    health->unavailable += healthy < quorum;
}

struct range_health risk_ranges(const struct node *node)
{
    struct range_health health = {0};
    bool is_healthy[NODES_MAX] = {false};
    for (uint16_t i = 0; i < node->topology->node_count; i++) {
        is_healthy[i] = report_is_up(node, i) && !gossiper_is_rebuilding(node, i) &&
                        !gossiper_disk_is_full(node, i);
    }
    for (uint16_t k = 0; k < node->topology->keyspace_count; k++) {
        const struct topology *topology =
            topology_of_keyspace(node->topology, node->topology->keyspaces[k].number);
        for (uint32_t i = 0; i < placement_range_count(topology); i++) {
            range_count(&health, topology, placement_range(topology, i).replicas, is_healthy);
        }
    }
    return health;
}

/* The last call failed, or more notifications wait than this call and the next can carry. */
static void pushes_tick(struct risk *risk, const struct node *node)
{
    if (node->pusher.failures == 0 && node->pusher.count <= 2 * PUSHER_BATCH_LINES) {
        risk->push_behind_ms = 0;
    } else if (risk->push_behind_ms == 0) {
        risk->push_behind_ms = node_now_ms(node);
    }
}

uint64_t risk_push_backlog_ms(const struct risk *risk, const struct node *node)
{
    return risk->push_behind_ms == 0 ? 0 : node_now_ms(node) - risk->push_behind_ms;
}

void risk_tick(struct risk *risk, struct node *node)
{
    struct core_counters counters;
    core_counters_get(node->core, &counters);
    pushes_tick(risk, node);
    stalls_tick(&risk->stalls, node);
    const bool is_up_to_date = counters.comparisons_left == 0 || scrub_keeps_up(node->core);
    if (is_up_to_date && node->config->repair_bytes_per_s > 0) {
        risk->repair_idle_ms = node_now_ms(node);
    }
    const struct task *tasks = core_tasks(node->core)->tasks;
    for (const struct task *task = tasks; task < tasks + TASKS_MAX; task++) {
        if (task->kind == TASK_BACKUP && task->state == TASK_DONE &&
            task->begun_ms > risk->backup_ms) {
            risk->backup_ms = task->begun_ms;
            snprintf(risk->backup_warning, sizeof risk->backup_warning, "%s",
                     task->found > 0 ? task->text : "");
        }
        if (task->kind == TASK_BACKUP && task->state == TASK_FAILED &&
            task->begun_ms > risk->backup_failed_ms) {
            risk->backup_failed_ms = task->begun_ms;
            snprintf(risk->backup_failure, sizeof risk->backup_failure, "%s",
                     *task->text != '\0' ? task->text : error_text(task->error));
        }
        if (task->kind == TASK_BACKUP_CHECK && task->state == TASK_DONE && task->done > 0 &&
            task->found == 0 && task->ended_ms > risk->verified_ms &&
            strcmp(task->text, COPYING_SHARE_TEXT) != 0) {
            risk->verified_ms = task->ended_ms;
        }
    }
}

static json_int_t age_ms(uint64_t now_ms, uint64_t then_ms)
{
    return now_ms > then_ms ? (json_int_t)(now_ms - then_ms) : 0;
}

/* A busy node always has a backlog, and an idle one starts no rounds: either sign is enough. */
static json_int_t repair_age_ms(const struct risk *risk, const struct node *node)
{
    const json_int_t backlog = age_ms(node_now_ms(node), risk->repair_idle_ms);
    const json_int_t round =
        age_ms(node->turn.unix_ms, core_repaired_through_ms(node->core, 0, UINT64_MAX));
    return backlog < round ? backlog : round;
}

static json_t *slow_peers(const struct node *node)
{
    json_t *slow = json_array();
    for (uint16_t i = 0; i < node->topology->node_count; i++) {
        if (report_is_up(node, i) && core_peer_is_slow(node->core, i)) {
            json_array_append_new(slow, report_text(node->topology->nodes[i].name));
        }
    }
    return slow;
}

json_t *risk_report(struct risk *risk, struct node *node)
{
    const struct range_health ranges = risk_ranges(node);
    const struct formats *formats = &node->directory.formats;
    json_t *down = json_array();
    int unreachable = 0;
    for (uint16_t i = 0; i < node->topology->node_count; i++) {
        unreachable += i != node->self && !(peer_is_ready(node, i) && report_is_up(node, i));
        if (i != node->self && !report_is_up(node, i)) {
            json_array_append_new(down, report_text(node->topology->nodes[i].name));
        }
    }
    risk_tick(risk, node);
    const bool has_warning = *risk->backup_warning != '\0';
    const char *failure = risk->backup_failed_ms > risk->backup_ms ? risk->backup_failure
                                                                   : bar_recorder_problem(node);
    const bool has_failed = *failure != '\0';
    const struct slice erasure_failure = slice_of_text(node->erase.batch_problem);
    json_t *report = json_pack(
        "{s:i, s:i, s:i, s:i, s:i, s:o, s:o, s:I, s:o, s:o*, s:i, s:o*, s:i, s:o*, s:i, s:o*, s:i}",
        "ranges", ranges.total, "ranges_under_replicated", ranges.under_replicated,
        "ranges_at_risk", ranges.at_risk, "ranges_unavailable", ranges.unavailable,
        "peers_unreachable", unreachable, "peers_down", down, "peers_slow", slow_peers(node),
        "repair_age_ms", repair_age_ms(risk, node), "backup_age_ms",
        risk->backup_ms == 0 ? json_null()
                             : json_integer(age_ms(node->turn.unix_ms, risk->backup_ms)),
        "backup_verified_age_ms",
        risk->verified_ms == 0 ? NULL : json_integer(age_ms(node->turn.unix_ms, risk->verified_ms)),
        "backup_warnings", has_warning, "backup_warning",
        has_warning ? report_text(slice_of_text(risk->backup_warning)) : NULL, "backup_failed",
        has_failed, "backup_failure", has_failed ? report_text(slice_of_text(failure)) : NULL,
        "erasure_failed", erasure_failure.size > 0, "erasure_failure",
        erasure_failure.size > 0 ? report_text(erasure_failure) : NULL, "upgrade_pending",
        formats->active < formats->supported);
    json_object_set_new(report, "hints_held_back", json_integer(hints_are_held_back(node)));
    stalls_report(&risk->stalls, node, report);
    return report;
}
