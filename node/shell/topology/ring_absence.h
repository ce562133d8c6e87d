/*
 * Tells a node that is down from one that is away for a moment. Every ring change makes each node
 * reload, so advice about lost nodes must not rest on one look.
 */
#ifndef COLUMBA_NODE_SHELL_RING_ABSENCE_H
#define COLUMBA_NODE_SHELL_RING_ABSENCE_H

#include "node/shell/topology/ring_watch.h"

/* It has been unreachable for longer than a reload takes. */
bool ring_member_is_down(const struct node *node, const struct member_view *views, uint16_t index);
/* So many replicas of the topology are down that the others are no quorum. */
bool ring_quorum_is_down(const struct node *node, const struct member_view *views);
/* The same, but replicas that are rebuilding do not count either. */
bool ring_quorum_needs_rebuild(const struct node *node, const struct member_view *views);

#endif
