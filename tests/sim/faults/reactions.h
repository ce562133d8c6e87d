/*
 * Reactions that outgrow their message's row (node/core/coordinator/crowd/crowd.h). A message is
 * filled with columns, all members react at once through any hosts, and then change their minds.
 * Every second message is deleted afterwards.
 *
 * Checked: the totals are exact after each wave. In the end, only the messages that were not
 * deleted still have reaction rows.
 */
#ifndef COLUMBA_SIM_REACTIONS_H
#define COLUMBA_SIM_REACTIONS_H

#include "tests/sim/world.h"

/* NULL without the extra. */
struct reactions *reactions_create(struct world *world, uint32_t endpoint);
void reactions_destroy(struct reactions *reactions);
/* What is wrong with the stored rows; NULL: nothing. */
const char *reactions_rows_problem(const struct reactions *reactions);

#endif
