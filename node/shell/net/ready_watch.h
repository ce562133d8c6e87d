/*
 * When a starting node reports that it is ready (os/readiness.h). A rolling restart stops the next
 * node at that moment, so listening is not enough: the other nodes must be using this one again.
 */
#ifndef COLUMBA_NODE_SHELL_READY_WATCH_H
#define COLUMBA_NODE_SHELL_READY_WATCH_H

#include <stdbool.h>
#include <stdint.h>

/* A node is reported ready after this long even if some member has not connected back. */
#define READY_WAIT_MS 10000u

struct node;

struct ready_watch {
    int *socket; /* NULL: nobody waits for the report */
    uint64_t latest_ms;
};

/* Once the node listens. */
void ready_watch_open(struct node *node, int *socket);
/* True once every reachable peer uses this node again, or READY_WAIT_MS has passed. */
bool ready_has_met_peers(const struct node *node);
/* Once a second. */
void ready_look(struct node *node);

#endif
