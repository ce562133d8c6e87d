/* What leaves on a stream: frames into its output buffer, and that to the system once a turn. */
#include <string.h>
#include <sys/socket.h>

#include "base/assert.h"
#include "node/shell/net/stream_parts.h"
#include "proto/codec.h"

size_t stream_unsent_bytes(const struct stream *stream)
{
    return stream->output.size + stream->writing.size - stream->written;
}

static void output_appended(struct stream *stream, size_t size)
{
    stream->output.size += size;
    stream_counters(stream)->bytes_queued += size;
    stream_held_count(stream);
    if (list_is_empty(&stream->dirty)) {
        list_append(&stream->shared->dirty, &stream->dirty);
    }
}

static enum columba_error frame_append(struct stream *stream, const struct codec_encoding *encoding,
                                       uint64_t request_id)
{
    struct stream_shared *shared = stream->shared;
    size_t size = FRAME_HEADER_BYTES + encoding->payload_bytes;
    const uint64_t closing =
        size > INTAKE_SMALL_ANSWER_BYTES ? shared->closing_bytes[stream->side] : 0;
    if (!intake_answer_fits(shared->options.intake, stream->side, size + closing)) {
        return ERR_OVERLOADED;
    }
    uint8_t *bytes = buffer_reserve(&stream->output, &shared->buffers, size);
    if (bytes == NULL) {
        return ERR_NO_MEMORY;
    }
    codec_encode(encoding, request_id, shared->options.clock(shared->options.context), bytes);
    output_appended(stream, size);
    shared->options.counters->frames_sent++;
    return COLUMBA_OK;
}

enum columba_error stream_send(struct stream *stream, const struct message *message,
                               uint64_t request_id)
{
    struct codec_encoding encoding;
    if (stream->state != STREAM_OPEN) {
        return COLUMBA_OK;
    }
    enum columba_error error = codec_prepare(message, &encoding);
    if (error == COLUMBA_OK) {
        error = frame_append(stream, &encoding, request_id);
    }
    return error;
}

void stream_output_left(struct stream *stream, size_t size)
{
    stream_counters(stream)->bytes_queued -= size;
    stream_counters(stream)->bytes_sent += size;
}

/* The rest of the output has left a stream that is to end. */
static void output_end(struct stream *stream)
{
    uv_os_fd_t fd;
    if (uv_fileno((uv_handle_t *)&stream->tcp, &fd) != 0 || shutdown(fd, SHUT_WR) != 0) {
        stream_close(stream);
        return;
    }
    stream_move(stream, STREAM_LINGERING);
    stream_deadline_set(stream, stream_now_ms(stream) + STREAM_LINGER_MS);
    stream_reading_start(stream);
}

void stream_write_end(struct stream *stream, int uv_error)
{
    size_t size = stream->writing.size - stream->written;
    stream->is_writing = false;
    list_remove(&stream->stalled);
    if (uv_error == 0) {
        stream_output_left(stream, size);
    } else {
        stream_counters(stream)->bytes_queued -= size;
    }
    stream->written = 0;
    buffer_release(&stream->writing, &stream->shared->buffers);
    stream_held_count(stream);
    if (stream->state == STREAM_CLOSED) {
        return;
    }
    if (uv_error != 0) {
        stream_fail(stream, uv_error);
        return;
    }
    if (stream->table->drained != NULL && stream->state == STREAM_OPEN) {
        stream_begin(stream);
        stream->table->drained(stream);
    }
    stream_flush(stream);
}

static void write_done(uv_write_t *write, int status)
{
    stream_write_end(container_of(write, struct stream, write), status);
}

/* The stream keeps the buffer's sizes, for its limits. `channel` is NULL if it needs no sealing. */
static void write_submit(struct stream *stream, struct channel *channel)
{
    struct io_write *job = &stream->io->write;
    COLUMBA_ASSERT(stream->writing.bytes != NULL);
    *job = (struct io_write){.job = job->job,
                             .channel = channel,
                             .buffer = stream->writing,
                             .written = stream->written,
                             .waits = stream->is_writing,
                             .is_quiet = !stream->is_writing && !stream->is_paused &&
                                         stream->state == STREAM_OPEN &&
                                         stream->writing.size <= (size_t)BUFFER_BYTES};
    stream->writing.bytes = NULL;
    io_job_submit(&job->job);
}

static void write_begin(struct stream *stream, size_t written)
{
    COLUMBA_ASSERT(stream->writing.size == 0 && written < stream->output.size);
    stream->writing = stream->output;
    stream->output = (struct buffer){0};
    stream->written = written;
}

void stream_write_rest(struct stream *stream)
{
    stream->written = buffer_trim(&stream->writing, stream->written);
    stream_held_count(stream);
    if (!stream->is_writing) {
        stream->is_writing = true;
        stream->stalled_ms = stream_now_ms(stream);
        stream->is_stalled_for_long = false;
        list_append(&stream->shared->stalled, &stream->stalled);
    }
    if (stream->io != NULL) {
        write_submit(stream, NULL);
        return;
    }
    uv_buf_t rest = uv_buf_init((char *)stream->writing.bytes + stream->written,
                                (unsigned)(stream->writing.size - stream->written));
    stream_counters(stream)->writes_to_sockets++;
    int failed = uv_write(&stream->write, (uv_stream_t *)&stream->tcp, &rest, 1, write_done);
    if (failed != 0) {
        stream_write_end(stream, failed);
    }
}

/* What leaves is sealed as a whole, and only then. False: it cannot leave yet, or the stream has
 * ended. */
static bool output_seal(struct stream *stream)
{
    const size_t plain_bytes = stream->output.size;
    if (!stream->channel->is_open) {
        if (stream->state == STREAM_FLUSHING) {
            stream_close(stream); /* nobody is there yet who could read it */
        }
        return false;
    }
    if (!buffer_seal(&stream->output, &stream->shared->buffers, stream->channel)) {
        stream_fail(stream, UV_ENOMEM);
        return false;
    }
    stream_counters(stream)->bytes_queued += stream->output.size - plain_bytes;
    return true;
}

/* A handshake uses the node's identity and memos, so it stays with the core's thread. Without
 * memory the stream stays there too. */
static void thread_assign(struct stream *stream)
{
    uv_os_fd_t fd;
    const bool is_established = stream->state == STREAM_OPEN && !stream->has_handshake_deadline &&
                                (stream->channel == NULL || stream->channel->is_proven);
    if (!is_established || uv_fileno((uv_handle_t *)&stream->tcp, &fd) != 0) {
        return;
    }
    const bool was_reading = stream->is_reading;
    stream_reading_stop(stream);
    stream->io = io_socket_create(&stream->shared->threads, fd, stream);
    if (was_reading) {
        stream_reading_start(stream);
    }
}

/* Its memory stays in use until the thread returns it, and a turn may write to thousands. */
static void output_hand_over(struct stream *stream)
{
    write_begin(stream, 0);
    if (intake_is_half_full(stream->shared->options.intake, stream->side)) {
        (void)buffer_trim(&stream->writing, 0);
        stream_held_count(stream);
    }
    write_submit(stream, stream->channel);
}

void stream_flush(struct stream *stream)
{
    list_remove(&stream->dirty);
    if (stream->io != NULL && stream->io->write.job.is_pending) {
        io_write_await(&stream->io->write);
        return;
    }
    if (stream->writing.size > 0 || stream->state == STREAM_CLOSED ||
        (stream->io != NULL && stream->io->release.is_pending)) {
        return;
    }
    if (stream->output.size == 0) {
        if (stream->state == STREAM_FLUSHING) {
            output_end(stream);
        }
        return;
    }
    if (stream->io == NULL && stream->shared->threads.is_running) {
        thread_assign(stream);
    }
    if (stream->io != NULL) {
        output_hand_over(stream);
        return;
    }
    if (stream->channel != NULL && !output_seal(stream)) {
        return;
    }
    uv_buf_t all = uv_buf_init((char *)stream->output.bytes, (unsigned)stream->output.size);
    stream_counters(stream)->writes_to_sockets++;
    int written = uv_try_write((uv_stream_t *)&stream->tcp, &all, 1);
    if (written < 0 && written != UV_EAGAIN) {
        stream_fail(stream, written);
        return;
    }
    size_t left = written < 0 ? 0 : (size_t)written;
    stream_output_left(stream, left);
    if (left < stream->output.size) {
        write_begin(stream, left);
        stream_write_rest(stream);
        return;
    }
    buffer_release(&stream->output, &stream->shared->buffers);
    stream_held_count(stream);
    if (stream->state == STREAM_FLUSHING) {
        output_end(stream);
    } else if (stream->table->drained != NULL) {
        stream->table->drained(stream);
    }
}

void stream_flush_all(struct stream_shared *shared)
{
    while (!list_is_empty(&shared->dirty)) {
        stream_flush(container_of(shared->dirty.next, struct stream, dirty));
    }
}
