/*
 * A chat log is held against what is stored already, so that a file that overlaps with one imported
 * before gives its messages the ids they have, and new ones their places among them
 * (chat_places.h).
 *
 * Read is, for each conversation, what is stored at the times of its messages: page by page, each
 * from the next of those times on. Hashes of sender and text stand in the ids, so no key is needed.
 * Messages that are stored as the file has them get is_stored, which is how an import resumes.
 */
#ifndef COLUMBA_CLIENT_TOOLS_CHAT_ALIGNMENT_H
#define COLUMBA_CLIENT_TOOLS_CHAT_ALIGNMENT_H

#include "cli/tool.h"
#include "tools/common/flight.h"
#include "tools/import/chat_log.h"

/* False: the cluster could not be asked (said). */
bool chat_align(struct chat_log *log, struct tool *tool, struct flight *flight);
/* Reports, once, that a user of the export is stored under another name. False: no memory. */
bool chat_rename_note(struct chat_log *log, struct tool *tool, const char *exported,
                      const char *stored);
/* Continues it under a stored name, also in later parts, and reports that. False: no memory. */
bool chat_conversation_rename(struct chat_log *log, struct tool *tool,
                              struct chat_conversation *conversation, const char *stored);

#endif
