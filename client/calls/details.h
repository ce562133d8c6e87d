/*
 * Titles, avatars, fields and lists of names, between the public structs and the wire. Results lie
 * in the future's memory. False or NULL: the future has failed.
 */
#ifndef COLUMBA_CLIENT_CALLS_DETAILS_H
#define COLUMBA_CLIENT_CALLS_DETAILS_H

#include "client/runtime/library.h"

/* These three accept NULL, which gives an empty slice. */
bool call_title(struct columba_future *future, const char *what, const char *given,
                struct slice *out_title);
bool call_avatar(struct columba_future *future, const char *given, struct slice *out_avatar);
bool call_fields(struct columba_future *future, const struct columba_attribute *given,
                 struct slice *out_fields);

/* These take what client/core/answer.c has validated. */
const struct columba_attribute *call_fields_get(struct columba_future *future, struct slice fields);
const char *const *call_names_get(struct columba_future *future, struct slice sized,
                                  size_t *out_count);
bool call_conversation_fill(struct columba_future *future, const struct message_conversation *found,
                            struct columba_conversation *out);

/* False: it is no setting, and the future is refused. */
bool call_encryption_check(struct columba_future *future, enum columba_encryption setting);
/* For a new conversation that names no setting: encrypted if its creator has keys on the client.
 * One that is too large to encrypt gets none, because nobody could ever write there. */
enum encryption call_encryption_default(struct columba_future *future, struct slice creator,
                                        const struct id *conversation, size_t members);
/* The nodes have accepted the user's setting: that user's stores on this client remember it. */
void call_encryption_note(struct columba_future *future, struct slice user,
                          const struct id *conversation, uint32_t setting);

#endif
