#include "node/shell/storage/readers.h"

#include <sched.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>

#include "base/assert.h"

/* Their blocks are already on the way, so one thread does them faster than several would. */
#define READS_PER_WAKE 64u

static struct read_job *job_next(struct readers *readers)
{
    struct read_job *job = NULL;
    pthread_mutex_lock(&readers->mutex);
    while ((list_is_empty(&readers->waiting) || readers->finished_bytes > READERS_FINISHED_BYTES) &&
           !readers->is_stopping) {
        pthread_cond_wait(&readers->changed, &readers->mutex);
    }
    if (!readers->is_stopping) {
        job = container_of(readers->waiting.next, struct read_job, link);
        list_remove(&job->link);
    }
    pthread_mutex_unlock(&readers->mutex);
    return job;
}

/* A thread's own. Most results are a thousandth of what their query allows. */
struct scratch {
    uint8_t *bytes;
    size_t size;
};

static void job_run(struct readers *readers, struct read_job *job, struct scratch *scratch)
{
    const size_t needed = scan_buffer_bytes(&job->query);
    job->result = (struct scan_result){.error = ERR_NO_MEMORY};
    if (scratch->bytes == NULL || scratch->size < needed) {
        free(scratch->bytes);
        *scratch = (struct scratch){malloc(needed), needed};
    }
    if (scratch->bytes == NULL) {
        return;
    }
    const struct scan_result result =
        scan_run(readers->engine, &job->query, job->tier, scratch->bytes);
    COLUMBA_ASSERT(result.packed.size == 0 || result.packed.data == scratch->bytes);
    job->buffer = malloc(result.packed.size + 1);
    if (job->buffer != NULL) {
        job->result = result;
        job->result.packed.data = memcpy(job->buffer, scratch->bytes, result.packed.size);
    }
}

static void job_requeue(struct readers *readers, struct read_job *job)
{
    free(job->buffer);
    job->buffer = NULL;
    job->tier = TIER_ALL;
    pthread_mutex_lock(&readers->mutex);
    list_append(&readers->waiting, &job->link);
    pthread_mutex_unlock(&readers->mutex);
}

static void *reader_run(void *context)
{
    struct readers *readers = context;
    struct read_job *job;
    struct scratch scratch = {0};
    /* Otherwise each queued or finished read preempts a thread, which costs more than the read. */
    (void)pthread_setschedparam(pthread_self(), SCHED_BATCH, &(struct sched_param){0});
    if (readers->is_background) {
        (void)setpriority(PRIO_PROCESS, 0, BACKGROUND_NICENESS);
    }
    while ((job = job_next(readers)) != NULL) {
        job_run(readers, job, &scratch);
        if (job->tier == TIER_MEMORY && job->result.error == ERR_OVERLOADED) {
            job_requeue(readers, job);
            continue;
        }
        pthread_mutex_lock(&readers->mutex);
        list_append(&readers->finished, &job->link);
        readers->finished_bytes += job->result.packed.size;
        pthread_mutex_unlock(&readers->mutex);
        wakeup_send(readers->done);
    }
    free(scratch.bytes);
    return NULL;
}

enum columba_error readers_start(struct readers *readers, const struct readers_options *options)
{
    COLUMBA_ASSERT(options->threads >= 1 && options->threads <= READER_THREADS_MAX);
    *readers = (struct readers){
        .engine = options->engine,
        .done = options->done,
        .is_background = options->is_background,
    };
    list_init(&readers->waiting);
    list_init(&readers->finished);
    if (pthread_mutex_init(&readers->mutex, NULL) != 0 ||
        pthread_cond_init(&readers->changed, NULL) != 0) {
        return ERR_NO_MEMORY;
    }
    readers->is_started = true;
    for (unsigned i = 0; i < options->threads; i++) {
        if (pthread_create(&readers->threads[i], NULL, reader_run, readers) != 0) {
            readers_stop(readers);
            return ERR_NO_MEMORY;
        }
        readers->thread_count++;
    }
    return COLUMBA_OK;
}

static void jobs_free(struct list *jobs)
{
    while (!list_is_empty(jobs)) {
        struct read_job *job = container_of(jobs->next, struct read_job, link);
        list_remove(&job->link);
        read_job_free(job);
    }
}

void readers_stop(struct readers *readers)
{
    if (!readers->is_started) {
        return;
    }
    pthread_mutex_lock(&readers->mutex);
    readers->is_stopping = true;
    pthread_cond_broadcast(&readers->changed);
    pthread_mutex_unlock(&readers->mutex);
    for (unsigned i = 0; i < readers->thread_count; i++) {
        pthread_join(readers->threads[i], NULL);
    }
    jobs_free(&readers->waiting);
    jobs_free(&readers->finished);
    pthread_cond_destroy(&readers->changed);
    pthread_mutex_destroy(&readers->mutex);
    readers->is_started = false;
}

enum columba_error readers_submit(struct readers *readers, uint64_t read_id,
                                  const struct read_query *query, enum engine_tier tier)
{
    struct read_job *job = malloc(sizeof *job + read_query_bytes(query));
    if (job == NULL) {
        return ERR_NO_MEMORY;
    }
    *job = (struct read_job){.read_id = read_id, .query = *query, .tier = tier};
    read_query_move(&job->query, job->keys);
    list_init(&job->link);
    pthread_mutex_lock(&readers->mutex);
    list_append(&readers->waiting, &job->link);
    pthread_mutex_unlock(&readers->mutex);
    readers->unannounced += read_query_is_long(query) ? READS_PER_WAKE : 1;
    return COLUMBA_OK;
}

void readers_wake(struct readers *readers)
{
    for (unsigned told = 0; told < readers->unannounced; told += READS_PER_WAKE) {
        pthread_cond_signal(&readers->changed);
    }
    readers->unannounced = 0;
}

struct read_job *readers_take_done(struct readers *readers)
{
    struct read_job *job = NULL;
    pthread_mutex_lock(&readers->mutex);
    if (!list_is_empty(&readers->finished)) {
        job = container_of(readers->finished.next, struct read_job, link);
        list_remove(&job->link);
        if (readers->finished_bytes > READERS_FINISHED_BYTES) {
            pthread_cond_broadcast(&readers->changed); /* any thread may be waiting for the room */
        }
        readers->finished_bytes -= job->result.packed.size;
    }
    pthread_mutex_unlock(&readers->mutex);
    return job;
}

void read_job_free(struct read_job *job)
{
    if (job != NULL) {
        free(job->buffer);
        free(job);
    }
}
