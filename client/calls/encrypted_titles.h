/* What calls about conversations need of a device's keys (client/secure/groups/title.h). */
#ifndef COLUMBA_CLIENT_CALLS_ENCRYPTED_TITLES_H
#define COLUMBA_CLIENT_CALLS_ENCRYPTED_TITLES_H

#include "client/runtime/library.h"

/* The user's keys on the client; for NULL, anybody's. NULL: none, or the call is delegated. */
struct text_guard *call_keys(const struct columba_future *future, const struct slice *user);

struct title_digests call_title_digests(const struct message_conversation *found);

/* Replaces a title and an avatar that are not empty with their digests, which future->digests gets
 * too. False: the future has failed. */
bool call_titles_encrypt(struct columba_future *future, struct text_guard *keys,
                         const struct id *conversation, struct slice *title, struct slice *avatar);

/* Runs text_guard's titles_sync for future->digests within the call's time, and then `next`. */
void call_titles_sync(struct columba_future *future, struct text_guard *keys, const char *name,
                      enum title_sync mode,
                      void (*next)(struct columba_future *, const struct columba_error_info *));

/* columba_conversation_get for a device's task, which cannot wait for another task. It decrypts
 * nothing, and leaves future->digests. */
struct columba_future *call_conversation_row(struct columba_client *client, const char *name,
                                             const struct columba_call *call);

#endif
