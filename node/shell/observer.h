/*
 * How the node's lower layers report to its monitor (monitor/monitor.h) without depending on it.
 * All calls are made on the core thread. A node may have no observer.
 */
#ifndef COLUMBA_NODE_SHELL_OBSERVER_H
#define COLUMBA_NODE_SHELL_OBSERVER_H

#include <jansson.h>
#include <stdint.h>

#include "proto/message.h"

/* The id of the observer's requests to peers. No operation of the core has it. */
#define OBSERVER_REQUEST_ID UINT64_MAX
/* The only admin command that one node may send to another. */
#define OBSERVER_PEER_COMMAND "activity"

struct node;
struct request;

struct observer {
    /* A client's request was accepted. */
    void (*request)(struct node *node, const struct request *request,
                    const struct message *message);
    /* The core responds to a request of a client or node. */
    void (*response)(struct node *node, const struct request *request,
                     const struct message *message);
    /* A peer responds to OBSERVER_REQUEST_ID. */
    void (*peer_response)(struct node *node, uint16_t peer, const struct message *message);
    /* Adds the observer's members to the response of `info`. */
    void (*info)(struct node *node, json_t *info);
};

#endif
