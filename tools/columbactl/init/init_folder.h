/* Fills the folder of `columbactl init`. */
#ifndef COLUMBA_CLIENT_TOOLS_INIT_FOLDER_H
#define COLUMBA_CLIENT_TOOLS_INIT_FOLDER_H

#include "cli/tool.h"
#include "tools/columbactl/init/init_files.h"

/* plan->directory exists and is empty. The caller wipes the plan's secrets. False: reported. */
bool init_folder_fill(struct tool *tool, struct init_plan *plan);

#endif
