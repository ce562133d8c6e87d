/*
 * What is known of messages and members before they have their place in the log.
 */
#ifndef COLUMBA_CLIENT_TOOLS_CHAT_DRAFT_H
#define COLUMBA_CLIENT_TOOLS_CHAT_DRAFT_H

#include "tools/import/chat_reading.h"

struct chat_draft {
    struct chat_message message;
    uint32_t conversation; /* number in the log's names */
};

struct chat_draft_member {
    uint32_t conversation;
    uint32_t member; /* number in the log's senders */
    struct columba_id marker;
    bool has_marker;
    bool is_outsider; /* not a member, whatever else the file says */
    bool is_named;    /* in a list of members, not only as a sender or recipient */
};

struct chat_draft_created {
    uint32_t conversation;
    uint64_t created_at_ms;
    bool members_are_all;
    struct chat_settings settings;
};

/* The memory that a draft needs beside its texts, including what is made of it. */
#define CHAT_DRAFT_BYTES (3 * sizeof(struct chat_draft))

/* These copy all texts, and fill in the numbers of names. False: no memory (said). */
bool chat_draft_add(struct chat_reading *reading, const char *conversation,
                    const struct chat_message *message);
bool chat_draft_add_member(struct chat_reading *reading, const char *conversation, const char *user,
                           struct chat_draft_member member);
bool chat_draft_add_created(struct chat_reading *reading, const char *conversation,
                            struct chat_draft_created created);
size_t chat_drafts_bytes(const struct chat_reading *reading);
/* Empties the drafts and the log's current part. */
void chat_drafts_reset(struct chat_reading *reading);
void chat_drafts_clear(struct chat_reading *reading);

/* chat_log.c: groups and sorts the drafts into the log, and gives them ids. False: said. */
bool chat_drafts_assemble(struct chat_reading *reading);
/* chat_replies.c: links the replies, and counts those without a parent. False: said. */
bool chat_replies_prepare(struct chat_reading *reading);

#endif
