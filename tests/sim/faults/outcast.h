/*
 * A user who chooses a consistency level for each request, and goes on after losing the right to.
 *
 * In each round a new user is removed, banned, blocked or suspended. Before and after that, the
 * user makes requests through any host, with a user's identity.
 *
 * Checked:
 *   - No such request is served that began after the loss was acknowledged.
 *   - None is served while too few of the replicas that know the user's rights are running.
 */
#ifndef COLUMBA_SIM_OUTCAST_H
#define COLUMBA_SIM_OUTCAST_H

#include "tests/sim/world.h"

/* A backend, and the user. */
constexpr uint32_t OUTCAST_CALLERS = 2;

/* NULL: without the extra, or in a climate without faults. */
struct outcast *outcast_create(struct world *world, uint32_t first_endpoint);
void outcast_destroy(struct outcast *outcast);
/* The user whose identity this endpoint has; zero: none. */
struct id outcast_identity(const struct outcast *outcast, uint32_t endpoint);

#endif
