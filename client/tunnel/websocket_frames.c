#include "client/tunnel/websocket_frames.h"

#include <sodium.h>

#include "base/assert.h"

static ssize_t on_send(const uint8_t *bytes, size_t size, int flags, void *user)
{
    struct websocket_frames *frames = user;
    (void)flags;
    writer_bytes(&frames->output, slice_of(bytes, size));
    return (ssize_t)size;
}

static ssize_t on_receive(uint8_t *out, size_t capacity, int flags, void *user)
{
    struct websocket_frames *frames = user;
    const size_t left = reader_left(&frames->input);
    const struct slice part = reader_bytes(&frames->input, left < capacity ? left : capacity);
    (void)flags;
    if (part.size > 0) {
        memcpy(out, part.data, part.size);
    }
    return (ssize_t)part.size;
}

static int on_mask(uint8_t *out, size_t size, void *user)
{
    (void)user;
    randombytes_buf(out, size);
    return 0;
}

bool websocket_frames_init(struct websocket_frames *frames, bool is_client)
{
    static const struct wslay_frame_callbacks callbacks = {on_send, on_receive, on_mask};
    *frames = (struct websocket_frames){.is_client = is_client};
    return wslay_frame_context_init(&frames->context, &callbacks, frames) == 0;
}

void websocket_frames_clear(struct websocket_frames *frames)
{
    if (frames->context != NULL) {
        wslay_frame_context_free(frames->context);
    }
}

static enum websocket_state part_take(struct websocket_frames *frames,
                                      const struct wslay_frame_iocb *part)
{
    const uint64_t offset = frames->offset;
    const bool is_last = offset + part->data_length == part->payload_length;
    frames->offset = is_last ? 0 : offset + part->data_length;
    if (part->rsv != 0 || (part->mask != 0) == frames->is_client) {
        return WEBSOCKET_BROKEN;
    }
    if (part->opcode == (frames->is_in_message ? WSLAY_CONTINUATION_FRAME : WSLAY_BINARY_FRAME)) {
        writer_bytes(&frames->output, slice_of(part->data, part->data_length));
        frames->is_in_message = is_last ? part->fin == 0 : frames->is_in_message;
    } else if (part->opcode == WSLAY_PING) {
        COLUMBA_ASSERT(part->payload_length <= sizeof(frames->ping));
        memcpy(frames->ping + offset, part->data, part->data_length);
        frames->ping_bytes = (size_t)part->payload_length;
        frames->owes_pong = is_last;
    } else if (part->opcode != WSLAY_PONG) {
        return part->opcode == WSLAY_CONNECTION_CLOSE ? WEBSOCKET_CLOSED : WEBSOCKET_BROKEN;
    }
    return WEBSOCKET_OPEN;
}

/* Between calls wslay keeps only part of a header, so the payload never overtakes the input. */
enum websocket_state websocket_frames_decode(struct websocket_frames *frames, uint8_t *bytes,
                                             size_t *inout_size)
{
    enum websocket_state state = WEBSOCKET_OPEN;
    frames->input = reader_of(slice_of(bytes, *inout_size));
    frames->output = writer_of(bytes, *inout_size);
    while (state == WEBSOCKET_OPEN) {
        struct wslay_frame_iocb part;
        const ssize_t result = wslay_frame_recv(frames->context, &part);
        if (result >= 0) {
            state = part_take(frames, &part);
        } else if (result != WSLAY_ERR_WANT_READ) {
            state = WEBSOCKET_BROKEN;
        } else if (reader_left(&frames->input) == 0) {
            break;
        }
    }
    COLUMBA_ASSERT(!frames->output.failed);
    *inout_size = writer_done(&frames->output).size;
    return state;
}

size_t websocket_frames_encode(struct websocket_frames *frames, enum wslay_opcode opcode,
                               struct slice payload, uint8_t *out)
{
    struct wslay_frame_iocb frame = {.fin = 1,
                                     .opcode = (uint8_t)opcode,
                                     .payload_length = payload.size,
                                     .mask = frames->is_client,
                                     .data = payload.data,
                                     .data_length = payload.size};
    frames->output = writer_of(out, payload.size + WEBSOCKET_HEADER_MAX_BYTES);
    const ssize_t sent = wslay_frame_send(frames->context, &frame);
    COLUMBA_ASSERT(sent == (ssize_t)payload.size && !frames->output.failed);
    return writer_done(&frames->output).size;
}
