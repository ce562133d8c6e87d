/*
 * Removed rows free their space only when compaction reaches them, and a full node has no writes
 * that would cause one. So a node that is short of space compacts by itself: after a cleanup, and
 * whenever tombstones have used up their part of the reserve.
 */
#ifndef COLUMBA_NODE_SHELL_RECLAIM_H
#define COLUMBA_NODE_SHELL_RECLAIM_H

struct node;

void reclaim_poll(struct node *node);

#endif
