/*
 * The lines that `columba shell` remembers between sessions, in $XDG_STATE_HOME/columba/history.
 *
 * Only its owner can read the file. It gets no line that could hold a message, a value, a token or
 * a key. Lines are appended one by one, so that several shells can share it.
 */
#ifndef COLUMBA_TOOLS_COLUMBA_SHELL_HISTORY_FILE_H
#define COLUMBA_TOOLS_COLUMBA_SHELL_HISTORY_FILE_H

#include <histedit.h>

#include "cli/tool.h"

/* As many as bash users commonly keep. */
#define HISTORY_LINES_MAX 1000

/* Loads the file into `lines`. NULL, after a warning: this session's lines are not saved. */
FILE *history_file_open(struct tool *shell, History *lines);
/* `command` is that of the line, or NULL if it has none. Accepts a `file` of NULL. */
void history_file_add(FILE *file, const char *line, const struct tool_command *command);

#endif
