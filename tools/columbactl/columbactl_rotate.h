/* `columbactl keys rotate`: a new key for a whole cluster, whose nodes go on meanwhile. */
#ifndef COLUMBA_CLIENT_TOOLS_COLUMBACTL_ROTATE_H
#define COLUMBA_CLIENT_TOOLS_COLUMBACTL_ROTATE_H

#include "cli/tool.h"

/* `until_ms`: what the old key has signed counts until then; 0: no more. */
enum tool_exit rotate_run(struct tool *tool, const char *folder, uint64_t now_ms,
                          uint64_t until_ms);

#endif
