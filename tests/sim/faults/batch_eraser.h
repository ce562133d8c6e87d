/*
 * Background erasure under faults, as a part of --with erase. One subject after the other writes,
 * and is then submitted through any host. Each also gets an imported row that hiding cannot reach.
 * Between two rounds, a host may get one more row behind its scan.
 * It plays the shell of every host, and sweeps slowly enough for faults to interrupt the passes.
 *
 * From the moment a subject is reported complete, no host that serves may store anything of it.
 * Every submission must complete once the faults are over.
 */
#ifndef COLUMBA_SIM_BATCH_ERASER_H
#define COLUMBA_SIM_BATCH_ERASER_H

#include "tests/sim/workload/caller.h"

/* The caller must outlive it. Free it with free(). */
struct batch_eraser *batch_eraser_create(struct caller *caller, struct random *random);
/* Call repeatedly once the faults are over. True: all submissions are complete. */
bool batch_eraser_finish(struct batch_eraser *eraser);
void batch_eraser_check(struct batch_eraser *eraser);

#endif
