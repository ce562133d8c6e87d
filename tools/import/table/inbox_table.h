/*
 * The table of --inbox: a row for each user and conversation, with user_id, conversation_id,
 * unread_count and, optionally, last_message_time.
 *
 * A bad row fails the whole reading. Without its count the messages would be marked as read, and a
 * read position never moves back.
 */
#ifndef COLUMBA_TOOLS_INBOX_TABLE_H
#define COLUMBA_TOOLS_INBOX_TABLE_H

#include "tools/import/chat_reading.h"
#include "tools/import/disk_table.h"

struct inbox_row {
    uint64_t unread;
    uint64_t last_ms; /* of the newest message that the count covers; 0: not said */
};

/* Fills messages->log->inbox, and makes the users members. `conversations` has the names of those
 * with messages as its keys; rows of others are skipped. `keeps_floats`: the messages have names
 * such as "2.0". False: failed (reported). */
bool inbox_table_read(struct chat_reading *messages, struct disk_table *conversations,
                      bool keeps_floats);
/* The newest row of a member. False: there is none, or inbox->problem is set. */
bool inbox_table_find(struct disk_table *inbox, const char *conversation, const char *user,
                      struct inbox_row *out_row);

#endif
