/*
 * Removes erased data from the store's files. It rewrites the tables of the ranges that held the
 * data, and of two places that no sweep sees: delivered hints, and ranges that cleanup has dropped.
 */
#ifndef COLUMBA_NODE_SHELL_ERASE_COMPACTION_H
#define COLUMBA_NODE_SHELL_ERASE_COMPACTION_H

#include "node/core/task/cleanup/erase_pass.h"
#include "node/shell/maintenance/job.h"

/* On the job's thread; it sets the job's text. `done_count` says how many of pass->held are
 * compacted already, and rises as it goes. */
enum columba_error erase_compact(struct job *job, const struct erase_pass *pass,
                                 _Atomic uint32_t *done_count);

#endif
