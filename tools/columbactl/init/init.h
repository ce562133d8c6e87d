/*
 * `columbactl init`: writes everything that a new cluster needs into a new folder. It contacts no
 * host. If anything fails, the folder is removed again.
 *
 *   keys/         as `columbactl keys` makes them
 *   hosts/HOST/   what goes into that host's /etc/columba (init_files.h)
 *   env           points the tools at the cluster
 *   .gitignore    keeps all of it out of a repository
 *
 * JSON: {"directory", "replication", "nodes": [{"name", "host", "address", "config"}]}
 * With parts (init_parts.h) also "hosts", "gateways", and of "relay", "web_chat" and "url" those
 * that exist.
 */
#ifndef COLUMBA_CLIENT_TOOLS_INIT_H
#define COLUMBA_CLIENT_TOOLS_INIT_H

#include "cli/tool.h"

enum tool_exit init_run(struct tool *tool, int argc, const char **argv);

#endif
