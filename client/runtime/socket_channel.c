#include <sodium.h>
#include <stdlib.h>

#include "client/runtime/socket.h"

static void added(struct socket_buffer *buffer, size_t size)
{
    buffer->end += size;
}

bool socket_channel_make(struct columba_client *client, struct socket *socket)
{
    if (client->memo.rows == NULL) {
        client->memo = (struct memo){.rows = calloc(HANDSHAKE_MEMO_ROWS, sizeof(struct memo_row)),
                                     .count = HANDSHAKE_MEMO_ROWS};
    }
    socket->channel = calloc(1, sizeof(*socket->channel));
    return client->memo.rows != NULL && socket->channel != NULL &&
           socket_buffer_reserve(&socket->sealed_out, CHANNEL_GREETING_MAX_BYTES);
}

void socket_channel_begin(struct columba_client *client, struct socket *socket)
{
    uint8_t fresh[NOISE_KEY_BYTES];
    /* Without the time: the device's clock may be wrong by years, so whether a certificate is too
     * old is for nodes to judge. */
    const struct channel_setup setup = {
        .identity = client->identity,
        .is_initiator = true,
        .fresh_secret = fresh,
        .memo = &client->memo,
        .met = &client->memo,
        .whom = socket->called,
        .early = slice_of(socket->out.data, socket->out.end), /* none of it has left */
    };
    randombytes_buf(fresh, sizeof(fresh));
    added(&socket->sealed_out,
          channel_begin(socket->channel, &setup, socket->sealed_out.data + socket->sealed_out.end));
    sodium_memzero(fresh, sizeof(fresh));
}

void socket_channel_end(struct socket *socket)
{
    if (socket->channel != NULL) {
        channel_wipe(socket->channel);
        free(socket->channel);
    }
}

bool socket_channel_seal(struct socket *socket)
{
    struct socket_buffer *out = &socket->out;
    size_t size = socket_buffer_size(out);
    size_t sealed = channel_sealed_bytes(size);
    if (!socket->channel->is_open || size == 0) {
        return true;
    }
    if (!socket_buffer_reserve(&socket->sealed_out, sealed)) {
        return false;
    }
    channel_seal(socket->channel, slice_of(out->data + out->begin, size),
                 socket->sealed_out.data + socket->sealed_out.end);
    added(&socket->sealed_out, sealed);
    socket_buffer_take(out, size);
    return true;
}

/* ---- in ---- */

static enum columba_error wrong(enum channel_result result, const char **out_problem)
{
    *out_problem = channel_result_text(result);
    return ERR_UNTRUSTED;
}

static enum columba_error greeting_take(struct socket *socket, struct slice record,
                                        const char **out_problem)
{
    struct socket_buffer *out = &socket->sealed_out;
    size_t size;
    if (!socket_buffer_reserve(out, CHANNEL_GREETING_MAX_BYTES)) {
        *out_problem = error_text(ERR_NO_MEMORY);
        return ERR_NO_MEMORY;
    }
    enum channel_result result =
        channel_greet(socket->channel, record, out->data + out->end, &size, NULL);
    if (result != CHANNEL_FINE) {
        return wrong(result, out_problem);
    }
    added(out, size);
    *out_problem = channel_node_flaw(socket->channel);
    return *out_problem == NULL ? COLUMBA_OK : ERR_UNTRUSTED;
}

static enum columba_error record_take(struct socket *socket, struct slice record,
                                      const char **out_problem)
{
    struct socket_buffer *in = &socket->in;
    size_t size;
    if (!socket->channel->is_open) {
        return greeting_take(socket, record, out_problem);
    }
    if (!socket_buffer_reserve(in, record.size)) {
        *out_problem = error_text(ERR_NO_MEMORY);
        return ERR_NO_MEMORY;
    }
    enum channel_result result = channel_unseal(socket->channel, record, in->data + in->end, &size);
    if (result != CHANNEL_FINE) {
        return wrong(result, out_problem);
    }
    added(in, size);
    return COLUMBA_OK;
}

enum columba_error socket_channel_open(struct socket *socket, const char **out_problem)
{
    struct socket_buffer *sealed = &socket->sealed_in;
    while (true) {
        struct slice bytes = slice_of(sealed->data + sealed->begin, socket_buffer_size(sealed));
        size_t size = channel_record_bytes(bytes);
        if (size > CHANNEL_RECORD_MAX_BYTES) {
            return wrong(CHANNEL_UNKNOWN, out_problem);
        }
        if (size == 0 || size > bytes.size) {
            return COLUMBA_OK;
        }
        enum columba_error error = record_take(socket, slice_of(bytes.data, size), out_problem);
        if (error != COLUMBA_OK) {
            return error;
        }
        socket_buffer_take(sealed, size);
    }
}
