#include "node/shell/io/io_threads.h"

#include <stdlib.h>

#include "base/assert.h"
#include "node/shell/io/io_thread.h"

enum columba_error io_threads_start(struct io_threads *threads, unsigned count, uv_loop_t *loop,
                                    void (*woken)(void *context), void *context)
{
    COLUMBA_ASSERT(count > 0 && threads->all == NULL);
    list_init(&threads->sockets);
    list_init(&threads->returned);
    threads->all = calloc(count, sizeof *threads->all);
    if (threads->all == NULL || !wakeup_open(&threads->done)) {
        return ERR_NO_MEMORY;
    }
    wakeup_start(&threads->done, loop, woken, context);
    threads->is_running = true;
    while (threads->count < count) {
        if (!io_thread_start(&threads->all[threads->count], &threads->done)) {
            return ERR_NO_MEMORY;
        }
        threads->count++;
    }
    return COLUMBA_OK;
}

void io_threads_stop(struct io_threads *threads)
{
    if (!threads->is_running) {
        return;
    }
    list_for_each(at, &threads->sockets)
    {
        struct io_socket *socket = container_of(at, struct io_socket, link);
        if (!socket->release.is_pending) {
            io_job_submit(&socket->release);
        }
    }
    threads->is_running = false;
    for (unsigned i = 0; i < threads->count; i++) {
        io_thread_wake(&threads->all[i], true);
    }
    for (unsigned i = 0; i < threads->count; i++) {
        pthread_join(threads->all[i].id, NULL);
    }
    io_threads_collect(threads);
    uv_close((uv_handle_t *)&threads->done.poll, NULL);
}

void io_threads_clear(struct io_threads *threads)
{
    COLUMBA_ASSERT(!threads->is_running);
    COLUMBA_ASSERT(threads->all == NULL || list_is_empty(&threads->sockets));
    for (unsigned i = 0; i < threads->count; i++) {
        io_thread_clear(&threads->all[i]);
    }
    wakeup_close(&threads->done);
    free(threads->all);
    *threads = (struct io_threads){0};
}

static void job_init(struct io_job *job, struct io_socket *socket, enum io_job_type type)
{
    *job = (struct io_job){.socket = socket, .type = type};
    list_init(&job->link);
}

struct io_socket *io_socket_create(struct io_threads *threads, int fd, void *owner)
{
    COLUMBA_ASSERT(threads->is_running && fd >= 0);
    struct io_socket *socket = malloc(sizeof *socket);
    if (socket == NULL) {
        return NULL;
    }
    *socket = (struct io_socket){.owner = owner, .thread = &threads->all[threads->next], .fd = fd};
    threads->next = (threads->next + 1) % threads->count;
    job_init(&socket->read.job, socket, IO_READ);
    job_init(&socket->write.job, socket, IO_WRITE);
    job_init(&socket->release, socket, IO_RELEASE);
    list_append(&threads->sockets, &socket->link);
    return socket;
}

void io_socket_destroy(struct io_socket *socket)
{
    COLUMBA_ASSERT(!socket->read.job.is_pending && !socket->write.job.is_pending);
    list_remove(&socket->link);
    free(socket);
}

void io_job_submit(struct io_job *job)
{
    struct io_thread *thread = job->socket->thread;
    COLUMBA_ASSERT(!job->is_pending && !job->socket->release.is_pending);
    job->is_pending = true;
    list_append(&thread->submitted, &job->link);
    thread->has_news = true;
}

void io_write_await(const struct io_write *write)
{
    struct io_thread *thread = write->job.socket->thread;
    COLUMBA_ASSERT(write->job.is_pending);
    if (write->is_quiet) {
        thread->awaits_quiet = true;
        thread->has_news = true;
    }
}

void io_threads_wake(struct io_threads *threads)
{
    for (unsigned i = 0; threads->is_running && i < threads->count; i++) {
        if (threads->all[i].has_news) {
            io_thread_wake(&threads->all[i], false);
        }
    }
}

void io_threads_collect(struct io_threads *threads)
{
    for (unsigned i = 0; i < threads->count; i++) {
        struct io_thread *thread = &threads->all[i];
        pthread_mutex_lock(&thread->mutex);
        list_move_all(&threads->returned, &thread->outbox);
        pthread_mutex_unlock(&thread->mutex);
    }
}

struct io_job *io_threads_take(struct io_threads *threads)
{
    if (threads->all == NULL || list_is_empty(&threads->returned)) {
        return NULL;
    }
    struct io_job *job = container_of(threads->returned.next, struct io_job, link);
    COLUMBA_ASSERT(job->is_pending);
    list_remove(&job->link);
    job->is_pending = false;
    return job;
}

void io_input_clear(struct io_input *input)
{
    if (input->bytes != NULL) {
        atomic_fetch_sub(&input->thread->input_bytes, input->size);
        input->thread->has_news = true;
        free(input->bytes);
    }
    *input = (struct io_input){0};
}
