/*
 * `columbactl keys`: makes the identities of a cluster, its nodes and those who use it
 * (trust/identity.h). It asks no node, so it can run where the cluster's own key is kept.
 */
#ifndef COLUMBA_CLIENT_TOOLS_COLUMBACTL_KEYS_H
#define COLUMBA_CLIENT_TOOLS_COLUMBACTL_KEYS_H

#include "cli/tool.h"

enum tool_exit keys_run(struct tool *tool, int argc, const char **argv);

#endif
