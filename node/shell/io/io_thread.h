/* One of io_threads.h, and what it does with its sockets. Only io_threads.c includes this. */
#ifndef COLUMBA_NODE_SHELL_IO_THREAD_H
#define COLUMBA_NODE_SHELL_IO_THREAD_H

#include <pthread.h>

#include "node/shell/io/io_job.h"
#include "node/shell/os/wakeup.h"

struct io_thread {
    /* The core's. */
    pthread_t id;
    struct list submitted;
    bool has_news; /* jobs, room for input, or the next */
    bool awaits_quiet;

    struct wakeup *done;
    int epoll;
    int signal; /* an eventfd */
    _Atomic size_t input_bytes;

    pthread_mutex_t mutex; /* guards the next four */
    struct list inbox;
    struct list outbox;
    bool is_stopping;
    bool is_awaited;

    /* The thread's own. */
    struct list readable; /* read jobs */
    struct list finished;
    bool must_wake;
    struct buffer_pool buffers;
    uint8_t scratch[IO_READ_MAX_BYTES];
};

/* False: there is no descriptor or thread for it, and nothing is left to clear. */
bool io_thread_start(struct io_thread *thread, struct wakeup *done);
/* Passes on `submitted`. After `stops`, the thread ends once it has done those. */
void io_thread_wake(struct io_thread *thread, bool stops);
/* Once it was joined. */
void io_thread_clear(struct io_thread *thread);

#endif
