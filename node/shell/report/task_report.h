/*
 * Tasks (node/core/machine/tasks.h) as operators see them; the shapes are admin.h's.
 */
#ifndef COLUMBA_NODE_SHELL_TASK_REPORT_H
#define COLUMBA_NODE_SHELL_TASK_REPORT_H

#include <jansson.h>

#include "base/slice.h"
#include "node/core/machine/tasks.h"

json_t *task_report(const struct task *task, uint64_t unix_ms);
json_t *tasks_report(const struct tasks *tasks, uint64_t unix_ms);
/* "12.1"; null for NULL. */
json_t *task_id_report(const struct task *task);
/* 0: it is none. */
uint64_t task_id_read(struct slice text);

#endif
