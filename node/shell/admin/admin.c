#include "node/shell/admin/admin.h"

#include <errno.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/name.h"
#include "node/shell/admin/admin_erase.h"
#include "node/shell/report/admin_call.h"
#include "node/shell/maintenance/job.h"
#include "node/shell/node.h"
#include "node/shell/report/full_disks.h"
#include "node/shell/report/report.h"
#include "node/shell/report/task_report.h"
#include "node/store/row/key.h"
#include "proto/sharing.h"

/* ---- reports ---- */

static void status_run(const struct call *call)
{
    answer_json(call->node, call->request, report_status(call->node));
}

static void ring_run(const struct call *call)
{
    const struct topology_keyspace *keyspace = call->node->topology->keyspaces;
    if (call->argument_count > 1) {
        answer_usage(call);
        return;
    }
    if (call->argument_count == 1) {
        keyspace = keyspace_find(call, call->arguments[0]);
    }
    if (keyspace != NULL) { /* else it was said */
        answer_json(call->node, call->request, report_ring(call->node, keyspace));
    }
}

static void info_run(const struct call *call)
{
    answer_json(call->node, call->request, report_info(call->node));
}

static void netstats_run(const struct call *call)
{
    answer_json(call->node, call->request, report_netstats(call->node));
}

static void describecluster_run(const struct call *call)
{
    answer_json(call->node, call->request, report_describecluster(call->node));
}

static void gossipinfo_run(const struct call *call)
{
    answer_json(call->node, call->request, gossiper_report(call->node));
}

static void version_run(const struct call *call)
{
    answer_json(call->node, call->request, report_version(call->node));
}

/* partition TABLE KEY [KEYSPACE], or partition-hex with the key in hexadecimal. */
static void partition_endpoints_run(const struct call *call, bool is_hex)
{
    if (call->argument_count != 3 && call->argument_count != 4) {
        answer_usage(call);
        return;
    }
    const struct topology_keyspace *keyspace = call->argument_count == 4
                                                   ? keyspace_find(call, call->arguments[3])
                                                   : call->node->topology->keyspaces;
    if (keyspace == NULL) {
        return; /* it was said */
    }
    const struct slice table = call->arguments[1];
    struct slice key = call->arguments[2];
    uint8_t decoded[WIDE_PARTITION_MAX_BYTES];
    if (is_hex) {
        size_t size = 0;
        const int failed = sodium_hex2bin(decoded, sizeof(decoded), (const char *)key.data,
                                          key.size, NULL, &size, NULL);
        key = slice_of(decoded, failed ? 0 : size);
    }
    if (name_problem(table) != NULL || key.size == 0 || key.size > WIDE_PARTITION_MAX_BYTES) {
        answer_usage(call);
        return;
    }
    uint8_t buffer[PARTITION_NAME_MAX_BYTES];
    struct writer name = writer_of(buffer, sizeof(buffer));
    writer_bytes(&name, table);
    writer_u8(&name, 0);
    writer_bytes(&name, key);
    struct id id = sharing_id(ID_WIDE, writer_done(&name));
    id_keyspace_set(&id, keyspace->number);
    json_t *report = report_endpoints(call->node, PARTITION_WIDE, "", &id);
    json_object_set_new(report, "kind", json_string("partition"));
    json_object_set_new(report, "table", report_text(table));
    json_object_set_new(report, "name", report_text(call->arguments[2]));
    answer_json(call->node, call->request, report);
}

static void getendpoints_run(const struct call *call)
{
    const struct topology_keyspace *keyspace = call->node->topology->keyspaces;
    const struct slice first = call->argument_count > 0 ? call->arguments[0] : slice_of(NULL, 0);
    const bool is_hex = slice_equal(first, slice_of_text("partition-hex"));
    if (is_hex || slice_equal(first, slice_of_text("partition"))) {
        partition_endpoints_run(call, is_hex);
        return;
    }
    if (call->argument_count != 2 && call->argument_count != 3) {
        answer_usage(call);
        return;
    }
    if (call->argument_count == 3) {
        keyspace = keyspace_find(call, call->arguments[2]);
    }
    if (keyspace == NULL) {
        return; /* it was said */
    }
    struct slice kind = call->arguments[0];
    struct slice name = call->arguments[1];
    bool is_user = slice_equal(kind, slice_of_text("user"));
    if ((!is_user && !slice_equal(kind, slice_of_text("conversation"))) ||
        name_problem(name) != NULL) {
        answer_usage(call);
        return;
    }
    char text[NAME_MAX_BYTES + 1];
    struct id id;
    snprintf(text, sizeof text, "%.*s", (int)name.size, (const char *)name.data);
    if (!id_from_text(text, &id)) {
        id = id_of_name(is_user ? ID_USER : ID_CONVERSATION, name);
    }
    id_keyspace_set(&id, keyspace->number);
    answer_json(
        call->node, call->request,
        report_endpoints(call->node, is_user ? PARTITION_USER : PARTITION_CONVERSATION, text, &id));
}

/* ---- data directories ---- */

static void directories_run(const struct call *call)
{
    answer_json(call->node, call->request,
                json_pack("{s:o}", "directories",
                          directory_known(&call->node->directory, call->node->topology)));
}

static void forgetdirectory_run(const struct call *call)
{
    struct node *node = call->node;
    uint16_t index = call->argument_count != 1
                         ? TOPOLOGY_NODE_NONE
                         : topology_node_by_name(node->topology, call->arguments[0]);
    if (index == TOPOLOGY_NODE_NONE) {
        answer_usage(call);
        return;
    }
    enum columba_error error =
        directory_forget(&node->directory, &node->topology->nodes[index].host_id);
    if (error != COLUMBA_OK) {
        request_refuse(node, call->request, error,
                       error == ERR_NOT_FOUND
                           ? "this node has no record of that node's data directory"
                           : "node.json could not be written");
        return;
    }
    log_warning(node->log, "directory_forgotten",
                "an operator cleared the record of the data directory of %s: its next directory "
                "will be accepted",
                (const char *)node->topology->nodes[index].name.data);
    answer_json(node, call->request, json_pack("{s:b}", "done", 1));
}

/* ---- what other nodes have missed ---- */

static void hints_run(const struct call *call)
{
    struct node *node = call->node;
    struct slice order = call->argument_count == 1 ? call->arguments[0] : slice_of(NULL, 0);
    bool lists = slice_equal(order, slice_of_text("list"));
    bool pauses = slice_equal(order, slice_of_text("pause"));
    bool gives_up = slice_equal(order, slice_of_text("truncate"));
    if (!lists && !pauses && !gives_up && !slice_equal(order, slice_of_text("resume"))) {
        answer_usage(call);
        return;
    }
    if (!lists) {
        node->are_hints_paused = pauses || (gives_up && node->are_hints_paused);
        hints_command(node, pauses || (gives_up && core_hints_are_paused(node->core)), gives_up);
    }
    answer_json(node, call->request, hints_report(node));
}

/* ---- replicas that differ ---- */

/* "AFTER:UP_TO", tokens as `ring` shows them. */
static bool tokens_parse(struct slice range, uint64_t *out_after, uint64_t *out_up_to)
{
    char text[64];
    char after[21];
    char up_to[21];
    int end = 0;
    snprintf(text, sizeof text, "%.*s", (int)range.size, (const char *)range.data);
    if (sscanf(text, "%20[0-9]:%20[0-9]%n", after, up_to, &end) != 2 || text[end] != '\0') {
        return false;
    }
    errno = 0;
    *out_after = strtoull(after, NULL, 10);
    *out_up_to = strtoull(up_to, NULL, 10);
    return errno == 0;
}

static void tokens_of(const struct topology_keyspace *keyspace, uint64_t *out_after,
                      uint64_t *out_up_to)
{
    const unsigned stretch = token_stretch(keyspace->number);
    bool is_default = keyspace->number == 0;
    *out_after = is_default ? UINT64_MAX : token_stretch_first(stretch) - 1;
    *out_up_to = is_default ? TOKEN_STRETCHES_BEGIN - 1 : token_stretch_first(stretch + 1) - 1;
}

/* "message,inbox". False: the call is answered. */
static bool tables_read(const struct call *call, struct slice names, uint64_t *out_tables)
{
    uint64_t tables = 0;
    for (size_t at = 0, end = 0; end <= names.size; end++) {
        if (end < names.size && names.data[end] != ',') {
            continue;
        }
        uint8_t table = end == at ? 0 : table_named(slice_of(names.data + at, end - at));
        if (table == 0) {
#define X(name, number, clustering_bytes) " " #name
            request_refuse(call->node, call->request, ERR_INVALID,
                           "unknown table; the tables are" SCHEMA_TABLES(
                               X) "; all application tables are stored in WIDE");
#undef X
            return false;
        }
        tables |= table_bit(table);
        at = end + 1;
    }
    *out_tables = tables;
    return true;
}

/* False: the call is answered. */
static bool order_read(const struct call *call, struct event *order)
{
    uint32_t count = call->argument_count;
    if (count >= 2 && call_says(call, count - 2, "--table")) {
        count -= 2;
        if (!tables_read(call, call->arguments[count + 1], &order->repair.tables)) {
            return false;
        }
    }
    if (count == 2 && call_says(call, 0, "keyspace")) {
        const struct topology_keyspace *keyspace = keyspace_find(call, call->arguments[1]);
        if (keyspace != NULL) {
            tokens_of(keyspace, &order->repair.after, &order->repair.up_to);
        }
        return keyspace != NULL;
    }
    bool is_read = count == 0 ||
                   (count == 1 &&
                    tokens_parse(call->arguments[0], &order->repair.after, &order->repair.up_to));
    if (!is_read) {
        answer_usage(call);
    }
    return is_read;
}

static void repair_run(const struct call *call)
{
    struct node *node = call->node;
    struct event order = {.type = EVENT_REPAIR};
    bool only_tells = call->argument_count == 1 && call_says(call, 0, "progress");
    if (call->argument_count == 1 && call_says(call, 0, "status")) {
        answer_json(node, call->request, repair_ranges_report(node));
        return;
    }
    if (!only_tells && !order_read(call, &order)) {
        return;
    }
    if (node->config->repair_bytes_per_s == 0) {
        request_refuse(node, call->request, ERR_NOT_SUPPORTED,
                       "repair is disabled: repair_rate is 0 in this node's configuration");
        return;
    }
    if (!only_tells) {
        turn_event(node, &order);
    }
    const struct core_counters counters = totals_get(node).core;
    answer_json(node, call->request,
                json_pack("{s:I, s:I, s:I, s:I, s:o}", "left",
                          (json_int_t)counters.comparisons_left, "held_up",
                          (json_int_t)counters.comparisons_held_up, "differences",
                          (json_int_t)counters.comparison_differences, "repairs",
                          (json_int_t)counters.comparison_repairs, "task",
                          task_id_report(task_running(core_tasks(node->core), TASK_REPAIR))));
}

/* ---- tasks ---- */

static void tasks_run(const struct call *call)
{
    struct node *node = call->node;
    struct tasks *tasks = core_tasks(node->core);
    struct slice order = call->argument_count > 0 ? call->arguments[0] : slice_of(NULL, 0);
    jobs_look(node);
    if (call->argument_count == 1 && slice_equal(order, slice_of_text("list"))) {
        answer_json(node, call->request, tasks_report(tasks, node->turn.unix_ms));
        return;
    }
    bool aborts = slice_equal(order, slice_of_text("abort"));
    if (call->argument_count != 2 || (!aborts && !slice_equal(order, slice_of_text("show")))) {
        answer_usage(call);
        return;
    }
    struct task *task = task_find(tasks, task_id_read(call->arguments[1]));
    if (task == NULL) {
        request_refuse(node, call->request, ERR_NOT_FOUND,
                       "this node has no such task; see `columbactl tasks list`");
        return;
    }
    task->is_aborted |= aborts && task->state == TASK_RUNNING;
    char full[FULL_DISKS_BYTES];
    json_t *report = task_report(task, node->turn.unix_ms);
    if (task->state == TASK_RUNNING && full_disks_name(node, full)) {
        json_object_set_new(report, "full_disks", json_string(full));
    }
    answer_json(node, call->request, report);
}

/* ---- work ---- */

static void flush_answer(struct job *job)
{
    if (job->error != COLUMBA_OK) {
        request_refuse(job->node, job->request, job->error,
                       "the storage engine failed; see the node's log");
        return;
    }
    answer_json(job->node, job->request,
                json_pack("{s:b, s:I}", "done", 1, "elapsed_ms", (json_int_t)job_elapsed_ms(job)));
}

static void flush_run(const struct call *call)
{
    if (job_start(call->node, TASK_FLUSH, job_flush, NULL, call->request, flush_answer) == NULL) {
        request_refuse(call->node, call->request, ERR_NO_MEMORY, "");
    }
}

static void drain_run(const struct call *call)
{
    drain_request(call->node, call->request);
}

void admin_answer_drained(struct node *node, struct request *request)
{
    uint64_t elapsed_ms = node_now_ms(node) - node->drain.begun_ms;
    answer_json(node, request,
                json_pack("{s:b, s:I, s:I}", "done", 1, "elapsed_ms", (json_int_t)elapsed_ms,
                          "requests_left", (json_int_t)node->drain.requests_left));
}

/* ---- dispatch ---- */

static const struct {
    const char *name;
    const char *usage;
    const char *asks;
    void (*run)(const struct call *call);
} commands[] = {
#define X(name, usage, asks) {#name, usage, asks, name##_run},
    ADMIN_COMMANDS(X)
#undef X
};

static void answer_unknown(struct node *node, struct request *request)
{
    static const char text[] = "unknown command; the commands are:"
#define X(name, usage, asks) " " #name
        ADMIN_COMMANDS(X)
#undef X
        ;
    request_refuse(node, request, ERR_INVALID, text);
}

static bool only_asks(const char *asks, const struct message_admin *admin)
{
    struct slice word = admin->argument_count > 0 ? admin->arguments[0] : slice_of_text("-");
    for (size_t size; *asks != '\0'; asks += size + (asks[size] == ' ')) {
        size = strcspn(asks, " ");
        if (*asks == '*' || slice_equal(word, slice_of(asks, size))) {
            return true;
        }
    }
    return false;
}

/* For a command that changes something. NULL: this kind of identity may run it. */
static const char *change_refusal(enum certificate_kind kind, const char *command)
{
    if (kind == CERTIFICATE_MONITOR) {
        return "a monitor identity may not run this command: use an operator identity";
    }
    if (kind == CERTIFICATE_BACKUP && strcmp(command, "backup") != 0 &&
        strcmp(command, "snapshot") != 0) {
        return "a backup identity may not run this command: use an operator identity";
    }
    return NULL;
}

void admin_handle(struct node *node, struct request *request, const struct message_admin *admin)
{
    for (size_t i = 0; i < sizeof commands / sizeof *commands; i++) {
        if (!slice_equal(admin->command, slice_of_text(commands[i].name))) {
            continue;
        }
        struct call call = {
            .node = node,
            .request = request,
            .arguments = admin->arguments,
            .argument_count = admin->argument_count,
            .usage = commands[i].usage,
        };
        request->act = commands[i].name;
        if (!only_asks(commands[i].asks, admin)) {
            const char *refusal =
                change_refusal((enum certificate_kind)request->asker_kind, request->act);
            if (refusal != NULL) {
                request_refuse(node, request, ERR_FORBIDDEN, refusal);
                return;
            }
            audit_command(node, &request->connection->stream, admin);
        }
        bool takes_arguments = strcmp(commands[i].usage, commands[i].name) != 0;
        if (admin->argument_count > 0 && !takes_arguments) {
            answer_usage(&call);
        } else {
            commands[i].run(&call);
        }
        return;
    }
    answer_unknown(node, request);
}
