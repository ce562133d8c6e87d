/* The first step of `backup verify`: all nodes verify their shares of the destination at once. */
#ifndef COLUMBA_TOOLS_COLUMBACTL_BACKUP_SHARES_H
#define COLUMBA_TOOLS_COLUMBACTL_BACKUP_SHARES_H

#include "cli/tool.h"

/*
 * Gives the name of a node that can collect the findings, which the caller frees, or NULL if no
 * node has verified a share. A node that is down or fails is no failure,
 * because the second step reads what is left. False, which was said: no node responds, a task was
 * aborted or the wait expired.
 */
bool backup_shares_verify(struct tool *tool, const char *directory, const char *run,
                          char **out_collector);

#endif
