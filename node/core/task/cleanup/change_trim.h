/*
 * Removes change log entries that are older than the retention, and all of them once the log is
 * switched off. The floor rises in the same commit.
 */
#ifndef COLUMBA_NODE_CORE_TASK_CHANGE_TRIM_H
#define COLUMBA_NODE_CORE_TASK_CHANGE_TRIM_H

struct core;

void change_trim_tick(struct core *core);

#endif
