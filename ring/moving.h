/*
 * The replicas of each range while nodes join, leave or get other tokens, or factors change.
 *
 * There are two rings then: the one from before, and the one that will be. Where both give a range
 * the same replicas nothing is special about it. Where they differ it has those of both, and a
 * quorum of them is so large that it holds a quorum of either: with three replicas, of which one is
 * replaced, three of four; four of five where there will be five of three. So a write or a read
 * under this topology meets those under the one before and those under the one after, which do not
 * meet each other; and so many nodes may be down as before and afterwards, whichever is less.
 *
 * Whoever is new is given what it lacks, also what only those have that go. Where one comes for
 * each that goes that is enough: of a quorum that had something so many stay that, with the new
 * ones, they are a quorum afterwards. Where a factor falls, those that stay are given what they
 * lack as well (replica_set.is_thinned).
 *
 * When the change is over the range has its new replicas, and those that were replicas until then
 * stand behind them (replica_set.former): a coordinator that still knows of both rings may ask
 * them.
 */
#ifndef COLUMBA_RING_MOVING_H
#define COLUMBA_RING_MOVING_H

#include "base/arena.h"
#include "base/error.h"
#include "ring/ring.h"

/* As ring_place, for a topology that is moving. ERR_INVALID: a range would have more
 * replicas than there may be. */
enum columba_error moving_place(const struct topology *topology, struct topology_ring *ring,
                                struct arena *kept, struct arena *scratch,
                                struct topology_problem *problem);

#endif
