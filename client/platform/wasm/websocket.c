/* websocket.h over JavaScript's WebSocket. The poller reports the socket as the stream's mark. */
#include "client/runtime/websocket.h"

#include <stdlib.h>

#include "client/platform/wasm/imports.h"

#define PROBLEM_MAX_BYTES 200

struct websocket {
    struct socket *socket;
};

struct websocket *websocket_open(struct columba_client *client,
                                 const struct websocket_target *target, struct socket *socket,
                                 struct columba_error_info *out_error)
{
    (void)client;
    (void)target;
    struct websocket *websocket = malloc(sizeof(*websocket));
    if (websocket == NULL) {
        error_fill(out_error, ERR_NO_MEMORY, "%s", error_text(ERR_NO_MEMORY));
        return NULL;
    }
    websocket->socket = socket;
    js_stream_open(socket);
    return websocket;
}

void websocket_close(struct websocket *websocket)
{
    js_stream_close(websocket->socket);
    free(websocket);
}

ssize_t websocket_send(struct websocket *websocket, const void *bytes, size_t size)
{
    return posix_result(js_stream_send(websocket->socket, bytes, size));
}

ssize_t websocket_receive(struct websocket *websocket, void *out_bytes, size_t size)
{
    return posix_result(js_stream_receive(websocket->socket, out_bytes, size));
}

const char *websocket_problem(const struct websocket *websocket)
{
    static char text[PROBLEM_MAX_BYTES];
    js_stream_problem(websocket->socket, text, sizeof(text));
    return text[0] != '\0' ? text : NULL;
}
