/* The command table of `columbactl`. */
#ifndef COLUMBA_CLIENT_TOOLS_COLUMBACTL_COMMANDS_H
#define COLUMBA_CLIENT_TOOLS_COLUMBACTL_COMMANDS_H

#include "cli/tool.h"

extern const struct tool_command ctl_command_table[];

/* Runs a command that is one request to one node. It needs a row in columbactl.c's ctl_commands. */
enum tool_exit ctl_run(struct tool *tool, int argc, const char **argv);

#endif
