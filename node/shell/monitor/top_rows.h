/*
 * The busiest tables and partitions of application rows, for top.h. Names come from the requests,
 * so the partitions of older clients have only an id, and count for no table.
 */
#ifndef COLUMBA_NODE_SHELL_TOP_ROWS_H
#define COLUMBA_NODE_SHELL_TOP_ROWS_H

#include <jansson.h>

#include "node/shell/monitor/hot_keys.h"
#include "node/shell/monitor/names.h"
#include "proto/message.h"

struct top_rows {
    struct hot_keys tables;
    struct hot_keys partitions;
};

/* Ignores requests that are not about rows. */
void top_rows_add(struct top_rows *top, struct names *names, const struct message *message,
                  double weight, double bytes);
/* Adds "keyspace" and "is_default_keyspace" to each row of a report's list. */
void top_rows_keyspaces_add(const struct node *node, json_t *rows);

#endif
