/*
 * What a table's row says beyond a message is kept in the message's columns: source_id, source_type
 * and source_encrypted. They are merged in after the message, which notifies nobody.
 */
#ifndef COLUMBA_CLIENT_TOOLS_CHAT_COLUMNS_H
#define COLUMBA_CLIENT_TOOLS_CHAT_COLUMNS_H

#include "tools/import/chat_log.h"

/* Whether it has columns that are not known to be stored. */
bool chat_columns_are_due(const struct chat_message *message);
bool chat_columns_match(const struct chat_message *message, const struct columba_message *stored);
/* Writes the due columns of up to COLUMBA_RECORDS_MAX messages, at least one. NULL: no memory. */
struct columba_future *chat_columns_write(struct columba_client *client, const char *conversation,
                                          const struct chat_message *messages, size_t count);

#endif
