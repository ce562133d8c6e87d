/* What the files of the stream share; nobody else includes it. Each uses those above it only:
 * stream_state.c, stream_channel.c, stream_input.c, stream_output.c, stream_threads.c,
 * stream_detach.c, stream.c. */
#ifndef COLUMBA_NODE_SHELL_STREAM_PARTS_H
#define COLUMBA_NODE_SHELL_STREAM_PARTS_H

#include "node/shell/net/stream.h"

static inline struct stream *stream_of_handle(void *handle)
{
    return container_of((uv_tcp_t *)handle, struct stream, tcp);
}

static inline struct shell_counters *stream_counters(const struct stream *stream)
{
    return stream->shared->options.counters;
}

static inline uint64_t stream_now_ms(const struct stream *stream)
{
    return *stream->shared->options.now_ns / 1000000u;
}

/* First thing in every callback of the loop. */
static inline void stream_begin(const struct stream *stream)
{
    stream->shared->options.begin(stream->shared->options.context);
}

/* ---- stream_state.c ---- */

void stream_move(struct stream *stream, enum stream_state to);
/* 0: none. */
void stream_deadline_set(struct stream *stream, uint64_t deadline_ms);
/* After input was looked at: a frame that is still partial has to be whole in time. */
void stream_partial_watch(struct stream *stream, bool is_next_frame);
void stream_input_release(struct stream *stream, struct stream_input *input);
/* False: what has arrived in part takes all the memory that it may. */
bool stream_input_grow(struct stream *stream, struct stream_input *input, uint32_t capacity);
void stream_channel_end(struct stream *stream);
/* The buffers of its output have changed. */
void stream_held_count(struct stream *stream);
/* Of a closed one, once no I/O thread has its socket. */
void stream_handle_close(struct stream *stream);
/* The other side or the system has ended it. */
void stream_fail(struct stream *stream, int uv_error);

/* ---- stream_channel.c ---- */

/* False: it cannot be begun. */
bool stream_channel_begin(struct stream *stream, const struct id *called);
/* Opens the whole records among `size` bytes where they lie and keeps what is left. What they said
 * lies together. False: the stream has ended. */
bool stream_unseal(struct stream *stream, uint8_t *bytes, size_t size, struct slice *out_plain);
/* The same for records that are open already. */
bool stream_unsealed_check(struct stream *stream, const struct unsealed *unsealed);

/* ---- stream_input.c ---- */

/* What an I/O thread has read. */
void stream_input_take(struct stream *stream, const struct unsealed *unsealed);
void stream_reading_start(struct stream *stream);
void stream_reading_stop(struct stream *stream);

/* ---- stream_output.c ---- */

void stream_output_left(struct stream *stream, size_t size);
/* The socket has not taken all of `writing`: the rest waits, and has a deadline. */
void stream_write_rest(struct stream *stream);
/* `writing` has left or has failed. */
void stream_write_end(struct stream *stream, int uv_error);

#endif
