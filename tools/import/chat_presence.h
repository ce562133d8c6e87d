/*
 * Who is a member, for exports that have no list of members: whoever has certainly written, and has
 * not left since. The others keep their messages, but cannot read the conversation.
 */
#ifndef COLUMBA_TOOLS_CHAT_PRESENCE_H
#define COLUMBA_TOOLS_CHAT_PRESENCE_H

#include "tools/import/chat_reading.h"

enum chat_presence {
    PRESENCE_WRITES,
    PRESENCE_UNCERTAIN, /* a line in the user's name that somebody else may have written */
    PRESENCE_MAY_WRITE, /* the same, but as likely genuine: the operator has to decide */
    PRESENCE_LEAVES,    /* this and the next two apply once the user has a line */
    PRESENCE_RETURNS,
    PRESENCE_MAY_RETURN,
    PRESENCE_DOUBTED, /* the line that made the user a member may have been pasted */
};

/* Call in the order of events. All of these return false after a reported failure. */
bool chat_presence_note(struct chat_reading *reading, const char *conversation, const char *user,
                        enum chat_presence presence);
/* The same, for exports of which a folder may hold several, in any order. Nothing that comes before
 * a departure in another file undoes that departure. */
bool chat_presence_note_at(struct chat_reading *reading, const char *conversation, const char *user,
                           enum chat_presence presence, int64_t ts_ms);
/* Hands over who is not a member. Applies struct chat_membership. */
bool chat_presence_settle(struct chat_reading *reading);
/* Whether only the operator can tell if this sender is a member. */
bool chat_presence_is_doubtful(const struct chat_log *log,
                               const struct chat_conversation *conversation, const char *user);

/* For a name that different chats can share, such as the other person's. Fails if another `source`
 * in this input has the name, unless --conversation gave it. */
bool chat_name_claim(struct chat_reading *reading, const char *conversation, const char *source);
/* The same for the current file. The import also checks a stored conversation of that name. */
bool chat_name_claim_for_file(struct chat_reading *reading, const char *conversation);

#endif
