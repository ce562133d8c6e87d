/* Moves a stream to another event loop, with its keys and the input that it has not handled yet. */
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/assert.h"
#include "node/shell/net/stream_parts.h"

bool stream_detach(struct stream *stream, struct detached_stream *out_detached)
{
    uv_os_fd_t own;
    COLUMBA_ASSERT(stream->io == NULL);
    stream_flush(stream);
    if (stream->state != STREAM_OPEN || stream_unsent_bytes(stream) > 0 ||
        uv_fileno((uv_handle_t *)&stream->tcp, &own) != 0) {
        return false;
    }
    /* Until it is open, a channel points into its node. */
    COLUMBA_ASSERT(stream->channel == NULL || stream->channel->is_open);
    const int socket = fcntl(own, F_DUPFD_CLOEXEC, STDERR_FILENO + 1); /* libuv closes its own */
    if (socket < 0) {
        return false;
    }
    *out_detached = (struct detached_stream){.socket = socket,
                                             .channel = stream->channel,
                                             .sealed = stream->sealed,
                                             .input = stream->input};
    stream_counters(stream)->input_bytes -= stream->sealed.capacity + stream->input.capacity;
    stream->channel = NULL;
    stream->sealed = (struct stream_input){0};
    stream->input = (struct stream_input){0};
    stream_close(stream);
    return true;
}

bool stream_attach(struct stream *stream, struct detached_stream *detached)
{
    COLUMBA_ASSERT(stream->state == STREAM_OPEN && !stream->is_reading);
    COLUMBA_ASSERT((detached->channel == NULL) == (stream->shared->options.identity == NULL));
    if (uv_tcp_open(&stream->tcp, detached->socket) != 0) {
        return false;
    }
    stream->channel = detached->channel;
    stream->sealed = detached->sealed;
    stream->input = detached->input;
    stream->is_paused = true;
    stream_counters(stream)->input_bytes += stream->sealed.capacity + stream->input.capacity;
    *detached = (struct detached_stream){.socket = -1};
    return true;
}

void detached_stream_clear(struct detached_stream *detached)
{
    if (detached->socket >= 0) {
        close(detached->socket);
    }
    if (detached->channel != NULL) {
        channel_wipe(detached->channel);
    }
    free(detached->channel);
    free(detached->sealed.bytes);
    free(detached->input.bytes);
    *detached = (struct detached_stream){.socket = -1};
}
