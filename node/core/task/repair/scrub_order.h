/*
 * The passes that an operator's repair (repair_order.h) consists of.
 */
#ifndef COLUMBA_NODE_CORE_TASK_SCRUB_ORDER_H
#define COLUMBA_NODE_CORE_TASK_SCRUB_ORDER_H

#include "node/core/core.h"

/* The tokens (after, up_to], around the ring. `tables` 0: all. */
void scrub_order_add(struct core *core, uint64_t after, uint64_t up_to, uint64_t tables);
void scrub_order_drop(struct core *core);

#endif
