#include "node/shell/topology/ring_join.h"

#include <errno.h>
#include <jansson.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

#include "node/shell/ring/cluster.h"
#include "proto/codec.h"
#include "trust/channel.h"

/* For one answer: a change of the ring takes two commits on a quorum. */
#define ANSWER_S 15
#define PAUSE_MS 500u

/* A conversation with one node. */
struct talk {
    const struct config *config;
    const char *gone;  /* whose place it takes; empty: nobody's */
    bool accepts_loss; /* … of what only that one had */
    bool is_dry;       /* only to hear what would be */
    int socket;
    struct arena arena; /* of the newest answer */
    uint8_t *bytes;     /* FRAME_HEADER_BYTES + FRAME_PAYLOAD_MAX_BYTES */
    struct message answer;
    char *text;    /* what went wrong: CONFIG_PROBLEM_BYTES */
    bool has_said; /* … was a node's answer */
    struct identity identity;
    bool has_identity;
    bool is_sealed;
    struct channel channel;
    uint8_t record[CHANNEL_RECORD_MAX_BYTES]; /* the newest one, opened … */
    struct slice opened;                      /* … and what is left of it */
};

static enum columba_error fail(struct talk *talk, enum columba_error error, const char *what)
{
    snprintf(talk->text, CONFIG_PROBLEM_BYTES, "%s", what);
    return error;
}

/* ---- bytes ---- */

static bool socket_send(struct talk *talk, const uint8_t *bytes, size_t size)
{
    while (size > 0) {
        ssize_t sent = send(talk->socket, bytes, size, MSG_NOSIGNAL);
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
        return fail(talk, ERR_DISCONNECTED, "the connection closed during the handshake");
    }
    size_t size = channel_record_bytes(slice_of(record, CHANNEL_HEADER_BYTES));
    *out_size = size;
    return size > CHANNEL_HEADER_BYTES && size <= CHANNEL_RECORD_MAX_BYTES &&
                   socket_receive(talk, record + CHANNEL_HEADER_BYTES, size - CHANNEL_HEADER_BYTES)
               ? COLUMBA_OK
               : fail(talk, ERR_UNTRUSTED,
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
static enum columba_error channel_open(struct talk *talk)
{
    uint8_t fresh[NOISE_KEY_BYTES];
    uint8_t said[CHANNEL_GREETING_MAX_BYTES];
    uint8_t record[CHANNEL_RECORD_MAX_BYTES];
    const struct channel_setup setup = {.identity = &talk->identity,
                                        .is_initiator = true,
                                        .now_ms = (uint64_t)time(NULL) * 1000u,
                                        .fresh_secret = fresh};
    randombytes_buf(fresh, sizeof fresh);
    size_t size = channel_begin(&talk->channel, &setup, said);
    sodium_memzero(fresh, sizeof fresh);
    for (;;) {
        size_t record_bytes;
        if (size > 0 && !socket_send(talk, said, size)) {
            return fail(talk, ERR_DISCONNECTED, "the connection was lost");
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
            return fail(talk, ERR_UNTRUSTED, channel_result_text(result));
        }
        /* Any user of the cluster could listen there. */
        const char *flaw = channel_node_flaw(&talk->channel);
        if (flaw != NULL) {
            return fail(talk, ERR_UNTRUSTED, flaw);
        }
    }
}

/* ---- frames ---- */

static enum columba_error answer_receive(struct talk *talk)
{
    struct frame frame;
    uint8_t *payload = talk->bytes + FRAME_HEADER_BYTES;
    if (!bytes_receive(talk, talk->bytes, FRAME_HEADER_BYTES)) {
        return fail(talk, ERR_DISCONNECTED, "it did not answer");
    }
    enum columba_error error = frame_header_decode(talk->bytes, &frame);
    if (error != COLUMBA_OK || frame.payload_bytes > FRAME_PAYLOAD_MAX_BYTES ||
        !bytes_receive(talk, payload, frame.payload_bytes) ||
        !frame_is_intact(talk->bytes, slice_of(payload, frame.payload_bytes))) {
        return fail(talk, ERR_MALFORMED, "the peer is not a Columba node");
    }
    arena_reset(&talk->arena);
    error = codec_decode(frame.type, slice_of(payload, frame.payload_bytes), &talk->arena,
                         &talk->answer);
    if (error != COLUMBA_OK) {
        return fail(talk, ERR_MALFORMED, "its response is malformed");
    }
    if (talk->answer.type == MESSAGE_STATUS && talk->answer.status.error != COLUMBA_OK) {
        const struct message_status *status = &talk->answer.status;
        talk->has_said = true;
        snprintf(talk->text, CONFIG_PROBLEM_BYTES, "%.*s", (int)status->text.size,
                 (const char *)status->text.data);
        if (status->text.size == 0) {
            return fail(talk, status->error, error_text(status->error));
        }
        return status->error;
    }
    return COLUMBA_OK;
}

static enum columba_error ask(struct talk *talk, const struct message *message)
{
    struct codec_encoding encoding;
    if (codec_prepare(message, &encoding) != COLUMBA_OK) {
        return fail(talk, ERR_TOO_LARGE, "the request is too large");
    }
    codec_encode(&encoding, 1, 0, talk->bytes);
    if (!bytes_send(talk, talk->bytes, FRAME_HEADER_BYTES + encoding.payload_bytes)) {
        return fail(talk, ERR_DISCONNECTED, "the connection was lost");
    }
    return answer_receive(talk);
}

/* ---- what is said ---- */

static enum columba_error greet(struct talk *talk)
{
    const struct message hello = {
        .type = MESSAGE_HELLO,
        .hello = {.protocol_min = PROTOCOL_VERSION_MIN,
                  .protocol_max = PROTOCOL_VERSION_MAX,
                  .role = ROLE_NEWCOMER,
                  .host_id = id_of_name(ID_HOST, slice_of_text(talk->config->node_name)),
                  .cluster_name = slice_of_text(talk->config->cluster_name),
                  .software = slice_of_text("columba " COLUMBA_VERSION)}};
    enum columba_error error = ask(talk, &hello);
    return error == COLUMBA_OK && talk->answer.type != MESSAGE_WELCOME
               ? fail(talk, ERR_MALFORMED, "its handshake is not that of a node")
               : error;
}

static enum columba_error document_take(struct talk *talk, struct ring_record *out_record)
{
    const struct slice text = talk->answer.admin_reply.json;
    json_t *json = talk->answer.type != MESSAGE_ADMIN_REPLY
                       ? NULL
                       : json_loadb((const char *)text.data, text.size, 0, NULL);
    const char *hex = json_string_value(json_object_get(json, "document"));
    bool is_read = ring_record_of_text(hex, out_record) == COLUMBA_OK;
    uint64_t version = (uint64_t)json_integer_value(json_object_get(json, "version"));
    json_decref(json);
    if (!is_read) {
        return fail(talk, ERR_BAD_ANSWER, "its response contains no topology");
    }
    out_record->refuses = version; /* nobody has asked this node anything before */
    return COLUMBA_OK;
}

/* What would move, as a sentence in talk->text. */
static enum columba_error plan_take(struct talk *talk)
{
    const struct slice text = talk->answer.admin_reply.json;
    json_t *json = talk->answer.type != MESSAGE_ADMIN_REPLY
                       ? NULL
                       : json_loadb((const char *)text.data, text.size, 0, NULL);
    const json_t *move = json_array_get(json_object_get(json, "moves"), 0);
    if (json_object_get(json, "seconds") == NULL) {
        json_decref(json);
        return fail(talk, ERR_BAD_ANSWER, "it is part of the cluster already: nothing would move");
    }
    snprintf(talk->text, CONFIG_PROBLEM_BYTES,
             "nothing was changed. %s would receive %.1f%% of all data, %.1f MiB, in about "
             "%" JSON_INTEGER_FORMAT " s",
             talk->config->node_name, 100 * json_number_value(json_object_get(move, "share")),
             (double)json_integer_value(json_object_get(move, "bytes")) / MIB,
             json_integer_value(json_object_get(json, "seconds")));
    json_decref(json);
    return COLUMBA_OK;
}

/* NAME HOST PORT DATACENTER RACK TOKENS [GONE] [--dry-run] */
static enum columba_error join_ask(struct talk *talk, struct ring_record *out_record)
{
    const struct config *config = talk->config;
    const struct config_node *self = &config->nodes[config->self];
    char port[8];
    char tokens[8];
    snprintf(port, sizeof port, "%u", config->advertise_address.port);
    snprintf(tokens, sizeof tokens, "%u", (unsigned)config->num_tokens);
    struct slice arguments[10] = {slice_of_text("join"),
                                  slice_of_text(config->node_name),
                                  slice_of_text(config->advertise_address.host),
                                  slice_of_text(port),
                                  slice_of_text(self->datacenter),
                                  slice_of_text(self->rack),
                                  slice_of_text(tokens)};
    uint32_t count = 7;
    if (*talk->gone != '\0') {
        arguments[count++] = slice_of_text(talk->gone);
    }
    if (*talk->gone != '\0' && talk->accepts_loss) {
        arguments[count++] = slice_of_text("--accept-data-loss");
    }
    if (talk->is_dry) {
        arguments[count++] = slice_of_text("--dry-run");
    }
    const struct message message = {.type = MESSAGE_ADMIN,
                                    .admin = {.command = slice_of_text("topology"),
                                              .arguments = arguments,
                                              .argument_count = count}};
    enum columba_error error = greet(talk);
    if (error == COLUMBA_OK) {
        error = ask(talk, &message);
    }
    if (error != COLUMBA_OK) {
        return error;
    }
    return talk->is_dry ? plan_take(talk) : document_take(talk, out_record);
}

/* ---- connecting ---- */

static enum columba_error contact_ask(struct talk *talk, const struct address *address,
                                      struct ring_record *out_record)
{
    union address_socket to;
    const struct timeval patience = {.tv_sec = ANSWER_S};
    address_to_socket(address, &to);
    socklen_t size = address->is_ipv6 ? sizeof to.ipv6 : sizeof to.ipv4;
    talk->socket = socket(to.any.sa_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (talk->socket < 0) {
        return fail(talk, ERR_IO, strerror(errno));
    }
    setsockopt(talk->socket, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
    setsockopt(talk->socket, SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof patience);
    enum columba_error error = connect(talk->socket, &to.any, size) == 0
                                   ? COLUMBA_OK
                                   : fail(talk, ERR_NO_NODE, strerror(errno));
    talk->is_sealed = false;
    talk->opened = slice_of(NULL, 0);
    if (error == COLUMBA_OK && talk->has_identity) {
        error = channel_open(talk);
    }
    if (error == COLUMBA_OK) {
        error = join_ask(talk, out_record);
    }
    if (talk->has_identity) {
        channel_wipe(&talk->channel);
    }
    close(talk->socket);
    return error;
}

/* A host name may stand for several nodes. */
static enum columba_error host_ask(struct talk *talk, const struct address *host,
                                   struct ring_record *out_record)
{
    struct address_list found;
    const char *failure = address_resolve(host, &found);
    if (failure != NULL) {
        return fail(talk, ERR_NO_NODE, failure);
    }
    enum columba_error error = ERR_NO_NODE;
    for (unsigned i = 0; i < found.count && error_is_retryable(error) && !talk->has_said; i++) {
        error = contact_ask(talk, &found.at[i], out_record);
    }
    return error;
}

/* Each of those that are named, until one takes the node in or says why it must not be. What
 * somebody said counts for more than that others cannot be reached. */
static enum columba_error contacts_ask(struct talk *talk, struct ring_record *out_record)
{
    char list[1025];
    char why[CONFIG_PROBLEM_BYTES] = "join names no address";
    char *rest = list;
    bool has_said = false;
    enum columba_error error = ERR_CONFIGURATION;
    snprintf(list, sizeof list, "%s", talk->config->join);
    for (char *contact; (contact = strsep(&rest, ", ")) != NULL;) {
        struct address address;
        if (*contact == '\0') {
            continue;
        }
        if (!address_parse_host(contact, &address)) {
            snprintf(talk->text, CONFIG_PROBLEM_BYTES,
                     "join: \"%.64s\" is not an address and port, like 127.0.0.1:7411", contact);
            return ERR_CONFIGURATION;
        }
        talk->has_said = false;
        error = host_ask(talk, &address, out_record);
        if (error == COLUMBA_OK) {
            return error;
        }
        if (!has_said || !error_is_retryable(error)) {
            has_said = talk->has_said;
            snprintf(why, sizeof why, "cannot join the cluster of %.64s: %.900s", contact,
                     talk->text);
        }
        if (!error_is_retryable(error)) {
            break;
        }
    }
    talk->has_said = has_said;
    return fail(talk, error, why);
}

static uint64_t monotonic_ms(void)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (uint64_t)now.tv_sec * 1000u + (uint64_t)now.tv_nsec / 1000000u;
}

static enum columba_error identity_read(struct talk *talk)
{
    char said[IDENTITY_PROBLEM_BYTES];
    talk->has_identity = *talk->config->identity != '\0';
    return !talk->has_identity ||
                   identity_load(talk->config->identity, &talk->identity, said) == COLUMBA_OK
               ? COLUMBA_OK
               : fail(talk, ERR_CONFIGURATION, said);
}

static enum columba_error talk_open(struct talk *talk)
{
    arena_init(&talk->arena, memory_system(), DECODE_ARENA_MAX_BYTES);
    talk->bytes = malloc(FRAME_HEADER_BYTES + FRAME_PAYLOAD_MAX_BYTES);
    return talk->bytes == NULL ? fail(talk, ERR_NO_MEMORY, error_text(ERR_NO_MEMORY))
                               : identity_read(talk);
}

static void talk_close(struct talk *talk)
{
    free(talk->bytes);
    arena_clear(&talk->arena);
    identity_wipe(&talk->identity);
}

static enum columba_error join(const struct config *config, const char *gone, bool accepts_loss,
                               struct log *log, struct ring_record *out_record, char *out_text)
{
    struct talk talk = {
        .config = config, .gone = gone, .accepts_loss = accepts_loss, .text = out_text};
    const struct timespec pause = {.tv_nsec = PAUSE_MS * 1000000};
    uint64_t until_ms = monotonic_ms() + RING_JOIN_WAIT_MS;
    char told[CONFIG_PROBLEM_BYTES] = "";
    enum columba_error error = talk_open(&talk);
    if (error != COLUMBA_OK) {
        talk_close(&talk);
        return error;
    }
    error = contacts_ask(&talk, out_record);
    while (error_is_retryable(error) && monotonic_ms() < until_ms) {
        if (talk.has_said) { /* it has its turn, however long what is under way takes */
            until_ms = monotonic_ms() + RING_JOIN_WAIT_MS;
        }
        if (strcmp(told, out_text) != 0) {
            log_info(log, "join", "%s; trying again%s", out_text,
                     talk.has_said ? " until the cluster accepts it" : " for a minute");
            snprintf(told, sizeof told, "%s", out_text);
        }
        nanosleep(&pause, NULL);
        error = contacts_ask(&talk, out_record);
    }
    talk_close(&talk);
    out_record->is_of_lost = *gone != '\0';
    return error == COLUMBA_OK || error_is_retryable(error) ? error : ERR_CONFIGURATION;
}

enum columba_error ring_join_plan(const struct config *config, bool accepts_loss, char *out_text)
{
    struct ring_record none;
    struct talk talk = {.config = config,
                        .gone = config->replace,
                        .accepts_loss = accepts_loss,
                        .is_dry = true,
                        .text = out_text};
    enum columba_error error = talk_open(&talk);
    if (error == COLUMBA_OK) {
        error = contacts_ask(&talk, &none);
    }
    talk_close(&talk);
    return error;
}

enum columba_error ring_join_or_read(const struct config *config, bool rebuilds, bool accepts_loss,
                                     struct log *log, struct ring_record *out_record,
                                     char *out_text)
{
    char why[NODE_FILE_TEXT_BYTES];
    char path[CONFIG_PROBLEM_BYTES];
    enum columba_error error = ring_record_read(config->data_directory, out_record, why);
    if (error != COLUMBA_OK) {
        snprintf(out_text, CONFIG_PROBLEM_BYTES, "data directory %s: %s", config->data_directory,
                 why);
        return error;
    }
    snprintf(path, sizeof path, "%s/node.json", config->data_directory);
    bool is_new = access(path, F_OK) != 0;
    const char *gone = rebuilds ? config->node_name : config->replace;
    return *config->join != '\0' && is_new
               ? join(config, gone, accepts_loss, log, out_record, out_text)
               : COLUMBA_OK;
}
