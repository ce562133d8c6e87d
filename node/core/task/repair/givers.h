/*
 * This node lacks something of a range: it has lost its data (rebuild.h), or gains the range
 * (gain.h). Who can give it, and how many of them are enough: whatever a level's replicas had
 * acknowledged has to be on one of those that were heard.
 */
#ifndef COLUMBA_NODE_CORE_TASK_GIVERS_H
#define COLUMBA_NODE_CORE_TASK_GIVERS_H

#include <stdbool.h>
#include <stdint.h>

#include "ring/placement.h"

struct cluster;
struct core;

/* Bitmaps over the positions of the range's replicas. */
struct givers {
    uint16_t self;   /* this node, if it was a replica before; else 0 */
    uint16_t whole;  /* all others, but those that had lost their data as well … */
    uint16_t gone;   /* … or leave, are not there, and are not waited for */
    uint16_t others; /* whole or not: all but those that are gone for good */
    /* Of the whole ones, those that give up a range that this node gains: they will remove what
     * they have, and may be alone with what was written below a quorum. */
    uint16_t losing;
    struct consistency_plan everywhere;
    struct consistency_plan here;
};

struct givers givers_of(const struct core *core, const struct replica_set *replicas);
/* Are these enough? */
bool givers_cover(const struct givers *givers, uint16_t heard);
/* The same for rows, which those that lose the range must have given too. */
bool givers_suffice(const struct givers *givers, uint16_t heard);

/* The node is among those that are being given the range, or what they lack of it. */
bool givers_gains(const struct cluster *cluster, const struct replica_set *replicas);
/* … or has lost what it had of it. */
bool givers_lacks(const struct core *core, const struct replica_set *replicas);

#endif
