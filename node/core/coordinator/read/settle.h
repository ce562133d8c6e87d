/*
 * Different bodies under one id, met by a read. Each replica holds the first one it met and refuses
 * the others (replica/look.h): its vote. A body that a quorum holds is the one that may have been
 * acknowledged; no other one can ever be. So:
 *
 *   a settled one        stays (stamp CONTENT_SETTLED, from an earlier read)
 *   held by a quorum     it is settled: the other replicas are given it in place of theirs
 *   not known yet        replicas that have not been asked are asked; one that holds none is given
 *                        the leading body, which makes its vote; then all are read again
 *   all have voted, and no body has a quorum    none was acknowledged, and none can be: the lesser
 *                        body is settled, on all of them alike. Not the lowest stamp: a body that
 *                        is sent again may get a lower one, and the next reader would find another
 *
 * While a replica that could decide is down nobody guesses, which could take back what was
 * acknowledged: a history shows the message without a body (READ_SHOWS_UNDECIDED), any other read
 * is UNAVAILABLE.
 *
 * A body may be over, and the others not: each has a lifetime of its own. What is left of it
 * (node/store/row/message_end.h) is the replica's vote as before. Where a quorum holds such votes
 * the message is over, and the bodies that others took are told to have lost.
 */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_SETTLE_H
#define COLUMBA_NODE_CORE_COORDINATOR_SETTLE_H

#include "node/store/row/row.h"

/* What one replica's page says of a message. */
struct vote {
    struct slice row;    /* empty: it holds nothing of it */
    struct cell content; /* with has_content */
    bool has_content;
    bool is_over; /* the row is what is left of a message */
};

enum settle_verdict {
    SETTLE_ALIKE,     /* nothing to settle */
    SETTLE_SETTLED,   /* out_leader is the body that stays */
    SETTLE_UNDECIDED, /* out_leader leads */
};

/* Who votes: of a replica that did not answer nothing is held. */
struct votes {
    const struct vote *votes;
    unsigned count;
    unsigned voters; /* the first so many; the rest are still being given what is theirs, so what
                        they hold may be another body than the one that was acknowledged */
    unsigned quorum; /* of the voters */
};

/* out_leader: whose body. */
enum settle_verdict settle_votes(const struct votes *all, unsigned *out_leader);

/* The row with its content settled, or without it; empty: no memory. */
struct slice settle_row(const struct vote *vote, bool stays, struct arena *arena);
/* What the row tells of bodies, and that its own is not the message's, which is over. */
struct slice settle_row_over(const struct vote *vote, struct arena *arena);

#endif
