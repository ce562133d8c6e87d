/*
 * No erasure reaches a node that has left the ring, so it ends by deleting its store and snapshots.
 *
 * Only a node that has handed over its data does so. One that the others removed as dead may hold
 * the only copy of acknowledged writes. node.json stays, so that a restart cannot join again.
 */
#ifndef COLUMBA_NODE_SHELL_TOPOLOGY_DEPARTURE_H
#define COLUMBA_NODE_SHELL_TOPOLOGY_DEPARTURE_H

#include "node/shell/node.h"

/* Call it just before the newer ring is stored: one write of node.json must record both.
 * False: no memory. */
[[nodiscard]] bool departure_note(struct node *node);
/* Deletes the store of a stopped node that has recorded its departure. It runs before each start
 * too, because a crash can interrupt it. False: it failed, which was logged. */
[[nodiscard]] bool departure_finish(const char *directory, struct log *log);

#endif
