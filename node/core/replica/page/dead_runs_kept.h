/*
 * Runs of messages that are over or deleted, kept in the store, so that the first page after a
 * start jumps over them too. LOCAL_RUNS holds one row for each place of dead_runs.h:
 *
 *   [format u8 = 1][conversation 16] ([passes u8][Unix ms u64][first 16][last 16])*
 *
 * What is found is written now and then. What no longer holds is written with the message that
 * ended it, in one batch: a run in the store is true of what is in the store. Until the rows are
 * read back every place that a message is written to is written anew.
 */
#ifndef COLUMBA_NODE_CORE_REPLICA_DEAD_RUNS_KEPT_H
#define COLUMBA_NODE_CORE_REPLICA_DEAD_RUNS_KEPT_H

#include <stdbool.h>

#include "base/id.h"

struct core;
struct op;

/* What was found is in the store so soon, or found again. */
#define DEAD_RUNS_KEEP_MS 10000u

/* After dead_runs_write, into the same batch. False: no memory, nothing was added. */
bool dead_runs_gather(struct core *core, const struct id *conversation);
/* Reads them back, and ends the operation. */
void dead_runs_recover(struct core *core, struct op *op);
void dead_runs_tick(struct core *core);

#endif
