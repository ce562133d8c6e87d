/*
 * Which data keys a node's files are under: so it is seen when an old key is needed no more, and
 * when nothing is plain any more. Headers are read and nothing else; of backups, their manifests.
 * A key is named by its id, and "plain" stands for none. On any thread.
 */
#ifndef COLUMBA_NODE_SHELL_KEY_USE_H
#define COLUMBA_NODE_SHELL_KEY_USE_H

#include <jansson.h>

#include "node/shell/config/config.h"

/* {key: bytes, …} of a store or a snapshot's. NULL: it cannot be read (errno). */
json_t *key_use_of_store(const char *directory);
/* Counts one more file there. False: errno. */
bool key_use_add(json_t *use, const char *path);
/* The answer of `datakeys` (admin.h). NULL: the store or a snapshot cannot be read. */
json_t *key_use_report(const struct config *config, const char *store);

#endif
