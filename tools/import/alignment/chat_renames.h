/*
 * Recognises a stored message whose sender has another name in this export.
 *
 * A message's id depends on its sender's name, and a user is known by that name. So a message that
 * is stored keeps its sender. It is the same message if it has the same time and:
 *
 *   Telegram  the same message id and user id
 *   Slack     the same message id
 *   WhatsApp  the same text, and the stored sender does not occur in the export
 */
#ifndef COLUMBA_TOOLS_IMPORT_CHAT_RENAMES_H
#define COLUMBA_TOOLS_IMPORT_CHAT_RENAMES_H

#include "base/slice.h"
#include "tools/import/chat_log.h"

/* Of a Telegram name: "user7" of "Ann (user7)" or "user7", and "5" of "Kiln (5)". Empty: none. */
struct slice chat_telegram_id(const char *name);
/* Whether the message is the stored one, by the id that it had in the export. */
bool chat_source_id_matches(const struct chat_log *log, const struct chat_message *message,
                            const struct columba_message *stored);
/* Searches the messages of the stored one's time, which start at `first`. NULL: none is that
 * message under another sender. */
struct chat_message *chat_renamed_find(const struct chat_log *log,
                                       const struct chat_conversation *conversation, size_t first,
                                       const struct columba_message *stored);
/* Gives the message another sender and the id that follows. `sender` must outlive it. */
void chat_message_rename(struct chat_message *message, const char *sender, uint32_t hash);

/* More shared messages than a greeting and its usual answers. */
#define CHAT_DIALOGUE_MIN 5U

enum chat_overlap {
    OVERLAP_NONE,
    OVERLAP_SOME, /* where both have messages, most of them differ */
    OVERLAP_MOST, /* but they may be announcements or greetings that went to several chats */
    OVERLAP_DIALOGUE,
};

/* Compares a Slack or WhatsApp conversation with a page of stored messages, oldest first. */
enum chat_overlap chat_overlap_of(const struct chat_log *log,
                                  const struct chat_conversation *conversation,
                                  const struct columba_history_page *page);

/* A copy that lives as long as the log, across its parts. NULL: no memory. */
const char *chat_log_keep_name(struct chat_log *log, const char *name);

#endif
