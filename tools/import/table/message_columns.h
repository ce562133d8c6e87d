/* The columns of a table of messages. */
#ifndef COLUMBA_TOOLS_MESSAGE_COLUMNS_H
#define COLUMBA_TOOLS_MESSAGE_COLUMNS_H

#include "tools/import/table/csv_header.h"

#define CONVERSATION_SYNONYMS "conversation chat_id chat channel_id channel room_id room"

/* In the order of the usual table. */
enum message_field : uint8_t {
    FIELD_CONVERSATION,
    FIELD_ID,
    FIELD_SENDER,
    FIELD_RECIPIENT,
    FIELD_TYPE,
    FIELD_CONTENT,
    FIELD_MEDIA_URL,
    FIELD_IS_ENCRYPTED,
    FIELD_STATUS,
    FIELD_TIME,
    FIELD_REPLY_TO,
    FIELD_IS_DELETED,
    FIELD_DELETED_AT,
    FIELD_TIME_OF_DAY,
    FIELD_COUNT
};

extern const struct csv_layout message_layout;

/* Whether this value of a field says that its message was deleted. */
bool message_field_marks_deleted(size_t field, struct slice value);

#endif
