/*
 * The node's HTTP server: metrics, health probes and the console. It has a thread of its own and
 * lives as long as the process, so it responds while the node starts or reloads its ring. It owns
 * the monitor, which also runs when `http_listen` is off.
 */
#ifndef COLUMBA_NODE_SHELL_HTTP_SERVER_H
#define COLUMBA_NODE_SHELL_HTTP_SERVER_H

#include "base/error.h"

struct config;
struct http_server;
struct log;
struct node;

/* After sandbox_enter, which covers only threads that start later. NULL: the reason was logged. */
struct http_server *http_server_create(const struct config *config, struct log *log);
void http_server_destroy(struct http_server *server);
/* Calls node_run, and serves that node's data meanwhile. */
enum columba_error http_server_run_node(struct http_server *server, struct node *node);

#endif
