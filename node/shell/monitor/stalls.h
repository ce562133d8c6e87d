/* Finds the running task that has made no progress for the longest time, and what it waits for. */
#ifndef COLUMBA_NODE_SHELL_STALLS_H
#define COLUMBA_NODE_SHELL_STALLS_H

#include <jansson.h>
#include <stdint.h>

#include "node/core/machine/tasks.h"

struct node;

struct task_mark {
    uint64_t task;
    uint64_t progress;   /* a hash of all that it counts */
    uint64_t changed_ms; /* monotonic */
};

/* Zero: no task has been seen. */
struct stalls {
    struct task_mark marks[TASKS_MAX]; /* by the task's slot */
};

/* About once a second, and before a report. */
void stalls_tick(struct stalls *stalls, struct node *node);
/* Adds "task_stalled_ms", and "task_stall" if a task runs. */
void stalls_report(const struct stalls *stalls, struct node *node, json_t *risk);

#endif
