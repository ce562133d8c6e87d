#include <stdio.h>

#include "node/shell/admin/admin_backups.h"
#include "node/shell/report/admin_call.h"
#include "node/shell/maintenance/copying.h"
#include "node/shell/maintenance/job.h"
#include "node/shell/backup/key_use.h"
#include "node/shell/node.h"
#include "node/shell/report/task_report.h"
#include "node/shell/maintenance/verify.h"

static void answer_task(const struct call *call, const struct task *task)
{
    if (task == NULL) {
        request_refuse(call->node, call->request, ERR_OVERLOADED,
                       "too many tasks are running on this node; see `columbactl tasks list`");
        return;
    }
    answer_json(call->node, call->request, json_pack("{s:o}", "task", task_id_report(task)));
}

void verify_run(const struct call *call)
{
    struct node *node = call->node;
    bool asks = call->argument_count == 1 && call_says(call, 0, "result");
    if (call->argument_count > 0 && !asks) {
        answer_usage(call);
    } else if (!asks) {
        answer_task(call, verify_start(node));
    } else if (node->verified == NULL) {
        request_refuse(node, call->request, ERR_NOT_FOUND,
                       "this node has not run verify since it started");
    } else {
        answer_json(node, call->request, verify_report(node));
    }
}

void compact_run(const struct call *call)
{
    struct tasks *tasks = core_tasks(call->node->core);
    if (task_running(tasks, TASK_COMPACT) == NULL) {
        (void)job_start(call->node, TASK_COMPACT, job_compact, NULL, NULL, NULL);
    }
    answer_task(call, task_running(tasks, TASK_COMPACT));
}

/* ---- data keys ---- */

static enum columba_error datakeys_work(struct job *job)
{
    job->context = key_use_report(job->node->config, job->node->directory.store_path);
    return job->context == NULL ? ERR_IO : COLUMBA_OK;
}

static void datakeys_done(struct job *job)
{
    if (job->context == NULL) {
        request_refuse(job->node, job->request, job->error,
                       "some files of the store or its snapshots cannot be read");
    } else {
        answer_json(job->node, job->request, job->context);
    }
}

void datakeys_run(const struct call *call)
{
    if (job_start(call->node, TASK_NONE, datakeys_work, NULL, call->request, datakeys_done) ==
        NULL) {
        request_refuse(call->node, call->request, ERR_NO_MEMORY, "");
    }
}

/* ---- snapshots and backups ---- */

/* False: it was answered. */
static bool name_take(const struct call *call, uint32_t place, struct copying *copying)
{
    struct slice name = call->arguments[place];
    if (!snapshot_name_is_valid(name)) {
        request_refuse(
            call->node, call->request, ERR_INVALID,
            "a name has up to 64 letters, digits and - _ . and must not begin with a dot");
        return false;
    }
    snprintf(copying->name, sizeof copying->name, "%.*s", (int)name.size, (const char *)name.data);
    return true;
}

/* True: it was answered. */
static bool refused_beside(const struct call *call, enum task_kind kind)
{
    const struct task *task = task_running(core_tasks(call->node->core), kind);
    char why[128];
    if (task != NULL) {
        snprintf(why, sizeof why,
                 "a %s is running on this node: wait for it, or abort it (tasks list)",
                 task_kind_name(task));
        request_refuse(call->node, call->request, ERR_IN_USE, why);
    }
    return task != NULL;
}

static void snapshots_answer(const struct call *call)
{
    json_t *snapshots = snapshots_report(call->node->directory.path);
    if (snapshots == NULL) {
        request_refuse(call->node, call->request, ERR_IO, "cannot read the snapshot directory");
    } else {
        answer_json(call->node, call->request, json_pack("{s:o}", "snapshots", snapshots));
    }
}

void snapshot_run(const struct call *call)
{
    struct node *node = call->node;
    struct copying copying = {0};
    if (call->argument_count == 1 && call_says(call, 0, "list")) {
        snapshots_answer(call);
        return;
    }
    bool deletes = call_says(call, 0, "delete");
    if (call->argument_count != 2 || (!deletes && !call_says(call, 0, "create"))) {
        answer_usage(call);
    } else if (name_take(call, 1, &copying) && !refused_beside(call, TASK_SNAPSHOT) &&
               !(deletes && refused_beside(call, TASK_BACKUP))) {
        answer_task(call, deletes ? copying_snapshot_delete(node, &copying)
                                  : copying_snapshot(node, &copying));
    }
}

/* False: it was answered. */
static bool root_take(const struct call *call, struct copying *copying)
{
    char why[CONFIG_PROBLEM_BYTES];
    if (!copying_root(call->node->config, call->arguments[1], copying->root, why)) {
        request_refuse(call->node, call->request, ERR_INVALID, why);
        return false;
    }
    return true;
}

static void backup_result_answer(const struct call *call)
{
    struct node *node = call->node;
    if (node->backups_checked == NULL) {
        request_refuse(node, call->request, ERR_NOT_FOUND,
                       "this node has not verified a backup since it started");
    } else {
        backups_departed_mark(json_object_get(node->backups_checked, "backups"), node->topology);
        answer_json(node, call->request, json_incref(node->backups_checked));
    }
}

static void backup_check_start(const struct call *call, struct copying *copying)
{
    if (root_take(call, copying) && !refused_beside(call, TASK_BACKUP_CHECK)) {
        answer_task(call, copying_backup_check(call->node, copying));
    }
}

void backup_run(const struct call *call)
{
    struct copying copying = {.takes_over = call_says(call, 0, "take-over")};
    bool makes = (call->argument_count == 4 ||
                  (call->argument_count == 5 && call_number(call, 4, &copying.keep_days))) &&
                 (call_says(call, 0, "make") || copying.takes_over) &&
                 call_number(call, 3, &copying.keep);
    if (call->argument_count == 1 && call_says(call, 0, "result")) {
        backup_result_answer(call);
    } else if (call->argument_count == 2 && call_says(call, 0, "list")) {
        if (root_take(call, &copying)) {
            backups_list(call, copying.root);
        }
    } else if (makes && call->node->clock_watch.is_wrong) {
        request_refuse(call->node, call->request, ERR_UNAVAILABLE,
                       "this node's clock is wrong, so it would misdate the backup and remove "
                       "recent ones: correct the clock");
    } else if (makes) {
        if (!call->node->clock_watch.is_confirmed) { /* it cannot tell which backups are old */
            copying.keep = UINT32_MAX;
        }
        if (root_take(call, &copying) && name_take(call, 2, &copying) &&
            !refused_beside(call, TASK_BACKUP)) {
            answer_task(call, copying_backup(call->node, &copying));
        }
    } else if (call->argument_count == 3 && call_says(call, 0, "snapshot")) {
        copying.is_of_snapshot = true;
        if (name_take(call, 2, &copying) && root_take(call, &copying) &&
            !refused_beside(call, TASK_BACKUP)) {
            answer_task(call, copying_backup(call->node, &copying));
        }
    } else if (call->argument_count == 3 &&
               (call_says(call, 0, "share") || call_says(call, 0, "collect"))) {
        copying.is_share = call_says(call, 0, "share");
        if (name_take(call, 2, &copying)) {
            backup_check_start(call, &copying);
        }
    } else if (call->argument_count != 2 || !call_says(call, 0, "verify")) {
        answer_usage(call);
    } else {
        backup_check_start(call, &copying);
    }
}
