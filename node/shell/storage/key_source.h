/*
 * Where a node's data keys (base/data_keys.h) come from: data_key_file, or what data_key_command
 * prints. They are read once, before the sandbox closes, and lie in memory that is neither swapped
 * nor dumped where the system allows it.
 */
#ifndef COLUMBA_NODE_SHELL_KEY_SOURCE_H
#define COLUMBA_NODE_SHELL_KEY_SOURCE_H

#include "node/shell/config/config.h"

/* Sets config->data_keys, if it names a source. False: out_text (CONFIG_PROBLEM_BYTES) says why. */
bool key_source_read(struct config *config, char *out_text);
/* Wipes them. */
void key_source_forget(struct config *config);

#endif
