/*
 * Divides memory_limit among the block cache, the memtables and the queues, so that all of them can
 * be full at once. A size that the configuration gives is kept, and only the history cache shrinks
 * for it, down to its own share.
 */
#ifndef COLUMBA_NODE_SHELL_MEMORY_PLAN_H
#define COLUMBA_NODE_SHELL_MEMORY_PLAN_H

#include "node/shell/config/config.h"

/* Gives a value to every size that is `auto`. `available_bytes` is that of memory_limit. */
void memory_plan_apply(struct config *config, uint64_t available_bytes);
/* The automatic limits.engine_open_files, for a process that may open `files_max` files. */
uint64_t memory_plan_open_files(const struct config *config, uint64_t files_max);
/* What may wait in the fair queue while `request_bytes` may be in flight. */
uint64_t memory_plan_waiting_bytes(uint64_t request_bytes);
/* memory_limit, or more if explicit sizes do not fit in it. */
uint64_t memory_plan_ceiling_bytes(const struct config *config);
/* How many of limits.conversations_cached take their memory from the history cache. */
uint32_t memory_plan_conversations_borrowed(const struct config *config);
/* Up to how many pending events the tail of the users' logs may grow. 0: it may not. */
uint32_t memory_plan_log_events(const struct config *config);

#endif
