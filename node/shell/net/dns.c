#include "node/shell/net/dns.h"

#include <ares.h>
#include <stdlib.h>

#include "base/list.h"

/* For each name server. Callers repeat a failed lookup. */
#define DNS_TIMEOUT_MS 1000
#define DNS_TRIES 2
/* How often pending lookups are checked for timeouts. */
#define DNS_TICK_MS 100u

struct dns {
    uv_timer_t tick;
    ares_channel channel; /* NULL while idle, so that a changed resolv.conf is read */
    struct list sockets;
    unsigned pending;
    bool has_timed_out; /* a lookup on this channel */
    int family;
};

struct dns_socket {
    uv_poll_t poll;
    struct list link;
    struct dns *dns;
    ares_socket_t fd;
};

static void owner_free(uv_handle_t *handle)
{
    free(handle->data);
}

static void socket_ready(uv_poll_t *poll, int status, int events)
{
    const struct dns_socket *socket = poll->data;
    /* c-ares learns of an error by using the socket. */
    const bool reads = status < 0 || (events & UV_READABLE) != 0;
    const bool writes = status < 0 || (events & UV_WRITABLE) != 0;
    ares_process_fd(socket->dns->channel, reads ? socket->fd : ARES_SOCKET_BAD,
                    writes ? socket->fd : ARES_SOCKET_BAD);
}

static struct dns_socket *socket_find(struct dns *dns, ares_socket_t fd)
{
    list_for_each_safe(link, &dns->sockets)
    {
        struct dns_socket *socket = container_of(link, struct dns_socket, link);
        if (socket->fd == fd) {
            return socket;
        }
    }
    return NULL;
}

static struct dns_socket *socket_add(struct dns *dns, ares_socket_t fd)
{
    struct dns_socket *socket = calloc(1, sizeof *socket);
    if (socket == NULL || uv_poll_init_socket(dns->tick.loop, &socket->poll, fd) != 0) {
        free(socket);
        return NULL;
    }
    socket->poll.data = socket;
    socket->dns = dns;
    socket->fd = fd;
    list_init(&socket->link);
    list_append(&dns->sockets, &socket->link);
    return socket;
}

/* The lookups of a socket that cannot be watched time out. */
static void socket_watch(void *dns, ares_socket_t fd, int reads, int writes)
{
    const int events = (reads ? UV_READABLE : 0) | (writes ? UV_WRITABLE : 0);
    struct dns_socket *socket = socket_find(dns, fd);
    if (socket == NULL && events != 0) {
        socket = socket_add(dns, fd);
    }
    if (socket != NULL && events != 0) {
        uv_poll_start(&socket->poll, events, socket_ready);
    } else if (socket != NULL) {
        list_remove(&socket->link);
        uv_close((uv_handle_t *)&socket->poll, owner_free);
    }
}

static void channel_close(struct dns *dns)
{
    if (dns->channel != NULL) {
        ares_destroy(dns->channel);
        dns->channel = NULL;
    }
    dns->has_timed_out = false;
    uv_timer_stop(&dns->tick);
}

static void tick_fired(uv_timer_t *timer)
{
    struct dns *dns = timer->data;
    ares_process_fd(dns->channel, ARES_SOCKET_BAD, ARES_SOCKET_BAD);
    if (dns->pending == 0) {
        channel_close(dns);
    }
}

static int channel_open(struct dns *dns)
{
    struct ares_options options = {.timeout = DNS_TIMEOUT_MS,
                                   .tries = DNS_TRIES,
                                   .sock_state_cb = socket_watch,
                                   .sock_state_cb_data = dns};
    const int status = ares_init_options(
        &dns->channel, &options, ARES_OPT_TIMEOUTMS | ARES_OPT_TRIES | ARES_OPT_SOCK_STATE_CB);
    if (status == ARES_SUCCESS) {
        uv_timer_start(&dns->tick, tick_fired, DNS_TICK_MS, DNS_TICK_MS);
    }
    return status;
}

static void lookup_done(void *argument, int status, int timeouts, struct ares_addrinfo *result)
{
    struct dns_lookup *lookup = argument;
    struct address_list found = {0};
    (void)timeouts;
    lookup->is_pending = false;
    lookup->dns->pending--;
    lookup->dns->has_timed_out |= status == ARES_ETIMEOUT;
    if (result != NULL) {
        for (const struct ares_addrinfo_node *at = result->nodes; at != NULL; at = at->ai_next) {
            address_list_add_socket(&found, at->ai_addr, lookup->port);
        }
        ares_freeaddrinfo(result);
    }
    if (status == ARES_SUCCESS && found.count == 0) {
        status = ARES_ENODATA;
    }
    if (status != ARES_EDESTRUCTION) {
        lookup->done(lookup, &found, status == ARES_SUCCESS ? NULL : ares_strerror(status));
    }
}

void dns_lookup_start(struct dns *dns, struct dns_lookup *lookup, const struct address *name)
{
    const struct ares_addrinfo_hints hints = {.ai_family = dns->family, .ai_socktype = SOCK_STREAM};
    /* Overlapping lookups at a dead name server would keep its channel open for ever. */
    if (lookup->is_pending || (dns->has_timed_out && dns->pending > 0)) {
        return;
    }
    if (dns->has_timed_out) {
        channel_close(dns);
    }
    lookup->is_pending = true;
    lookup->port = name->port;
    lookup->dns = dns;
    dns->pending++;
    const int status = dns->channel == NULL ? channel_open(dns) : ARES_SUCCESS;
    if (status == ARES_SUCCESS) {
        ares_getaddrinfo(dns->channel, name->host, NULL, &hints, lookup_done, lookup);
    } else {
        lookup_done(lookup, status, 0, NULL);
    }
}

struct dns *dns_create(uv_loop_t *loop, int family)
{
    struct dns *dns = calloc(1, sizeof *dns);
    if (dns != NULL) {
        uv_timer_init(loop, &dns->tick);
        dns->tick.data = dns;
        dns->family = family;
        list_init(&dns->sockets);
    }
    return dns;
}

void dns_destroy(struct dns *dns)
{
    if (dns != NULL) {
        channel_close(dns);
        uv_close((uv_handle_t *)&dns->tick, owner_free);
    }
}
