/*
 * `columbad --check-config`: finds what would stop a start, while the node may still be running.
 * It creates nothing, takes no lock and contacts no node. So it cannot tell whether a port is free,
 * whether the store is intact, or whether the other nodes will accept this one.
 */
#ifndef COLUMBA_NODE_SHELL_CHECK_CONFIG_H
#define COLUMBA_NODE_SHELL_CHECK_CONFIG_H

#include "node/shell/ring/cluster.h"

/* Call it as the node's user, with the data keys read. True: the caller clears *out_cluster, the
 * ring that the node would start with. False: out_text (CONFIG_PROBLEM_BYTES) says why. */
bool check_config(const struct config *config, struct cluster *out_cluster, char *out_text);

#endif
