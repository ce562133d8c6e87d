#include "node/shell/net/locator.h"

#include "node/shell/node.h"

static const struct address_entry *entry_of(const struct locator *locator)
{
    return &locator->node->addresses.entries[locator->index];
}

static void lookup_done(struct dns_lookup *lookup, const struct address_list *found,
                        const char *failure)
{
    struct locator_name *name = container_of(lookup, struct locator_name, lookup);
    struct locator *locator = name->locator;
    struct node *node = locator->node;
    locator->failure = failure;
    if (failure != NULL) {
        return;
    }
    const bool is_new = !address_list_has(&name->found, &found->at[0]);
    name->found = *found;
    if (entry_of(locator)->ip.port == 0) {
        address_book_set(node, locator->index, node_address(node, locator->index), &found->at[0]);
    }
    if (is_new) {
        locator->resolved(locator);
    }
}

void locator_init(struct locator *locator, struct node *node, uint16_t index,
                  void (*resolved)(struct locator *locator))
{
    *locator = (struct locator){.node = node, .index = index, .resolved = resolved};
    for (unsigned i = 0; i < LOCATOR_NAMES; i++) {
        locator->names[i].lookup.done = lookup_done;
        locator->names[i].locator = locator;
    }
}

/* Gossip goes to the same IP addresses, from a socket of the listening address's family. */
static int family_of(const struct address *listen)
{
    if (!listen->is_ipv6) {
        return AF_INET;
    }
    return address_is_wildcard(listen) ? AF_UNSPEC : AF_INET6;
}

static void name_resolve(struct node *node, struct locator_name *name,
                         const struct address *address)
{
    if (!address->is_name) {
        return;
    }
    if (node->dns == NULL) {
        node->dns = dns_create(&node->loop, family_of(&node->config->listen_address));
    }
    if (node->dns != NULL) {
        dns_lookup_start(node->dns, &name->lookup, address);
    }
}

/* The source's IP address with the port that the peer listens on. */
static struct address source_of(const struct locator *locator)
{
    struct address source = locator->source;
    if (source.port != 0) {
        source.port = locator->gossiped.port != 0
                          ? locator->gossiped.port
                          : node_address(locator->node, locator->index)->port;
    }
    return source;
}

static void candidate_add(const struct locator *locator, const struct address *address,
                          struct address_list *candidates)
{
    if (address->port != 0 && !address->is_name && !address_list_has(&locator->tried, address)) {
        address_list_add(candidates, address);
    }
}

/* The most promising address that this round has not tried. */
static bool candidate_find(const struct locator *locator, struct address *out_address)
{
    const struct address_entry *entry = entry_of(locator);
    const struct address source = source_of(locator);
    struct address_list candidates = {0};
    candidate_add(locator, &locator->hint, &candidates);
    candidate_add(locator, &entry->ip, &candidates);
    candidate_add(locator, node_address(locator->node, locator->index), &candidates);
    for (unsigned i = 0; i < LOCATOR_NAMES; i++) {
        for (unsigned k = 0; k < locator->names[i].found.count; k++) {
            candidate_add(locator, &locator->names[i].found.at[k], &candidates);
        }
    }
    if (locator->gossiped.port == 0) {
        candidate_add(locator, &source, &candidates);
    }
    candidate_add(locator, &entry->listed, &candidates);
    candidate_add(locator, &entry->in_ring, &candidates);
    if (candidates.count == 0 || locator->tried.count == ADDRESS_LIST_MAX) {
        return false;
    }
    *out_address = candidates.at[0];
    return true;
}

bool locator_has_more(const struct locator *locator)
{
    struct address next;
    return candidate_find(locator, &next);
}

bool locator_next(struct locator *locator)
{
    const struct address *advertised = node_address(locator->node, locator->index);
    const struct address *listed = &entry_of(locator)->listed;
    name_resolve(locator->node, &locator->names[0], advertised);
    if (!address_equal(listed, advertised)) {
        name_resolve(locator->node, &locator->names[1], listed);
    }
    if (!locator_has_more(locator)) {
        locator->tried.count = 0;
    }
    if (!candidate_find(locator, &locator->target)) {
        return false;
    }
    address_list_add(&locator->tried, &locator->target);
    return true;
}

void locator_restart(struct locator *locator)
{
    locator->tried.count = 0;
    address_list_add(&locator->tried, &locator->target);
}

bool locator_hint_update(struct locator *locator)
{
    const bool is_named = locator->gossiped.port != 0
                              ? locator->gossiped.is_name
                              : node_address(locator->node, locator->index)->is_name;
    const struct address hint = is_named ? source_of(locator) : locator->gossiped;
    if (hint.port == 0 || address_is_wildcard(&hint) || address_equal(&hint, &locator->hint)) {
        return false;
    }
    locator->hint = hint;
    locator->tried.count = 0;
    return true;
}

/* What the sender of a WELCOME lists for itself. */
static void advertised_read(const struct message_welcome *welcome, struct address *out_address)
{
    for (uint32_t i = 0; i < welcome->node_count; i++) {
        const struct message_node *listed = &welcome->nodes[i];
        if (id_equal(&listed->host_id, &welcome->host_id)) {
            (void)address_of_host(listed->address, listed->port, out_address);
        }
    }
}

/* For clients that need IP addresses. A node's own name often resolves to loopback for itself. */
static void own_ip_learn(struct node *node, const uv_tcp_t *tcp)
{
    const struct address *advertised = node_address(node, node->self);
    union address_socket socket;
    struct address ip;
    int size = sizeof socket;
    if (advertised->is_name && uv_tcp_getsockname(tcp, &socket.any, &size) == 0 &&
        address_of_socket(&socket.any, &ip) &&
        (!address_is_loopback(&ip) || node->addresses.entries[node->self].ip.port == 0)) {
        ip.port = advertised->port;
        address_book_set(node, node->self, advertised, &ip);
    }
}

void locator_confirm(struct locator *locator, const struct message_welcome *welcome,
                     const uv_tcp_t *tcp)
{
    struct node *node = locator->node;
    struct address advertised = *node_address(node, locator->index);
    if (address_book_allows_moves(node)) {
        advertised_read(welcome, &advertised);
    }
    locator->tried.count = 0;
    own_ip_learn(node, tcp);
    address_book_set(node, locator->index, &advertised, &locator->target);
}
