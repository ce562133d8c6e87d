/*
 * A request that may drop a file's reference, or that adds one which will expire, leaves a check
 * for the sweeps (proto/file_rows.h), so that they need not look at every file. Nothing waits for
 * it: a full sweep makes up for a lost one.
 */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_FILE_CHECK_H
#define COLUMBA_NODE_CORE_COORDINATOR_FILE_CHECK_H

#include "node/core/machine/op.h"

/* Before the write that replaces `old_url` by `new_url`, in a row of `partition`. */
void file_check_schedule(struct core *core, const struct id *partition, struct slice old_url,
                         struct slice new_url);
/* Before the write that gives a message this content. Only the nodes know every message's lifetime,
 * and expiry is no request. `lifetime_s` 0: the message stays. */
void file_check_at_expiry(struct core *core, const struct id *conversation,
                          const struct id *message, uint32_t lifetime_s, struct slice content);

#endif
