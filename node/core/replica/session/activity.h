/*
 * Log activity: which logs have grown on other nodes. A session must find the events that missed
 * its own node. Its node polls each peer once for all sessions, and a session rereads a peer's log
 * only if that log may have grown.
 *
 * A peer keeps a feed for each node that polls it: a hash of the owner of each event since the last
 * poll. A poll empties the feed and returns a new cursor. A restart, an overflow or a lost response
 * makes the next cursor mismatch, and all of that peer's logs then count as active.
 *
 * Invariant: a log is quiet only if the feed is unbroken since the session's last check, was polled
 * recently, and has not named the log. Every failure therefore costs reads, never an event.
 *
 * The polls also show which peers this node can hear, sooner than gossip does. A peer is silent
 * when nothing at all has come from it between a poll and ACTIVITY_SILENCE_MS later.
 */
#ifndef COLUMBA_NODE_CORE_REPLICA_ACTIVITY_H
#define COLUMBA_NODE_CORE_REPLICA_ACTIVITY_H

#include "node/core/machine/op.h"

/* An event that missed a session's node is found this much later than by reading every log. */
#define ACTIVITY_POLL_MS 2000U
/* Above a round trip between continents, and above the pause of a node that takes a new ring. */
#define ACTIVITY_SILENCE_MS 1000U
#define ACTIVITY_HASH_BYTES 4U
/* Of one feed, which must fit a frame: 65,536 events a second. */
#define ACTIVITY_FEED_MAX_BYTES (512U * 1024U)

struct activity_peer;

struct activity {
    struct activity_peer *peers; /* by handle; NULL: not needed yet */
    uint16_t peer_count;
    uint32_t feed_count;
    uint32_t feeds_bytes;
    uint64_t polls_served;
    uint32_t *active_s; /* by an owner's hash: when a peer last named it */
    uint32_t slot_count;
    uint64_t due_ms;
    bool has_polled;    /* what is due is the check for silence, not the next poll */
    bool has_lost_peer; /* one has fallen silent or gone down; coordinator/sync/cut_off.h resets it
                         */
};

void activity_clear(struct activity *activity, struct memory *memory);

/* A log has grown here. Only its replicas read a user's log, but any node may read a channel's. */
void activity_record(struct core *core, const struct id *owner, bool may_be_channel);
void replica_activity(struct core *core, const struct message_activity *request, uint16_t node,
                      const struct answer_to *to);

/* Monotonic seconds, never 0. */
uint32_t activity_now_s(const struct core *core);
/* Starts to poll the node, for as long as there are sessions here. */
void activity_subscribe(struct core *core, uint16_t node);
/* Whether the node's log of this owner is known not to have grown since that time. */
bool activity_is_quiet(const struct core *core, uint16_t node, const struct id *owner,
                       uint32_t since_s);
/* A frame has come from the node. */
void activity_hear(struct core *core, uint16_t node);
bool activity_is_silent(const struct core *core, uint16_t node);
void activity_tick(struct core *core);
uint64_t activity_next_due_ms(const struct core *core);

#endif
