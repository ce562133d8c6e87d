/*
 * What a session's page needs beside the node's answer: the names of its conversations, the
 * messages that did not come along, and how those are who are watched. A name or a presence that
 * cannot be found out is done without; a message that cannot fails the page, which would have a
 * hole.
 */
#ifndef COLUMBA_CLIENT_LOOKUPS_H
#define COLUMBA_CLIENT_LOOKUPS_H

#include "client/calls/session_item.h"
#include "client/calls/watched.h"

struct lookups {
    struct id reader;
    struct session_item *items;
    uint32_t item_count;
    struct watched *watched;
    void (*done)(struct columba_future *future); /* not called if the future has failed */

    uint32_t next; /* they are numbered: the items' names, their messages, who is watched */
    uint32_t under_way;
};

/* The future's state begins with a struct lookups. */
void lookups_begin(struct columba_future *future);

#endif
