/*
 * Carries reports from the core thread to the HTTP thread. The HTTP thread waits for the core, and
 * never the reverse: the core builds a JSON value and gives it away.
 */
#ifndef COLUMBA_NODE_SHELL_BRIDGE_H
#define COLUMBA_NODE_SHELL_BRIDGE_H

#include <jansson.h>
#include <stdbool.h>
#include <uv.h>

struct node;

typedef json_t *bridge_builder(struct node *node);

struct bridge {
    uv_async_t wake;
    uv_timer_t heartbeat;
    uv_mutex_t mutex; /* guards what follows */
    uv_cond_t changed;
    struct node *node;      /* NULL while the node starts or reloads its ring */
    bridge_builder *wanted; /* NULL: nobody waits */
    json_t *report;
    uint64_t heartbeat_ns;
};

void bridge_init(struct bridge *bridge);
void bridge_clear(struct bridge *bridge);
/* Core thread: before node_run, and between node_run and node_destroy. */
void bridge_attach(struct bridge *bridge, struct node *node);
void bridge_detach(struct bridge *bridge);

/* HTTP thread. Runs the builder on the core thread. NULL: no node responded in time. */
json_t *bridge_fetch(struct bridge *bridge, bridge_builder *builder);
/* HTTP thread. True if the node's event loop has not run for half a minute. */
bool bridge_is_stalled(struct bridge *bridge);

#endif
