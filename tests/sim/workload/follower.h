/*
 * A consumer of the change stream (--with stream). During the faults it takes a position, scans
 * the keyspace and follows the stream, and now and then loses a page as if it had crashed. It also
 * merges old pages back in, which the other checkers must never notice.
 *
 * In the end its copy, a fresh scan and the rows on every host must be the same.
 */
#ifndef COLUMBA_SIM_FOLLOWER_H
#define COLUMBA_SIM_FOLLOWER_H

#include "tests/sim/world.h"

/* NULL without the option. */
struct follower *follower_create(struct world *world, uint32_t endpoint);
void follower_destroy(struct follower *follower);
/* Once nobody writes any more. */
void follower_finish(struct follower *follower);
bool follower_is_done(const struct follower *follower);

#endif
