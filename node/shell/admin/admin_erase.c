#include "node/shell/admin/admin_erase.h"

#include "base/wall_clock.h"
#include "node/core/task/cleanup/erase.h"
#include "node/core/task/cleanup/erase_batch.h"
#include "node/shell/admin/admin_erase_queue.h"
#include "node/shell/maintenance/erase_compaction.h"
#include "node/shell/node.h"
#include "node/shell/report/task_report.h"

/* The core leaves the pass alone while it is compacted. */
static enum columba_error pass_finish(struct job *job, const struct erase_pass *pass,
                                      const struct ledger_entry *entry, struct erase_finish *finish)
{
    const enum columba_error error =
        erasure_ledger_record(job->node->config, &finish->check, entry, job->text);
    return error != COLUMBA_OK ? error : erase_compact(job, pass, &finish->compacted_count);
}

static enum columba_error task_finish(struct job *job)
{
    const struct erase *erase = job->context;
    const struct ledger_entry entry = {LEDGER_TASK, erase->pass.sweep.set, wall_clock_ms()};
    return pass_finish(job, &erase->pass, &entry, &job->node->erase.task);
}

static enum columba_error batch_finish(struct job *job)
{
    const struct erase_batch *batch = job->context;
    const struct ledger_entry entry = {LEDGER_BATCH, batch->pass.sweep.set,
                                       batch->head.stage_since_ms};
    return pass_finish(job, &batch->pass, &entry, &job->node->erase.batch);
}

static void batch_finished(struct job *job)
{
    struct node *node = job->node;
    erase_batch_compacted(node->core, job->error);
    if (job->error == COLUMBA_OK) {
        node->erase.batch_problem[0] = '\0';
    } else if (job->error != ERR_CANCELLED) {
        memcpy(node->erase.batch_problem, job->text, TASK_TEXT_BYTES);
        log_error(node->log, "erasure_failed", "%s; the node retries in ten minutes", job->text);
    }
}

/* True: the job may start. */
static bool finish_prepare(struct node *node, struct erase_finish *finish,
                           const struct erase_pass *pass, uint32_t compacted_count)
{
    if (node->mode != NODE_NORMAL || !pusher_erase(node, &pass->sweep.set, &finish->pushed_count) ||
        task_running(core_tasks(node->core), TASK_COMPACT) != NULL) {
        return false;
    }
    finish->pushed_count = 0;
    atomic_store(&finish->compacted_count, compacted_count);
    return true;
}

static void batch_poll(struct node *node, struct erase_batch *batch)
{
    struct erase_finish *finish = &node->erase.batch;
    const uint32_t compacted_count = atomic_load(&finish->compacted_count);
    if (batch->state == BATCH_COMPACTING && batch->compacted_count != compacted_count) {
        batch->compacted_count = compacted_count;
        batch->save_due_ms = 0;
    }
    if (batch->state != BATCH_COMPACTION_DUE ||
        !finish_prepare(node, finish, &batch->pass, batch->compacted_count)) {
        return;
    }
    if (job_start(node, TASK_ERASE_BATCH, batch_finish, batch, NULL, batch_finished) != NULL) {
        erase_batch_compacting(node->core);
    }
}

void erase_poll(struct node *node)
{
    struct erase *erase = erase_of(node->core);
    struct erase_batch *batch = erase_queue_join(node);
    if (batch != NULL) {
        batch_poll(node, batch);
    }
    if (erase->state != ERASE_SWEPT || !finish_prepare(node, &node->erase.task, &erase->pass, 0)) {
        return;
    }
    if (job_start(node, TASK_ERASE, task_finish, erase, NULL, NULL) != NULL) {
        erase_compacting(node->core);
    }
}

static void counts_respond(const struct call *call)
{
    const struct erase_sweep *sweep = &erase_of(call->node->core)->pass.sweep;
    json_t *counts = json_object();
#define X(name, text)                                                                              \
    json_object_set_new(counts, text, json_integer((json_int_t)sweep->counts[ERASED_##name]));
    ERASE_COUNTS(X)
#undef X
    if (!sweep->has_traces) { /* 0, so that it changes no sum */
        json_object_set_new(counts, "no_trace", json_integer(0));
    }
    answer_json(call->node, call->request, counts);
}

static bool order_parse(const struct call *call, struct erasure *out_order)
{
    char text[ID_TEXT_BYTES] = {0};
    if (call->argument_count < 2 || call->argument_count > 3 ||
        call->arguments[1].size != ID_TEXT_BYTES - 1) {
        return false;
    }
    memcpy(text, call->arguments[1].data, ID_TEXT_BYTES - 1);
    out_order->scope = call_says(call, 0, "conversation")        ? ERASE_CONVERSATION
                       : call_says(call, 0, "user")              ? ERASE_USER
                       : call_says(call, 0, "user-and-messages") ? ERASE_USER_AND_MESSAGES
                                                                 : 0;
    return out_order->scope != 0 && id_from_text(text, &out_order->subject);
}

/* False: the call has been rejected. */
static bool order_read(const struct call *call, struct erasure *out_order)
{
    if (!order_parse(call, out_order)) {
        answer_usage(call);
        return false;
    }
    const struct topology_keyspace *keyspace = call->argument_count == 3
                                                   ? keyspace_find(call, call->arguments[2])
                                                   : call->node->topology->keyspaces;
    if (keyspace != NULL) {
        id_keyspace_set(&out_order->subject, keyspace->number);
    }
    return keyspace != NULL;
}

static void order_start(const struct call *call, const struct erasure *order)
{
    struct node *node = call->node;
    const struct task *task = erase_start(node->core, order);
    if (task == NULL) {
        request_refuse(node, call->request, ERR_IN_USE,
                       "another erasure, or too many tasks, are running on this node; see "
                       "`columbactl tasks list`");
    } else {
        answer_json(node, call->request, json_pack("{s:o}", "task", task_id_report(task)));
    }
}

static void order_request(struct call call, enum erase_request_kind kind)
{
    struct erasure order;
    const bool requires_data = call_says(&call, 0, "submit-known");
    call.arguments++;
    call.argument_count--;
    struct erase_request *request =
        order_read(&call, &order) ? erase_queue_request(&call, kind, &order) : NULL;
    if (request != NULL) {
        request->requires_data = requires_data;
    }
}

static void sweep_request(const struct call *call)
{
    uint32_t batches;
    if (call->argument_count != 2 || !call_number(call, 1, &batches)) {
        answer_usage(call);
        return;
    }
    struct erase_request *request = erase_queue_request(call, ERASE_HURRY, NULL);
    if (request != NULL) {
        request->before_batch = batches;
        call->node->erase.batch_problem[0] = '\0';
        erase_batch_wake(call->node->core);
    }
}

void erase_run(const struct call *call)
{
    struct erasure order;
    if (call->argument_count == 1 && call_says(call, 0, "result")) {
        counts_respond(call);
    } else if (call->argument_count == 1 && call_says(call, 0, "progress")) {
        (void)erase_queue_request(call, ERASE_PROGRESS, NULL);
    } else if (call_says(call, 0, "sweep")) {
        sweep_request(call);
    } else if (call_says(call, 0, "submit") || call_says(call, 0, "submit-known")) {
        order_request(*call, ERASE_SUBMIT);
    } else if (call_says(call, 0, "status")) {
        order_request(*call, ERASE_STATUS);
    } else if (order_read(call, &order)) {
        order_start(call, &order);
    }
}
