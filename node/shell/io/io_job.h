/*
 * A socket of io_threads.h, and its three jobs.
 *
 *   read     returns once there were bytes or an error
 *   write    returns after one attempt, or with `waits` once all has left or failed
 *   release  returns after the other two, which it ends. The thread has then forgotten the socket.
 */
#ifndef COLUMBA_NODE_SHELL_IO_JOB_H
#define COLUMBA_NODE_SHELL_IO_JOB_H

#include "base/list.h"
#include "node/shell/io/sealing.h"

#define IO_READ_MAX_BYTES (UINT64_C(256) * KIB)
/* A thread reads no more while the core has not freed this much of what it has read. */
#define IO_INPUT_MAX_BYTES (UINT64_C(2) * MIB)

enum io_job_type { IO_READ, IO_WRITE, IO_RELEASE };

struct io_job {
    struct list link;
    struct io_socket *socket;
    enum io_job_type type;
    bool is_pending; /* the core's to read, also meanwhile */
};

/* The result of a read. Without an error and with size 0, a release has ended it. */
struct io_input {
    struct io_thread *thread;
    uint8_t *bytes; /* holds the slices; for io_input_clear */
    struct unsealed unsealed;
    size_t size; /* as received */
    int uv_error;
};

struct io_read {
    struct io_job job;
    struct channel *channel; /* NULL: the bytes are taken as plain */
    struct slice begun;      /* the `rest` of the last read */
    size_t max_bytes;
    struct io_input input;
};

struct io_write {
    struct io_job job;
    struct channel *channel; /* not NULL: the buffer is sealed first */
    struct buffer buffer;
    size_t written;
    bool waits;
    bool is_quiet;  /* if all leaves, the core is not woken for it */
    unsigned calls; /* system calls */
    int uv_error;
};

struct io_socket {
    struct io_read read;
    struct io_write write;
    struct io_job release;
    void *owner;
    struct list link; /* among io_threads.sockets */
    struct io_thread *thread;
    int fd;
    /* The thread's own. */
    bool is_watched;
    bool is_readable;
    bool has_hung_up;
    bool has_read;
    bool has_write;
};

#endif
