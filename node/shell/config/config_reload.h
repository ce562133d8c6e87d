/* Which differences between two configurations a running node can apply. */
#ifndef COLUMBA_NODE_SHELL_CONFIG_RELOAD_H
#define COLUMBA_NODE_SHELL_CONFIG_RELOAD_H

#include "node/shell/config/config.h"

enum config_change { CONFIG_UNCHANGED, CONFIG_RELOADABLE, CONFIG_NEEDS_RESTART };

bool config_is_reloadable(enum config_option option);
enum config_change config_change_of(const struct config *running, const struct config *wanted,
                                    enum config_option option);
/* The two keys that are not in the table of options. */
bool config_nodes_differ(const struct config *running, const struct config *wanted);
bool config_replication_differs(const struct config *running, const struct config *wanted);
/* Copies the reloadable changes and writes nothing else: other threads read the other members. */
void config_adopt(struct config *running, const struct config *wanted);

#endif
