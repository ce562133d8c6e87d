/* Clearing a conversation, for the part of the library that signs it first. */
#ifndef COLUMBA_CLIENT_CALLS_CALL_CLEAR_H
#define COLUMBA_CLIENT_CALLS_CALL_CLEAR_H

#include "client/runtime/library.h"

/* As columba_conversation_clear, but accepts end-to-end encrypted messages. `up_to` is required. */
struct columba_future *call_clear_signed(struct columba_client *client, const char *user,
                                         const char *conversation, const struct columba_id *up_to,
                                         const struct columba_call *call);

#endif
