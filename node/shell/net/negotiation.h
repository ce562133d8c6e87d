/*
 * The protocol version of a connection. It follows the active cluster format (ring/upgrade.h), and
 * a node that learns of a newer one from a handshake makes it durable before it reads a frame.
 */
#ifndef COLUMBA_NODE_SHELL_NEGOTIATION_H
#define COLUMBA_NODE_SHELL_NEGOTIATION_H

#include <stddef.h>

#include "proto/message.h"
#include "ring/upgrade.h"

#define NEGOTIATION_TOO_OLD                                                                        \
    "the cluster's format is too new for the older node: upgrade it to columba " COLUMBA_VERSION   \
    " or later"

struct node;

/* The version to answer with; 0: there is none in common. */
uint32_t negotiation_answer(const struct node *node, const struct message_hello *hello);
/* Why there is none, and what to do. */
void negotiation_explain(const struct node *node, const struct message_hello *hello, char *out_text,
                         size_t size);
/* Logs that text if the handshake came from a member of the ring. */
void negotiation_failure_log(struct node *node, const struct message_hello *hello,
                             const char *text);
/* An authenticated node has agreed on that version. NULL, or why the connection cannot be used. */
const char *negotiation_accept(struct node *node, uint32_t protocol, uint32_t peer_protocol_max);
/* Makes them durable, then logs and gossips them. False: logged, and nothing has changed. */
bool negotiation_formats_set(struct node *node, struct formats formats);

#endif
