/*
 * At a start: the arrival rows that earlier starts left are read back into memory, so that their
 * events are folded as if they had just come. Until all are read nobody knows how much of a user's
 * log is unfolded, and operations that want to fold wait.
 *
 * Then they are folded unasked. A row stays until its last event is folded, and does not say which
 * were: behind one quiet user all the others' would go into their logs again at every start.
 */
#ifndef COLUMBA_NODE_CORE_REPLICA_LOG_RECOVERY_H
#define COLUMBA_NODE_CORE_REPLICA_LOG_RECOVERY_H

#include "node/core/machine/op.h"

/* Called at start, by every tick until it is done, and while somebody waits for it. */
void log_recover(struct core *core);
/* Folds some of what was read back, if that is due. */
void log_recovered_fold(struct core *core);
/* UINT64_MAX: nothing is left, or it waits for something else. */
uint64_t log_recovered_due_ms(const struct core *core);

#endif
