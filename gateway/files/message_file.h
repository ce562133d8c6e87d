/* A file is reached only through its message, so whoever may read the one may read the other. */
#ifndef COLUMBA_GATEWAY_FILES_MESSAGE_FILE_H
#define COLUMBA_GATEWAY_FILES_MESSAGE_FILE_H

#include <columba_secure.h>

#include "gateway/codec/status.h"

/* False also for a file that is not the sender's: a leaked URL, sent again, opens nothing. */
bool message_file_of(const struct columba_message *message, struct columba_attachment *out_about);
/* Reads one message as the options' user. */
struct columba_future *message_file_read(struct columba_client *client, const char *conversation,
                                         struct columba_id message,
                                         const struct columba_call_as *options);
/* The message of such a read that has succeeded, if it has a file. NULL: see `status`. */
const struct columba_message *message_file_find(const struct columba_future *future,
                                                struct columba_attachment *out_about,
                                                struct status *status);

#endif
