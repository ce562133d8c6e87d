#include "node/shell/monitor/stalls.h"

#include <xxhash.h>

#include "base/assert.h"
#include "node/core/task/cleanup/erase_batch.h"
#include "node/shell/maintenance/job.h"
#include "node/shell/node.h"

/* NULL: the core does the task's work. */
static struct job *job_of(struct node *node, const struct task *task)
{
    list_for_each(link, &node->jobs)
    {
        struct job *job = container_of(link, struct job, link);
        if (job->task == task->id) {
            return job;
        }
    }
    return NULL;
}

/* A task that goes through its work again keeps `done`, and shows its progress in `total`. */
static uint64_t progress_of(struct node *node, const struct task *task)
{
    struct job *job = job_of(node, task);
    const uint64_t counts[] = {task->done, task->total, task->found, task->mended,
                               job == NULL ? 0 : atomic_load(&job->written_bytes)};
    return XXH3_64bits(counts, sizeof counts);
}

void stalls_tick(struct stalls *stalls, struct node *node)
{
    const struct task *tasks = core_tasks(node->core)->tasks;
    for (unsigned i = 0; i < TASKS_MAX; i++) {
        struct task_mark *mark = &stalls->marks[i];
        if (tasks[i].state != TASK_RUNNING) {
            mark->task = 0;
            continue;
        }
        const uint64_t progress = progress_of(node, &tasks[i]);
        if (mark->task != tasks[i].id || mark->progress != progress) {
            *mark = (struct task_mark){tasks[i].id, progress, node_now_ms(node)};
        }
    }
}

static const char *cause_of(struct node *node, const struct task *task)
{
    if (node->disk.is_full) {
        return "free disk space";
    }
    if (job_of(node, task) != NULL) {
        const bool is_backup = task->kind == TASK_BACKUP || task->kind == TASK_BACKUP_CHECK;
        return is_backup ? "its disk or the backup's destination" : "its disk";
    }
    if (core_is_rebuilding(node->core) && task->kind != TASK_REBUILD) {
        return "the end of its rebuild";
    }
    if (task->kind == TASK_CLEAN) {
        return "the fan-out of older messages, or its disk";
    }
    const char *cause = task->kind == TASK_ERASE_BATCH ? erase_batch_awaited(node->core) : NULL;
    return cause != NULL ? cause : "responses from other replicas";
}

static json_t *stall_describe(struct node *node, const struct task *task)
{
    if (task->awaited.size > 0) {
        return json_sprintf("%s waits for node %.*s", task_kind_name(task), (int)task->awaited.size,
                            (const char *)task->awaited.data);
    }
    return json_sprintf("%s waits for %s", task_kind_name(task), cause_of(node, task));
}

void stalls_report(const struct stalls *stalls, struct node *node, json_t *risk)
{
    const struct task_mark *oldest = NULL;
    for (const struct task_mark *mark = stalls->marks; mark < stalls->marks + TASKS_MAX; mark++) {
        if (mark->task != 0 && (oldest == NULL || mark->changed_ms < oldest->changed_ms)) {
            oldest = mark;
        }
    }
    const uint64_t stalled_ms = oldest == NULL ? 0 : node_now_ms(node) - oldest->changed_ms;
    json_object_set_new(risk, "task_stalled_ms", json_integer((json_int_t)stalled_ms));
    if (oldest != NULL) {
        const struct task *task = task_find(core_tasks(node->core), oldest->task);
        COLUMBA_ASSERT(task != NULL);
        json_object_set_new(risk, "task_stall", stall_describe(node, task));
    }
}
