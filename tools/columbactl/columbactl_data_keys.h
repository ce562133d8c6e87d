/* The keys of nodes' files (base/data_keys.h): making one, and showing what is under which. */
#ifndef COLUMBA_CLIENT_TOOLS_COLUMBACTL_DATA_KEYS_H
#define COLUMBA_CLIENT_TOOLS_COLUMBACTL_DATA_KEYS_H

#include <jansson.h>

#include "cli/tool.h"

/* data.keys in the folder (NULL: the one we are in), with a first key; `rotates`: with one more.
 * Prints {"file": path, "key": its id}. */
enum tool_exit data_key_make(struct tool *tool, const char *folder, bool rotates);
void show_data_keys(const json_t *answer);

#endif
