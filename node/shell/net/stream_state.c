/* What a stream holds, its deadline, and its end: what input and output both need. */
#include <stdlib.h>

#include "base/assert.h"
#include "base/sm.h"
#include "node/shell/net/stream_parts.h"

void stream_move(struct stream *stream, enum stream_state to)
{
    static const uint16_t moves[] = {[STREAM_OPEN] = SM_TO(STREAM_FLUSHING) | SM_TO(STREAM_CLOSED),
                                     [STREAM_FLUSHING] =
                                         SM_TO(STREAM_LINGERING) | SM_TO(STREAM_CLOSED),
                                     [STREAM_LINGERING] = SM_TO(STREAM_CLOSED),
                                     [STREAM_CLOSED] = 0};
    sm_move(&stream->state, moves, to);
}

/* ---- what it holds ---- */

void stream_input_release(struct stream *stream, struct stream_input *input)
{
    stream_counters(stream)->input_bytes -= input->capacity;
    free(input->bytes);
    *input = (struct stream_input){0};
}

bool stream_input_grow(struct stream *stream, struct stream_input *input, uint32_t capacity)
{
    uint64_t *held = &stream_counters(stream)->input_bytes;
    if (capacity <= input->capacity) {
        return true;
    }
    if (*held + (capacity - input->capacity) > stream->shared->options.input_max_bytes) {
        return false;
    }
    uint8_t *bytes = realloc(input->bytes, capacity);
    if (bytes == NULL) {
        return false;
    }
    *held += capacity - input->capacity;
    input->bytes = bytes;
    input->capacity = capacity;
    return true;
}

void stream_channel_end(struct stream *stream)
{
    if (stream->channel != NULL) {
        channel_wipe(stream->channel);
        free(stream->channel);
        stream->channel = NULL;
    }
}

static void held_set(struct stream *stream, uint64_t bytes)
{
    int64_t change = (int64_t)bytes - (int64_t)stream->held_bytes;
    intake_unsent_change(stream->shared->options.intake, stream->side, change);
    stream->held_bytes = bytes;
}

void stream_held_count(struct stream *stream)
{
    /* Of a closed one the system gives back the rest within this turn of the loop. */
    if (stream->state != STREAM_CLOSED) {
        held_set(stream, stream->output.capacity + stream->writing.capacity);
    }
}

bool stream_address(const struct stream *stream, struct address *out_address)
{
    struct sockaddr_storage socket;
    int size = sizeof socket;
    return uv_tcp_getpeername(&stream->tcp, (struct sockaddr *)&socket, &size) == 0 &&
           address_of_socket((struct sockaddr *)&socket, out_address);
}

void stream_side_set(struct stream *stream, enum intake_side side)
{
    uint64_t bytes = stream->held_bytes;
    stream->shared->closing_bytes[stream->side] -= stream->closing_bytes;
    stream->shared->closing_bytes[side] += stream->closing_bytes;
    held_set(stream, 0);
    stream->side = side;
    held_set(stream, bytes);
}

/* ---- its deadline ---- */

void stream_deadline_set(struct stream *stream, uint64_t deadline_ms)
{
    list_remove(&stream->watched);
    stream->is_overdue = false;
    stream->deadline_ms = deadline_ms;
    if (deadline_ms != 0) {
        list_append(&stream->shared->watched, &stream->watched);
    }
}

void stream_handshake_deadline(struct stream *stream, uint64_t deadline_ms)
{
    stream->has_handshake_deadline = deadline_ms != 0;
    stream_deadline_set(stream, deadline_ms);
}

void stream_partial_watch(struct stream *stream, bool is_next_frame)
{
    if (stream->has_handshake_deadline || stream->state != STREAM_OPEN) {
        return;
    }
    if (stream->input.size + stream->sealed.size == 0 || stream->is_paused) {
        stream_deadline_set(stream, 0);
    } else if (is_next_frame || stream->deadline_ms == 0) {
        stream_deadline_set(stream,
                            stream_now_ms(stream) + stream->shared->options.frame_timeout_ms);
    }
}

/* ---- its end ---- */

static void handle_closed(uv_handle_t *handle)
{
    struct stream *stream = stream_of_handle(handle);
    struct buffer_pool *pool = &stream->shared->buffers;
    stream_counters(stream)->bytes_queued -= stream->output.size;
    stream->shared->closing_bytes[stream->side] -= stream->closing_bytes;
    buffer_release(&stream->output, pool);
    buffer_release(&stream->writing, pool);
    stream_input_release(stream, &stream->input);
    stream_input_release(stream, &stream->sealed);
    stream_channel_end(stream);
    stream->table->closed(stream);
}

void stream_handle_close(struct stream *stream)
{
    COLUMBA_ASSERT(stream->state == STREAM_CLOSED && stream->io == NULL);
    uv_close((uv_handle_t *)&stream->tcp, handle_closed);
}

void stream_close(struct stream *stream)
{
    if (stream->state == STREAM_CLOSED) {
        return;
    }
    stream_move(stream, STREAM_CLOSED);
    stream->closing_bytes = stream->held_bytes;
    stream->shared->closing_bytes[stream->side] += stream->closing_bytes;
    held_set(stream, 0);
    list_remove(&stream->dirty);
    list_remove(&stream->watched);
    list_remove(&stream->stalled);
    if (stream->io == NULL) {
        stream_handle_close(stream);
    } else if (!stream->io->release.is_pending) {
        io_job_submit(&stream->io->release);
    }
}

void stream_fail(struct stream *stream, int uv_error)
{
    if (stream->state == STREAM_OPEN) {
        stream->table->ended(stream, uv_error);
    } else {
        stream_close(stream);
    }
}
