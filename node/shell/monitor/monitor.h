/*
 * The monitor observes a node's requests and health, for metrics, the console and `columbactl top`.
 * It belongs to the process, and is attached to each of the nodes that ring changes create in turn.
 * Its memory is fixed, apart from one report per peer. Core thread only.
 */
#ifndef COLUMBA_NODE_SHELL_MONITOR_H
#define COLUMBA_NODE_SHELL_MONITOR_H

#include <jansson.h>

struct monitor;
struct node;

/* The texts must outlive it; the address is empty if HTTP is off. NULL: out of memory. */
struct monitor *monitor_create(const char *http_address, const char *token);
void monitor_destroy(struct monitor *monitor);
/* Before node_run. */
void monitor_attach(struct monitor *monitor, struct node *node);
/* Between node_run and node_destroy. */
void monitor_detach(struct monitor *monitor);

/* Why clients should not be sent to this node, or NULL if it is ready. */
const char *monitor_unready_reason(struct node *node);
/* The input of overview_merge, with the peers' last reports. Asks them for new ones. */
json_t *monitor_cluster_report(struct node *node);

#endif
