/*
 * Compares the resident memory with memory_limit. config/memory_plan.h bounds what the node holds,
 * but malloc keeps freed memory in one arena while another grows. Near the limit that memory goes
 * back to the system. If this is not enough, the node admits few client requests at a time. It
 * never rejects all of them, because the excess may be permanent.
 */
#ifndef COLUMBA_NODE_SHELL_MEMORY_WATCH_H
#define COLUMBA_NODE_SHELL_MEMORY_WATCH_H

struct config;
struct log;
struct node;

/* Warns if explicit sizes do not fit in the limit. */
void memory_watch_start(const struct config *config, struct log *log);
/* About once a second. */
void memory_watch_poll(struct node *node);

#endif
