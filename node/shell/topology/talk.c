#include "node/shell/topology/talk.h"
#include "node/upgrade/raise.h"

#include <errno.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

#include "proto/codec.h"

enum columba_error talk_fail(struct talk *talk, enum columba_error error, const char *what)
{
    snprintf(talk->text, CONFIG_PROBLEM_BYTES, "%s", what);
    return error;
}

/* ---- bytes ---- */

/* The kernel never restarts a call on a socket that has a timeout. */
static bool is_interrupted(ssize_t result)
{
    return result < 0 && errno == EINTR;
}

static bool socket_send(struct talk *talk, const uint8_t *bytes, size_t size)
{
    while (size > 0) {
        ssize_t sent = send(talk->socket, bytes, size, MSG_NOSIGNAL);
        if (is_interrupted(sent)) {
            continue;
        }
        if (sent <= 0) {
            return false;
        }
        bytes += sent;
        size -= (size_t)sent;
    }
    return true;
}

static bool socket_receive(struct talk *talk, uint8_t *bytes, size_t size)
{
    while (size > 0) {
        ssize_t received = recv(talk->socket, bytes, size, 0);
        if (is_interrupted(received)) {
            continue;
        }
        if (received <= 0) {
            return false;
        }
        bytes += received;
        size -= (size_t)received;
    }
    return true;
}

/* A whole record of the channel. A connection that ends before it says nothing of who was there: a
 * node that dies, or starts again, looks like that. */
static enum columba_error record_receive(struct talk *talk, uint8_t *record, size_t *out_size)
{
    if (!socket_receive(talk, record, CHANNEL_HEADER_BYTES)) {
        return talk_fail(talk, ERR_DISCONNECTED, "the connection closed during the handshake");
    }
    size_t size = channel_record_bytes(slice_of(record, CHANNEL_HEADER_BYTES));
    *out_size = size;
    return size > CHANNEL_HEADER_BYTES && size <= CHANNEL_RECORD_MAX_BYTES &&
                   socket_receive(talk, record + CHANNEL_HEADER_BYTES, size - CHANNEL_HEADER_BYTES)
               ? COLUMBA_OK
               : talk_fail(talk, ERR_UNTRUSTED,
                           "it does not use encrypted connections, or belongs to another cluster");
}

static bool bytes_send(struct talk *talk, const uint8_t *bytes, size_t size)
{
    if (!talk->is_sealed) {
        return socket_send(talk, bytes, size);
    }
    size_t sealed_bytes = channel_sealed_bytes(size);
    uint8_t *sealed = malloc(sealed_bytes);
    if (sealed == NULL) {
        return false;
    }
    channel_seal(&talk->channel, slice_of(bytes, size), sealed);
    bool is_sent = socket_send(talk, sealed, sealed_bytes);
    free(sealed);
    return is_sent;
}

static bool bytes_receive(struct talk *talk, uint8_t *bytes, size_t size)
{
    if (!talk->is_sealed) {
        return socket_receive(talk, bytes, size);
    }
    while (size > 0) {
        uint8_t record[CHANNEL_RECORD_MAX_BYTES];
        size_t record_bytes;
        if (talk->opened.size == 0) {
            size_t opened;
            if (record_receive(talk, record, &record_bytes) != COLUMBA_OK ||
                channel_unseal(&talk->channel, slice_of(record, record_bytes), talk->record,
                               &opened) != CHANNEL_FINE) {
                return false;
            }
            talk->opened = slice_of(talk->record, opened);
        }
        size_t taken = size < talk->opened.size ? size : talk->opened.size;
        memcpy(bytes, talk->opened.data, taken);
        talk->opened = slice_of(talk->opened.data + taken, talk->opened.size - taken);
        bytes += taken;
        size -= taken;
    }
    return true;
}

/* Who has an identity talks to nobody in the plain. */
static enum columba_error channel_open(struct talk *talk, bool is_initiator)
{
    uint8_t fresh[NOISE_KEY_BYTES];
    uint8_t said[CHANNEL_GREETING_MAX_BYTES];
    uint8_t record[CHANNEL_RECORD_MAX_BYTES];
    const struct channel_setup setup = {.identity = &talk->identity,
                                        .is_initiator = is_initiator,
                                        .now_ms = (uint64_t)time(NULL) * 1000u,
                                        .fresh_secret = fresh};
    randombytes_buf(fresh, sizeof fresh);
    size_t size = channel_begin(&talk->channel, &setup, said);
    sodium_memzero(fresh, sizeof fresh);
    for (;;) {
        size_t record_bytes;
        if (size > 0 && !socket_send(talk, said, size)) {
            return talk_fail(talk, ERR_DISCONNECTED, "the connection was lost");
        }
        if (talk->channel.is_open) {
            talk->is_sealed = true;
            return COLUMBA_OK;
        }
        enum columba_error error = record_receive(talk, record, &record_bytes);
        if (error != COLUMBA_OK) {
            return error;
        }
        enum channel_result result =
            channel_greet(&talk->channel, slice_of(record, record_bytes), said, &size, NULL);
        if (result != CHANNEL_FINE) {
            return talk_fail(talk, ERR_UNTRUSTED, channel_result_text(result));
        }
        /* Any user of the cluster could listen there. */
        const char *flaw =
            is_initiator || talk->channel.is_open ? channel_node_flaw(&talk->channel) : NULL;
        if (flaw != NULL) {
            return talk_fail(talk, ERR_UNTRUSTED, flaw);
        }
        if (revoked_nodes_include(&talk->revoked, &talk->channel.other)) {
            return talk_fail(talk, ERR_UNTRUSTED, "the node's certificate was revoked");
        }
    }
}

/* ---- frames ---- */

static enum columba_error answer_receive(struct talk *talk)
{
    struct frame frame;
    uint8_t *payload = talk->bytes + FRAME_HEADER_BYTES;
    if (!bytes_receive(talk, talk->bytes, FRAME_HEADER_BYTES)) {
        return talk_fail(talk, ERR_DISCONNECTED, "it did not answer");
    }
    enum columba_error error = frame_header_decode(talk->bytes, &frame);
    if (error != COLUMBA_OK || frame.payload_bytes > FRAME_PAYLOAD_MAX_BYTES ||
        !bytes_receive(talk, payload, frame.payload_bytes) ||
        !frame_is_intact(talk->bytes, slice_of(payload, frame.payload_bytes))) {
        return talk_fail(talk, ERR_MALFORMED, "the peer is not a Columba node");
    }
    talk->request_id = frame.request_id;
    arena_reset(&talk->arena);
    error = codec_decode(frame.type, slice_of(payload, frame.payload_bytes), &talk->arena,
                         &talk->answer);
    if (error != COLUMBA_OK) {
        return talk_fail(talk, ERR_MALFORMED, "its response is malformed");
    }
    if (talk->answer.type == MESSAGE_STATUS && talk->answer.status.error != COLUMBA_OK) {
        const struct message_status *status = &talk->answer.status;
        talk->has_said = true;
        snprintf(talk->text, CONFIG_PROBLEM_BYTES, "%.*s", (int)status->text.size,
                 (const char *)status->text.data);
        if (status->text.size == 0) {
            return talk_fail(talk, status->error, error_text(status->error));
        }
        return status->error;
    }
    return COLUMBA_OK;
}

enum columba_error talk_send(struct talk *talk, const struct message *message)
{
    struct codec_encoding encoding;
    if (codec_prepare(message, &encoding) != COLUMBA_OK) {
        return talk_fail(talk, ERR_TOO_LARGE, "the request is too large");
    }
    codec_encode(&encoding, talk->request_id, 0, talk->bytes);
    if (!bytes_send(talk, talk->bytes, FRAME_HEADER_BYTES + encoding.payload_bytes)) {
        return talk_fail(talk, ERR_DISCONNECTED, "the connection was lost");
    }
    return COLUMBA_OK;
}

static enum columba_error ask(struct talk *talk, const struct message *message)
{
    const enum columba_error error = talk_send(talk, message);
    return error == COLUMBA_OK ? answer_receive(talk) : error;
}

/* ---- what is said ---- */

static enum columba_error greet(struct talk *talk)
{
    const struct message hello = {
        .type = MESSAGE_HELLO,
        .hello = {.protocol_min = RAISE_PROBE_PROTOCOL,
                  .protocol_max = PROTOCOL_VERSION_MAX,
                  .role = ROLE_NEWCOMER,
                  .host_id = id_of_name(ID_HOST, slice_of_text(talk->config->node_name)),
                  .cluster_name = slice_of_text(talk->config->cluster_name),
                  .software = slice_of_text("columba " COLUMBA_VERSION)}};
    const enum columba_error error = ask(talk, &hello);
    if (error != COLUMBA_OK) {
        return error;
    }
    return talk->answer.type == MESSAGE_WELCOME
               ? raise_peer_check(talk->answer.welcome.protocol, talk->text, CONFIG_PROBLEM_BYTES)
               : talk_fail(talk, ERR_MALFORMED, "its handshake is not that of a node");
}

enum columba_error talk_ask(struct talk *talk, const struct slice *arguments, uint32_t count,
                            json_t **out_json)
{
    const struct message message = {.type = MESSAGE_ADMIN,
                                    .admin = {.command = slice_of_text("topology"),
                                              .arguments = arguments,
                                              .argument_count = count}};
    const enum columba_error error = ask(talk, &message);
    if (error == COLUMBA_OK) {
        const struct slice text = talk->answer.admin_reply.json;
        *out_json = talk->answer.type != MESSAGE_ADMIN_REPLY
                        ? NULL
                        : json_loadb((const char *)text.data, text.size, 0, NULL);
    }
    return error;
}

/* ---- connecting ---- */

static void socket_adopt(struct talk *talk, int socket)
{
    const struct timeval timeout = {.tv_sec = talk->timeout_s};
    talk->socket = socket;
    talk->request_id = 1;
    setsockopt(socket, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout);
    setsockopt(socket, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof timeout);
}

enum columba_error talk_connect(struct talk *talk, const struct address *address)
{
    union address_socket to;
    address_to_socket(address, &to);
    talk->socket = socket(to.any.sa_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (talk->socket < 0) {
        return talk_fail(talk, ERR_IO, strerror(errno));
    }
    socket_adopt(talk, talk->socket);
    int result;
    do {
        result = connect(talk->socket, &to.any, address->is_ipv6 ? sizeof to.ipv6 : sizeof to.ipv4);
    } while (is_interrupted(result));
    /* A repeated call reports on the first one's connection, with EISCONN or EALREADY. */
    if (result != 0 && errno != EISCONN) {
        const bool is_late = errno == EINPROGRESS || errno == EALREADY;
        return talk_fail(talk, ERR_NO_NODE, strerror(is_late ? ETIMEDOUT : errno));
    }
    const enum columba_error error = talk->has_identity ? channel_open(talk, true) : COLUMBA_OK;
    return error == COLUMBA_OK ? greet(talk) : error;
}

enum columba_error talk_accept(struct talk *talk, int socket)
{
    socket_adopt(talk, socket);
    enum columba_error error = talk->has_identity ? channel_open(talk, false) : COLUMBA_OK;
    if (error == COLUMBA_OK) {
        error = answer_receive(talk);
    }
    if (error != COLUMBA_OK) {
        return error;
    }
    const struct message *first = &talk->answer;
    const bool is_node = first->type == MESSAGE_HELLO &&
                         (first->hello.role == ROLE_NODE || first->hello.role == ROLE_NEWCOMER);
    return is_node ? COLUMBA_OK
                   : talk_fail(talk, ERR_MALFORMED, "its handshake is not that of a node");
}

void talk_disconnect(struct talk *talk)
{
    if (talk->has_identity) {
        channel_wipe(&talk->channel);
    }
    if (talk->socket >= 0) {
        close(talk->socket);
    }
    talk->is_sealed = false;
    talk->opened = slice_of(NULL, 0);
}

static enum columba_error identity_read(struct talk *talk)
{
    char said[IDENTITY_PROBLEM_BYTES];
    talk->has_identity = *talk->config->identity != '\0';
    return !talk->has_identity ||
                   identity_load(talk->config->identity, &talk->identity, said) == COLUMBA_OK
               ? COLUMBA_OK
               : talk_fail(talk, ERR_CONFIGURATION, said);
}

enum columba_error talk_open(struct talk *talk)
{
    arena_init(&talk->arena, memory_system(), DECODE_ARENA_MAX_BYTES);
    if (revoked_nodes_load(&talk->revoked, talk->config->revoked_path) != COLUMBA_OK) {
        return talk_fail(talk, ERR_CONFIGURATION, "the revocation list (revoked) cannot be read");
    }
    talk->bytes = malloc(FRAME_HEADER_BYTES + FRAME_PAYLOAD_MAX_BYTES);
    return talk->bytes == NULL ? talk_fail(talk, ERR_NO_MEMORY, error_text(ERR_NO_MEMORY))
                               : identity_read(talk);
}

void talk_close(struct talk *talk)
{
    free(talk->bytes);
    arena_clear(&talk->arena);
    identity_wipe(&talk->identity);
}
