/*
 * The account that a node runs as. One that root starts becomes the configuration's `user` before
 * it reads a key, starts a command or opens a file of its own: so it is just as if that user had
 * started it.
 */
#ifndef COLUMBA_NODE_SHELL_ACCOUNT_H
#define COLUMBA_NODE_SHELL_ACCOUNT_H

#include "base/log.h"
#include "node/shell/config/config.h"

/* For good, with the user's groups and no others. Before there are threads. False: out_text
 * (CONFIG_PROBLEM_BYTES) says why, and the program has to end. */
bool account_enter(const struct config *config, char *out_text);
/* Of a node that is root, though its configuration does not say so. */
void account_warn(const struct config *config, struct log *log);

#endif
