/*
 * A connection that came to us, from a client or from another node: handshake first, then requests.
 * Answers go back on it in whatever order they are ready.
 *
 *   HANDSHAKE  only HELLO is heard, and soon; it is answered with WELCOME, or with a STATUS that
 *              says why not. A client that foretells its HELLO may have the WELCOME before
 *   CLIENT     requests of clients, PING, ADMIN
 *   NODE       those of nodes, PING. Another HELLO leads back to HANDSHAKE (carryover.h)
 *   ADMINISTRATOR  ADMIN, PING
 *
 * Back-pressure (intake.h decides): while a connection has its fill of requests under way or of
 * unsent answers, it is not read from; one that lets its answers pile up further is closed.
 *
 * A frame that makes no sense is answered with a STATUS that says so, then the connection ends,
 * because nothing after it can be trusted. A request that is whole but not known, or not allowed
 * here, is refused by itself.
 */
#ifndef COLUMBA_NODE_SHELL_CONNECTION_H
#define COLUMBA_NODE_SHELL_CONNECTION_H

#include "node/core/machine/intake.h"
#include "node/shell/net/access.h"
#include "node/shell/net/requests.h"
#include "node/shell/net/stream.h"
#include "node/shell/net/waitlist.h"

struct held;
struct node;

enum connection_state {
    CONNECTION_HANDSHAKE,
    CONNECTION_CLIENT,
    CONNECTION_NODE,
    CONNECTION_ADMINISTRATOR,
    CONNECTION_STATES,
};

/* Long polls that came to the node before this one (carryover.h), by the client's numbers. */
struct carried_polls {
    uint64_t *ids;
    uint32_t count;
};

struct connection {
    struct stream stream;
    struct node *node;
    struct list link;      /* among the node's */
    struct list requests;  /* under way */
    struct list kin;       /* among those that have not said who they are, the nodes', or users' */
    struct list resumable; /* among those to be read from again when the turn ends */
    struct intake_asker asker;
    struct access access;
    struct waitlist waitlist;
    struct list held;      /* requests for which access.h waits for the core */
    struct list answered;  /* those that continue when the turn ends */
    struct held *blocking; /* nothing is read while this one is held */
    uint64_t name;         /* the core's name for it */
    struct id last_poller; /* the user of its last SYNC; zero: there was none */
    uint16_t peer;         /* the node's index, or NODE_NONE */
    uint16_t keyspace;     /* a client's, by number */
    struct id newcomer;   /* as an administrator it may have this node taken in, and nothing else */
    uint8_t state;        /* enum connection_state */
    bool is_welcomed;     /* ahead of its HELLO, or since it was carried over */
    bool lacks_time;      /* its last WELCOME had WELCOME_LACKS_TIME */
    bool is_resumed;      /* it was a node's before this handshake */
    uint8_t audited;      /* a bit for each kind that audit_bulk has recorded */
    uint8_t protocol;     /* the version agreed on in the handshake */
    uint8_t protocol_max; /* the newest that both know */
    uint32_t addresses_version; /* of the address book, at its last WELCOME */

    struct list paced; /* while it waits in handshake_queue.h, or in carryover.h */
    uint64_t queued_ms;
    struct carried_polls carried;
};

#define CONNECTION_USER_BUCKETS 1024u

/* All of a node's. */
struct connections {
    struct list all;
    struct list greeting; /* that have not said who they are, the oldest first */
    struct list nodes;    /* the same */
    struct list users[CONNECTION_USER_BUCKETS]; /* the same, by whose they are */
    struct list resumable;
    uint64_t names;
    /* HELLO has come: the owner settles who it is (connection_settle) or refuses. */
    void (*greeted)(struct connection *connection, uint64_t asked_id,
                    const struct message_hello *hello);
    /* HELLO is foretold (stream.h). */
    void (*foretold)(struct connection *connection, uint64_t asked_id,
                     const struct message_hello *hello);
    /* ADMIN has come, and is to be answered (request_answer). */
    void (*asked)(struct node *node, struct request *request, const struct message_admin *admin);
};

/* In the handshake, its socket not accepted yet. NULL: no memory. */
struct connection *connection_create(struct node *node);
void connection_answer(struct connection *connection, uint64_t asked_id,
                       const struct message *message);
/* It is a client's, a node's (`peer`) or an administrator's. False: there is no place left. */
bool connection_settle(struct connection *connection, enum connection_state state, uint16_t peer);
/* The node ends for a new ring version, and the connection may be carried over. */
bool connection_outlives_node(const struct connection *connection);
/* Its last words: the connection ends. */
void connection_refuse(struct connection *connection, uint64_t asked_id, enum columba_error error,
                       const char *text);

/* The core's answer to a request. */
void connection_reply(struct node *node, uint64_t request_id, const struct message *message);
/* The shell's own. Both free the request. */
void request_answer(struct node *node, struct request *request, const struct message *message);
void request_refuse(struct node *node, struct request *request, enum columba_error error,
                    const char *text);

/* How many there are of a node; the oldest of them ends. */
uint32_t connections_of_node(const struct node *node, uint16_t peer);
void connections_of_node_trim(struct node *node, uint16_t peer);

/* For the turn: starts requests whose wait is over, and reads again from those that may go on. */
void connections_resume(struct node *node);
/* A draining node gets no more events, so its waiting devices must move to another replica. */
void connections_release_polls(struct node *node);
/* Closes all, once their output has left or after a moment. */
void connections_finish(struct node *node);
void connections_close(struct node *node);
/* Ends those that may not be there any more. */
void connections_review(struct node *node);
/* Ends those whose certificates have, and gives up requests that the core has not answered for
 * long. */
void connections_sweep(struct node *node);

#endif
