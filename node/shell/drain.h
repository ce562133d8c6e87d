/*
 * Draining: the node leaves the cluster's view, answers what it has taken and refuses what is new;
 * when nothing is under way, what came for users is folded, so that the next start has nothing to
 * read back; then, or after drain_timeout, the engine is flushed, unless the node only starts again
 * with a newer ring. Then the node stops (a signal or node_stop) or waits to be stopped (the admin
 * command).
 *
 * A second signal ends the waiting.
 */
#ifndef COLUMBA_NODE_SHELL_DRAIN_H
#define COLUMBA_NODE_SHELL_DRAIN_H

#include <stdbool.h>
#include <stdint.h>
#include <uv.h>

#include "base/error.h"

/* How often it looks whether all is done. */
#define DRAIN_POLL_MS 10u
/* Steps of folding between two looks. */
#define DRAIN_FOLDS 16u
/* The same while the node still serves: few enough to delay no request noticeably. */
#define DRAIN_PREPARE_FOLDS 2U
/* A drain folds so many events with one commit. */
#define DRAIN_PREPARED_EVENTS 1024U
/* Events may arrive faster than they are folded, and other nodes wait for their turn. */
#define DRAIN_PREPARE_MS 10000U
/* How long the last answers have to leave, and the other sides to close: closing with unread input
 * would reset the connection and take the answers with it. */
#define DRAIN_OUTPUT_MS 500u
/* … where the node starts again at once: a client that is busy with something else does not close,
 * and would keep it away from all others. Who loses an answer asks again. */
#define DRAIN_OUTPUT_SHORT_MS 50u

struct node;
struct request;

/* Those above. */
struct drain_table {
    /* The request for it is to be answered: it is over. */
    void (*answer)(struct node *node, struct request *request);
    /* Connections are about to be closed: takes out those that stay open. */
    void (*detach)(struct node *node);
    /* The node ends. */
    void (*end)(struct node *node);
};

struct drain {
    const struct drain_table *table;
    uv_timer_t poll;
    uint64_t prepared_by_ms; /* 0: drain_prepare has had nothing to do */
    uint64_t begun_ms;
    uint64_t output_until_ms;
    uint64_t requests_left;    /* when the waiting ended */
    struct request *requester; /* the admin request that waits for it; NULL: none */
    bool is_stop;              /* the node ends afterwards */
    bool is_flushing;          /* the engine, on another thread */
    bool is_finishing;         /* connections have been told that this is the end */
};

void drain_init(struct node *node, const struct drain_table *table);
void drain_close(struct node *node);

/* Folds ahead of a reload, while the node serves, because waiting devices get nothing during the
 * drain. Call it until it returns true. */
bool drain_prepare(struct node *node);
/* From a signal or node_stop. */
void drain_stop(struct node *node);
/* From the admin command, which is answered when it is done. */
void drain_request(struct node *node, struct request *request);

#endif
