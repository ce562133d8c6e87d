/* The commands of `columba` that cover a whole keyspace. */
#ifndef COLUMBA_CLIENT_TOOLS_RECORDS_COMMANDS_H
#define COLUMBA_CLIENT_TOOLS_RECORDS_COMMANDS_H

#include "cli/tool.h"

enum tool_exit list_command(struct tool *tool, int argc, const char **argv);
enum tool_exit changes_command(struct tool *tool, int argc, const char **argv);

#endif
