/*
 * Keeps an import from showing anybody messages that their export does not show them.
 *
 * Members read the whole history, so an import into a stored conversation could do that in two
 * ways. Where the export shows all members, either one stops it until --readers decides:
 *
 *   absent member   is not a member in the export, and would read the new messages
 *   newcomer        is a member only in the export, and would read stored messages that it lacks
 *
 * A former member is neither. The nodes do not add one again, or show one what is imported later.
 */
#ifndef COLUMBA_TOOLS_IMPORT_ACCESS_H
#define COLUMBA_TOOLS_IMPORT_ACCESS_H

#include "tools/columba/import_export/import_members.h"

/* --readers: who the members of a stored conversation are afterwards. */
enum import_readers {
    IMPORT_READERS_ASK,
    IMPORT_READERS_EXPORT,
    IMPORT_READERS_STORED,
    IMPORT_READERS_BOTH
};

struct import_access {
    struct tool *tool;
    struct chat_log *log;
    enum import_readers choice;
    char *const *excluded; /* by --not-member; ends with NULL, or is NULL */
    bool lists_members;    /* so they are read even where they cannot stop the import */
    uint64_t questions;    /* reasons to stop, reported or not */
    /* Of the current conversation, across its parts: */
    struct import_members members;
    bool adds_messages;
    bool has_unexported; /* stored messages that the export lacks */
};

/* For files that --conversation puts together. Call it for every part of a conversation, before
 * import_align. It needs no cluster. False: failed (reported). */
bool import_access_check_files(struct import_access *access,
                               const struct chat_conversation *conversation);

/* All of these come after import_align, and return false after a reported failure. */

/* Call it for every part of a conversation. After the last, it has counted its questions. */
bool import_access_check(struct import_access *access, struct chat_conversation *conversation);
/* Before the conversation is created: --readers stored takes the newcomers out of the log. */
bool import_access_withhold(struct import_access *access, struct chat_conversation *conversation);
/* After that, and before its messages: --readers export removes the absent members. */
bool import_access_revoke(struct import_access *access, struct chat_conversation *conversation);

#endif
