#include "node/shell/admin/admin_erase.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/wall_clock.h"
#include "node/core/task/cleanup/erase.h"
#include "node/shell/backup/erasure_ledger.h"
#include "node/shell/maintenance/job.h"
#include "node/shell/node.h"
#include "node/shell/report/task_report.h"

static bool compaction_continues(void *context, uint64_t bytes, uint64_t all_bytes)
{
    (void)bytes;
    (void)all_bytes;
    return job_advance(context, ERASE_PROGRESS_TOTAL - 1, ERASE_PROGRESS_TOTAL);
}

/* The core leaves the order and the counts alone while the task is compacting. */
static enum columba_error erase_finish(struct job *job)
{
    const struct erase *erase = job->context;
    struct engine *engine = job->node->engine;
    if (!erasure_ledger_record(job->node->config, &erase->order, wall_clock_ms(), job->text)) {
        return ERR_IO;
    }
    enum columba_error error = engine->table->flush(engine);
    if (error == COLUMBA_OK) {
        error = engine->table->compact(engine,
                                       &(struct engine_compact_watch){job, compaction_continues});
    }
    (void)job_advance(job, error == COLUMBA_OK ? ERASE_PROGRESS_TOTAL : 0, ERASE_PROGRESS_TOTAL);
    uint64_t rows = 0;
    for (unsigned i = 0; i < ERASE_COUNT_KINDS; i++) {
        rows += erase->counts[i];
    }
    snprintf(job->text, sizeof(job->text), "%" PRIu64 " rows erased; compaction: %.100s", rows,
             error_text(error));
    if (error == ERR_DISK_FULL) {
        job_say_disk_full(job);
    }
    return error;
}

void erase_poll(struct node *node)
{
    struct erase *erase = erase_of(node->core);
    if (erase->state == ERASE_SWEPT && node->mode == NODE_NORMAL &&
        pusher_erase(node, erase->task, &erase->order) &&
        task_running(core_tasks(node->core), TASK_COMPACT) == NULL &&
        job_start(node, TASK_ERASE, erase_finish, erase, NULL, NULL) != NULL) {
        erase->state = ERASE_COMPACTING;
    }
}

static void counts_respond(const struct call *call)
{
    const struct erase *erase = erase_of(call->node->core);
    json_t *counts = json_object();
#define X(name, text)                                                                              \
    json_object_set_new(counts, text, json_integer((json_int_t)erase->counts[ERASED_##name]));
    ERASE_COUNTS(X)
#undef X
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

static void order_start(const struct call *call, struct erasure *order)
{
    struct node *node = call->node;
    const struct topology_keyspace *keyspace = call->argument_count == 3
                                                   ? keyspace_find(call, call->arguments[2])
                                                   : node->topology->keyspaces;
    if (keyspace == NULL) {
        return;
    }
    id_keyspace_set(&order->subject, keyspace->number);
    const struct task *task = erase_start(node->core, order);
    if (task == NULL) {
        request_refuse(node, call->request, ERR_IN_USE,
                       "another erasure, or too many tasks, are running on this node; see "
                       "`columbactl tasks list`");
    } else {
        answer_json(node, call->request, json_pack("{s:o}", "task", task_id_report(task)));
    }
}

void erase_run(const struct call *call)
{
    struct erasure order;
    if (call->argument_count == 1 && call_says(call, 0, "result")) {
        counts_respond(call);
    } else if (!order_parse(call, &order)) {
        answer_usage(call);
    } else if (call->node->directory.formats.active < RECORDS_SINCE) {
        request_refuse(call->node, call->request, ERR_NOT_SUPPORTED,
                       "erasing needs cluster format 20: see `columbactl upgrade status`");
    } else {
        order_start(call, &order);
    }
}
