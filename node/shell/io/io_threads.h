/*
 * Threads that read, open, seal and write sockets for the core's thread.
 *
 * A socket belongs to one thread, because a channel's nonces are ordered. It has three jobs, and
 * each is either pending or the core's. The core submits a job, and must not touch it, or what it
 * points to, until io_threads_take returns it. A thread takes its jobs in order, and keeps nothing
 * of a socket between them. Limits, deadlines and accounting therefore stay with the core.
 *
 * Every function belongs to the core's thread.
 */
#ifndef COLUMBA_NODE_SHELL_IO_THREADS_H
#define COLUMBA_NODE_SHELL_IO_THREADS_H

#include "base/error.h"
#include "node/shell/io/io_job.h"
#include "node/shell/os/wakeup.h"

#define IO_THREAD_OPEN_FILES 2U

struct io_threads {
    struct io_thread *all;
    unsigned count;
    unsigned next;
    bool is_running;
    struct wakeup done;
    struct list sockets;
    struct list returned;
};

/* `woken` runs on the loop when there are jobs to take. On ERR_NO_MEMORY, stop and clear it too. */
enum columba_error io_threads_start(struct io_threads *threads, unsigned count, uv_loop_t *loop,
                                    void (*woken)(void *context), void *context);
/* Releases every socket and waits for the threads. All jobs can then be taken. */
void io_threads_stop(struct io_threads *threads);
/* Once the loop has ended. Both accept a zeroed one. */
void io_threads_clear(struct io_threads *threads);

/* The descriptor is non-blocking, and stays open until the release returns. NULL: no memory. */
struct io_socket *io_socket_create(struct io_threads *threads, int fd, void *owner);
void io_socket_destroy(struct io_socket *socket);

/* The thread sees it after io_threads_wake. Nothing follows a release. */
void io_job_submit(struct io_job *job);
/* Wakes the loop for a pending write even if that is quiet. */
void io_write_await(const struct io_write *write);
/* Before the loop waits. */
void io_threads_wake(struct io_threads *threads);
/* Collects what has finished so far. */
void io_threads_collect(struct io_threads *threads);
/* The next collected job; NULL: none. */
struct io_job *io_threads_take(struct io_threads *threads);
void io_input_clear(struct io_input *input);

#endif
