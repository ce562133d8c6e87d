/* Keeps a secret file out of the Git repository in whose work tree it is written. */
#ifndef COLUMBA_CLIENT_TOOLS_GIT_IGNORE_H
#define COLUMBA_CLIENT_TOOLS_GIT_IGNORE_H

#include "cli/tool.h"

/* Adds the file's name to the .gitignore beside it. It does nothing outside a work tree, or below a
 * .gitignore with the line "*". A failure is only a warning, because the file is in its place. */
void git_ignore_add(struct tool *tool, const char *path);

#endif
