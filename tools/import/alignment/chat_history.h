/*
 * Reads a period of a stored conversation, for the checks that come before an import writes.
 */
#ifndef COLUMBA_TOOLS_IMPORT_CHAT_HISTORY_H
#define COLUMBA_TOOLS_IMPORT_CHAT_HISTORY_H

#include "cli/tool.h"
#include "tools/import/chat_log.h"

/* The last possible id before this time. */
struct columba_id chat_id_before(uint64_t time_ms);
/* From the first to the last of its messages, of which it must have one, with a margin on both
 * sides. It stays within the conversation's current part. */
struct chat_period chat_period_of(const struct chat_conversation *conversation, uint64_t margin_ms);

/* Waits for a call about the conversation, and takes its future over. NULL: there is no such
 * conversation, or the call has failed, which is reported and sets `*has_failed`. */
struct columba_future *chat_answer_wait(struct tool *tool, struct columba_future *future,
                                        const char *conversation, bool *has_failed);
/* After chat_align: sets `exists` also for one without messages. False: failed (reported). */
bool chat_existence_find(struct tool *tool, struct chat_conversation *conversation);

/* Returns whether it wants the next message. */
typedef bool (*chat_history_visitor)(void *user, const struct columba_message *stored);

/* Oldest first. A conversation that does not exist has no messages. False: failed (reported). */
bool chat_history_visit(struct tool *tool, const char *conversation, struct chat_period period,
                        chat_history_visitor visit, void *user);

#endif
