/*
 * A listener: a device that is told what comes for its user (SYNC), as the library would ask. It
 * comes and goes, is slow, loses its connection, moves to other hosts, opens sessions that displace
 * its own, stops between the receipt of an answer and the storing of it, and comes back with its
 * positions or with none.
 *
 * Rules: it is told of nothing that nobody sent or marked, and of no event that is on no disk yet;
 * and once all is calm and it hears that it is complete, it was told of every message that was sent
 * to its user, of every edit and deletion, and of everything the user chose, since it was complete
 * for the first time; but for what lies in a gap, of which it is told if and only if it had
 * everything last longer ago than logs are kept. What a guest of the club is told, the club judges
 * (club.h).
 *
 * Only a newer session ends a poll with an error that clients do not retry. A late copy of an
 * earlier poll (faults/copies.h) does not.
 *
 * Where devices are unlinked: it is told so only if its user asked for that, and in each session
 * that it opens once that was acknowledged. Sooner or later it takes another name, and is a new
 * device.
 */
#ifndef COLUMBA_SIM_LISTENER_H
#define COLUMBA_SIM_LISTENER_H

#include <stdbool.h>
#include <stdint.h>

#include "proto/message.h"
#include "tests/sim/workload/caller.h"
#include "tests/sim/model/model.h"
#include "tests/sim/random.h"
#include "tests/sim/world.h"

struct listener_seen {
    struct id conversation;
    struct id message; /* or a choice's, or a change's */
    uint32_t kind;     /* enum happening */
    uint32_t before;   /* the one before it in its bucket, and one more; 0: none */
};
#define LISTENER_BUCKETS 4096u

/* A member has got, or read, the messages up to one. */
struct listener_receipt {
    uint32_t kind; /* HAPPENED_DELIVERED, HAPPENED_READ */
    struct id conversation;
    struct id message;
    struct id user;
};
/* The last ones: of one member and several at once. */
#define LISTENER_RECEIPTS 16u

enum listener_link { LISTENER_LINKED, LISTENER_UNLINKING, LISTENER_UNLINKED };

struct listener {
    struct world *world;
    uint32_t user; /* of the model, or a guest of the club */
    bool is_guest;
    struct random random;
    struct random redraws;
    struct caller caller;
    struct id device;
    enum listener_link link; /* of this name, as its user knows */
    bool has_unlinker;       /* unlink_ask will run again */
    bool is_shut_out;        /* this session was opened when it was unlinked … */
    bool must_be_refused;    /* … and the question under way is of such a one */
    uint64_t session;
    uint64_t asked_session;  /* of the question under way */
    uint64_t newest_session; /* the greatest that has asked */
    uint16_t host;
    bool is_asking;
    bool is_away;
    uint64_t asked_us;
    struct message_position positions[POSITIONS_MAX];
    uint32_t position_count;
    bool has_cursor;
    bool was_placed;         /* this session began without one */
    uint64_t known_since_us; /* complete for the first time; NEVER: not yet */
    uint64_t complete_us;    /* … and for the last time */
    uint64_t away_us;        /* the longest time since then between two of its questions */
    /* Of the gaps that it was told of: what was sent in between may be missing. */
    uint64_t gap_from_us;
    uint64_t gap_until_us; /* 0: there was none */
    bool is_complete;
    bool is_filled; /* the last answer had as many events as it asked for */
    uint32_t limit; /* of its last question */
    bool stays;     /* asks on when it is complete */
    bool waits_long;
    struct listener_receipt receipts[LISTENER_RECEIPTS];
    uint32_t receipt_count; /* so far */
    struct listener_seen *seen;
    uint32_t confirmed_count; /* the first so many of `seen` */
    uint32_t seen_count;
    uint32_t seen_capacity;
    uint32_t buckets[LISTENER_BUCKETS]; /* the newest of each, and one more */
};

struct listener *listener_create(struct world *world, uint32_t endpoint, uint32_t index,
                                 uint32_t user);
void listener_destroy(struct listener *listener);
/* Comes and goes while the weather is bad. */
void listener_start(struct listener *listener);
/* All is calm: asks until it is complete. */
void listener_catch_up(struct listener *listener);
bool listener_is_done(const struct listener *listener);
/* All is calm, and it is complete: goes on listening, or not. */
void listener_stay(struct listener *listener, bool stays);
bool listener_heard(const struct listener *listener, const struct listener_receipt *receipt);
/* `kind`: enum happening. */
bool listener_was_told(const struct listener *listener, uint32_t kind,
                       const struct id *conversation, const struct id *message);
/* Holds what it was told against the model. */
void listener_check(struct listener *listener);

#endif
