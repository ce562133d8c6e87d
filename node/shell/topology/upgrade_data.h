/*
 * `columbad --upgrade-data`: raises a stopped node's data directory (node/upgrade/raise.h), unless
 * another node of its ring is running in an older format.
 */
#ifndef COLUMBA_NODE_SHELL_TOPOLOGY_UPGRADE_DATA_H
#define COLUMBA_NODE_SHELL_TOPOLOGY_UPGRADE_DATA_H

#include "node/shell/config/config.h"

/* Succeeds without a change if the directory needs no raising. out_text
 * (CONFIG_PROBLEM_BYTES) says what was done, or why it failed. */
enum columba_error upgrade_data(const struct config *config, char *out_text);

#endif
