/* erase sweep: has the nodes complete all queued erasures now. */
#ifndef COLUMBA_TOOLS_COLUMBACTL_ERASE_SWEEP_H
#define COLUMBA_TOOLS_COLUMBACTL_ERASE_SWEEP_H

#include "cli/tool.h"

/* The tool is connected. False: the failure has been reported. */
bool erase_sweep_await(struct tool *tool);

#endif
