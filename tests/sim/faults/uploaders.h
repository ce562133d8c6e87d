/*
 * Files under faults (--with files), with the library as it is. Users upload, send, forward, edit,
 * delete and set avatars, while others sweep, and any of their programs may die in a call. A
 * deletion is followed at once by a sweep of its file, and by another user's attempt to forward it.
 *
 * In the end, a file opens if an acknowledged request has put it where it still is. Of a file that
 * nothing refers to, no chunk and no ledger row is left.
 */
#ifndef COLUMBA_SIM_UPLOADERS_H
#define COLUMBA_SIM_UPLOADERS_H

#include "tests/sim/world.h"

#define UPLOADERS 5U

/* NULL without the option, which the other functions accept. */
struct uploaders *uploaders_create(struct world *world, uint32_t first_endpoint);
void uploaders_destroy(struct uploaders *uploaders);
/* Once the faults are over. `run` lets the world go on until that time. */
void uploaders_audit(struct uploaders *uploaders, void (*run)(struct world *, uint64_t until_us));

#endif
