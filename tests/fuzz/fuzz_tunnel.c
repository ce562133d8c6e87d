/* The input as WebSocket frames, whole and byte by byte, and their payload as a tunnel's record. */
#include "base/assert.h"
#include "client/tunnel/websocket_frames.h"
#include "proto/tunnel.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static struct slice decode(struct slice input, bool is_client, size_t step, uint8_t *out)
{
    struct websocket_frames frames;
    const bool is_ready = websocket_frames_init(&frames, is_client);
    COLUMBA_ASSERT(is_ready);
    enum websocket_state state = WEBSOCKET_OPEN;
    size_t used = 0;
    for (size_t at = 0; at < input.size && state == WEBSOCKET_OPEN; at += step) {
        size_t size = step;
        memcpy(out + used, input.data + at, step);
        state = websocket_frames_decode(&frames, out + used, &size);
        used += size;
    }
    websocket_frames_clear(&frames);
    return slice_of(out, used);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    uint8_t *whole = malloc(size + 1);
    uint8_t *single = malloc(size + 1);
    COLUMBA_ASSERT(whole != NULL && single != NULL);
    for (int is_client = 0; is_client < 2; is_client++) {
        const struct slice payload = decode(slice_of(data, size), is_client, size, whole);
        const struct slice same = decode(slice_of(data, size), is_client, 1, single);
        COLUMBA_ASSERT(slice_equal(payload, same));
        struct tunnel_login login;
        struct tunnel_reply reply;
        if (tunnel_login_decode(payload, &login)) {
            COLUMBA_ASSERT(strlen(login.jwt) + strlen(login.request) + strlen(login.device) +
                               strlen(login.secret) + strlen(login.former_secret) <
                           payload.size);
        }
        if (tunnel_reply_decode(payload, &reply)) {
            COLUMBA_ASSERT(strlen(reply.keyspace) + strlen(reply.text) < payload.size);
        }
    }
    free(whole);
    free(single);
    return 0;
}
