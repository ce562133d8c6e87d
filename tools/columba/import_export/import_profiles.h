/*
 * Stores the display names and pictures of an export's users. They are merged as records with an
 * ancient timestamp, so whatever a user has set, removed or had erased stays as it is.
 */
#ifndef COLUMBA_TOOLS_IMPORT_PROFILES_H
#define COLUMBA_TOOLS_IMPORT_PROFILES_H

#include "cli/tool.h"
#include "tools/import/chat_log.h"

/* `out_count`: how many were merged. False: failed (reported). */
bool import_profiles(struct tool *tool, const struct chat_log *log, uint64_t *out_count);

#endif
