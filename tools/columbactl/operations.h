/* Commands for day-to-day operation, each in a file of its name. */
#ifndef COLUMBA_CLIENT_TOOLS_OPERATIONS_H
#define COLUMBA_CLIENT_TOOLS_OPERATIONS_H

#include "cli/tool.h"

enum tool_exit doctor_command(struct tool *tool, int argc, const char **argv);
enum tool_exit erase_command(struct tool *tool, int argc, const char **argv);
enum tool_exit ok_to_stop_command(struct tool *tool, int argc, const char **argv);
/* After the arguments are parsed. `node` may be NULL. */
enum tool_exit backup_list_command(struct tool *tool, const char *node);

#endif
