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

/* By tokens, as in repair.h. Another one, while the first is under way, is added to it. */
void repair_order_begin(struct core *core, uint64_t after, uint64_t up_to, uint64_t tables);
/* Now and then: the task is told how far it is. One that a restart interrupted begins again with
 * everything, unless the scrub has saved its passes. */
void repair_order_look(struct core *core);
/* The same while nothing is compared. */
void repair_order_rest(struct core *core);

#endif
