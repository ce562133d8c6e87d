/* `netstats`: what goes from and to this node because of the ring, or because somebody was away. */
#include "node/shell/hints.h"
#include "node/shell/node.h"
#include "node/shell/report/report.h"
#include "node/shell/report/task_report.h"

static bool moves_data(const struct task *task)
{
    return task->id != 0 && task->state == TASK_RUNNING &&
           (task->kind == TASK_GAIN || task->kind == TASK_REBUILD || task->kind == TASK_CLEAN ||
            task->kind == TASK_REPAIR);
}

static json_t *moving_report(const struct node *node)
{
    const struct tasks *tasks = core_tasks(node->core);
    json_t *list = json_array();
    for (unsigned i = 0; i < TASKS_MAX; i++) {
        if (moves_data(&tasks->tasks[i])) {
            json_array_append_new(list, task_report(&tasks->tasks[i], node->turn.unix_ms));
        }
    }
    return list;
}

static json_t *peer_report(const struct node *node, uint16_t index)
{
    const bool is_ready = peer_is_ready(node, index);
    char address[ADDRESS_TEXT_BYTES];
    struct hinted hinted;
    core_hinted_get(node->core, index, &hinted);
    address_format(node_address(node, index), address);
    return json_pack(
        "{s:o, s:s, s:b, s:I, s:I, s:I}", "name", report_text(node->topology->nodes[index].name),
        "address", address, "connected", (int)is_ready, "unsent_bytes",
        is_ready ? (json_int_t)stream_unsent_bytes(&node->peers[index].stream) : (json_int_t)0,
        "hints", (json_int_t)hinted.messages, "hint_bytes", (json_int_t)hinted.bytes);
}

json_t *report_netstats(const struct node *node)
{
    const struct totals totals = totals_get(node);
    const struct core_counters counters = totals.core;
    json_t *peers = json_array();
    for (uint16_t i = 0; i < node->topology->node_count; i++) {
        if (i != node->self) {
            json_array_append_new(peers, peer_report(node, i));
        }
    }
    return json_pack(
        "{s:o, s:o, s:o, s:I, s:I, s:I, s:I, s:I, s:I}", "node",
        report_text(node->topology->nodes[node->self].name), "tasks", moving_report(node), "peers",
        peers, "comparisons_left", (json_int_t)counters.comparisons_left, "repairs",
        (json_int_t)counters.comparison_repairs, "streamed_rows",
        (json_int_t)counters.rows_streamed, "streamed_bytes", (json_int_t)counters.bytes_streamed,
        "received_bytes", (json_int_t)totals.shell.bytes_received, "sent_bytes",
        (json_int_t)totals.shell.bytes_sent);
}
