/*
 * Reports: what the administration commands tell, as JSON (shapes: admin.h). Each returns a new
 * object that the caller owns; NULL: out of memory.
 */
#ifndef COLUMBA_NODE_SHELL_REPORT_H
#define COLUMBA_NODE_SHELL_REPORT_H

#include <jansson.h>
#include <stdint.h>

#include "base/id.h"
#include "ring/token.h"
#include "ring/topology.h"

struct node;

json_t *report_node(const struct node *node, uint16_t index);
json_t *report_status(const struct node *node);
json_t *report_ring(const struct node *node, const struct topology_keyspace *keyspace);
/* {"live": n, "down": n} */
json_t *report_live(const struct node *node);
json_t *report_describecluster(const struct node *node);
/* One, and an array of all. */
json_t *report_keyspace(const struct topology *topology, const struct topology_keyspace *keyspace);
json_t *report_keyspaces(const struct topology *topology);
json_t *report_endpoints(const struct node *node, enum partition_kind kind, const char *name,
                         const struct id *id);
json_t *report_info(struct node *node);
json_t *report_netstats(const struct node *node);
json_t *report_version(const struct node *node);

/* True if `status` shows the node as up. */
bool report_is_up(const struct node *node, uint16_t index);
uint64_t report_resident_bytes(void);

/* Of any bytes: where JSON would not take them, they end at a zero and go through utf8_hide. */
json_t *report_text(struct slice text);

#endif
