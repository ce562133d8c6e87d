/*
 * The sandbox: before a node has opened its data or heard anybody it gives up what it will not
 * need, and cannot have it back. Whoever finds a hole in it finds little to do:
 *
 *   files     (Landlock) it writes below data_directory, beside and below backup_directory, and in
 *             the audit log's folder, and reads these, the folders of its configuration, identity
 * and list of revoked ones, and the system's own the rest  (seccomp) no program is started, no
 * other process looked into or debugged, nothing mounted, no module loaded, no namespace made, and
 * sockets are of the internet
 *
 * Which calls are refused, and why it is not told which ones are allowed:
 * docs/internals/design/node-security.md. A kernel without one of the two goes without; the log
 * says so.
 */
#ifndef COLUMBA_NODE_SHELL_SANDBOX_H
#define COLUMBA_NODE_SHELL_SANDBOX_H

#include "base/log.h"
#include "node/shell/config/config.h"

/* For this thread, and those that it makes. `config_path`: where the configuration was read. */
void sandbox_enter(const struct config *config, const char *config_path, struct log *log);

#endif
