/*
 * The handshake: HELLO from whoever connected, and WELCOME or a STATUS that says what does not fit
 * (version, cluster, a node that nobody knows, no place left) and what would. A node is known by
 * its certificate. On a plain connection it has to come from its own address: that is all there is
 * to know it by.
 */
#ifndef COLUMBA_NODE_SHELL_HANDSHAKE_H
#define COLUMBA_NODE_SHELL_HANDSHAKE_H

#include "node/shell/net/connection.h"
#include "node/store/files/data_identity.h"

/* Why one that greets as a node is not taken for it. */
enum handshake_stranger {
    STRANGER_UNLISTED,
    STRANGER_NAMESAKE,
    STRANGER_ELSEWHERE,
    STRANGER_UNPROVEN,
    STRANGER_KINDS,
};

/* Greets back, and the connection is a client's or a node's; or refuses and ends it. */
void handshake_hello(struct connection *connection, uint64_t asked_id,
                     const struct message_hello *hello);
/* Greets a client back at once if it is going to be let in, which saves it a round trip. It takes
 * no place and is refused nothing: both wait for the HELLO itself. */
void handshake_foretold(struct connection *connection, uint64_t asked_id,
                        const struct message_hello *hello);
/* Sends a connected client the present ring and addresses. */
void handshake_welcome_push(struct connection *connection);

struct node;

/* Sends another WELCOME to the clients that got none with a confirmed time, if there is one now. */
void handshake_time_push(struct node *node);
/* With each sweep: after a node has moved, sends clients another WELCOME. */
void handshake_addresses_push(struct node *node);

#endif
