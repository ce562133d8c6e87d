/*
 * A request that may drop a file's reference leaves a check for the sweeps (proto/file_rows.h), so
 * that they need not look at every file. Nothing waits for it: a full sweep makes up for a lost
 * one.
 */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_FILE_CHECK_H
#define COLUMBA_NODE_CORE_COORDINATOR_FILE_CHECK_H

#include "node/core/machine/op.h"

/* Before the write that replaces `old_url` by `new_url`, in a row of `partition`. */
void file_check_schedule(struct core *core, const struct id *partition, struct slice old_url,
                         struct slice new_url);

#endif
