/* `columbactl keys list`: who was certified, by which key of the cluster's, and until when. */
#ifndef COLUMBA_CLIENT_TOOLS_COLUMBACTL_IDENTITIES_H
#define COLUMBA_CLIENT_TOOLS_COLUMBACTL_IDENTITIES_H

#include "cli/tool.h"

enum tool_exit identities_run(struct tool *tool, const char *folder);

#endif
