/* A file's name is on the disk only when its folder is. */
#ifndef COLUMBA_CLIENT_TOOLS_FOLDER_H
#define COLUMBA_CLIENT_TOOLS_FOLDER_H

#include "cli/tool.h"

/* After the file was made or renamed. That it fails is said, and no failure: the file is in its
 * place, and who did all again would replace a key twice. */
void folder_sync_for(struct tool *tool, const char *path);

#endif
