/*
 * A job: long work on a thread of libuv's pool, so that the core thread goes on. It is a task that
 * operators see and can stop (node/core/machine/tasks.h). The loop stays alive until it is done.
 *
 *     job_start(node, TASK_COMPACT, job_compact, request, done)
 *     on its thread:     while there is work: if (!job_advance(job, done, total)), ERR_CANCELLED
 *                        job_say(job, "what came of it");      what it returns ends the task
 *     on the core thread: done(job), which may answer the request; the job is freed after it
 *
 * Of a kind that resumes one is under way at a time. It notes how far it is (job_note.h), is put
 * off when the node ends, and is started again as the same task (resuming.h).
 */
#ifndef COLUMBA_NODE_SHELL_JOB_H
#define COLUMBA_NODE_SHELL_JOB_H

#include <stdatomic.h>
#include <uv.h>

#include "base/error.h"
#include "base/list.h"
#include "base/pacer.h"
#include "node/core/machine/tasks.h"
#include "node/shell/maintenance/job_note.h"

struct node;
struct request;
struct job;

typedef enum columba_error (*job_work)(struct job *job);

struct job {
    uv_work_t work;
    struct list link; /* node->jobs */
    struct node *node;
    struct request *request; /* whoever asked; may be NULL */
    job_work run;
    void (*done)(struct job *job);
    void *context; /* of who started it, for its work and its end */
    uint64_t task; /* its id; 0: it is none */
    enum columba_error error;
    uint64_t begun_ns;
    uint64_t bytes_per_s; /* background_write_rate at that time */
    uint64_t paced_bytes; /* its thread's, as of the last job_pace … */
    struct pacer pacer;   /* … and when they were due, since it began */
    struct job_note note; /* its thread's; `kind` is NULL where it does not resume */
    /* Written by its thread, read by the core's. */
    _Atomic uint64_t progress;
    _Atomic uint64_t passed; /* as the task's */
    _Atomic uint64_t total;
    _Atomic uint64_t found;
    _Atomic uint64_t mended;
    _Atomic uint64_t written_bytes; /* changes with work that `progress` does not count */
    atomic_bool is_aborted;         /* the other way */
    atomic_bool is_put_off;         /* … by the node's end only: a later start goes on with it */
    char text[TASK_TEXT_BYTES];
};

/* `done` may be NULL, as `request`. TASK_NONE: nobody has to see it. NULL: no memory, or too many
 * tasks; nothing was started. */
struct job *job_start(struct node *node, enum task_kind kind, job_work run, void *context,
                      struct request *request, void (*done)(struct job *job));
uint64_t job_elapsed_ms(const struct job *job);
/* Where the note of such a task lies; nothing is read yet. */
struct job_note job_note_of(const struct node *node, const struct task *task);

/* For its thread. False: somebody wants it to end. Total 0: not known. */
bool job_advance(struct job *job, uint64_t done, uint64_t total);
/* Takes what a later start needs to go on from here. The first call comes before the long part. */
void job_remember(struct job *job, json_t *state);
/* Reads or writes so many bytes at once since it began: sleeps until they are due, at the share of
 * background_write_rate that clients leave (node/core/machine/background.h). */
void job_pace(struct job *job, uint64_t bytes);
/* Before it ends: what came of it, or what went wrong. */
void job_say(struct job *job, const char *text);
/* Of a compaction that ended with ERR_DISK_FULL. */
void job_say_disk_full(struct job *job);

/* Brings the tasks up to date with their threads, and tells those that are to end. */
void jobs_look(struct node *node);

/* The node ends: whoever asks job_advance hears that it is to end, too. One that does not within
 * JOBS_END_MS waits for a disk that does not answer, or for RocksDB: the process ends without it.
 */
#define JOBS_END_MS 10000u
void jobs_abort(struct node *node);

/* The work there is. */
enum columba_error job_flush(struct job *job);
enum columba_error job_compact(struct job *job);

#endif
