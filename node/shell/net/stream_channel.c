/* The channel of a stream: its handshake, and what arrives on it sealed. */
#include <sodium.h>
#include <stdlib.h>

#include "base/assert.h"
#include "node/shell/net/stream_parts.h"

/* Past the output, which waits until the channel is open. The socket has been given next to nothing
 * before, so it takes all of it. */
static bool greeting_send(struct stream *stream, const uint8_t *bytes, size_t size)
{
    uv_buf_t all = uv_buf_init((char *)(uintptr_t)bytes, (unsigned)size);
    if (size == 0) {
        return true;
    }
    stream_counters(stream)->writes_to_sockets++;
    stream_counters(stream)->bytes_sent += size;
    return uv_try_write((uv_stream_t *)&stream->tcp, &all, 1) == (int)size;
}

bool stream_channel_begin(struct stream *stream, const struct id *called)
{
    const struct stream_options *options = &stream->shared->options;
    uint8_t fresh[NOISE_KEY_BYTES];
    uint8_t greeting[CHANNEL_GREETING_MAX_BYTES];
    const struct channel_setup setup = {
        .identity = options->identity,
        .is_initiator = called != NULL,
        .now_ms = *options->unix_ms,
        .fresh_secret = fresh,
        .memo = &stream->shared->memo,
        .met = &stream->shared->met,
        .whom = called != NULL ? *called : (struct id){{0}},
    };
    COLUMBA_ASSERT(stream->channel == NULL);
    stream->channel = malloc(sizeof *stream->channel);
    if (stream->channel == NULL) {
        return false;
    }
    randombytes_buf(fresh, sizeof fresh);
    size_t size = channel_begin(stream->channel, &setup, greeting);
    sodium_memzero(fresh, sizeof fresh);
    return greeting_send(stream, greeting, size);
}

/* Whoever does not get as far as a channel is told why in the plain. */
static void channel_refuse(struct stream *stream, enum channel_result result)
{
    const char *text = channel_result_text(result);
    stream_counters(stream)->channels_refused++;
    if (!stream->channel->is_open) {
        if (result == CHANNEL_PLAIN && !stream->channel->is_initiator) {
            text = "this node accepts encrypted connections only: give an identity file in "
                   "COLUMBA_IDENTITY or with --identity";
        }
        stream_channel_end(stream);
    }
    stream->table->broken(stream, ERR_UNTRUSTED, text);
}

/* What is not one whole frame is left aside: if it is ever said, it is refused then. */
static void early_take(struct stream *stream, const struct channel_early *early)
{
    struct frame frame;
    if (stream->table->foretold == NULL || early->size < FRAME_HEADER_BYTES ||
        frame_header_decode(early->bytes, &frame) != COLUMBA_OK ||
        frame.payload_bytes != early->size - FRAME_HEADER_BYTES) {
        return;
    }
    stream->table->foretold(stream, &frame,
                            slice_of(early->bytes + FRAME_HEADER_BYTES, frame.payload_bytes));
}

static void channel_opened(struct stream *stream, const struct channel_early *early)
{
    enum noise_pattern pattern = stream->channel->pattern;
    stream_counters(stream)->channels_by_known_keys += pattern == NOISE_IK || pattern == NOISE_KK;
    stream_counters(stream)->channels_fallen_back += pattern == NOISE_XX_FALLBACK;
    if (stream->output.size > 0 && list_is_empty(&stream->dirty)) {
        list_append(&stream->shared->dirty, &stream->dirty);
    }
    early_take(stream, early);
}

static enum channel_result greeting_take(struct stream *stream, struct slice record)
{
    uint8_t answer[CHANNEL_GREETING_MAX_BYTES];
    struct channel_early early;
    size_t size;
    enum channel_result result = channel_greet(stream->channel, record, answer, &size, &early);
    if (result == CHANNEL_FINE && !greeting_send(stream, answer, size)) {
        return CHANNEL_UNKNOWN;
    }
    if (stream->channel->is_open) {
        channel_opened(stream, &early);
    }
    return result;
}

static bool rest_keep(struct stream *stream, const uint8_t *bytes, size_t size)
{
    if (size == 0) {
        return true;
    }
    if (!stream_input_grow(stream, &stream->sealed, (uint32_t)size)) {
        stream_counters(stream)->input_refused++;
        stream_fail(stream, UV_ENOBUFS);
        return false;
    }
    memcpy(stream->sealed.bytes, bytes, size);
    stream->sealed.size = (uint32_t)size;
    return true;
}

bool stream_unsealed_check(struct stream *stream, const struct unsealed *unsealed)
{
    if (unsealed->result != CHANNEL_FINE) {
        channel_refuse(stream, unsealed->result);
        return false;
    }
    return rest_keep(stream, unsealed->rest.data, unsealed->rest.size);
}

bool stream_unseal(struct stream *stream, uint8_t *bytes, size_t size, struct slice *out_plain)
{
    *out_plain = slice_of(NULL, 0);
    while (!stream->channel->is_open) {
        const size_t record = channel_record_bytes(slice_of(bytes, size));
        enum channel_result result = CHANNEL_UNKNOWN;
        if (record <= CHANNEL_RECORD_MAX_BYTES) {
            if (record == 0 || record > size) {
                return rest_keep(stream, bytes, size);
            }
            result = greeting_take(stream, slice_of(bytes, record));
        }
        if (result != CHANNEL_FINE) {
            channel_refuse(stream, result);
            return false;
        }
        bytes += record;
        size -= record;
    }
    const struct unsealed unsealed = records_unseal(stream->channel, bytes, size);
    *out_plain = unsealed.plain;
    return stream_unsealed_check(stream, &unsealed);
}
