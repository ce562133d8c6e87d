/*
 * A user who keeps changing their mind, through the client library's core. Half of the calls get a
 * late copy (faults/copies.h), and some are lost except for that copy.
 *
 * Checked:
 *   - Each switch (a block, a suspension, a member, a reaction, …) reads as its last acknowledged
 *     call has left it.
 *   - A member who was added after a message, with history hidden, gets nothing of it: not in the
 *     history, as a preview, as unread, or as an event.
 *   - A new id is above the newest message that its client has read, even one from a fast clock.
 */
#ifndef COLUMBA_SIM_TURNCOAT_H
#define COLUMBA_SIM_TURNCOAT_H

#include "tests/sim/world.h"

#define TURNCOAT_ENDPOINTS 2U

/* NULL without the extra. Free it after turncoat_stop. */
struct turncoat *turncoat_create(struct world *world, uint32_t first_endpoint);
/* Its partitions of rows, which the audit does not read back. Without the keyspace. */
bool turncoat_owns(const struct id *partition);
/* Its clients would reconnect for ever. */
void turncoat_stop(struct turncoat *turncoat);

#endif
