/*
 * WebSocket frames (RFC 6455) to a byte stream and back, from memory to memory. Messages are never
 * assembled, so one of any size takes no more memory.
 */
#ifndef COLUMBA_CLIENT_TUNNEL_WEBSOCKET_FRAMES_H
#define COLUMBA_CLIENT_TUNNEL_WEBSOCKET_FRAMES_H

#include <wslay/wslay.h>

#include "base/cursor.h"

#define WEBSOCKET_HEADER_MAX_BYTES 14U
#define WEBSOCKET_CONTROL_MAX_BYTES 125U

struct websocket_frames {
    wslay_frame_context_ptr context;
    bool is_client;
    struct reader input; /* these two during a call */
    struct writer output;
    uint64_t offset; /* in the frame that is arriving */
    bool is_in_message;
    bool owes_pong; /* with the payload below; the owner clears it */
    size_t ping_bytes;
    uint8_t ping[WEBSOCKET_CONTROL_MAX_BYTES];
};

enum websocket_state { WEBSOCKET_OPEN, WEBSOCKET_CLOSED, WEBSOCKET_BROKEN };

/* False: no memory. The struct must not move afterwards. */
bool websocket_frames_init(struct websocket_frames *frames, bool is_client);
void websocket_frames_clear(struct websocket_frames *frames);
/* Replaces received bytes with their payload, up to a Close frame or a violation. */
enum websocket_state websocket_frames_decode(struct websocket_frames *frames, uint8_t *bytes,
                                             size_t *inout_size);
/* Returns the frame's size. `out` has space for the payload and WEBSOCKET_HEADER_MAX_BYTES. */
size_t websocket_frames_encode(struct websocket_frames *frames, enum wslay_opcode opcode,
                               struct slice payload, uint8_t *out);

#endif
