/* What the I/O threads return: bytes that were read, output that has left, and released sockets. */
#include "base/assert.h"
#include "node/shell/net/stream_parts.h"

/* The owner may close the stream or stop the threads, which takes this job's socket away. */
static void read_returned(struct stream *stream, struct io_read *job)
{
    struct io_input input = job->input;
    job->input = (struct io_input){0};
    stream_counters(stream)->bytes_received += input.size;
    if (input.size > 0 && stream->state == STREAM_OPEN) {
        stream_input_take(stream, &input.unsealed);
    }
    /* One that reads nothing now learns of the end when it reads again. Lost bytes cannot wait. */
    if (input.uv_error == UV_ENOMEM || (input.uv_error != 0 && stream->is_reading)) {
        stream_fail(stream, input.uv_error);
    }
    io_input_clear(&input);
    if (stream->is_reading && stream->io != NULL) {
        stream_reading_start(stream);
    }
}

static void write_returned(struct stream *stream, struct io_write *job)
{
    struct shell_counters *counters = stream_counters(stream);
    COLUMBA_ASSERT(stream->writing.bytes == NULL && job->buffer.size >= stream->writing.size);
    COLUMBA_ASSERT(job->written >= stream->written);
    counters->writes_to_sockets += job->calls;
    counters->writes_by_io_threads += job->calls;
    counters->bytes_queued += job->buffer.size - stream->writing.size;
    stream_output_left(stream, job->written - stream->written);
    stream->writing = job->buffer;
    stream->written = job->written;
    if (job->uv_error != 0 || stream->written == stream->writing.size) {
        stream_write_end(stream, job->uv_error);
    } else if (!stream->io->release.is_pending) {
        stream_write_rest(stream);
    }
}

/* The core's thread goes on where the I/O thread has stopped. */
static void socket_returned(struct stream *stream)
{
    io_socket_destroy(stream->io);
    stream->io = NULL;
    if (stream->state == STREAM_CLOSED) {
        if (stream->writing.size > 0) {
            stream_write_end(stream, UV_ECANCELED);
        }
        stream_handle_close(stream);
        return;
    }
    if (stream->is_reading) {
        stream->is_reading = false;
        stream_reading_start(stream);
    }
    if (stream->writing.size > 0) {
        stream_write_rest(stream);
    } else {
        stream_flush(stream);
    }
}

static void jobs_take(struct stream_shared *shared)
{
    struct io_job *job = NULL;
    while ((job = io_threads_take(&shared->threads)) != NULL) {
        struct stream *stream = job->socket->owner;
        COLUMBA_ASSERT(stream->io == job->socket);
        switch (job->type) {
        case IO_READ:
            read_returned(stream, &job->socket->read);
            break;
        case IO_WRITE:
            write_returned(stream, &job->socket->write);
            break;
        case IO_RELEASE:
            socket_returned(stream);
            break;
        }
    }
}

void stream_threads_poll(struct stream_shared *shared)
{
    io_threads_collect(&shared->threads);
    jobs_take(shared);
}

static void woken(void *context)
{
    struct stream_shared *shared = context;
    shared->options.begin(shared->options.context);
    stream_threads_poll(shared);
}

enum columba_error stream_threads_start(struct stream_shared *shared, unsigned count)
{
    return count == 0
               ? COLUMBA_OK
               : io_threads_start(&shared->threads, count, shared->options.loop, woken, shared);
}

void stream_threads_stop(struct stream_shared *shared)
{
    io_threads_stop(&shared->threads);
    jobs_take(shared);
}
