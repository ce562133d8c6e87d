/*
 * Erasure under faults (--with erase). Two users write in two conversations of their own. Halfway
 * through, hosts begin to erase one user with their messages, or one conversation, while the
 * writes go on. In the end every host runs the task, as `columbactl erase` has them do. An import
 * then brings a row that no tombstone covers.
 *
 * Then no row on any host may contain the erased name or texts, also after repair, and every other
 * acknowledged message must still be stored. Background erasures (batch_eraser.h) run beside it.
 */
#ifndef COLUMBA_SIM_ERASER_H
#define COLUMBA_SIM_ERASER_H

#include "tests/sim/world.h"

/* NULL without the option, which the other functions accept. */
struct eraser *eraser_create(struct world *world, uint32_t endpoint);
void eraser_destroy(struct eraser *eraser);
/* Call repeatedly once the faults are over. True: every host has finished. */
bool eraser_finish(struct eraser *eraser);
/* The same for the background erasures alone, which do not need all hosts at once. */
bool eraser_finish_batches(struct eraser *eraser);
/* Reads its uploads at ALL, as the audit must before the replicas are compared. Call it until it
 * returns true. */
bool eraser_audit(struct eraser *eraser);
void eraser_check(struct eraser *eraser);

#endif
