/* `columbactl keyspace`: what a cluster is divided into. */
#ifndef COLUMBA_CLIENT_TOOLS_COLUMBACTL_KEYSPACE_H
#define COLUMBA_CLIENT_TOOLS_COLUMBACTL_KEYSPACE_H

#include <jansson.h>

#include "cli/tool.h"

enum tool_exit keyspace_run(struct tool *tool, int argc, const char **argv);
/* Each a line: of `keyspace list` and `describecluster`. */
void show_keyspaces(const json_t *keyspaces);

#endif
