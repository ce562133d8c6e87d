/*
 * Clients that connect, shake hands, say who they are and leave, as after a network has failed: how
 * many a second, and what each costs the nodes.
 */
#ifndef COLUMBA_BENCH_RECONNECT_H
#define COLUMBA_BENCH_RECONNECT_H

#include "cli/tool.h"

/* With tool->client. False: said. */
bool reconnect_run(struct tool *tool, double seconds);
/* The same with those who have met the node before, all at one node. */
bool reconnect_again_run(struct tool *tool, double seconds);

#endif
