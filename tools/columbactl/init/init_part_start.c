#include "tools/columbactl/init/init_part_start.h"

#define CADDY_IMPORT "import /etc/columba/Caddyfile"
#define CADDY_LOG_IMPORT "import /etc/columba/Caddyfile.log"

static void package_print(FILE *out, bool is_needed, const char *program, const char *package)
{
    if (is_needed) {
        fprintf(out, "command -v %s >/dev/null || missing=\"$missing %s\"\n", program, package);
    }
}

/* A file that was already on the host has kept its mode. A URL in the options may hold a secret. */
static void modes_print(FILE *out, const struct init_parts *parts, const char *host)
{
    struct init_secret secrets[INIT_HOST_SECRETS_MAX];
    const unsigned count = init_host_secrets(parts, host, secrets);
    if (count == 0 && host != parts->web_host) {
        return;
    }
    fputs("chmod 600", out);
    for (unsigned i = 0; i < count; i++) {
        fprintf(out, " %s", secrets[i].name);
    }
    fprintf(out, "%s%s%s\n", init_has_gateway(parts, host) ? " gateway.env" : "",
            host == parts->relay_host ? " relay.env" : "",
            host == parts->web_host ? " web-chat.env" : "");
}

void init_packages_print(FILE *out, const struct init_parts *parts, const char *host,
                         bool has_nodes)
{
    modes_print(out, parts, host);
    fputs("missing=\n", out);
    package_print(out, has_nodes, "columbad", "columba-node");
    package_print(out, has_nodes, "columbactl", "columba-tools");
    package_print(out, init_has_gateway(parts, host), "columba-gateway", "columba-gateway");
    package_print(out, host == parts->relay_host, "columba-relay", "columba-relay");
    package_print(out, host == parts->web_host, "columba-web-chat", "columba-web-chat");
    package_print(out, init_has_proxy(parts, host), "caddy", "caddy");
    fprintf(out,
            "if [ -n \"$missing\" ]; then\n"
            "    echo \"start: install these packages on %s, and run it again:$missing\" >&2\n"
            "    exit 1\nfi\n",
            host);
}

/* A reload gives a running gateway its new keys and keeps its tunnels. The others restart. */
static void unit_print(FILE *out, bool is_needed, const char *unit)
{
    if (is_needed) {
        fprintf(out, "systemctl enable %s\nsystemctl reload-or-restart %s\n", unit, unit);
    }
}

/* Only a global option can filter Caddy's warnings, and a site's file cannot set one. The site is
 * imported only once Caddy has accepted the filter. */
static void caddy_imports_print(FILE *out)
{
    fputs("# Caddy keeps the other sites that it serves, and its own global options.\n"
          "chmod 644 Caddyfile Caddyfile.log\nmain=/etc/caddy/Caddyfile\ntouch $main\n"
          "if ! grep -qx '[[:space:]]*" CADDY_LOG_IMPORT "' $main; then\n"
          "    options='^[{][[:space:]]*(#.*)?$'\n"
          "    { grep -qE \"$options\" $main || printf '{\\n}\\n\\n'; cat $main; } |\n"
          "        sed -E \"0,/$options/s||&\\n\\t" CADDY_LOG_IMPORT "|\" >$main.new\n"
          "    if ! caddy adapt --adapter caddyfile --config $main.new >/dev/null; then\n"
          "        rm $main.new\n"
          "        echo \"start: add '" CADDY_LOG_IMPORT "' to the global options in $main,\" \\\n"
          "            \"and run it again\" >&2\n"
          "        exit 1\n    fi\n"
          "    cat $main.new >$main\n    rm $main.new\nfi\n"
          "grep -qx '" CADDY_IMPORT "' $main || printf '\\n" CADDY_IMPORT "\\n' >>$main\n",
          out);
}

void init_parts_start_print(FILE *out, const struct init_parts *parts, const char *host)
{
    struct init_secret secrets[INIT_HOST_SECRETS_MAX];
    const unsigned count = init_host_secrets(parts, host, secrets);
    for (unsigned i = 0; i < count; i++) {
        fprintf(out, "install -D -m 600 %s %s\n", secrets[i].name, secrets[i].place);
    }
    if (host == parts->web_host && parts->options->oidc_issuer != NULL) {
        fputs("# The demonstration login may have left the key with which it signs for any user.\n"
              "mkdir -p web-chat\nrm -f web-chat/jwt.key\n",
              out);
    }
    unit_print(out, init_has_gateway(parts, host), "columba-gateway");
    unit_print(out, host == parts->relay_host, "columba-relay");
    unit_print(out, host == parts->web_host, "columba-web-chat");
    if (init_has_proxy(parts, host)) {
        caddy_imports_print(out);
        unit_print(out, true, "caddy");
    }
}
