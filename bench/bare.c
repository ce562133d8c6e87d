#include "bench/bare.h"

#include <errno.h>
#include <netdb.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include "cli/progress.h"
#include "proto/codec.h"

#define SEND_MAX_BYTES 2048u
/* Descriptors this process needs besides. */
#define DESCRIPTORS_OWN 64u
/* Handshakes under way at once, below a node's backlog. */
#define OPENING_MAX 48u
/* For a node that says nothing. */
#define PATIENCE_S 30

static json_t *info_of(struct tool *tool, const char *node)
{
    struct columba_future *asked = columba_admin(tool->client, node, "info", NULL, 0, NULL);
    json_t *answer = NULL;
    if (tool_wait(tool, asked, "info")) {
        answer = json_loads(columba_future_json(asked), 0, NULL);
    }
    columba_future_destroy(asked);
    return answer;
}

json_t *bare_crowd_info(const struct bare_crowd *crowd)
{
    return info_of(crowd->tool, crowd->address);
}

bool bare_crowd_init(struct bare_crowd *crowd, struct tool *tool)
{
    *crowd = (struct bare_crowd){.tool = tool};
    json_t *info = info_of(tool, NULL);
    const char *address =
        json_string_value(json_object_get(json_object_get(info, "node"), "address"));
    bool is_found = address && strlen(address) < BARE_ADDRESS_BYTES;
    if (is_found) {
        strcpy(crowd->address, address);
    }
    json_decref(info);
    return is_found;
}

void bare_crowd_close(struct bare_crowd *crowd)
{
    for (uint32_t i = 0; i < crowd->count; i++) {
        close(crowd->connections[i].fd);
        channel_wipe(&crowd->connections[i].channel);
    }
    free(crowd->connections);
    crowd->connections = NULL;
    crowd->count = 0;
}

/* ---- one connection ---- */

static bool put(int fd, const uint8_t *bytes, size_t size)
{
    return send(fd, bytes, size, MSG_NOSIGNAL) == (ssize_t)size;
}

static bool get(int fd, uint8_t *out, size_t size)
{
    return recv(fd, out, size, MSG_WAITALL) == (ssize_t)size;
}

/* `out`: SEND_MAX_BYTES. 0: errno. */
static size_t frames_write(const struct message *message, unsigned times, uint8_t *out)
{
    struct codec_encoding encoding;
    size_t size = 0;
    for (unsigned i = 0; i < times; i++) {
        if (codec_prepare(message, &encoding) != COLUMBA_OK ||
            size + FRAME_HEADER_BYTES + encoding.payload_bytes > SEND_MAX_BYTES) {
            errno = EMSGSIZE;
            return 0;
        }
        codec_encode(&encoding, i + 1, 0, out + size);
        size += FRAME_HEADER_BYTES + encoding.payload_bytes;
    }
    return size;
}

bool bare_send(struct bare *bare, const struct message *message, unsigned times)
{
    uint8_t plain[SEND_MAX_BYTES];
    uint8_t sealed[SEND_MAX_BYTES + CHANNEL_OVERHEAD_BYTES];
    size_t size = frames_write(message, times, plain);
    if (size == 0) {
        return false;
    }
    if (!bare->channel.is_open) {
        return put(bare->fd, plain, size);
    }
    channel_seal(&bare->channel, slice_of(plain, size), sealed);
    return put(bare->fd, sealed, channel_sealed_bytes(size));
}

/* `buffer`: CHANNEL_RECORD_MAX_BYTES. Empty: none came. */
static struct slice record_get(int fd, uint8_t *buffer)
{
    size_t size = get(fd, buffer, CHANNEL_HEADER_BYTES)
                      ? channel_record_bytes(slice_of(buffer, CHANNEL_HEADER_BYTES))
                      : 0;
    bool is_whole = size > CHANNEL_HEADER_BYTES && size <= CHANNEL_RECORD_MAX_BYTES &&
                    get(fd, buffer + CHANNEL_HEADER_BYTES, size - CHANNEL_HEADER_BYTES);
    return slice_of(buffer, is_whole ? size : 0);
}

static bool handshake_begin(struct bare *bare, const struct identity *identity, struct memo *memo,
                            const struct message *hello)
{
    uint8_t fresh[NOISE_KEY_BYTES];
    uint8_t early[SEND_MAX_BYTES];
    uint8_t greeting[CHANNEL_GREETING_MAX_BYTES];
    const struct channel_setup setup = {.identity = identity,
                                        .is_initiator = true,
                                        .fresh_secret = fresh,
                                        .memo = memo,
                                        .met = memo,
                                        .early = slice_of(early, frames_write(hello, 1, early))};
    randombytes_buf(fresh, sizeof(fresh));
    return put(bare->fd, greeting, channel_begin(&bare->channel, &setup, greeting));
}

static bool handshake_end(struct bare *bare)
{
    uint8_t greeting[CHANNEL_GREETING_MAX_BYTES];
    uint8_t buffer[CHANNEL_RECORD_MAX_BYTES];
    size_t size = 0;
    struct slice record = record_get(bare->fd, buffer);
    return record.size > 0 &&
           channel_greet(&bare->channel, record, greeting, &size, NULL) == CHANNEL_FINE &&
           bare->channel.is_open && (size == 0 || put(bare->fd, greeting, size));
}

/* The next bytes that the node has said: a record's, or up to `wanted` plain ones. 0: none. */
static size_t piece_get(struct bare *bare, uint8_t *buffer, size_t wanted)
{
    size_t size = wanted < CHANNEL_RECORD_MAX_BYTES ? wanted : CHANNEL_RECORD_MAX_BYTES;
    if (!bare->channel.is_open) {
        return get(bare->fd, buffer, size) ? size : 0;
    }
    struct slice record = record_get(bare->fd, buffer);
    return record.size > 0 && channel_unseal(&bare->channel, record, buffer, &size) == CHANNEL_FINE
               ? size
               : 0;
}

static bool is_welcome(struct bare *bare)
{
    uint8_t buffer[CHANNEL_RECORD_MAX_BYTES];
    struct frame frame;
    size_t got = piece_get(bare, buffer, FRAME_HEADER_BYTES);
    if (got < FRAME_HEADER_BYTES || frame_header_decode(buffer, &frame) != COLUMBA_OK ||
        frame.type != MESSAGE_WELCOME) {
        return false;
    }
    const size_t size = FRAME_HEADER_BYTES + frame.payload_bytes;
    for (size_t piece = got; piece > 0 && got < size; got += piece) {
        piece = piece_get(bare, buffer, size - got);
    }
    return got >= size;
}

/* -1: errno. */
static int socket_connect(const struct addrinfo *to, int receive_bytes)
{
    const struct timeval patience = {.tv_sec = PATIENCE_S};
    int fd = socket(to->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd >= 0 && (setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof(patience)) != 0 ||
                    (receive_bytes > 0 &&
                     setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &receive_bytes, sizeof(int)) != 0) ||
                    connect(fd, to->ai_addr, to->ai_addrlen) != 0)) {
        int error = errno;
        close(fd);
        errno = error;
        return -1;
    }
    return fd;
}

/* ---- all of them ---- */

/* Up to `end`, each step for all of them before the next. `identity` may be NULL. */
static bool some_open(struct bare_crowd *crowd, uint32_t end, const struct addrinfo *to,
                      const struct identity *identity, int receive_bytes)
{
    const struct message hello = {.type = MESSAGE_HELLO,
                                  .hello = {.protocol_min = PROTOCOL_VERSION_MIN,
                                            .protocol_max = PROTOCOL_VERSION_MAX,
                                            .role = ROLE_CLIENT,
                                            .software = slice_of_text("columba-bench")}};
    struct bare *all = crowd->connections;
    struct memo memo = {.rows = crowd->remembered, .count = MEMO_WAYS};
    const uint32_t begin = crowd->count;
    bool is_good = true;
    for (; is_good && crowd->count < end; crowd->count++) {
        all[crowd->count].fd = socket_connect(to, receive_bytes);
        if (all[crowd->count].fd < 0) {
            tool_say(crowd->tool, "connection %u: %s", crowd->count + 1, strerror(errno));
            return false;
        }
        is_good = !identity || handshake_begin(&all[crowd->count], identity, &memo, &hello);
    }
    for (uint32_t i = begin; is_good && i < end; i++) {
        is_good = (!identity || handshake_end(&all[i])) && bare_send(&all[i], &hello, 1);
    }
    for (uint32_t i = begin; is_good && i < end; i++) {
        is_good = is_welcome(&all[i]);
    }
    if (!is_good) {
        tool_say(crowd->tool,
                 "the node did not accept all %u connections: check its limits.connections_max",
                 end);
    }
    progress_set(end);
    return is_good;
}

static bool look_up(const char *address, struct addrinfo **out_found)
{
    char host[BARE_ADDRESS_BYTES];
    strcpy(host, address);
    char *colon = strrchr(host, ':');
    if (!colon) {
        return false;
    }
    *colon = '\0';
    bool is_bracketed = host[0] == '[' && colon > host + 1;
    if (is_bracketed) {
        colon[-1] = '\0';
    }
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICHOST};
    return getaddrinfo(host + is_bracketed, colon + 1, &hints, out_found) == 0;
}

static bool allow_descriptors(struct tool *tool, uint32_t count)
{
    struct rlimit limit;
    getrlimit(RLIMIT_NOFILE, &limit);
    if (limit.rlim_cur < count + DESCRIPTORS_OWN) {
        limit.rlim_cur = count + DESCRIPTORS_OWN;
        if (limit.rlim_cur > limit.rlim_max || setrlimit(RLIMIT_NOFILE, &limit) != 0) {
            tool_say(tool, "%u connections need a higher open-file limit: raise it with ulimit -n",
                     count);
            return false;
        }
    }
    return true;
}

static bool identity_take(struct tool *tool, const char *path, struct identity *out_identity)
{
    char problem[IDENTITY_PROBLEM_BYTES];
    if (sodium_init() < 0 || identity_load(path, out_identity, problem) != COLUMBA_OK) {
        tool_say(tool, "%s cannot be used as an identity", path);
        return false;
    }
    if (!out_identity->has_key) { /* nobody in particular has a key, too */
        uint8_t secret[NOISE_KEY_BYTES];
        randombytes_buf(secret, sizeof(secret));
        noise_pair_init(&out_identity->pair, secret);
    }
    return true;
}

bool bare_crowd_open(struct bare_crowd *crowd, uint32_t count, int receive_bytes)
{
    struct tool *tool = crowd->tool;
    const char *path = tool->identity ? tool->identity : getenv("COLUMBA_IDENTITY");
    const bool is_encrypted = path && *path;
    struct identity identity;
    struct addrinfo *to = NULL;
    crowd->connections = calloc(count, sizeof(*crowd->connections));
    if (!crowd->connections || !look_up(crowd->address, &to)) {
        tool_say(tool, "%s: %s", crowd->address,
                 crowd->connections ? "the address must be a numeric IP address" : "out of memory");
        return false;
    }
    bool is_good =
        allow_descriptors(tool, count) && (!is_encrypted || identity_take(tool, path, &identity));
    progress_begin("connections", count);
    while (is_good && crowd->count < count) {
        uint32_t end = count - crowd->count > OPENING_MAX ? crowd->count + OPENING_MAX : count;
        is_good = some_open(crowd, end, to, is_encrypted ? &identity : NULL, receive_bytes);
    }
    progress_end();
    identity_wipe(&identity);
    freeaddrinfo(to);
    return is_good;
}
