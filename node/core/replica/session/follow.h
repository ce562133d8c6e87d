/*
 * What a session reads: the log of its user, and those of the channels that the user follows. A
 * channel has a log as a user has one, under the conversation's id; nothing is written there, nor
 * elsewhere, for those who follow it.
 *
 * A follow is one session's place in one channel. It is found by the session and, as events come,
 * by the channel. One that the user has left is read up to there; then it stays while there is
 * room, so that an older event which comes late does not begin it anew.
 */
#ifndef COLUMBA_NODE_CORE_REPLICA_FOLLOW_H
#define COLUMBA_NODE_CORE_REPLICA_FOLLOW_H

#include <stdbool.h>
#include <stdint.h>

#include "base/id.h"
#include "base/list.h"
#include "base/memory.h"

/* At least; a node that allows more follows has more. */
#define FOLLOW_BUCKETS 4096u
_Static_assert((FOLLOW_BUCKETS & (FOLLOW_BUCKETS - 1)) == 0, "a mask finds the bucket");
/* For each session that there may be on this node, so many on average. */
#define FOLLOWS_PER_SESSION 8u

struct session_position {
    uint64_t incarnation; /* 0: nothing is known of the log */
    uint64_t sequence;
    uint32_t skip;
};

/* Bit i of a bitmap, and position i, are of the owner's i-th replica. */
struct session_log {
    struct id owner;  /* a user, or a channel */
    uint16_t unread;  /* replicas whose log is to be read */
    uint16_t covered; /* … whose log was read to its end since the session began */
    uint16_t failed;  /* … which could not be read for the question that is being answered */
    uint16_t silent;  /* … that did not answer soon: asked again when no other one is left */
    uint8_t position_count;
    bool was_told;      /* events of it were handed out, and the positions may lie before them */
    uint32_t checked_s; /* peers' activity before this was read, or is in `unread` */
    struct session_position *positions;
};

struct session;

struct follow {
    struct session_log log;
    struct session *session;
    struct list in_session;
    struct list in_bucket;
    uint64_t version;      /* of the act by which the user is in the channel, or is not */
    uint64_t from;         /* … by which it came, for the first stay that is not told whole */
    uint64_t seen_version; /* of the channel's members, when the user was last seen among them */
    bool is_in;
    bool is_done;   /* the user has left, and the device has what came before */
    bool has_moved; /* since it was written down */
    /* Where the device was before the last answer told it of this channel. */
    struct session_position *before;
    struct session_position positions[]; /* the log's, and as many of `before` */
};

struct follows {
    struct list *buckets; /* by the channel; NULL: nobody ever followed one */
    uint32_t bucket_count;
    uint32_t count;
    uint32_t max;
};

void follows_clear(struct follows *follows, struct memory *memory);
/* Appended to the session's list; NULL: too many, or no memory. */
struct follow *follow_create(struct follows *follows, struct memory *memory,
                             struct session *session, struct list *of_session,
                             const struct id *channel, uint8_t position_count);
void follow_remove(struct follows *follows, struct memory *memory, struct follow *follow);
/* A session's; NULL: it has none of this channel. */
struct follow *follow_find(const struct list *of_session, const struct id *channel);
/* Those of a channel one after the other: the one behind `after`, or the first; NULL: the end. */
struct follow *follow_of_channel(const struct follows *follows, const struct id *channel,
                                 const struct follow *after);

/* The position of a device that has all of a log which there will ever be for it. */
#define SESSION_POSITION_DONE (UINT64_MAX - 1)

/* All of it is to be read again, from where the device is. */
void session_log_restart(struct session_log *log);

#endif
