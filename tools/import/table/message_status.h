/*
 * The words in a table's status column: sent, delivered and read, and those of --status.
 */
#ifndef COLUMBA_TOOLS_MESSAGE_STATUS_H
#define COLUMBA_TOOLS_MESSAGE_STATUS_H

#include "tools/import/chat_reading.h"

#define MESSAGE_STATUS_SHOWN_BYTES 40

/* Starts as zero. */
struct message_statuses {
    bool has_pending;      /* a message was not read */
    uint64_t unknown_line; /* of the first word that is no status; 0: there is none */
    char unknown[MESSAGE_STATUS_SHOWN_BYTES];
};

/* An enum columba_receipt_status, or 0 if the value says nothing. */
uint8_t message_status_read(struct message_statuses *statuses, struct chat_reading *reading,
                            struct slice value, uint64_t line);
/* After the last row: reports an unknown word. False: the reading has failed. */
bool message_statuses_check(const struct message_statuses *statuses, struct chat_reading *reading);

#endif
