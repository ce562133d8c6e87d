/*
 * Tasks of a node: how `columbactl` shows them, and how it waits for one with a progress bar.
 */
#ifndef COLUMBA_CLIENT_TOOLS_COLUMBACTL_TASKS_H
#define COLUMBA_CLIENT_TOOLS_COLUMBACTL_TASKS_H

#include <jansson.h>

#include "cli/tool.h"

/* A list of them, or one. */
void show_tasks(const json_t *answer);
/* "812 of 4096 pieces, 120/s, 27 s left" */
#define TASK_PROGRESS_BYTES 160
void show_progress(const json_t *task, char out_text[TASK_PROGRESS_BYTES]);
/* All waits of a command share one --timeout, counted from the first call of this. Without the
 * option it never expires. */
bool wait_has_expired(struct tool *tool);
/* The answer to `tasks show ID` when the task is over; the caller destroys it. NULL: it could not
 * be asked for, or the wait expired, which was said. */
struct columba_future *task_follow(struct tool *tool, const char *node, const char *id);
/* How the task of such an answer ended; said, if not well. `node` is the one that was named, or
 * NULL. */
bool task_is_done(struct tool *tool, const char *node, const char *answer);

#endif
