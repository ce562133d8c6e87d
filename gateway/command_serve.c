/* columba-gateway serve: turns options into a configuration, and rejects a wrong one before
 * serving. */
#include <errno.h>
#include <netdb.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <unistd.h>

#include "base/assert.h"
#include "gateway/commands.h"
#include "gateway/files/options.h"
#include "gateway/gateway.h"
#include "gateway/tunnel/options.h"
#include "gateway/webhooks/options.h"

#define LISTEN_DEFAULT "127.0.0.1:7480"
#define TIMEOUT_DEFAULT_MS 10000u
#define READ_TIMEOUT_MAX_MS 600000u
#define CONNECTIONS_DEFAULT 16384u
#define CONNECTIONS_MAX 1000000u
#define SHUTDOWN_DELAY_MAX_S 600U
#define HOST_BYTES 256u
/* About twice what the command has. */
#define OPTIONS_MAX 64U

struct serve_options {
    char *listen;
    struct key_files files;
    struct login_rules rules;
    struct provider_config provider;
    char *refresh;
    char **origins;
    char *connections;
    char *read_timeout;
    char *shutdown_delay;
    struct tunnel_options tunnel;
    struct files_options storage;
    struct webhook_options webhook;
};

/* What the configuration points to. */
struct resources {
    struct keyring keyring;
    struct columba_options *client_options;
    char url[HOST_BYTES + 32];
};

/* Browsers send "scheme://host[:port]"; anything else would silently never match. */
static bool origins_check(struct tool *tool, char *const *origins)
{
    for (; origins != NULL && *origins != NULL; origins++) {
        const char *host = strstr(*origins, "://");
        if (strcmp(*origins, "*") != 0 && (host == NULL || strpbrk(host + 3, "/*, ") != NULL)) {
            tool_wrong(tool,
                       "--cors-origin must be * or one origin without a path, such as "
                       "https://chat.example.com, not '%s'",
                       *origins);
            return false;
        }
    }
    return true;
}

/* An eighth of the descriptors is kept for connections to the nodes. A tunnel takes two. */
static uint64_t connections_allowed(struct tool *tool, uint64_t wanted, bool has_tunnels)
{
    struct rlimit limit = {0};
    getrlimit(RLIMIT_NOFILE, &limit);
    limit.rlim_cur = limit.rlim_max;
    setrlimit(RLIMIT_NOFILE, &limit);
    const uint64_t allowed = (limit.rlim_max - limit.rlim_max / 8) / (has_tunnels ? 2 : 1);
    if (allowed < wanted) {
        tool_say(tool, "serving at most %u connections; raise the limit on open files for more",
                 (unsigned)allowed);
    }
    return allowed < wanted ? allowed : wanted;
}

static bool limits_read(struct tool *tool, const struct serve_options *options,
                        struct http_config *http)
{
    uint64_t connections = CONNECTIONS_DEFAULT;
    http->read_timeout_ms = TIMEOUT_DEFAULT_MS;
    if (options->connections != NULL &&
        !tool_number(tool, "--max-connections", options->connections, 1, CONNECTIONS_MAX,
                     &connections)) {
        return false;
    }
    const bool has_tunnels = options->tunnel.is_enabled || options->files.issuer != NULL;
    http->connections_max = (unsigned)connections_allowed(tool, connections, has_tunnels);
    return options->read_timeout == NULL ||
           tool_number(tool, "--read-timeout", options->read_timeout, 1, READ_TIMEOUT_MAX_MS,
                       &http->read_timeout_ms);
}

/* NULL: the usage error was printed. */
static struct addrinfo *address_resolve(struct tool *tool, const char *text)
{
    const char *colon = strrchr(text, ':');
    uint64_t port;
    if (colon == NULL || colon == text || (size_t)(colon - text) >= HOST_BYTES) {
        tool_wrong(tool, "--listen must be HOST:PORT, such as 0.0.0.0:7480, not '%s'", text);
        return NULL;
    }
    if (!tool_number(tool, "the port of --listen", colon + 1, 0, UINT16_MAX, &port)) {
        return NULL;
    }
    const int bracket = text[0] == '[' && colon[-1] == ']';
    char host[HOST_BYTES];
    snprintf(host, sizeof(host), "%.*s", (int)(colon - text) - 2 * bracket, text + bracket);
    struct addrinfo *address = NULL;
    const int error =
        getaddrinfo(host, colon + 1, &(struct addrinfo){.ai_socktype = SOCK_STREAM}, &address);
    if (error != 0) {
        tool_wrong(tool, "--listen %s: %s", text, gai_strerror(error));
    }
    return address;
}

static enum tool_exit listener_open(struct tool *tool, const char *text,
                                    struct resources *resources, int *out_fd)
{
    struct addrinfo *address = address_resolve(tool, text);
    if (address == NULL) {
        return TOOL_USAGE;
    }
    char port[sizeof("65535")];
    const int fd = socket(address->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    const bool is_open =
        fd >= 0 && setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int)) == 0 &&
        bind(fd, address->ai_addr, address->ai_addrlen) == 0 && listen(fd, SOMAXCONN) == 0 &&
        getsockname(fd, address->ai_addr, &address->ai_addrlen) == 0 &&
        getnameinfo(address->ai_addr, address->ai_addrlen, NULL, 0, port, sizeof(port),
                    NI_NUMERICSERV) == 0;
    if (is_open) {
        snprintf(resources->url, sizeof(resources->url), "%s://%.*s:%s",
                 resources->keyring.tls != NULL ? "https" : "http",
                 (int)(strrchr(text, ':') - text), text, port);
        *out_fd = fd;
    } else {
        tool_say(tool, "cannot listen on %s: %s", text, strerror(errno));
        close(fd);
    }
    freeaddrinfo(address);
    return is_open ? TOOL_DONE : TOOL_FAILED;
}

static void client_line_log(enum columba_log_level level, const char *text, void *context)
{
    const struct tool *tool = context;
    struct log log = gateway_log_of(tool->is_json ? LOG_JSON : LOG_TEXT);
    if (level == COLUMBA_LOG_WARNING) {
        log_warning(&log, "client_warning", "%s", text);
    }
}

/* Only this client logs: those of the sessions would repeat what it says of the nodes. */
static enum tool_exit client_create(struct tool *tool, struct columba_options *options)
{
    struct columba_error_info error;
    columba_options_set_log(options, client_line_log, tool);
    tool->client = columba_client_create(options, &error);
    columba_options_set_log(options, NULL, NULL);
    if (tool->client == NULL) {
        tool_say_error(tool, "starting", &error);
        return TOOL_FAILED;
    }
    return TOOL_DONE;
}

static enum tool_exit resources_load(struct tool *tool, const struct serve_options *options,
                                     struct resources *resources)
{
    enum tool_exit result = key_files_load(tool, &options->files, &resources->keyring);
    if (result == TOOL_DONE) {
        resources->client_options = tool_options(tool, &result);
    }
    if (resources->client_options != NULL) {
        result = client_create(tool, resources->client_options);
    }
    /* Otherwise each later client would read $COLUMBA_IDENTITY, even while it is being replaced. */
    if (result == TOOL_DONE && resources->keyring.identity != NULL &&
        columba_options_set_identity(resources->client_options, resources->keyring.identity) !=
            COLUMBA_ERROR_OK) {
        return tool_wrong(tool, "--identity: %s", columba_options_error(resources->client_options));
    }
    return result;
}

static enum tool_exit serve(struct tool *tool, struct serve_options *options,
                            struct resources *resources)
{
    struct gateway_config config = {
        .http = {.tls = resources->keyring.tls},
        .url = resources->url,
        .options = resources->client_options,
        .client = tool->client,
        .timeout_ms = tool->timeout_ms > 0 ? tool->timeout_ms : TIMEOUT_DEFAULT_MS,
        .files = &options->files,
        .keyring = &resources->keyring,
        .provider = options->provider,
        .cors_origins = options->origins,
        .log_format = tool->is_json ? LOG_JSON : LOG_TEXT,
    };
    if (!origins_check(tool, options->origins) || !limits_read(tool, options, &config.http) ||
        !tunnel_options_read(tool, &options->tunnel, &config) ||
        !files_options_read(tool, &options->storage, &config.storage) ||
        !webhook_options_read(tool, &options->webhook, &config.webhook) ||
        !provider_options_read(tool, &options->rules, options->refresh, &config.provider)) {
        return TOOL_USAGE;
    }
    config.rules = options->rules;
    if (options->shutdown_delay != NULL &&
        !tool_number(tool, "--shutdown-delay", options->shutdown_delay, 0, SHUTDOWN_DELAY_MAX_S,
                     &config.shutdown_delay_s)) {
        return TOOL_USAGE;
    }
    const char *address = options->listen != NULL ? options->listen : LISTEN_DEFAULT;
    const enum tool_exit result = listener_open(tool, address, resources, &config.http.listener);
    if (result == TOOL_DONE && !gateway_run(&config)) {
        tool_say(tool, "cannot start the HTTP server: out of memory or file descriptors");
        return TOOL_FAILED;
    }
    return result;
}

/* One flat table, because the help and options_free do not follow popt's nested ones. */
struct option_table {
    struct poptOption rows[OPTIONS_MAX + 1]; /* a zeroed row ends them */
    size_t count;
};

static void table_append(struct option_table *table, const struct poptOption *rows)
{
    for (; rows->longName != NULL; rows++) {
        COLUMBA_ASSERT(table->count < OPTIONS_MAX);
        table->rows[table->count] = *rows;
        table->count++;
    }
}

static void listen_options_add(struct option_table *table, struct serve_options *options)
{
    const struct poptOption rows[] = {
        {"listen", 0, POPT_ARG_STRING, &options->listen, 0,
         "address to serve on (default " LISTEN_DEFAULT "); port 0 picks a free one", "HOST:PORT"},
        POPT_TABLEEND,
    };
    table_append(table, rows);
}

static void login_options_add(struct option_table *table, struct serve_options *options)
{
    const struct poptOption rows[] = {
        {"jwt-key", 0, POPT_ARG_ARGV, &options->files.jwt, 0,
         "file with the secret or PEM public keys that verify tokens (default: $COLUMBA_JWT_KEY); "
         "repeat it to rotate keys",
         "FILE"},
        {"jwt-algorithm", 0, POPT_ARG_STRING, &options->files.algorithm, 0,
         "HS256 (default), RS256, ES256, ES384 or EdDSA", "NAME"},
        {"jwt-audience", 0, POPT_ARG_ARGV, &options->rules.audiences, 0,
         "audience that tokens must name (default " AUDIENCE_DEFAULT
         "); repeat it to accept several",
         "NAME"},
        {"jwt-issuer", 0, POPT_ARG_ARGV, &options->rules.issuers, 0,
         "issuer that tokens must name (default: any); repeat it to accept several", "NAME"},
        {"jwt-user-claim", 0, POPT_ARG_STRING, &options->rules.user_claim, 0,
         "claim that names the user (default sub)", "NAME"},
        {"jwt-device-claim", 0, POPT_ARG_STRING, &options->rules.device_claim, 0,
         "claim that names the device (default did); if a token lacks it, the client names its "
         "device",
         "NAME"},
        {"jwt-audience-claim", 0, POPT_ARG_STRING, &options->rules.audience_claim, 0,
         "claim that names the audience (default aud)", "NAME"},
        {"jwt-scope-claim", 0, POPT_ARG_STRING, &options->rules.scope_claim, 0,
         "claim that grants columba:admin and columba:backend (default: scope or columba_scope "
         "with --jwt-key, and none for a provider); a dot leads into an object",
         "NAME"},
        {"jwt-auth-time-claim", 0, POPT_ARG_STRING, &options->rules.auth_time_claim, 0,
         "claim with the time of the sign-in, which a new device needs after an unlink (default "
         "auth_time)",
         "NAME"},
        {"oidc-issuer", 0, POPT_ARG_STRING, &options->provider.issuer, 0,
         "accept the tokens of this OpenID provider, and find its keys by discovery", "URL"},
        {"jwks-url", 0, POPT_ARG_STRING, &options->provider.url, 0,
         "accept tokens signed with these keys of a provider without discovery; needs --jwt-issuer",
         "URL"},
        {"jwks-ca", 0, POPT_ARG_STRING, &options->provider.ca_file, 0,
         "PEM authorities to trust for the provider (default: the system's)", "FILE"},
        {"jwks-refresh", 0, POPT_ARG_STRING, &options->refresh, 0,
         "interval at which those keys are fetched again (default 300)", "SECONDS"},
        POPT_TABLEEND,
    };
    table_append(table, rows);
}

static void http_options_add(struct option_table *table, struct serve_options *options)
{
    const struct poptOption rows[] = {
        {"cors-origin", 0, POPT_ARG_ARGV, &options->origins, 0,
         "allow web pages from this origin, or * for all; repeatable", "ORIGIN"},
        {"tls-cert", 0, POPT_ARG_STRING, &options->files.tls_certificate, 0,
         "serve HTTPS with this PEM certificate chain", "FILE"},
        {"tls-key", 0, POPT_ARG_STRING, &options->files.tls_key, 0,
         "the certificate's PEM private key", "FILE"},
        {"max-connections", 0, POPT_ARG_STRING, &options->connections, 0,
         "limit on HTTP connections, and on syncing devices (default 16384)", "N"},
        {"read-timeout", 0, POPT_ARG_STRING, &options->read_timeout, 0,
         "time for a client to send a whole request (default 10000)", "MS"},
        {"shutdown-delay", 0, POPT_ARG_STRING, &options->shutdown_delay, 0,
         "after SIGTERM, fail /readyz but keep serving for this long (default 0)", "SECONDS"},
        POPT_TABLEEND,
    };
    table_append(table, rows);
}

static void tunnel_options_add(struct option_table *table, struct serve_options *options)
{
    const struct poptOption rows[] = {
        {"issuer", 0, POPT_ARG_STRING, &options->files.issuer, 0,
         "serve tunnels, and certify the keys of devices with this issuer identity", "FILE"},
        {"tunnel", 0, POPT_ARG_NONE, &options->tunnel.is_enabled, 0,
         "serve tunnels to devices that have identities of their own", NULL},
        {"certificate-ttl", 0, POPT_ARG_STRING, &options->tunnel.ttl, 0,
         "longest life of a certificate and of a tunnel (default 3600)", "SECONDS"},
        {"max-tunnels", 0, POPT_ARG_STRING, &options->tunnel.count, 0,
         "limit on tunnels (default: three quarters of --max-connections)", "N"},
        {"max-user-tunnels", 0, POPT_ARG_STRING, &options->tunnel.user_count, 0,
         "limit for one user; a further tunnel closes the oldest (default 32)", "N"},
        {"tunnel-ping", 0, POPT_ARG_STRING, &options->tunnel.ping, 0,
         "ping a silent tunnel after this time, and close it after three times as long (default "
         "30)",
         "SECONDS"},
        POPT_TABLEEND,
    };
    table_append(table, rows);
}

static void webhook_options_add(struct option_table *table, struct serve_options *options)
{
    const struct poptOption rows[] = {
        {"webhook-url", 0, POPT_ARG_STRING, &options->webhook.url, 0,
         "post the keyspace's events to this URL; the nodes need change_retention", "URL"},
        {"webhook-secret", 0, POPT_ARG_STRING, &options->webhook.secret_file, 0,
         "file with the whsec_ secret that signs them, or with several during a rotation", "FILE"},
        {"webhook-event", 0, POPT_ARG_ARGV, &options->webhook.events, 0,
         "post only this type, such as message.created, or this group, such as member; repeatable",
         "TYPE"},
        {"webhook-timeout", 0, POPT_ARG_STRING, &options->webhook.timeout, 0,
         "time for that URL to respond (default 15000)", "MS"},
        {"webhook-calls", 0, POPT_ARG_STRING, &options->webhook.calls, 0,
         "most requests to that URL at once from each gateway (default: 16, from one gateway)",
         "N"},
        POPT_TABLEEND,
    };
    table_append(table, rows);
}

enum tool_exit serve_command(struct tool *tool, int argc, const char **argv)
{
    struct serve_options options = {0};
    const struct poptOption file_rows[] = {
        {"file-quota", 0, POPT_ARG_STRING, &options.storage.quota, 0,
         "limit on all files of one user (default: none)", "MIB"},
        {"file-bucket", 0, POPT_ARG_STRING, &options.storage.bucket, 0,
         "store new files in S3, at https://HOST/BUCKET[/PREFIX], with $AWS_REGION and either "
         "$AWS_ACCESS_KEY_ID and $AWS_SECRET_ACCESS_KEY, $AWS_SHARED_CREDENTIALS_FILE or a pod's "
         "role (default: on the nodes)",
         "URL"},
        {"file-unsent", 0, POPT_ARG_STRING, &options.storage.unsent, 0,
         "remove an upload that is not sent in this time, and may itself take half of it (default "
         "7200; without this option, encrypted attachments get a week)",
         "SECONDS"},
        {"file-sweep", 0, POPT_ARG_STRING, &options.storage.sweep, 0,
         "pause between searches for files without a message (default 600; 0: never search)",
         "SECONDS"},
        POPT_TABLEEND,
    };
    struct option_table table = {0};
    listen_options_add(&table, &options);
    login_options_add(&table, &options);
    http_options_add(&table, &options);
    tunnel_options_add(&table, &options);
    table_append(&table, file_rows);
    webhook_options_add(&table, &options);
    struct resources resources = {0};
    enum tool_exit result;
    if (tool_parse(tool, argc, argv, table.rows, 0, 0, &result)) {
        signal(SIGHUP, SIG_IGN); /* until the loop handles it */
        options.files.identity =
            tool->identity != NULL ? tool->identity : getenv("COLUMBA_IDENTITY");
        options.files.has_provider = provider_option(&options.provider) != NULL;
        result = resources_load(tool, &options, &resources);
        if (result == TOOL_DONE) {
            result = serve(tool, &options, &resources);
        }
    }
    keyring_clear(&resources.keyring);
    columba_options_destroy(resources.client_options);
    options_free(table.rows);
    return result;
}
