#include "node/shell/io/io_thread.h"

#include <errno.h>
#include <sched.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "base/assert.h"

#define EVENTS_MAX 256

static void job_finish(struct io_thread *thread, struct io_job *job)
{
    const struct io_write *write = &job->socket->write;
    thread->must_wake |=
        job->type != IO_WRITE || !write->is_quiet || write->written < write->buffer.size;
    list_remove(&job->link);
    list_append(&thread->finished, &job->link);
}

/* ---- reading ---- */

static void read_finish(struct io_thread *thread, struct io_socket *socket, int uv_error)
{
    COLUMBA_ASSERT(socket->has_read);
    socket->has_read = false;
    socket->read.input.uv_error = uv_error;
    job_finish(thread, &socket->read.job);
}

static void read_consider(struct io_thread *thread, struct io_socket *socket)
{
    if (socket->has_read && socket->is_readable && list_is_empty(&socket->read.job.link)) {
        list_append(&thread->readable, &socket->read.job.link);
    }
}

/* Copies the scratch buffer, of which most reads use little. False: no memory. */
static bool input_make(struct io_thread *thread, struct io_read *job, size_t received)
{
    const size_t size = job->begun.size + received;
    uint8_t *bytes = malloc(size);
    if (bytes == NULL) {
        return false;
    }
    if (job->begun.size > 0) {
        memcpy(bytes, job->begun.data, job->begun.size);
    }
    memcpy(bytes + job->begun.size, thread->scratch, received);
    job->input = (struct io_input){.thread = thread,
                                   .bytes = bytes,
                                   .unsealed = {.plain = slice_of(bytes, size)},
                                   .size = received};
    if (job->channel != NULL) {
        job->input.unsealed = records_unseal(job->channel, bytes, size);
    }
    atomic_fetch_add(&thread->input_bytes, received);
    return true;
}

/* After the end of the input or an error, the socket stays readable: the core may ask again. */
static void read_run(struct io_thread *thread, struct io_socket *socket)
{
    struct io_read *job = &socket->read;
    COLUMBA_ASSERT(job->max_bytes > 0 && job->max_bytes <= sizeof thread->scratch);
    const ssize_t size = read(socket->fd, thread->scratch, job->max_bytes);
    if (size > 0) {
        /* A short read has emptied the socket, but no further event announces a waiting FIN. */
        socket->is_readable = (size_t)size == job->max_bytes || socket->has_hung_up;
        read_finish(thread, socket, input_make(thread, job, (size_t)size) ? 0 : UV_ENOMEM);
    } else if (size == 0) {
        read_finish(thread, socket, UV_EOF);
    } else if (errno == EAGAIN) {
        socket->is_readable = false;
        list_remove(&job->job.link);
    } else if (errno != EINTR) {
        read_finish(thread, socket, uv_translate_sys_error(errno));
    }
}

static void reads_run(struct io_thread *thread)
{
    while (!list_is_empty(&thread->readable) &&
           atomic_load(&thread->input_bytes) < IO_INPUT_MAX_BYTES) {
        read_run(thread, container_of(thread->readable.next, struct io_job, link)->socket);
    }
}

/* ---- writing ---- */

static void write_finish(struct io_thread *thread, struct io_socket *socket, int uv_error)
{
    COLUMBA_ASSERT(socket->has_write);
    socket->has_write = false;
    socket->write.uv_error = uv_error;
    job_finish(thread, &socket->write.job);
}

/* An edge follows only once the socket was found full, so a job that waits writes until then. */
static void write_run(struct io_thread *thread, struct io_socket *socket)
{
    struct io_write *job = &socket->write;
    COLUMBA_ASSERT(job->written < job->buffer.size);
    int error = 0;
    do {
        const ssize_t size =
            write(socket->fd, job->buffer.bytes + job->written, job->buffer.size - job->written);
        error = size < 0 && errno != EINTR ? errno : 0;
        job->written += size < 0 ? 0 : (size_t)size;
        job->calls++;
    } while (error == 0 && job->waits && job->written < job->buffer.size);
    if (error != EAGAIN) {
        write_finish(thread, socket, uv_translate_sys_error(error));
    } else if (!job->waits) {
        write_finish(thread, socket, 0);
    }
}

static void write_begin(struct io_thread *thread, struct io_socket *socket)
{
    struct io_write *job = &socket->write;
    COLUMBA_ASSERT(job->channel == NULL || job->written == 0);
    const bool is_trimmed = job->buffer.capacity < (size_t)BUFFER_BYTES;
    if (job->channel != NULL && !buffer_seal(&job->buffer, &thread->buffers, job->channel)) {
        write_finish(thread, socket, UV_ENOMEM);
        return;
    }
    if (job->channel != NULL && is_trimmed) { /* the node is short of memory for output */
        (void)buffer_trim(&job->buffer, 0);
    }
    write_run(thread, socket);
}

/* ---- the loop ---- */

/* Edge-triggered, so that pausing and resuming a socket need no system call. Returns a uv error. */
static int socket_watch(const struct io_thread *thread, struct io_socket *socket)
{
    struct epoll_event event = {.events = EPOLLIN | EPOLLOUT | EPOLLRDHUP | EPOLLET,
                                .data.ptr = socket};
    if (!socket->is_watched && epoll_ctl(thread->epoll, EPOLL_CTL_ADD, socket->fd, &event) != 0) {
        return uv_translate_sys_error(errno);
    }
    socket->is_watched = true;
    return 0;
}

static void socket_release(struct io_thread *thread, struct io_socket *socket)
{
    if (socket->is_watched) {
        const int failed = epoll_ctl(thread->epoll, EPOLL_CTL_DEL, socket->fd, NULL);
        COLUMBA_ASSERT(failed == 0);
    }
    if (socket->has_read) {
        read_finish(thread, socket, 0);
    }
    if (socket->has_write) {
        write_finish(thread, socket, 0);
    }
    job_finish(thread, &socket->release);
}

static void job_begin(struct io_thread *thread, struct io_job *job)
{
    struct io_socket *socket = job->socket;
    if (job->type == IO_RELEASE) {
        socket_release(thread, socket);
        return;
    }
    const int error = socket_watch(thread, socket);
    if (job->type == IO_READ) {
        socket->has_read = true;
        if (error != 0) {
            read_finish(thread, socket, error);
        } else {
            read_consider(thread, socket);
        }
    } else {
        socket->has_write = true;
        if (error != 0) {
            write_finish(thread, socket, error);
        } else {
            write_begin(thread, socket);
        }
    }
}

static void socket_event(struct io_thread *thread, struct io_socket *socket, uint32_t events)
{
    socket->has_hung_up |= (events & (EPOLLRDHUP | EPOLLHUP | EPOLLERR)) != 0;
    socket->is_readable |= (events & EPOLLIN) != 0 || socket->has_hung_up;
    read_consider(thread, socket);
    if (socket->has_write) {
        write_run(thread, socket);
    }
}

static void events_await(struct io_thread *thread)
{
    struct epoll_event events[EVENTS_MAX];
    const int count = epoll_wait(thread->epoll, events, EVENTS_MAX, -1);
    COLUMBA_ASSERT(count >= 0 || errno == EINTR);
    for (int i = 0; i < count; i++) {
        if (events[i].data.ptr != NULL) {
            socket_event(thread, events[i].data.ptr, events[i].events);
        } else {
            eventfd_t signals = 0;
            (void)eventfd_read(thread->signal, &signals);
        }
    }
}

/* False: they were the last. After the events, because a release lets the core free its socket. */
static bool jobs_begin(struct io_thread *thread)
{
    struct list jobs;
    list_init(&jobs);
    pthread_mutex_lock(&thread->mutex);
    list_move_all(&jobs, &thread->inbox);
    const bool goes_on = !thread->is_stopping;
    thread->must_wake |= thread->is_awaited;
    thread->is_awaited = false;
    pthread_mutex_unlock(&thread->mutex);
    while (!list_is_empty(&jobs)) {
        struct io_job *job = container_of(jobs.next, struct io_job, link);
        list_remove(&job->link);
        job_begin(thread, job);
    }
    return goes_on;
}

static void jobs_return(struct io_thread *thread)
{
    pthread_mutex_lock(&thread->mutex);
    list_move_all(&thread->outbox, &thread->finished);
    pthread_mutex_unlock(&thread->mutex);
    if (thread->must_wake) {
        thread->must_wake = false;
        wakeup_send(thread->done);
    }
}

static void *thread_run(void *context)
{
    struct io_thread *thread = context;
    (void)pthread_setname_np(pthread_self(), "columbad:io");
    /* Otherwise it would preempt the core's thread, which has just woken it. */
    (void)pthread_setschedparam(pthread_self(), SCHED_BATCH, &(struct sched_param){0});
    for (bool goes_on = true; goes_on;) {
        events_await(thread);
        goes_on = jobs_begin(thread);
        reads_run(thread);
        jobs_return(thread);
    }
    COLUMBA_ASSERT(list_is_empty(&thread->readable));
    return NULL;
}

/* ---- for the core's thread ---- */

bool io_thread_start(struct io_thread *thread, struct wakeup *done)
{
    struct epoll_event event = {.events = EPOLLIN};
    list_init(&thread->submitted);
    list_init(&thread->inbox);
    list_init(&thread->outbox);
    list_init(&thread->readable);
    list_init(&thread->finished);
    thread->mutex = (pthread_mutex_t)PTHREAD_MUTEX_INITIALIZER;
    thread->done = done;
    thread->epoll = epoll_create1(EPOLL_CLOEXEC);
    thread->signal = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    /* This also fails if either descriptor is missing. */
    bool is_started = epoll_ctl(thread->epoll, EPOLL_CTL_ADD, thread->signal, &event) == 0;
    if (is_started) {
        is_started = pthread_create(&thread->id, NULL, thread_run, thread) == 0;
    }
    if (!is_started) {
        io_thread_clear(thread);
    }
    return is_started;
}

void io_thread_wake(struct io_thread *thread, bool stops)
{
    pthread_mutex_lock(&thread->mutex);
    COLUMBA_ASSERT(!thread->is_stopping);
    list_move_all(&thread->inbox, &thread->submitted);
    thread->is_stopping = stops;
    thread->is_awaited |= thread->awaits_quiet;
    pthread_mutex_unlock(&thread->mutex);
    thread->has_news = false;
    thread->awaits_quiet = false;
    const int failed = eventfd_write(thread->signal, 1);
    COLUMBA_ASSERT(failed == 0);
}

void io_thread_clear(struct io_thread *thread)
{
    COLUMBA_ASSERT(list_is_empty(&thread->inbox) && list_is_empty(&thread->outbox));
    if (thread->epoll >= 0) {
        close(thread->epoll);
    }
    if (thread->signal >= 0) {
        close(thread->signal);
    }
    buffer_pool_clear(&thread->buffers);
    pthread_mutex_destroy(&thread->mutex);
}
