/*
 * The journal of a node with `backup_journal: auto`. A point-in-time restore replays commit logs on
 * top of a backup, so logs from before the node's first backup would only take space and keep
 * erased data. RocksDB cannot begin to keep logs while it is open. It therefore keeps them from the
 * start, and the node deletes them until the file KEPT_LOGS_MARK_FILE is in its data directory.
 */
#ifndef COLUMBA_NODE_SHELL_KEPT_LOGS_H
#define COLUMBA_NODE_SHELL_KEPT_LOGS_H

#include <uv.h>

#define KEPT_LOGS_MARK_FILE "backed-up"

struct node;

struct kept_logs {
    uv_work_t work;
    bool is_trimming;
};

/* Before a backup's snapshot, on any thread. False: errno says why the mark is not on the disk. */
[[nodiscard]] bool kept_logs_begin(const struct node *node);
/* Deletes the closed logs, unless they are to be kept. It blocks, and may run on any thread. */
void kept_logs_trim(const struct node *node);
/* The same in the background. */
void kept_logs_poll(struct node *node);

#endif
