/*
 * Continues a history under the names that it is stored with, where an export has other ones.
 *
 * A Telegram chat or user has an id in its name, and may have been renamed since the last export.
 */
#ifndef COLUMBA_TOOLS_IMPORT_NAMES_H
#define COLUMBA_TOOLS_IMPORT_NAMES_H

#include "cli/tool.h"
#include "tools/common/flight.h"
#include "tools/import/chat_log.h"

/* Runs chat_align on the log's current part, with the stored names. False: failed (reported). */
bool import_align(struct chat_log *log, struct tool *tool, struct flight *flight);

#endif
