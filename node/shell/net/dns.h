/*
 * Host name lookups on the node's event loop, with c-ares: /etc/hosts and DNS, as in the client
 * library. Unlike getaddrinfo on a thread, a lookup can be cancelled, so a name server that does
 * not respond delays neither a shutdown nor a ring change.
 */
#ifndef COLUMBA_NODE_SHELL_DNS_H
#define COLUMBA_NODE_SHELL_DNS_H

#include <uv.h>

#include "node/shell/config/address.h"

struct dns;

struct dns_lookup {
    /* Called once, possibly before dns_lookup_start returns; never from dns_destroy. `failure` is
     * NULL on success. */
    void (*done)(struct dns_lookup *lookup, const struct address_list *found, const char *failure);
    bool is_pending;
    uint16_t port;
    struct dns *dns;
};

/* `family`: AF_INET, AF_INET6 or AF_UNSPEC. NULL: out of memory. */
struct dns *dns_create(uv_loop_t *loop, int family);
/* Cancels all lookups. The loop frees the memory. Accepts NULL. */
void dns_destroy(struct dns *dns);
/* Does nothing while `lookup` is pending, or while others finish after a timeout: try again. */
void dns_lookup_start(struct dns *dns, struct dns_lookup *lookup, const struct address *name);

#endif
