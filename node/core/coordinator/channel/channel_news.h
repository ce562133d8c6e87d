/*
 * What a channel has brought a user, as a version of the user's row in the inbox: of the newest
 * messages in the channel's log (TABLE_RECENT) those that were sent while the user was in it. Ids
 * tell the time only as well as clocks agree. So of those whose ids lie near the user's coming, or
 * near or before its going, the messages are looked up: their stamps say which came first.
 *
 *   the log's row is read --ids near an act--> their messages, page by page --> the row is made
 */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_CHANNEL_NEWS_H
#define COLUMBA_NODE_CORE_COORDINATOR_CHANNEL_NEWS_H

#include "node/core/machine/op.h"

struct channel_news {
    struct id channel;
    struct id user;
    uint64_t from;  /* the act by which the user came; 0: before it was a channel … */
    uint64_t until; /* … and by which it left; UINT64_MAX: it is there */
    enum consistency level;

    op_next *done;
    struct slice recent; /* the log's row; empty: there are no messages */
    struct id *outside;  /* sent when the user was not there, though near; newest first */
    uint32_t outside_count;
    struct id looked_up; /* the oldest message that was; zero: none yet */
    bool act_is_ahead;   /* the coming's version is of a clock that was: all ids look older */
    bool is_in_doubt;    /* the message that was to tell that has no stamp any more, or is gone */
    bool probes_all;     /* … so more of those that look older are asked */
    bool begins_anew;    /* that was just seen */
    struct slice row;    /* the result, in the operation's arena; empty: nothing */
};

/* The first fields are filled in; it lives as long as the operation. `done` with op->status. */
void channel_news_load(struct core *core, struct op *op, struct channel_news *news, op_next *done);

#endif
