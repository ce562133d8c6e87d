/*
 * What it means that nodes are away. `away`: bitmap over the topology's indices, NODES_MAX / 8
 * bytes.
 */
#ifndef COLUMBA_RING_ABSENCE_H
#define COLUMBA_RING_ABSENCE_H

#include "ring/topology.h"

/* What goes with them if it is for good, as shares of all data (0 to 1). */
struct absence_losses {
    double all;    /* every copy was on them */
    double newest; /* so many copies that they alone may have acknowledged something */
};

/* Of a range that moves, only the old replicas count. */
struct absence_losses absence_losses(const struct topology *topology, const uint8_t *away);

/* Somewhere writes fail (those that name no level) that would not if the ring did not change. */
bool absence_holds_up(const struct topology *topology, const uint8_t *away);

#endif
