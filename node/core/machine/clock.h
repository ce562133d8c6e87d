/*
 * This node's wall clock, as far as it may be believed. The shell compares it with the other nodes'
 * (gossip/clocks.h) and tells the outcome (EVENT_CLOCK). A node whose clock is wrong coordinates
 * nothing: it would refuse the ids of healthy clients, or stamp what it writes with a wrong time.
 * It stays a replica, for that takes no clock. Until a majority has confirmed its clock, a node
 * stamps nothing either, its frames carry no time, and it removes nothing because of its age.
 */
#ifndef COLUMBA_NODE_CORE_MACHINE_CLOCK_H
#define COLUMBA_NODE_CORE_MACHINE_CLOCK_H

#include "node/core/core.h"
#include "node/store/row/row.h"

/* Versions of a conversation's members follow each other upwards from a hybrid time, so one from
 * the end of time would be the last. None is believed that is further ahead than any clock in use
 * may have been: the next one lies above it, and is due by then. */
#define VERSION_AHEAD_MAX_MS (UINT64_C(365) * 24 * 3600 * 1000)
/* By a node that does not know the time: half of what there is stays for the acts to come. */
#define VERSION_LATEST_MS (UINT64_C(1) << 47)

/* A majority has confirmed the clock, and none has contradicted it since. */
bool clock_may_stamp(const struct core *core);
/* Follows the stamp of a frame: a client's less far than a node's, and neither further than what
 * is not yet a wrong clock. */
void clock_follow(struct core *core, const struct event *event);
/* The next stamp, above what the fastest of the nodes' clocks says by now, heard or not: so above
 * what that node has written where this one could not see it. */
uint64_t clock_stamp_fastest(struct core *core);
/* … and above what was seen, even where that came from a clock which is not followed. */
uint64_t clock_stamp_above(struct core *core, uint64_t seen);
/* How far the estimate of a peer's clock may lag: a frame's time on the way. */
#define CLOCK_ESTIMATE_MS 100u
/* Neither this node's clock nor the fastest one that it follows has reached `stamp`. */
bool clock_is_behind(const struct core *core, uint64_t stamp);
/* The Unix time by which messages are over. It follows every clock that this node heard of, so that
 * a reader who saw a message go does not see it again through another node. */
uint64_t clock_message_ms(const struct core *core);
/* There is no other node whose clock could be compared with this one's. */
bool clock_is_alone(const struct core *core);
/* It is not confirmed, and every node that could tell that it is wrong is down. */
bool clock_lacks_witness(const struct core *core);
/* Above the stamps that a single node made before it started, in case its clock was set back by a
 * few seconds meanwhile. 0 with peers, which remember them. */
uint64_t clock_stamp_before_start(const struct core *core);
/* The Unix time at which something was written, for what goes or is passed over by its age; 0: this
 * node does not know it. */
uint64_t clock_known_ms(const struct core *core);
/* Replicas forget messages some time after they are over, each at its own. They are read and
 * compared alike, for every replica shows as gone what any may have forgotten. Repair and
 * streaming store what is shown, so this is 0 until the clock is confirmed. */
uint64_t clock_over_for_all_ms(const struct core *core);
/* The row has a version of a conversation's members that no act can have made: it would leave none
 * for the acts to come. */
bool clock_doubts_row(const struct core *core, const struct packed_row *row);
/* An hour: longer than it takes to see that a clock is wrong. */
#define FORGET_AFTER_MS 3600000u

/* A time that this clock told, and that nobody and no step of the clock has contradicted for
 * forget_after_ms: what was over by then is so for good. */
struct clock_record {
    uint64_t since_ms; /* monotonic; 0: nothing is watched */
    uint64_t unix_ms;  /* told then */
    uint64_t proved_ms;
    uint64_t latest_ms;        /* that it told when it had been steady for some seconds */
    uint64_t ahead_ms;         /* of the monotonic clock … */
    uint64_t steady_ms;        /* … nearly the same since then */
    uint64_t wall_ms;          /* what the wall clock showed last */
    int64_t confirmed_base_ms; /* as in EVENT_CLOCK */
};
/* Sets core->unix_ms from the wall clock. Requests that are in flight when that clock is set still
 * need timestamps, so until it is confirmed again the last confirmed time runs on. */
void clock_set(struct core *core, uint64_t wall_ms);
/* When the time was set. */
void clock_prove(struct core *core);
/* Nothing goes by its age before the clock was right for so long without a jump: others say by then
 * if it is wrong. */
#define CLOCK_SETTLES_MS 60000u
bool clock_has_settled(const struct core *core);

/* EVENT_CLOCK. */
void clock_judged(struct core *core, const struct event *event);
/* True: the client's request was refused, because this node's clock is wrong or not confirmed. */
bool clock_refuses(struct core *core, const struct event *event);

#endif
