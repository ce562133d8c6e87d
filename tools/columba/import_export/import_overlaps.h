/*
 * Finds the stored conversation of a renamed Slack channel or WhatsApp chat. It is looked for among
 * its members' conversations: by Slack's id where that is stored, else by the messages that both
 * have.
 *
 * Merging two chats would show each one's history to the other's members. In doubt, the import
 * therefore stops and asks.
 */
#ifndef COLUMBA_TOOLS_IMPORT_OVERLAPS_H
#define COLUMBA_TOOLS_IMPORT_OVERLAPS_H

#include "cli/tool.h"
#include "tools/import/chat_log.h"

/* The conversation's field that holds chat_settings.source. */
#define IMPORT_SOURCE_FIELD "import_source"

/* Renames the conversations of the log's current part. False: failed or in doubt (reported). */
bool import_overlaps_find(struct chat_log *log, struct tool *tool);
/* The stored conversations of its first members, as keys. The caller frees them. NULL: failed
 * (reported). */
json_t *import_overlaps_candidates(struct chat_log *log, struct tool *tool,
                                   const struct chat_conversation *conversation);

#endif
