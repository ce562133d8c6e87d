/*
 * `columbactl init`: writes everything that a new cluster needs into a new folder. It contacts no
 * host. If anything fails, the folder is removed again.
 *
 *   keys/         as `columbactl keys` makes them
 *   hosts/HOST/   what goes into that host's /etc/columba (init_files.h)
 *   env           points the tools at the cluster
 *
 * JSON: {"directory", "replication", "nodes": [{"name", "host", "address", "config"}]}
 */
#ifndef COLUMBA_CLIENT_TOOLS_INIT_H
#define COLUMBA_CLIENT_TOOLS_INIT_H

#include "tools/common/tool.h"

enum tool_exit init_run(struct tool *tool, int argc, const char **argv);

#endif
