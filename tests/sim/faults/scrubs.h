/*
 * The scrub, in every seed that repairs. The extra `scrub` makes each seed do so.
 *
 * During the faults, rows are planted on single replicas, where only a comparison can find them.
 * Whenever a host claims that a range is repaired through a later time, every replica must have the
 * row. That must hold through crashes, restores and ring changes. In half the seeds, passes are
 * slow enough to be interrupted, and an operator orders repairs.
 */
#ifndef COLUMBA_SIM_SCRUBS_H
#define COLUMBA_SIM_SCRUBS_H

#include "tests/sim/world.h"

struct host;

/* NULL without repair. The caller frees it. */
struct scrubs *scrubs_create(struct world *world);
/* Before a new core's first step. */
void scrubs_host_load(struct host *host);
/* Before a host reloads. If nothing is in flight, it stops gracefully, as a daemon would. */
void scrubs_host_close(struct host *host);
/* Makes every range due, and from now on keeps the scrub running. */
void scrubs_hurry(struct world *world);
void scrubs_purging_set(struct world *world, bool is_enabled);
/* Whether every replica knows of a scrub that began after scrubs_hurry. */
bool scrubs_are_finished(const struct world *world);

#endif
