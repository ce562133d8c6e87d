/*
 * A page against what changes while it is in flight.
 *
 * Most of what a page says has no version: reactions, pins, unread counts, settings, and that a
 * message is there at all. A page has every change that the device knew of when it sent the
 * request, and may lack any that it has learned of since. So a reader begins a race with each
 * request, whoever applies such a change reports it here, and the file wins for what was reported.
 * A page that is newer than an event needs nothing: the events in between are still to come.
 */
#ifndef COLUMBA_CLIENT_STORE_RACE_H
#define COLUMBA_CLIENT_STORE_RACE_H

#include "base/id.h"
#include "base/list.h"

/* More changes within one round trip are a burst, after which the page is requested again. */
#define RACE_CHANGES_MAX 64U

enum race_kind {
    RACE_HISTORY,    /* a message's reactions, columns or pin */
    RACE_UNREAD,     /* whether a message counts as unread */
    RACE_SETTINGS,   /* the user's settings of a conversation */
    RACE_MEMBERSHIP, /* whether the user has left it */
};

struct race_change {
    enum race_kind kind;
    struct id conversation;
    struct id message; /* zero for RACE_SETTINGS and RACE_MEMBERSHIP */
};

/* Zeroed, it has not begun. */
struct race {
    struct list link;       /* in the store's races, from race_begin to race_end */
    struct id conversation; /* of a page of history; zero: a page of the inbox */
    bool is_lost;           /* nothing of the page may be stored */
    uint32_t count;
    struct race_change changes[RACE_CHANGES_MAX];
};

/* With each request. `conversation`: whose history it reads; NULL: it reads the inbox. */
void race_begin(struct race *race, struct list *races, const struct id *conversation);
/* Before the race's memory goes. */
void race_end(struct race *race);
/* Whether such a change was reported, of a message from `first.message` up to `last`. */
bool race_has(const struct race *race, const struct race_change *first, const struct id *last);

void races_report(struct list *races, const struct race_change *change);
/* Pages of this conversation's history may have too much or too little. NULL: of any. */
void races_lose_history(struct list *races, const struct id *conversation);

#endif
