/*
 * What each member of a table's conversation has received and read.
 *
 * A table has a status for each message, or a count for each member. Columba has two positions and
 * a set of unread ids for each member. The set is exact. Each position ends before the first
 * message that does not have its status, so no receipt is invented.
 *
 * A count of N makes the last N messages of the others unread, whatever their status. It covers the
 * messages up to its row's time; later ones are unread unless their status says otherwise.
 */
#ifndef COLUMBA_TOOLS_CHAT_STATE_H
#define COLUMBA_TOOLS_CHAT_STATE_H

#include "base/limits.h"
#include "tools/import/chat_log.h"

/* A whole conversation without its texts, also if the log has it in parts. Starts as zero. */
struct chat_timeline {
    struct chat_timeline_entry *entries;
    size_t count;
    size_t capacity;
    size_t read_count; /* so many entries at the start have no status that makes them unread */
};

struct chat_state {
    struct columba_id read_up_to;      /* zero: nothing */
    struct columba_id delivered_up_to; /* never before read_up_to */
    bool has_unread;
    /* For chat_state_unread. */
    uint64_t user;
    size_t first_unread;
    size_t counted_from; /* the entries that the member's count makes unread … */
    size_t counted_end;  /* … and the first that it does not cover */
    bool has_count;
};

struct chat_unread {
    const struct columba_id *ids; /* the newest, ascending; they lie in `space` */
    size_t count;
    struct columba_id uncounted_up_to; /* the newest that did not fit; zero: all did */
    bool skips_read;                   /* a message that was read follows one that was not */
    struct columba_id space[UNREAD_IDS_MAX];
};

/* Adds a part, whose ids must be final. A conversation's first part starts the timeline again.
 * False: no memory. */
bool chat_timeline_add(struct chat_timeline *timeline, const struct chat_conversation *part);
void chat_timeline_clear(struct chat_timeline *timeline);

/* After the conversation's last part. False: log->inbox->problem is set. */
bool chat_state_find(const struct chat_timeline *timeline, const struct chat_log *log,
                     const char *conversation, const char *user, struct chat_state *out_state);
void chat_state_unread(const struct chat_timeline *timeline, const struct chat_state *state,
                       struct chat_unread *out_unread);

#endif
