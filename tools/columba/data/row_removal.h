/*
 * Checks `columba row delete` against the row. A deletion succeeds whether or not it meets
 * anything, but a table shows sets, first and greatest columns like those that a name removes.
 */
#ifndef COLUMBA_CLIENT_TOOLS_ROW_REMOVAL_H
#define COLUMBA_CLIENT_TOOLS_ROW_REMOVAL_H

#include "cli/tool.h"

/* False, and reported: the deletion would miss what it names. Deleting what does not exist is no
 * error, because scripts repeat deletions; with `warns` it gets a warning. A row that cannot be
 * read passes, since a write may need fewer replicas. */
bool row_removal_check(struct tool *tool, const struct columba_row_write *removal, bool warns);

#endif
