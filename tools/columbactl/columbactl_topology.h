/*
 * Who is in the ring: how `columbactl` shows it, and how it waits for the end of a change.
 */
#ifndef COLUMBA_CLIENT_TOOLS_COLUMBACTL_TOPOLOGY_H
#define COLUMBA_CLIENT_TOOLS_COLUMBACTL_TOPOLOGY_H

#include <jansson.h>

#include "cli/tool.h"

/* Of a command, without the options that the nodes are told as further arguments. */
#define ARGUMENTS_MAX 16u

/* How it is, or that it changes now. */
void show_topology(const json_t *answer);
/* What a node tells of the data that go from and to it. */
void show_netstats(const json_t *answer);
/* The answer to `topology show` when the ring waits for nothing any more; the caller destroys it.
 * Nodes start again meanwhile, so one that does not answer is asked again. NULL: it takes too long,
 * which was said. */
struct columba_future *topology_follow(struct tool *tool, const char *node);
/* … and until, as each node sees it, all are connected and none is rebuilding. */
struct columba_future *topology_await_health(struct tool *tool, const char *node);
/* Asks for the tool's command, which changes the ring. One change at a time: while another one is
 * under way it says so, and waits for the end of that. Decommissions and moves that are asked for
 * at the same time are one change. */
struct columba_future *topology_change(struct tool *tool, const char *node);
/* The ring as a quorum has agreed on it; without a quorum, as that node knows it. */
struct columba_future *topology_show(struct tool *tool, const char *node);
/* Asks for `topology abort` of the newest version. A change that has just begun can be taken back
 * when the node works by it, so it asks for some seconds. */
struct columba_future *topology_abort(struct tool *tool, const char *node);
/* The same when all nodes that are there work by this version. */
struct columba_future *topology_reach(struct tool *tool, json_int_t version);

#endif
