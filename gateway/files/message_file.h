/* A file is reached through its message or its avatar, so whoever may read those may read it. */
#ifndef COLUMBA_GATEWAY_FILES_MESSAGE_FILE_H
#define COLUMBA_GATEWAY_FILES_MESSAGE_FILE_H

#include <columba_secure.h>

#include "gateway/codec/status.h"
#include "proto/file_rows.h"

/* What has a file. */
struct file_holder {
    char name[COLUMBA_NAME_MAX_BYTES + 1]; /* of a conversation, or of a user */
    bool is_user;
    struct columba_id message; /* zero: the avatar is meant */
};

/* Reads it as the options' user. */
struct columba_future *message_file_read(struct columba_client *client,
                                         const struct file_holder *holder,
                                         const struct columba_call_as *options);
/* The file's URL, from such a read that has succeeded. NULL: see `status`. */
const char *message_file_find(const struct columba_future *future,
                              struct columba_attachment *out_about, struct status *status);
/* After message_file_find has returned `url`. Anybody can put a URL into a message, so another
 * user's file opens only if the library has recorded that use. True: the row `out_row` must exist.
 */
bool message_file_needs_reference(const struct columba_future *future,
                                  const struct file_holder *holder, const char *url,
                                  struct file_row *out_row);

#endif
