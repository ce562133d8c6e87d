#include "node/shell/maintenance/job.h"

#include <stdlib.h>
#include <sys/param.h>
#include <time.h>
#include <unistd.h>

#include "base/assert.h"
#include "node/shell/node.h"

/* A job that was held up catches up by this much at most, or it would do so at full speed. */
#define CREDIT_MAX_MS 250U

static void job_work_run(uv_work_t *work)
{
    struct job *job = container_of(work, struct job, work);
    job->error = job->run(job);
    if (job->note.kind != NULL) {
        /* Also that of one which is done: the task's end is not written any more. */
        bool has_failed = job->error != COLUMBA_OK && job->error != ERR_CANCELLED;
        job_note_close(&job->note, atomic_load(&job->is_put_off) && !has_failed);
    }
}

static void job_look(struct job *job)
{
    struct task *task = task_find(core_tasks(job->node->core), job->task);
    if (task == NULL || task->state != TASK_RUNNING) {
        return;
    }
    uint64_t done = atomic_load(&job->progress);
    uint64_t total = atomic_load(&job->total);
    task->found = atomic_load(&job->found);
    task->mended = atomic_load(&job->mended);
    task_advance(task, total > 0 && done > total ? total : done, total);
    uint64_t passed = atomic_load(&job->passed);
    task->passed = passed < task->done ? passed : task->done;
    if (task->is_aborted) {
        atomic_store(&job->is_aborted, true);
    }
}

void jobs_look(struct node *node)
{
    list_for_each(link, &node->jobs)
    {
        job_look(container_of(link, struct job, link));
    }
}

/* As after a kill, but that everything was flushed. */
static void jobs_leave(uv_timer_t *timer)
{
    struct node *node = timer->data;
    bool is_well = !node->has_failed && !node->mending.is_due;
    log_warning(node->log, "job_left",
                "a background task is stuck, possibly on an unresponsive disk: the node exits "
                "without waiting for it; acknowledged writes are in its data directory");
    _exit(is_well ? EXIT_DONE : EXIT_FAILED);
}

void jobs_abort(struct node *node)
{
    if (list_is_empty(&node->jobs)) {
        return;
    }
    jobs_look(node);
    list_for_each(link, &node->jobs)
    {
        struct job *job = container_of(link, struct job, link);
        atomic_store(&job->is_put_off, !atomic_load(&job->is_aborted));
        atomic_store(&job->is_aborted, true);
    }
    uv_timer_init(&node->loop, &node->jobs_end);
    node->jobs_end.data = node;
    uv_timer_start(&node->jobs_end, jobs_leave, JOBS_END_MS, 0);
}

static void task_over(struct job *job)
{
    struct tasks *tasks = core_tasks(job->node->core);
    struct task *task = task_find(tasks, job->task);
    if (task != NULL && task->state == TASK_RUNNING) {
        task_end(tasks, task, job->node->turn.unix_ms, job->error, job->text);
    }
}

struct job_note job_note_of(const struct node *node, const struct task *task)
{
    return (struct job_note){
        .directory = node->directory.path, .kind = task_kind_name(task), .task = task->id};
}

/* False: too many are under way. */
static bool task_start(struct job *job, enum task_kind kind)
{
    struct tasks *tasks = core_tasks(job->node->core);
    bool resumes = task_kind_resumes(kind);
    const struct task *left = resumes ? task_running(tasks, kind) : NULL;
    const struct task *task =
        left != NULL ? left : task_begin(tasks, kind, job->node->turn.unix_ms);
    if (task == NULL) {
        return false;
    }
    job->task = task->id;
    if (resumes) {
        job->note = job_note_of(job->node, task);
    }
    if (left != NULL) {
        (void)job_note_read(&job->note);
    }
    return true;
}

/* The last one was waited for. */
static void jobs_ended(struct node *node)
{
    if (node->jobs_end.data != NULL && list_is_empty(&node->jobs)) {
        node->jobs_end.data = NULL;
        uv_close((uv_handle_t *)&node->jobs_end, NULL);
    }
}

static void job_after(uv_work_t *work, int status)
{
    struct job *job = container_of(work, struct job, work);
    (void)status; /* nobody cancels work: it has run */
    turn_begin(job->node);
    job_look(job);
    task_over(job);
    list_remove(&job->link);
    if (job->done != NULL) {
        job->done(job);
    }
    jobs_ended(job->node);
    free(job);
}

struct job *job_start(struct node *node, enum task_kind kind, job_work run, void *context,
                      struct request *request, void (*done)(struct job *job))
{
    struct job *job = calloc(1, sizeof *job);
    if (job == NULL) {
        return NULL;
    }
    job->node = node;
    if (kind != TASK_NONE && !task_start(job, kind)) {
        free(job);
        return NULL;
    }
    job->request = request;
    job->run = run;
    job->done = done;
    job->context = context;
    job->begun_ns = uv_hrtime();
    job->bytes_per_s = node->config->background_bytes_per_s;
    list_append(&node->jobs, &job->link);
    int failed = uv_queue_work(&node->loop, &job->work, job_work_run, job_after);
    COLUMBA_ASSERT(failed == 0); /* it only refuses where there is no work */
    return job;
}

uint64_t job_elapsed_ms(const struct job *job)
{
    return (uv_hrtime() - job->begun_ns) / 1000000u;
}

bool job_advance(struct job *job, uint64_t done, uint64_t total)
{
    atomic_store(&job->total, total);
    atomic_store(&job->progress, done);
    return !atomic_load(&job->is_aborted);
}

void job_remember(struct job *job, json_t *state)
{
    COLUMBA_ASSERT(job->note.kind != NULL);
    job_note_set(&job->note, state, uv_hrtime() / 1000000u);
}

void job_pace(struct job *job, uint64_t bytes)
{
    if (bytes <= job->paced_bytes) {
        return;
    }
    const uint64_t rate = job->bytes_per_s / atomic_load(&job->node->turn.job_slowdown);
    const uint64_t past_ms = job_elapsed_ms(job);
    /* The time that these bytes took counts for them, but little of what is left over. */
    pacer_charge(&job->pacer, 0, bytes - job->paced_bytes, rate);
    pacer_charge(&job->pacer, past_ms - MIN(past_ms, CREDIT_MAX_MS), 0, rate);
    job->paced_bytes = bytes;
    if (pacer_due_ms(&job->pacer) > past_ms) {
        const uint64_t left_ms = pacer_due_ms(&job->pacer) - past_ms;
        const struct timespec pause = {.tv_sec = (time_t)(left_ms / 1000),
                                       .tv_nsec = (long)(left_ms % 1000 * 1000000)};
        nanosleep(&pause, NULL);
    }
}

void job_say(struct job *job, const char *text)
{
    snprintf(job->text, sizeof job->text, "%s", text);
}

void job_say_disk_full(struct job *job)
{
    snprintf(job->text, sizeof job->text,
             "not enough disk space to rewrite the tables in %.70s: delete snapshots or enlarge "
             "the disk",
             job->node->directory.path);
}

enum columba_error job_flush(struct job *job)
{
    struct engine *engine = job->node->engine;
    return engine->table->flush(engine);
}

static bool compacted_take(void *context, uint64_t bytes, uint64_t all_bytes)
{
    return job_advance(context, bytes, all_bytes);
}

enum columba_error job_compact(struct job *job)
{
    struct engine *engine = job->node->engine;
    const struct engine_compact_watch watch = {.context = job, .written = compacted_take};
    job_remember(job, json_object()); /* RocksDB keeps nothing of half a compaction */
    const enum columba_error error = engine->table->compact(engine, &watch);
    kept_logs_trim(job->node);
    if (error == ERR_DISK_FULL) {
        job_say_disk_full(job);
    } else if (error != COLUMBA_OK) {
        job_say(job, error_text(error));
    }
    return error;
}
