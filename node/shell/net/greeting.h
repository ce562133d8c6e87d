/* What a node says of itself and its cluster: HELLO to a node, WELCOME to whoever greets it. */
#ifndef COLUMBA_NODE_SHELL_GREETING_H
#define COLUMBA_NODE_SHELL_GREETING_H

#include "base/error.h"
#include "proto/message.h"
#include "ring/topology.h"

struct node;

/* Parts of WELCOME that stay. */
struct greeting {
    struct message_node *nodes;
    uint32_t pushed_version; /* of the address book: all clients have it */
    bool owes_time;          /* a WELCOME had WELCOME_LACKS_TIME */
    struct message_factor factors[TOPOLOGY_VARIANTS_MAX][DATACENTERS_MAX];
};

/* ERR_NO_MEMORY. */
enum columba_error greeting_prepare(struct node *node);
void greeting_clear(struct node *node);

/* Puts the current addresses into the next WELCOME. */
void greeting_addresses_set(struct node *node);
struct message greeting_hello(const struct node *node);
/* In the keyspace of the connection. `is_to_node`: with all that nodes have agreed on about the
 * ring.
 */
struct message greeting_welcome(const struct node *node, const struct topology_keyspace *keyspace,
                                uint32_t protocol, bool is_to_node);
/* For a node that repeats its HELLO: leaves out the other nodes, and a document that it has. */
void greeting_shorten(const struct node *node, const struct message_hello *hello,
                      struct message_welcome *welcome);

#endif
