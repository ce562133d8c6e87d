/* What the store and its archive need of the device's keys. Futures are the caller's. */
#ifndef COLUMBA_CLIENT_SECURE_HANDOVER_H
#define COLUMBA_CLIENT_SECURE_HANDOVER_H

#include "client/runtime/library.h"

#define HANDOVER_MAX_BYTES 128u

/* future->stamp: a number that changes whenever a device of the user is put out, and only then. */
struct columba_future *handover_generation(struct columba_secure *secure,
                                           const struct columba_call *call);
/* Leaves a text on the nodes that this other device of the user alone can read. */
struct columba_future *handover_give(struct columba_secure *secure, const char *device,
                                     const char *text, const struct columba_call *call);
/* future->secret: what one of the user's devices has left for this one. */
struct columba_future *handover_take(struct columba_secure *secure,
                                     const struct columba_call *call);
/* future->message: `up_to` if a device of the user has signed that clearing; otherwise zero. */
struct columba_future *secure_clearing_check(struct columba_secure *secure,
                                             const char *conversation, const struct id *up_to);
/* False only if the message was never encrypted, and no task is about to encrypt it. */
bool secure_may_have_sent(struct columba_secure *secure, const struct id *conversation,
                          const struct id *message);

#endif
