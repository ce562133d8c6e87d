/*
 * Paces the encrypted handshakes of inbound connections, so that devices that all reconnect at once
 * do not stall the connected ones. An accepted socket is not read until it is its turn.
 *
 * Handshakes start in small rounds. Between two rounds, the event loop gets twice the time that
 * handshakes have taken. Nobody has proved an identity yet, so the order goes by source address:
 *
 *   - Every other turn belongs to the addresses of nodes and to this host.
 *   - The other addresses take turns, so that a gateway's tunnels do not delay an administrator.
 *   - Of one address the newest goes first, because the oldest may be about to give up.
 */
#ifndef COLUMBA_NODE_SHELL_HANDSHAKE_QUEUE_H
#define COLUMBA_NODE_SHELL_HANDSHAKE_QUEUE_H

#include <stdbool.h>
#include <uv.h>

#include "base/list.h"

/* A few milliseconds of work. */
#define HANDSHAKES_PER_ROUND 8U
/* Addresses with the same hash share their turns. */
#define HANDSHAKE_BUCKETS 256U

struct connection;
struct node;
struct stream;

struct handshake_queue {
    uv_timer_t timer;
    struct list preferred; /* the oldest first */
    struct list buckets[HANDSHAKE_BUCKETS];
    uint32_t next_bucket;
    uint32_t started; /* in this round */
    bool is_pausing;
};

void handshake_queue_open(struct node *node);
void handshake_queue_close(struct node *node);
/* Starts to read from an accepted connection, now or later. */
void handshake_queue_add(struct connection *connection);
/* The stream of a connection needs another turn to continue its handshake. */
void handshake_queue_postpone(struct stream *stream);

#endif
