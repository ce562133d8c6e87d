/* The options of `columba-gateway serve` that concern tunnels. */
#ifndef COLUMBA_GATEWAY_TUNNEL_OPTIONS_H
#define COLUMBA_GATEWAY_TUNNEL_OPTIONS_H

#include "gateway/gateway.h"

struct tunnel_options {
    int is_enabled;
    char *ttl;
    char *count;
    char *user_count;
    char *ping;
};

/* Fills config->tunnel, after its keyring and HTTP limits. False: the usage error was printed. */
bool tunnel_options_read(struct tool *tool, const struct tunnel_options *options,
                         struct gateway_config *config);

#endif
