/*
 * When the node last had corrupt data. Recovery replaces the store within seconds, but the disk
 * that caused it stays, so the time outlasts both the store and the process. It is the modification
 * time of an empty file in the data directory, which a full disk can hold too.
 */
#ifndef COLUMBA_NODE_SHELL_CORRUPTION_H
#define COLUMBA_NODE_SHELL_CORRUPTION_H

#include <stdint.h>

struct node;

/* `uncounted`: findings to add to the counter `damage`, because the open store has not seen them.
 */
void corruption_note(struct node *node, uint64_t uncounted);
/* Sets the gauge `corruption_time` from the file. */
void corruption_recall(struct node *node);

#endif
