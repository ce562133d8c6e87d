/* An event of a session's page, with what is known of the message that it is about. */
#ifndef COLUMBA_CLIENT_SESSION_ITEM_H
#define COLUMBA_CLIENT_SESSION_ITEM_H

#include "client/runtime/library.h"
#include "proto/change.h"

struct session_item {
    struct message_sync_event event;
    struct change_record record;           /* its kind is 0: there is none */
    struct slice by;                       /* who did it; empty: not known, or the message says */
    struct id subject;                     /* the message it is about; zero: none */
    const struct message_history_row *row; /* that message; NULL: it did not come along */
    const struct columba_membership *membership;
    bool is_gone; /* it is over, or the user has deleted it for themselves: nothing is told */
    size_t place; /* of its event among the page's; SIZE_MAX: it was dropped */
    enum row_origin origin; /* as the session's opener says */
};

/* Both copy the row into the future's memory. False: there was none, and the future has failed. */
bool session_row_keep(struct columba_future *future, const struct message_history_row *row,
                      struct message_history_row *out);
bool session_item_row_set(struct columba_future *future, struct session_item *item,
                          const struct message_history_row *row);
/* What a membership event says. NULL: nothing, or the future has failed. */
const struct columba_membership *session_membership_make(struct columba_future *future,
                                                         const struct message_sync_event *event);

#endif
