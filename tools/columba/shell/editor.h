/* The prompt of `columba shell` on a terminal: libedit, with history and completion. */
#ifndef COLUMBA_TOOLS_COLUMBA_SHELL_EDITOR_H
#define COLUMBA_TOOLS_COLUMBA_SHELL_EDITOR_H

#include "cli/tool.h"

struct editor;

/* NULL: no memory. */
struct editor *editor_create(struct tool *shell);
/* Accepts NULL. */
void editor_destroy(struct editor *editor);
/* The next line without its end, valid until the next call. It is empty after Ctrl-C, and NULL at
 * the end of the input. */
const char *editor_read(struct editor *editor);

#endif
