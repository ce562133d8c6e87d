/*
 * Compares the members of an export's conversation with those of the stored one.
 */
#ifndef COLUMBA_TOOLS_IMPORT_MEMBERS_H
#define COLUMBA_TOOLS_IMPORT_MEMBERS_H

#include "cli/tool.h"
#include "tools/import/chat_log.h"

/* A conversation's users, by where they stand. Each is an object whose keys are names. */
struct import_members {
    json_t *stored;    /* the current members, with the time at which each joined */
    json_t *absent;    /* of those: not members in the export, if it shows all members */
    json_t *newcomers; /* the export's members who never were members here */
    json_t *former;    /* the export's members who have left since */
    bool are_all;      /* the export shows who may read the conversation */
};

/* Whether the export may show who can read the conversation. JSON Lines, a table or an IRC
 * channel's log may be any part of it, with only some of the senders. */
bool import_members_may_be_all(const struct chat_log *log,
                               const struct chat_conversation *conversation);

/* Names every one of the users, who are the keys, in as many messages as that takes. */
void import_users_report(struct tool *tool, const char *conversation, json_t *users,
                         void (*say)(struct tool *tool, const char *format, ...), const char *what);

/* These return false after a reported failure. */

/* After import_align. Replaces what `members` holds, which starts as zero. If the conversation does
 * not exist, all stay NULL. */
bool import_members_read(struct import_members *members, struct tool *tool,
                         const struct chat_log *log, struct chat_conversation *conversation);
void import_members_clear(struct import_members *members);
bool import_members_remove(struct tool *tool, const char *conversation, json_t *users);
/* Whether the stored conversation has exactly the members of this one. */
bool import_members_compare(struct tool *tool, const struct chat_conversation *conversation,
                            const char *stored, bool *out_are_equal);

#endif
