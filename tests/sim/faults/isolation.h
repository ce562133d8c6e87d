/*
 * A replica misses a user's event, no hint reaches it, and it must get the inbox row without a
 * scrub. First it misses one unawares, and an operator repairs it. In some seeds, a coordinator
 * then crashes together with its replicas. At last the replica is frozen or cut off, and a possible
 * coordinator is gone when it returns.
 */
#ifndef COLUMBA_SIM_ISOLATION_H
#define COLUMBA_SIM_ISOLATION_H

#include "tests/sim/world.h"

/* In a calm world at rest. It needs three replicas that repair by doubts, and otherwise returns. */
void isolation_run(struct world *world, void (*run_until)(struct world *world, uint64_t until_us));

#endif
