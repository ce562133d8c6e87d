/*
 * Two services race for one conversation's name after the other, and then change their mind about
 * a visitor.
 *
 *   - Of the two creations exactly one succeeds. Its retry succeeds too, and no other creation
 * does.
 *   - The conversation has that creation's members, and one owner.
 *   - Once the visitor's removal is answered, also with NOT_A_MEMBER, no earlier addition takes
 *     effect: neither one that was given up, nor one that arrives afterwards.
 */
#ifndef COLUMBA_SIM_FOUNDERS_H
#define COLUMBA_SIM_FOUNDERS_H

#include "tests/sim/world.h"

/* NULL: the run has none. */
struct founders *founders_create(struct world *world, uint32_t endpoint);
void founders_destroy(struct founders *founders);

#endif
