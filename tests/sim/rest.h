/* Whether a world in calm weather has come to rest: hosts, ring, and all who play in it. */
#ifndef COLUMBA_SIM_REST_H
#define COLUMBA_SIM_REST_H

#include "tests/sim/world.h"

/* BUSY: hosts may be at work, if nobody waits for it. */
enum rest { REST_BUSY, REST_IDLE };

bool rest_is_reached(const struct world *world, enum rest rest);
/* A finding for whatever has not. */
void rest_report(struct world *world);

#endif
