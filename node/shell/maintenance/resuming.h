/* The shell's tasks that an earlier start of the node left under way (job.h). */
#ifndef COLUMBA_NODE_SHELL_RESUMING_H
#define COLUMBA_NODE_SHELL_RESUMING_H

struct node;

/* Once the node is open: each goes on, or has failed and says so. */
void resuming_start(struct node *node);

#endif
