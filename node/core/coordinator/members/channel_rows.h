/*
 * A user's channels as rows of the inbox. Nothing is written for those who follow a channel: when
 * an inbox is read, the newest message, and what may be unread, come from the channel's own log
 * (TABLE_RECENT), and are merged with what the user's row says (marker, choices, what came when it
 * was a group) by the inbox's own rule. So what holds for other conversations holds for these.
 *
 *   which are followed --none--> done
 *       `--> what is new in them, side by side --> the user's rows --> merged, done
 *
 * A channel that cannot be read now is left as the user's row has it: without a count.
 */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_CHANNEL_ROWS_H
#define COLUMBA_NODE_CORE_COORDINATOR_CHANNEL_ROWS_H

#include "node/core/machine/parts.h"
#include "node/store/row/activity.h"

struct channel_row {
    struct id channel;
    uint64_t from;     /* the act by which the user came; 0: all is for it */
    struct slice news; /* coordinator/channel_news.h */
    bool is_read;
    struct slice merged;   /* as a row of the inbox */
    uint32_t old_mentions; /* that have no place in it any more */
};

struct channel_rows {
    struct id user;
    enum consistency level;
    uint64_t now_ms; /* by which messages are over */
    op_next *done;
    struct parts parts;
    uint32_t next; /* the user's rows are read from this one on */
    uint32_t count;
    struct channel_row *rows; /* ascending; room for FOLLOWED_MAX, or none */
};

/* Into op->channels; `done` with op->status. */
void channel_rows_load(struct core *core, struct op *op, const struct id *user,
                       enum consistency level, op_next *done);
bool channel_rows_include(const struct channel_rows *channels, const struct id *conversation);
/* Mentions of the user that count beside those in the row. */
uint32_t channel_rows_old_mentions(const struct channel_rows *channels,
                                   const struct id *conversation);
/* A page of the user's own rows. */
struct channel_rows_page {
    struct slice packed;
    bool more;
    enum activity_list list;
    const struct activity_place *after; /* it begins behind this place; NULL: at the first */
    uint32_t limit_rows;
};

/* Puts the channels in their places among the page's rows, and the result into op->read. *out_end
 * is the last place that was looked at. ERR_NO_MEMORY, ERR_CORRUPT. */
enum columba_error channel_rows_join(struct op *op, const struct channel_rows_page *with,
                                     struct activity_place *out_end);

#endif
