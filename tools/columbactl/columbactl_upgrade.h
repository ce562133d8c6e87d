/* `columbactl upgrade status|finalize`. */
#ifndef COLUMBA_CLIENT_TOOLS_COLUMBACTL_UPGRADE_H
#define COLUMBA_CLIENT_TOOLS_COLUMBACTL_UPGRADE_H

#include "cli/tool.h"

enum tool_exit upgrade_command(struct tool *tool, int argc, const char **argv);

#endif
