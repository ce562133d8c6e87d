/*
 * What a session's device has got: of each conversation the newest message. What was given out is
 * told once the device has confirmed it, by one request at a time: the more comes, the more
 * messages one request stands for.
 */
#ifndef COLUMBA_CLIENT_DELIVERED_H
#define COLUMBA_CLIENT_DELIVERED_H

#include <columba.h>

#include "proto/message.h"

struct delivered_marks {
    struct message_delivered_mark *marks; /* each conversation once */
    uint32_t count;
    uint32_t capacity;
};

struct delivered {
    struct columba_client *client;
    char *user;                       /* name, ours */
    struct delivered_marks given;     /* not confirmed yet */
    struct delivered_marks confirmed; /* not told yet */
    struct columba_future *telling;   /* NULL: no request is under way */
};

/* Without memory it is told with a later message of the conversation. */
void delivered_give(struct delivered *delivered, const struct id *conversation,
                    const struct id *message);
/* All that was given out is on the device. */
void delivered_confirm(struct delivered *delivered);
void delivered_clear(struct delivered *delivered);

#endif
