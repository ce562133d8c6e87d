/*
 * A connection's socket: bytes are gathered while a turn lasts and leave in one write; what comes
 * in is read in large chunks and taken apart where it lies. Whatever is wrong with it (closed,
 * refused, bytes that are no frame) closes it and tells the core why.
 *
 * With an identity all of it is sealed (trust/channel.h): what the core says waits until it is
 * certain that a node of the cluster is at the other end. A node that was met at this address
 * before gets a copy of the HELLO with the handshake's first message, and so answers a round trip
 * sooner.
 */
#ifndef COLUMBA_CLIENT_SOCKET_H
#define COLUMBA_CLIENT_SOCKET_H

#include "client/runtime/library.h"
#include "client/runtime/socket_buffer.h"
#include "trust/channel.h"

/* Reads of one socket in a turn, so that one busy node does not keep the others waiting. */
#define SOCKET_READS_MAX 16u

/* Addresses of one name that are tried. */
#define ADDRESSES_MAX 8u
/* One that does not answer for this long gives way to the next; the core gives a connection three
 * seconds in all. */
#define ADDRESS_STEP_MS 900u

struct address {
    uint64_t bytes[16]; /* a struct sockaddr_storage */
    uint32_t size;
};

struct addresses {
    struct address at[ADDRESSES_MAX];
    unsigned count;
    unsigned next; /* the first that was not tried */
};

struct socket {
    int fd; /* -1: its name is being looked up, or closed and to be freed at the end of the turn */
    struct websocket *websocket; /* instead of fd, to a gateway */
    bool is_logging_in;          /* `out` and `in` hold the records of login.h */
    uint32_t number;
    struct id called; /* stands for host and port */
    bool is_connecting;
    bool wants_write;
    struct addresses *addresses; /* while connecting */
    uint64_t step_ms;            /* when the next address is tried */
    struct list connecting;      /* in client->connecting */
    struct list dirty;           /* in client->dirty, or once closed in client->dead */
    struct socket_buffer in;
    struct socket_buffer out;
    struct channel *channel; /* NULL: the connection is plain */
    struct socket_buffer sealed_in;
    struct socket_buffer sealed_out;
};

/* What a name has turned out to be. */
void socket_found(struct columba_client *client, uint32_t number,
                  const struct addresses *addresses);
void socket_not_found(struct columba_client *client, uint32_t number, const char *why);

/* socket_channel.c: all false without memory. */
bool socket_channel_make(struct columba_client *client, struct socket *socket);
/* Once what the core says first is in socket->out. */
void socket_channel_begin(struct columba_client *client, struct socket *socket);
/* What is to leave; nothing yet while the handshake lasts. */
bool socket_channel_seal(struct socket *socket);
/* Whole records become bytes of socket->in. UNTRUSTED, NO_MEMORY: out_problem says what is wrong.
 */
enum columba_error socket_channel_open(struct socket *socket, const char **out_problem);
void socket_channel_end(struct socket *socket);

#endif
