/*
 * What a change of the ring would move, told without making it: `--dry-run` (admin.h).
 */
#ifndef COLUMBA_NODE_SHELL_RING_PLAN_H
#define COLUMBA_NODE_SHELL_RING_PLAN_H

#include "ring/ring_change.h"

struct node;
struct request;

/* Answers the request with it, or with what the change would be refused for. */
void ring_plan(struct node *node, const struct ring_change *change, struct request *request);

#endif
