/*
 * Carries connections over to the node that is created for a new ring version
 * (topology/ring_watch.h). For clients:
 *
 *   1. The drained node detaches each connection that has only long polls in flight.
 *   2. The next node attaches them once it has met its peers. Requests wait in the sockets.
 *   3. It sends each client the new ring in a WELCOME, and answers the polls with STALE_TOPOLOGY,
 * so that they are repeated. That step is paced, because each session reads its logs again.
 *
 * A client with an older protocol learns of a ring only by connecting, so it is disconnected.
 *
 * Between nodes, only the socket and its keys are carried over. The end that made the connection
 * repeats its HELLO, so both ends run every check of a new connection, and requests in flight are
 * lost as with a closed one.
 *
 *   - On its own connections, the next node sends the HELLO and skips all frames up to the answer.
 *   - On those of its peers, the drained node asks for the HELLO with a SHUTTING_DOWN that has
 *     request id 0. The next node skips all frames up to the HELLO.
 *   - A node that gets a HELLO answers none of the requests before it.
 *
 * Connections with a node that has an older protocol are closed.
 */
#ifndef COLUMBA_NODE_SHELL_CARRYOVER_H
#define COLUMBA_NODE_SHELL_CARRYOVER_H

#include <uv.h>

#include "base/cluster_format.h"
#include "base/list.h"

/* For so long, clients should prefer other nodes: a reload takes about that. */
#define CARRYOVER_RETRY_AFTER_MS 500U
/* Polls and WELCOMEs in one round of step 3. */
#define CARRYOVER_FRAMES_PER_ROUND 32U

struct node;

struct carryover {
    uv_timer_t timer;
    struct list *detached; /* outlives the node; NULL: nothing is carried over */
    struct list attached;  /* connections before the end of step 3 */
    uint64_t attach_by_ms;
};

void carryover_open(struct node *node, struct list *detached);
/* Between peers_open and peers_start: attaches the connections to other nodes. */
void carryover_attach_outgoing(struct node *node);
/* The node serves: attaches the connections from other nodes. Steps 2 and 3 follow. */
void carryover_start(struct node *node);
/* Step 1. */
void carryover_detach(struct node *node);
void carryover_close(struct node *node);
/* No node follows soon: closes the connections. */
void carryover_discard(struct list *detached);

#endif
