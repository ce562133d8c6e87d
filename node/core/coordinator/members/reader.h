/*
 * What a user is shown of messages that were read: those that were sent while it was in the
 * conversation (reading.h), with what was added to them until it left. Deleted ones are shown as
 * such by the time in their ids, for nothing else is left of them.
 *
 * Every path decides by reading_includes, on the stamp of reader_audience. Pages, threads, pins,
 * reports and files ask reader_sees. Fan-outs and notifications ask member_is_of_audience, and
 * unread counts, previews and events follow from the fan-out.
 */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_READER_H
#define COLUMBA_NODE_CORE_COORDINATOR_READER_H

#include "node/core/coordinator/members/member_row.h"
#include "node/core/machine/op.h"
#include "node/store/row/row.h"

/* A message that came later than this after the time in its id is not looked for before the time at
 * which the reader joined. */
#define READER_LATE_MAX_MS (24ull * 3600 * 1000)

/* When a user was in a conversation. */
struct reader_times {
    struct id conversation; /* zero: not looked up yet */
    bool is_known;          /* it is a member, or was */
    bool is_in;
    bool is_blocked;
    uint8_t role;         /* enum member_role */
    struct slice windows; /* coordinator/reading.h */
    struct id cleared;    /* member_row.h */
};

/* Looks them up; next with op->status. Then reader_times_take has them. */
void reader_times_load(struct core *core, struct op *op, const struct id *conversation,
                       const struct id *user, op_next *next);
/* Into the operation's arena; false: no memory. */
bool reader_times_take(struct op *op, const struct id *conversation,
                       struct reader_times *out_times);
/* Nothing was added to the messages since they were sent: whoever was told of them then may see
 * all of it. */
bool reader_rows_are_as_sent(struct slice packed);

/* When the message was taken; where its content does not say so, the time in its id. */
uint64_t reader_message_stamp(const struct packed_row *row);
struct audience reader_audience(const struct packed_row *row);
/* Without a read: may the message have been stored before the act of this version? */
bool reader_may_predate(const struct id *message, uint64_t version);
/* OK: the reader is shown the message, and *row is left with what it may see of it.
 * UNKNOWN_MESSAGE: it is not. NO_MEMORY: that is no reason to pass over the message. */
enum columba_error reader_sees(struct op *op, struct slice windows, struct packed_row *row);
/* The same, of somebody who may never have been there. */
enum columba_error reader_may_see(struct op *op, const struct reader_times *times,
                                  struct packed_row *row);
/* No message that the windows include has an id outside of these; zero: no bound. */
void reader_bounds(struct slice windows, struct id *out_after, struct id *out_before);

#endif
