/* Writers who add and remove the elements of one set, judged by tests/sim/model/set_history.h. */
#ifndef COLUMBA_SIM_SETS_H
#define COLUMBA_SIM_SETS_H

#include "tests/sim/world.h"

/* NULL without the extra `sets`. The other functions accept that. */
struct sets *sets_create(struct world *world, uint32_t endpoint);
void sets_destroy(struct sets *sets);
void sets_start(struct sets *sets);
/* Reads the set at ALL. */
void sets_audit(struct sets *sets);
bool sets_are_done(const struct sets *sets);

#endif
