/*
 * Users who are pestered, whatever goes wrong. Round after round two new users play the same story,
 * each step through any host and repeated until it is answered for certain: a stranger's message
 * stands apart and wakes nobody; it is accepted; the stranger is blocked, and gets nothing through;
 * and is let in again. Then the stranger floods the conversation through one host, which has to
 * stop it and say for how long.
 */
#ifndef COLUMBA_SIM_PESTS_H
#define COLUMBA_SIM_PESTS_H

#include "node/core/effect.h"
#include "tests/sim/world.h"

/* limits.member_sends_per_min in such a world. */
#define PESTS_SENDS_PER_MIN 30u

struct pests;

/* NULL: none in this run. */
struct pests *pests_create(struct world *world, uint32_t endpoint);
void pests_destroy(struct pests *pests);
void pests_start(struct pests *pests);
bool pests_are_done(const struct pests *pests);
/* A host's service was called for a device. False: it is none of these users'. */
bool pests_take_push(struct pests *pests, const struct push_target *target);

#endif
