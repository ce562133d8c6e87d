/*
 * A node's part in an upgrade (ring/upgrade.h): it reads the other members' formats from gossip,
 * makes its own durable, and then gossips them.
 */
#ifndef COLUMBA_NODE_SHELL_UPGRADE_WATCH_H
#define COLUMBA_NODE_SHELL_UPGRADE_WATCH_H

#include "ring/upgrade.h"

struct node;

/* One for each node of the topology, this one included. */
void upgrade_views(const struct node *node, struct upgrade_view *out_views);
/* Whenever gossip has news, and once a second. */
void upgrade_look(struct node *node);

#endif
