/*
 * A relay carries bytes between a client's WebSocket and one TCP connection to a node.
 *
 * It reads a chunk from one side only when the other has taken the chunk before, so it holds at
 * most one for each direction, and none while idle. The client's first record goes to the owner.
 * The node is dialled when the next bytes arrive, which spares its handshake timeout a round trip.
 */
#ifndef COLUMBA_GATEWAY_TUNNEL_RELAY_H
#define COLUMBA_GATEWAY_TUNNEL_RELAY_H

#include <uv.h>

#include "client/tunnel/websocket_frames.h"

struct relay_side {
    uv_poll_t poll;
    int fd; /* -1: not open */
    int events;
    uint8_t *unsent;
    size_t unsent_bytes;
};

struct relay_totals {
    uint64_t received_bytes; /* from clients */
    uint64_t sent_bytes;
    uint64_t node_failures;
};

struct relay {
    /* The owner answers with relay_accept or relay_close, then or later. */
    void (*on_login)(struct relay *relay, struct slice record);
    /* From a later iteration of the loop. The owner now closes the client's socket. */
    void (*on_closed)(struct relay *relay);
    struct relay_totals *totals;

    enum { RELAY_LOGIN, RELAY_CHECKING, RELAY_ACCEPTED, RELAY_OPEN, RELAY_CLOSING } phase;
    struct websocket_frames frames;
    struct relay_side client;
    struct relay_side node;
    char *address;
    uv_getaddrinfo_t lookup;
    struct addrinfo *next_address;
    bool is_connected;
    unsigned references; /* handles and requests that libuv still has */
    uint64_t heard_ms;
};

/* The caller has set the first three fields and zeroed the rest. False: nothing is to be closed. */
bool relay_start(struct relay *relay, uv_loop_t *loop, int client_fd);
/* Sends the reply to the login. */
void relay_send(struct relay *relay, struct slice record);
/* `address` is HOST:PORT. */
void relay_accept(struct relay *relay, const char *address);
void relay_ping(struct relay *relay);
/* Like the three above, it does nothing to a relay that is closing. */
void relay_close(struct relay *relay, enum wslay_status_code code);

#endif
