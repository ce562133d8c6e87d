/*
 * An administrator has ordered that something is compared now: a task (machine/tasks.h), which is
 * over when what was ordered is done. What changes meanwhile is not part of it.
 */
#ifndef COLUMBA_NODE_CORE_TASK_REPAIR_ORDER_H
#define COLUMBA_NODE_CORE_TASK_REPAIR_ORDER_H

#include <stdint.h>

struct core;

struct repair_order {
    uint64_t task;       /* 0: there is none */
    uint64_t reached_ms; /* when there was last something that could be compared */
    uint64_t found;      /* the counters when it came */
    uint64_t mended;
};

/* The tokens (after, up_to], around the ring. `tables`: of table_bit; 0: all. Another order, while
 * the first is running, is added to it. */
void repair_order(struct core *core, uint64_t after, uint64_t up_to, uint64_t tables);
/* Tells the task how far it is. One that a restart interrupted begins again with everything, unless
 * the scrub has saved its passes. */
void repair_order_tick(struct core *core);

#endif
