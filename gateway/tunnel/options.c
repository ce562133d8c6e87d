#include "gateway/tunnel/options.h"

#include <columba_gateway.h>

#define TTL_DEFAULT_S 3600U
/* As many as a user can have encrypting devices. */
#define USER_COUNT_DEFAULT 32U
/* Half the 60 s after which common load balancers close an idle connection. */
#define PING_DEFAULT_S 30U
#define PING_MAX_S 3600U

static bool number_read(struct tool *tool, const char *option, const char *text, uint64_t max,
                        uint64_t *out_number)
{
    return text == NULL || tool_number(tool, option, text, 1, max, out_number);
}

static const char *setup_problem(const struct tunnel_options *options,
                                 const struct gateway_config *config)
{
    if (!config->tunnel.is_enabled) {
        const bool has_options = options->ttl != NULL || options->count != NULL ||
                                 options->user_count != NULL || options->ping != NULL;
        return has_options ? "the options for tunnels need --issuer or --tunnel" : NULL;
    }
    if (config->keyring->identity == NULL) {
        return "tunnels need a cluster with keys: pass a service identity with --identity";
    }
    /* With TLS, libmicrohttpd 0.9.75 stalls large transfers and spins on a slow reader. */
    if (config->keyring->tls != NULL) {
        return "tunnels do not work with --tls-cert: let a proxy terminate TLS";
    }
    return NULL;
}

bool tunnel_options_read(struct tool *tool, const struct tunnel_options *options,
                         struct gateway_config *config)
{
    const unsigned connections = config->http.connections_max;
    struct tunnel_config *tunnel = &config->tunnel;
    *tunnel = (struct tunnel_config){
        .is_enabled = options->is_enabled || config->keyring->issuer != NULL,
        .keyspace = tool_keyspace(tool) != NULL ? tool_keyspace(tool) : "",
        .count_max = connections - connections / 4, /* the rest is for calls and health checks */
        .user_count_max = USER_COUNT_DEFAULT,
        .ttl_s = TTL_DEFAULT_S};
    const char *problem = setup_problem(options, config);
    if (problem != NULL) {
        tool_wrong(tool, "%s", problem);
        return false;
    }
    uint64_t ping_s = PING_DEFAULT_S;
    const bool is_read =
        number_read(tool, "--certificate-ttl", options->ttl, COLUMBA_LOGIN_TTL_MAX_S,
                    &tunnel->ttl_s) &&
        number_read(tool, "--max-tunnels", options->count, connections, &tunnel->count_max) &&
        number_read(tool, "--max-user-tunnels", options->user_count, connections,
                    &tunnel->user_count_max) &&
        number_read(tool, "--tunnel-ping", options->ping, PING_MAX_S, &ping_s);
    tunnel->ping_ms = ping_s * 1000;
    return is_read;
}
