/*
 * Reloads the configuration file on SIGHUP and on the admin command `reload`. A file with any error
 * changes nothing. Connections and requests in flight are not disturbed.
 *
 * SIGHUP stays blocked and is polled for. A libuv handler would be missing while the node starts or
 * is re-created for a new ring, and the signal would then end the process.
 */
#ifndef COLUMBA_NODE_SHELL_RELOAD_H
#define COLUMBA_NODE_SHELL_RELOAD_H

#include <stdbool.h>

struct call;
struct config;
struct node;

struct reload {
    const char *path;      /* NULL: the configuration is not from a file */
    struct config *config; /* the node's */
    /* Passes the configuration to the parts that keep copies. False: no memory. */
    bool (*apply)(struct node *node);
};

/* Call it before the first thread starts, and after the last child process. */
void reload_signal_block(void);
void reload_signal_poll(struct node *node);
void reload_run(const struct call *call);

#endif
