/*
 * What an operator wants of a ring all at once, in the seeds in which several change it together
 * (rings.h): who is not there joins, others leave, one gets other tokens. And what of it is taken
 * back afterwards. Only drawn here; nobody is asked.
 */
#ifndef COLUMBA_SIM_RING_WISHES_H
#define COLUMBA_SIM_RING_WISHES_H

#include "ring/ring_change.h"
#include "tests/sim/world.h"

struct ring_wishes {
    struct ring_wish of[RING_WISHES_MAX];
    struct topology_node_spec coming[RING_WISHES_MAX];
    uint32_t count;
};

/* Hosts that the first ring can do without: up to three. */
struct host_set ring_wishes_newcomers(const struct world *world, struct random *random);
/* `leaving`: how many are to. False: none of it can be had. */
bool ring_wishes_draw(const struct world *world, const struct topology *now,
                      struct host_set joining, uint32_t leaving, struct random *random,
                      struct ring_wishes *out_wishes);
/* Of a ring that changes: all of it, or one node's part. It points into the topology. */
struct ring_change ring_wishes_regret(const struct topology *now, struct random *random);
/* How many nodes join, leave or move. */
uint32_t ring_wishes_under_way(const struct topology *topology);

#endif
