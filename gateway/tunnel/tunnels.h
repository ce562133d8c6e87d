/*
 * The gateway's tunnels (proto/tunnel.h): who gets one, to which node, and for how long.
 *
 * Before its login, a tunnel is an HTTP connection with the read timeout. A valid JWT takes one of
 * count_max slots. Only a device that the cluster has accepted can displace its user's oldest
 * tunnel. A tunnel ends with its JWT or its certificate, or when its client stays silent.
 */
#ifndef COLUMBA_GATEWAY_TUNNEL_TUNNELS_H
#define COLUMBA_GATEWAY_TUNNEL_TUNNELS_H

#include "gateway/http/http.h"
#include "gateway/tunnel/relay.h"

#define TUNNEL_BUCKETS 4096U

struct tunnel_config {
    bool is_enabled;
    const char *keyspace; /* "": the default one */
    uint64_t count_max;
    uint64_t user_count_max;
    uint64_t ttl_s;
    uint64_t ping_ms;
};

struct tunnels {
    struct list all;
    struct list buckets[TUNNEL_BUCKETS]; /* accepted ones by user, oldest first */
    size_t count;                        /* slots taken */
    struct relay_totals totals;
    uint64_t opened;
    uint64_t rejected;
    uint64_t displaced;
    uint64_t timeouts;
};

struct gateway;

void tunnels_init(struct tunnels *tunnels);
/* Answers a request for TUNNEL_PATH. */
void tunnels_route(struct gateway *gateway, struct http_request *request);
/* For http_server.upgraded. */
void tunnels_adopt(struct http_server *server, struct http_request *request, int fd);
/* Pings and enforces deadlines. While the gateway drains, it closes every tunnel. */
void tunnels_tick(struct gateway *gateway);

#endif
