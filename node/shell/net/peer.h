/*
 * A peer: the connection we make to each other node, for our requests and its answers. (Its own
 * requests come on a connection it makes to us.)
 *
 *   WAITING     for the next attempt: after a failure ever longer, with jitter; at once when the
 *               peer greets us or gossip hears from it
 *   CONNECTING  for handshake_timeout at most, or PEER_ATTEMPT_MS if there is another address to
 * try GREETING    HELLO is sent, WELCOME is awaited for as long READY       requests go out,
 * answers come in CLOSING     until the old handle is gone; then WAITING STOPPED
 *
 * When either node reloads, the connection stays open and goes back to GREETING (carryover.h).
 *
 * The core hears of every change between READY and the rest, and of what gossip says. A request to
 * a peer that is not READY, or has too much unsent, is refused and counted: a queue for a node that
 * is gone would only hold what nobody waits for any more.
 */
#ifndef COLUMBA_NODE_SHELL_PEER_H
#define COLUMBA_NODE_SHELL_PEER_H

#include "node/shell/net/locator.h"
#include "node/shell/net/stream.h"

#define PEER_BACKOFF_FIRST_MS 50u
#define PEER_BACKOFF_MAX_MS 2000u
/* An address that a node has left often drops packets instead of refusing them. */
#define PEER_ATTEMPT_MS 1000u
/* A connection whose data are not acknowledged for this long is given up: after a partition the
 * system itself would wait for minutes. */
#define PEER_UNACKNOWLEDGED_MS 10000u

enum peer_state {
    PEER_WAITING,
    PEER_CONNECTING,
    PEER_GREETING,
    PEER_READY,
    PEER_CLOSING,
    PEER_STOPPED,
};

struct peer {
    struct stream stream;
    uv_connect_t connect;
    uv_timer_t retry;
    struct locator locator;
    struct node *node;
    uint16_t index;
    uint8_t state; /* enum peer_state */
    uint32_t backoff_ms;
    uint32_t failures;        /* since it was last READY */
    uint32_t protocol_max;    /* the newest version that it knows, as of its last WELCOME */
    uint32_t chosen_protocol; /* in its last WELCOME, also a rejected one; 0: there was none */
    uint16_t hello_id;        /* the request id of a repeated HELLO; 0: the connection is new */
    bool is_asked;            /* it has answered a greeting once, or could not be reached */
    bool is_alive;            /* what gossip says */
    bool is_told_tokens;      /* that its tokens are others than ours: once is enough */
    bool is_stopping;
    bool is_too_old; /* its handshake was rejected for that reason, since it was last READY */
};

/* Makes peers for all other nodes. */
enum columba_error peers_open(struct node *node);
/* Connects to those that were not attached. */
void peers_start(struct node *node);
/* Stops the peer and takes its connection out. False: it has none that can be carried over. */
bool peer_detach(struct node *node, uint16_t index, struct detached_stream *out_stream);
/* Before peers_start: repeats the HELLO on a connection that was made to `target`. */
void peer_attach(struct node *node, uint16_t index, const struct address *target,
                 struct detached_stream *stream);
/* Closes all; the memory is freed by peers_clear, after the loop has let go. */
void peers_stop(struct node *node);
void peers_clear(struct node *node);

/* ERR_UNAVAILABLE: it is not READY. ERR_OVERLOADED: too much is unsent. */
enum columba_error peer_send(struct node *node, uint16_t index, uint64_t request_id,
                             const struct message *message);
/* Hints at the peer's address: its connection to this node, and gossip. */
void peer_came_from(struct node *node, uint16_t index, const struct stream *stream);
void peer_gossiped_at(struct node *node, uint16_t index, const struct address *address);
/* The peer has connected to us: it is there. */
void peer_greeted(struct node *node, uint16_t index);
/* What gossip says. */
void peer_alive_set(struct node *node, uint16_t index, bool is_alive);
/* Lets go of those that may not be nodes any more. */
void peers_review(struct node *node);
bool peer_is_ready(const struct node *node, uint16_t index);
/* Several attempts in a row to connect have failed, whatever gossip says. */
bool peer_is_unreachable(const struct node *node, uint16_t index);

#endif
