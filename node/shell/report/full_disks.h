/* Names the nodes whose data disks are full, for errors and waits that they may be the cause of. */
#ifndef COLUMBA_NODE_SHELL_FULL_DISKS_H
#define COLUMBA_NODE_SHELL_FULL_DISKS_H

#include "proto/message.h"

#define FULL_DISKS_BYTES 96U

struct node;

struct explained_status {
    struct message message;
    char text[512];
};

/* "node2, node3": as many as fit. False: there is none. */
bool full_disks_name(const struct node *node, char out_names[FULL_DISKS_BYTES]);
/* The response itself, or a copy in `buffer` whose text has the names. */
const struct message *full_disks_explain(const struct node *node, const struct message *response,
                                         struct explained_status *buffer);

#endif
