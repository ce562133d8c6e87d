/*
 * Passports: the identity that this node has, and what others have shown of theirs. On a plain
 * connection nobody shows anything, and everybody is taken at his word.
 *
 * The files that say so are read again when they change, so nobody has to start a node because of a
 * certificate; and those who count no more then go at once.
 */
#ifndef COLUMBA_NODE_SHELL_PASSPORT_H
#define COLUMBA_NODE_SHELL_PASSPORT_H

#include <sys/stat.h>

#include "node/shell/net/stream.h"
#include "node/shell/os/log_limit.h"
#include "trust/identity.h"
#include "trust/revoked.h"

/* A list of them is no longer than a megabyte. */
#define PASSPORT_REVOKED_BYTES (1u * MIB)

struct config;
struct node;

/* From this long before its certificate expires a node warns, once a day. */
#define PASSPORT_WARNING_DAYS 30u

/* How long packets between nodes are still taken under the key before: clocks differ. */
#define PASSPORT_GOSSIPED_MS (UINT64_C(10) * 60 * 1000)

struct passport {
    /* If the configuration names one; and the one before it, by which handshakes may have begun. */
    struct identity identities[2];
    unsigned current;
    struct stat identity_file;          /* as it was read last */
    uint64_t looked_ms;                 /* Unix time */
    struct revoked *revoked;            /* NULL: nobody is */
    struct stat revoked_file;           /* as it was read last */
    struct revoked_nodes revoked_nodes; /* of `revoked`, for clients */
    struct log_limit scope_lines;
};

/* Reads the files that the configuration names. ERR_CONFIGURATION: out_text (CONFIG_PROBLEM_BYTES)
 * says what is wrong with one. */
enum columba_error passport_open(struct node *node, char *out_text);
/* The same for a node that does not start, whose host id is `self`. */
enum columba_error passport_check(const struct config *config, const struct id *self,
                                  char *out_text);
void passport_clear(struct node *node);
/* NULL: the node has none. */
const struct identity *passport_of(const struct node *node);
/* Reads again what has changed. True: somebody who was let in may count no more. */
bool passport_look(struct node *node);
/* What packets between nodes are sealed with, and what else is taken. */
void passport_gossip_keys(const struct node *node, const uint8_t **out_key,
                          const uint8_t **out_other);

/* Whether this host is at the other end. */
bool passport_shows(const struct node *node, const struct stream *stream, const struct id *host);
/* Whether this node has connected to itself, as its file sweeper does. It is then a service. */
bool passport_is_own(const struct node *node, const struct stream *stream);
/* Why the other end may not have this role, or a connection at all; NULL: it may. */
const char *passport_flaw(const struct node *node, const struct stream *stream,
                          enum peer_role role);
/* Why a client may not use the keyspace of this name, which need not exist; NULL: it may. */
const char *passport_keyspace_flaw(struct node *node, const struct stream *stream,
                                   struct slice keyspace);
/* Whether its certificate has ended since it was shown. Not a node's: those of a cluster end
 * together, and it would fall apart in that second. */
bool passport_has_ended(const struct node *node, const struct stream *stream);
/* Whether it may ask this at all: a token is good for one thing. */
bool passport_may(const struct stream *stream, const struct message *request);
/* The one user whom it speaks for; zero: for everybody. */
struct id passport_user(const struct stream *stream);
/* The user whose identity or token it has; NULL: it is none's. */
const struct id *passport_holder(const struct stream *stream);

#endif
