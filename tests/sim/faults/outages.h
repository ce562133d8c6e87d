/*
 * Some host is always down, as in a large ring (--with ring,outages). Each host that returns has
 * missed whole versions of the ring, and the next one falls in the same instant. A join and the
 * background erasures must finish all the same, and in a small ring a departure too.
 */
#ifndef COLUMBA_SIM_OUTAGES_H
#define COLUMBA_SIM_OUTAGES_H

#include "tests/sim/world.h"

/* Up to so many hosts have one token each, so that a change leaves some of them unaffected. */
#define OUTAGES_SMALL_RING 24U

/* `act` lets the clients work for so long. */
void outages_run(struct world *world, void (*run_until)(struct world *world, uint64_t until_us),
                 void (*act)(struct world *world, uint64_t time_us));

#endif
