/*
 * The listener: accepts connections. Whether there is a place for one shows when it has said whose
 * it is (handshake.h).
 */
#ifndef COLUMBA_NODE_SHELL_LISTENER_H
#define COLUMBA_NODE_SHELL_LISTENER_H

#include <stdbool.h>
#include <uv.h>

#include "base/error.h"

#define LISTENER_BACKLOG 1024
/* What the system takes ahead of what it can send: enough to keep a fast reader busy meanwhile. */
#define LISTENER_UNSENT_BYTES (256u * 1024u)

struct config;
struct log;
struct node;

struct listener {
    uv_tcp_t tcp;
    bool is_open;
    bool has_waiting; /* one for which there was no memory: libuv tells of no other before it */
};

/* ERR_IN_USE, ERR_IO: out_text (CONFIG_PROBLEM_BYTES) says why. */
enum columba_error listener_open(struct node *node, char *out_text);
/* Now and then: takes the connection that waits. */
void listener_look(struct node *node);
/* No further connections. May be called twice. */
void listener_close(struct node *node);

/* Replaces a host name in config->listen_address by its IP address, once for the process and before
 * any node runs. False: logged. */
bool listener_resolve(struct config *config, struct log *log);

#endif
