#include "tools/columbactl/init/init_part_files.h"

#include "base/assert.h"
#include "tools/columbactl/init/init_part_start.h"

#define GATEWAY_FILES "/run/columba-gateway/"
#define WEB_CHAT_FILES "/run/columba-web-chat/"

static void option_print(FILE *out, const char *name, const char *value)
{
    if (value != NULL) {
        fprintf(out, " --%s %s", name, value);
    }
}

void init_gateway_env_print(FILE *out, const struct init_node *node)
{
    const struct init_parts *parts = &node->plan->parts;
    const struct init_part_options *options = parts->options;
    fputs("# After a change: systemctl restart columba-gateway\nCOLUMBA_CONTACT='", out);
    init_contacts_print(out, node->plan);
    fprintf(out, "'\nGATEWAY_OPTIONS='--listen %s",
            init_listen_address(node->host, parts->is_gateway_local, INIT_GATEWAY_PORT).text);
    option_print(out, "issuer", GATEWAY_FILES "issuer");
    option_print(out, "jwt-key", GATEWAY_FILES "jwt.key");
    if (options->oidc_issuer != NULL) {
        option_print(out, "oidc-issuer", options->oidc_issuer);
        option_print(out, "jwt-audience", options->oidc_client);
        option_print(out, "jwt-user-claim", options->oidc_user_claim);
    }
    if (options->webhook_url != NULL) {
        option_print(out, "webhook-url", options->webhook_url);
        option_print(out, "webhook-secret", GATEWAY_FILES "hook.secret");
    }
    if (options->public_name != NULL) {
        fprintf(out, " --cors-origin https://%s --file-quota 1024", options->public_name);
    } else if (parts->web_host != NULL) {
        fprintf(out, " --cors-origin http://127.0.0.1:%u --cors-origin http://localhost:%u",
                INIT_WEB_PORT, INIT_WEB_PORT);
    }
    fputs("'\n", out);
}

void init_relay_env_print(FILE *out, const struct init_node *node)
{
    const struct init_parts *parts = &node->plan->parts;
    const struct init_part_options *options = parts->options;
    fprintf(out, "# After a change: systemctl restart columba-relay\nRELAY_OPTIONS='--listen %s",
            init_listen_address(node->host, parts->is_relay_local, INIT_RELAY_PORT).text);
    if (options->relay_contact != NULL) {
        option_print(out, "contact", options->relay_contact);
    } else if (options->public_name != NULL) {
        fprintf(out, " --contact https://%s", options->public_name);
    } else {
        option_print(out, "contact", "mailto:admin@example.com");
    }
    fputs("'\n", out);
}

void init_web_chat_env_print(FILE *out, const struct init_node *node)
{
    const struct init_parts *parts = &node->plan->parts;
    const struct init_part_options *options = parts->options;
    fputs("# After a change: systemctl restart columba-web-chat\n"
          "WEB_CHAT_OPTIONS='--listen 127.0.0.1",
          out);
    if (options->public_name != NULL) {
        option_print(out, "gateway", "/");
    }
    for (unsigned i = 0; options->public_name == NULL && i < parts->gateway_count; i++) {
        fprintf(out, " --gateway http://%s", init_gateway_address(parts, i).text);
    }
    if (parts->relay_host != NULL) {
        fprintf(out, " --relay http://%s", init_relay_address(parts).text);
    }
    if (options->oidc_issuer == NULL) {
        COLUMBA_ASSERT(options->public_name == NULL);
        option_print(out, "jwt-key", WEB_CHAT_FILES "jwt.key");
        option_print(out, "accounts", "/var/lib/columba-web-chat/accounts");
    }
    option_print(out, "oidc-issuer", options->oidc_issuer);
    option_print(out, "oidc-client", options->oidc_client);
    option_print(out, "oidc-user-claim", options->oidc_user_claim);
    if (options->oidc_secret != NULL) {
        option_print(out, "oidc-secret", WEB_CHAT_FILES "oidc.secret");
    }
    fputs("'\n", out);
}

void init_caddyfile_print(FILE *out, const struct init_node *node)
{
    const struct init_parts *parts = &node->plan->parts;
    fprintf(out,
            "# Caddy gets and renews the certificate for this name.\n%s {\n"
            "\t# The gateways also serve their metrics and the backend API, which stay private.\n"
            "\t@gateway path /columba.v1.ChatService/* /tunnel /files\n"
            "\thandle @gateway {\n\t\treverse_proxy",
            parts->options->public_name);
    for (unsigned i = 0; i < parts->gateway_count; i++) {
        fprintf(out, " %s", init_gateway_address(parts, i).text);
    }
    fputs(" {\n\t\t\t# Shorter than the gateway's, so that no call meets a closing connection.\n"
          "\t\t\ttransport http {\n\t\t\t\tkeepalive 60s\n\t\t\t}\n",
          out);
    if (parts->gateway_count > 1) {
        fputs("\t\t\t# Keeps a device on one gateway.\n\t\t\tlb_policy header Authorization\n"
              "\t\t\tlb_try_duration 5s\n\t\t\thealth_uri /readyz\n\t\t\thealth_interval 2s\n",
              out);
    }
    fprintf(
        out,
        "\t\t}\n\t}\n\thandle {\n\t\tencode zstd gzip\n\t\treverse_proxy 127.0.0.1:%u\n\t}\n}\n",
        INIT_WEB_PORT);
}

/* A logger of its own leaves the host's default one as it is. Caddy gives that none of what this
 * one includes. */
void init_caddy_log_print(FILE *out, const struct init_node *node)
{
    (void)node;
    fputs("# A global option. Warnings and errors quote requests, and a file link grants access.\n"
          "log columba {\n\tinclude http.log.error http.handlers\n"
          "\tformat filter {\n\t\twrap json\n\t\tfields {\n"
          "\t\t\trequest>uri query {\n\t\t\t\tdelete link\n\t\t\t}\n"
          "\t\t\trequest>headers>Referer delete\n"
          "\t\t\trequest>headers>Columba-Device-Secret delete\n\t\t}\n\t}\n}\n",
          out);
}

void init_other_start_print(FILE *out, const struct init_node *node)
{
    fprintf(out,
            "#!/bin/sh\n"
            "# Run as root on %s, after copying this folder's files to /etc/columba.\n"
            "# It can be run again. This host has no node, so --restore changes nothing.\n"
            "set -eu\ncd /etc/columba\n",
            node->host);
    init_packages_print(out, &node->plan->parts, node->host, false);
    init_parts_start_print(out, &node->plan->parts, node->host);
}
