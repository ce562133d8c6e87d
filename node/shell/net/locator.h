/*
 * Chooses the IP address of each attempt to connect to a peer. Attempts take turns among:
 *
 *   - the hint: where gossip, or the peer's own connection to this node, shows it to be;
 *   - where it was last reached;
 *   - its advertised and listed addresses (address_book.h).
 *
 * Every attempt starts a new lookup of the host names but does not wait for it, so nodes reconnect
 * while DNS is down or stale. A wrong address costs one attempt: the handshake checks who answers.
 */
#ifndef COLUMBA_NODE_SHELL_LOCATOR_H
#define COLUMBA_NODE_SHELL_LOCATOR_H

#include "node/shell/net/dns.h"
#include "proto/message.h"

struct node;

/* The advertised and the listed address may be two host names. */
#define LOCATOR_NAMES 2u

struct locator_name {
    struct dns_lookup lookup;
    struct address_list found;
    struct locator *locator;
};

struct locator {
    struct node *node;
    uint16_t index;
    void (*resolved)(struct locator *locator); /* a lookup has found a new address */
    struct locator_name names[LOCATOR_NAMES];
    const char *failure;       /* of the last lookup; NULL: none */
    struct address_list tried; /* in this round */
    /* Port 0: unknown. */
    struct address gossiped; /* of a peer with a host name: `is_name` and the port only */
    struct address source;   /* of its last connection to this node */
    struct address hint;
    struct address target; /* of the current attempt or connection */
};

void locator_init(struct locator *locator, struct node *node, uint16_t index,
                  void (*resolved)(struct locator *locator));
/* Sets `target` for a new attempt. False: no address is known yet. */
bool locator_next(struct locator *locator);
/* Whether another address is waiting to be tried in this round. */
bool locator_has_more(const struct locator *locator);
/* Starts a new round with the current attempt: addresses that failed before may work now. */
void locator_restart(struct locator *locator);
/* After `gossiped` or `source` was set. True: there is a new hint, which will be tried next. */
bool locator_hint_update(struct locator *locator);
/* The peer has authenticated itself at `target`, on that socket. */
void locator_confirm(struct locator *locator, const struct message_welcome *welcome,
                     const uv_tcp_t *tcp);

#endif
