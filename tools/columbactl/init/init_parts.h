/*
 * What `columbactl init` can add to the nodes: gateways, the push relay, the web chat and a proxy
 * with TLS. This file checks their options, and decides where each part runs and which secrets it
 * gets.
 *
 * Every checked text is visible ASCII without quotes or backslashes. So it is one word for systemd,
 * and stays as it is inside the single quotes of YAML, of an environment file and of a shell.
 */
#ifndef COLUMBA_CLIENT_TOOLS_INIT_PARTS_H
#define COLUMBA_CLIENT_TOOLS_INIT_PARTS_H

#include "base/host_name.h"
#include "cli/tool.h"

#define INIT_GATEWAY_PORT 7480U
#define INIT_WEB_PORT 8080U
#define INIT_RELAY_PORT 8090U
/* A gateway serves thousands of devices. */
#define INIT_GATEWAYS_MAX 64U
#define INIT_ADDRESS_BYTES (HOST_NAME_MAX_BYTES + 16)
/* As push_secret allows. */
#define INIT_SIGNING_SECRET_BYTES 129U
#define INIT_HOST_SECRETS_MAX 8U

/* As popt fills them. NULL: not given. */
struct init_part_options {
    char **gateway_hosts;
    char *relay_host;
    char *relay_contact;
    char *web_host;
    char *public_name;
    char *oidc_issuer;
    char *oidc_client;
    char *oidc_secret;
    char *oidc_user_claim;
    char *webhook_url;
    char *send_check_url;
};

/* Equal hosts are the same pointer, also among the nodes' hosts. */
struct init_parts {
    const struct init_part_options *options;
    const char *gateways[INIT_GATEWAYS_MAX];
    unsigned gateway_count;
    bool is_gateway_local;  /* nobody placed it, so it serves only its own host */
    bool is_relay_local;    /* its host has all the nodes, and the web chat */
    const char *relay_host; /* NULL: there is no relay */
    const char *web_host;   /* of the proxy too; NULL: there is no web chat */
    const char *other_hosts[INIT_GATEWAYS_MAX + 2]; /* which have no node */
    unsigned other_count;
    /* Set when the keys are written. */
    char push_secret[INIT_SIGNING_SECRET_BYTES];
    char hook_secret[INIT_SIGNING_SECRET_BYTES];
};

/* A file of the keys folder, and where under /etc/columba its part's unit finds it. */
struct init_secret {
    const char *name;
    const char *place;
};

/* False: the usage error was printed. */
bool init_host_check(struct tool *tool, const char *host);
bool init_hosts_equal(const char *a, const char *b);
bool init_parts_plan(struct tool *tool, const struct init_part_options *options,
                     const char *const *node_hosts, unsigned node_host_count,
                     struct init_parts *parts);
void init_part_options_clear(struct init_part_options *options);

/* Whether any part has a unit. */
bool init_parts_exist(const struct init_parts *parts);
bool init_has_gateway(const struct init_parts *parts, const char *host);
bool init_has_proxy(const struct init_parts *parts, const char *host);
bool init_config_is_secret(const struct init_parts *parts);
/* Returns their number. A name can come twice, for two parts. */
unsigned init_host_secrets(const struct init_parts *parts, const char *host,
                           struct init_secret out_secrets[INIT_HOST_SECRETS_MAX]);

struct init_address {
    char text[INIT_ADDRESS_BYTES]; /* HOST:PORT */
};
/* Where others reach a part. */
struct init_address init_gateway_address(const struct init_parts *parts, unsigned index);
struct init_address init_relay_address(const struct init_parts *parts);
/* As a node does: on its host's IP address, or for a name on all IPv4 interfaces. */
struct init_address init_listen_address(const char *host, bool is_local, unsigned port);

#endif
