/*
 * A message's row as clients are shown it: its content with the newest edit, or that it was
 * deleted, or that it is undecided (coordinator/settle.h).
 *
 * A message may have a lifetime, in seconds from the time in its id: its sender's, which is part of
 * the content, or the conversation's retention as it was when it was sent; the shorter one counts,
 * and stands beside the content for the store (node/store/row/message_end.h). When it is over the
 * message is shown to nobody, though its row stays: replicas go on holding the same, whatever their
 * clocks say, and whoever shows a row judges it by one time (clock_message_ms).
 */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_MESSAGE_ROW_H
#define COLUMBA_NODE_CORE_COORDINATOR_MESSAGE_ROW_H

#include "node/store/row/row.h"
#include "proto/message.h"

/* Of a message's row; 0: for ever. */
uint32_t message_lifetime_of(struct slice row);
/* The shorter one; 0: for ever. */
uint32_t lifetime_shorter(uint32_t a_s, uint32_t b_s);
/* Is a message with this lifetime over? */
bool message_is_over(const struct id *message, uint32_t lifetime_s, uint64_t now_ms);

/* Who looks, and when. */
struct message_view {
    struct id user;  /* whose own deletions count; zero: nobody's */
    uint64_t now_ms; /* clock_message_ms */
};

/* Views into the packed row. False: there is no message in it, it is over, or this user has deleted
 * it for themselves. */
bool message_row_show(const struct packed_row *packed, const struct message_view *view,
                      struct message_history_row *out_row);

/* An erasure's tombstone has the message's TTL in seconds as its timestamp, 0 for none. That is
 * below every real timestamp, and lets the tombstone expire when the message would have. */
bool tombstone_is_of_erasure(const struct cell *deleted);

/* A tombstone's value is the sender's name in every release, so its timestamp says whether somebody
 * else deleted the message: then all bits of the counter are set. The millisecond stays, and a
 * tombstone wins whatever its timestamp is. */
uint64_t tombstone_stamp(uint64_t stamp, bool is_moderated);

#endif
