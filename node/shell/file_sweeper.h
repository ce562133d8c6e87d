/*
 * A node's share of the file sweeps, so that files go in a cluster without a gateway too.
 *
 * The rule for removing a file is the client library's (client/files/check.h). A thread therefore
 * runs that library as a client of this node alone, under the node's identity. The nodes divide the
 * parts by their index in the topology. They need no lease, as any number may check a file at once.
 */
#ifndef COLUMBA_NODE_SHELL_FILE_SWEEPER_H
#define COLUMBA_NODE_SHELL_FILE_SWEEPER_H

struct node;
struct file_sweeper;

/* NULL: this node has no part, sweeps are off, or it could not start, which is logged. */
struct file_sweeper *file_sweeper_start(const struct node *node);
/* Before the node is destroyed. Takes NULL. */
void file_sweeper_stop(struct file_sweeper *sweeper);

#endif
