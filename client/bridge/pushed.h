/* What a push notification names by ids: a message and its conversation, read in one round trip. */
#ifndef COLUMBA_CLIENT_BRIDGE_PUSHED_H
#define COLUMBA_CLIENT_BRIDGE_PUSHED_H

#include "client/runtime/library.h"

struct pushed {
    struct id conversation;
    struct id message;
    struct id reader;

    /* The result, in the future's memory. */
    const char *name;
    const char *title;
    struct title_digests digests; /* without the avatar's */
    const struct columba_message *found;
};

/* `pushed` must live until the future is done or destroyed. NOT_FOUND: the reader cannot see such
 * a message, whatever the reason. */
struct columba_future *pushed_fetch(struct columba_client *client, struct pushed *pushed,
                                    const struct columba_call *call);

#endif
