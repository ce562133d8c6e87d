#include "node/shell/http/server.h"

#include <errno.h>
#include <microhttpd.h>
#include <netdb.h>
#include <sodium.h>
#include <stdlib.h>
#include <strings.h>
#include <unistd.h>

#include "node/shell/http/routes.h"
#include "node/shell/monitor/monitor.h"
#include "node/shell/node.h"

/* Below the node's own 7411, because several nodes on one address usually count upwards. */
#define PORT_DEFAULT 7410U
/* Half of OPEN_FILES_OTHER. */
#define CONNECTIONS_MAX 32U
#define IDLE_TIMEOUT_S 5U
#define TOKEN_BYTES 16U

struct http_server {
    struct MHD_Daemon *daemon; /* NULL: HTTP is off */
    struct monitor *monitor;
    struct routes routes;
    struct MHD_Connection *connections[CONNECTIONS_MAX]; /* oldest first; HTTP thread only */
    unsigned connection_count;
    bool is_announced;
    char address[ADDRESS_TEXT_BYTES];
    char token[2 * TOKEN_BYTES + 1];
};

static const char *const common_headers[][2] = {
    {"Content-Security-Policy",
     "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; "
     "connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'"},
    {"X-Content-Type-Options", "nosniff"},
    {"Referrer-Policy", "no-referrer"},
    {"Cache-Control", "no-store"},
    {"Allow", "GET, HEAD"},
};

static bool has_token(const struct http_server *server, struct MHD_Connection *connection)
{
    static const char scheme[] = "Bearer ";
    const size_t size = strlen(server->token);
    const char *header =
        MHD_lookup_connection_value(connection, MHD_HEADER_KIND, MHD_HTTP_HEADER_AUTHORIZATION);
    return header != NULL && strlen(header) == strlen(scheme) + size &&
           strncasecmp(header, scheme, strlen(scheme)) == 0 &&
           sodium_memcmp(header + strlen(scheme), server->token, size) == 0;
}

static enum MHD_Result respond(struct MHD_Connection *connection, struct http_response content)
{
    struct MHD_Response *response =
        content.body == NULL ? NULL
                             : MHD_create_response_from_buffer(strlen(content.body), content.body,
                                                               MHD_RESPMEM_MUST_FREE);
    if (response == NULL) {
        free(content.body);
        return MHD_NO;
    }
    enum MHD_Result result =
        MHD_add_response_header(response, MHD_HTTP_HEADER_CONTENT_TYPE, content.content_type);
    for (size_t i = 0; result == MHD_YES && i < sizeof common_headers / sizeof *common_headers;
         i++) {
        result = MHD_add_response_header(response, common_headers[i][0], common_headers[i][1]);
    }
    if (result == MHD_YES) {
        result = MHD_queue_response(connection, content.status, response);
    }
    MHD_destroy_response(response);
    return result;
}

/* A response to the first call makes the library skip any request body and close the connection,
 * so idle browsers hold none of the few connections. */
static enum MHD_Result request_handle(void *context, struct MHD_Connection *connection,
                                      const char *path, const char *method, const char *version,
                                      const char *upload, size_t *upload_size, void **state)
{
    struct http_server *server = context;
    (void)version;
    (void)upload;
    (void)state;
    *upload_size = 0;
    if (strcmp(method, MHD_HTTP_METHOD_GET) != 0 && strcmp(method, MHD_HTTP_METHOD_HEAD) != 0) {
        return respond(connection, routes_text(MHD_HTTP_METHOD_NOT_ALLOWED,
                                               "this server is read-only: use GET"));
    }
    return respond(connection, routes_get(&server->routes, path, has_token(server, connection)));
}

/* Every byte restarts the library's timeout, so slow clients could hold all connections and lock
 * the probes out. Taking the last free connection therefore ends the oldest. */
static void connection_add(struct http_server *server, struct MHD_Connection *connection)
{
    if (server->connection_count < CONNECTIONS_MAX) {
        server->connections[server->connection_count++] = connection;
    }
    if (server->connection_count == CONNECTIONS_MAX) {
        const union MHD_ConnectionInfo *oldest =
            MHD_get_connection_info(server->connections[0], MHD_CONNECTION_INFO_CONNECTION_FD);
        if (oldest != NULL) {
            shutdown(oldest->connect_fd, SHUT_RDWR); /* the library closes it */
        }
    }
}

static void connection_remove(struct http_server *server, const struct MHD_Connection *connection)
{
    unsigned kept = 0;
    for (unsigned i = 0; i < server->connection_count; i++) {
        if (server->connections[i] != connection) {
            server->connections[kept++] = server->connections[i];
        }
    }
    server->connection_count = kept;
}

static void connection_changed(void *context, struct MHD_Connection *connection, void **state,
                               enum MHD_ConnectionNotificationCode code)
{
    (void)state;
    if (code == MHD_CONNECTION_NOTIFY_STARTED) {
        connection_add(context, connection);
    } else {
        connection_remove(context, connection);
    }
}

/* Returns NULL, or why it failed. Port 0 takes any free port. */
static const char *socket_listen(const struct address *address, int *out_socket)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICSERV};
    struct addrinfo *found = NULL;
    const char *problem = NULL;
    const int on = 1;
    char port[8];
    snprintf(port, sizeof port, "%u", address->port);
    const int error = getaddrinfo(address->host, port, &hints, &found);
    if (error != 0) {
        return gai_strerror(error);
    }
    const int fd = socket(found->ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0) {
        problem = strerror(errno);
    } else if (setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) != 0 ||
               bind(fd, found->ai_addr, found->ai_addrlen) != 0 || listen(fd, SOMAXCONN) != 0) {
        problem = strerror(errno);
        close(fd);
    } else {
        *out_socket = fd;
    }
    freeaddrinfo(found);
    return problem;
}

/* Returns NULL, or why it failed. */
static const char *daemon_start(struct http_server *server, struct address address)
{
    int fd = -1;
    union address_socket bound = {0};
    socklen_t size = sizeof bound;
    const char *problem = socket_listen(&address, &fd);
    if (problem != NULL) {
        return problem;
    }
    if (address.port == 0 && getsockname(fd, &bound.any, &size) == 0) {
        address_of_socket(&bound.any, &address);
    }
    server->daemon =
        MHD_start_daemon(MHD_USE_POLL_INTERNAL_THREAD | MHD_USE_ITC, 0, NULL, NULL, request_handle,
                         server, MHD_OPTION_LISTEN_SOCKET, fd, MHD_OPTION_CONNECTION_LIMIT,
                         CONNECTIONS_MAX, MHD_OPTION_CONNECTION_TIMEOUT, IDLE_TIMEOUT_S,
                         MHD_OPTION_NOTIFY_CONNECTION, connection_changed, server, MHD_OPTION_END);
    if (server->daemon == NULL) {
        return "out of memory, threads or open files";
    }
    address_format(&address, server->address);
    return NULL;
}

static bool is_node_port(const struct config *config, uint16_t port)
{
    for (uint32_t i = 0; i < config->node_count; i++) {
        if (config->nodes[i].address.port == port) {
            return true;
        }
    }
    return config->listen_address.port == port;
}

/* A configuration that does not mention HTTP never fails because of it. */
static void default_start(struct http_server *server, const struct config *config, struct log *log)
{
    struct address address = config->listen_address;
    if (!address_is_loopback(&address)) {
        address_parse("127.0.0.1", &address);
    }
    address.port = PORT_DEFAULT;
    /* columba-cluster sets the variable: it also runs releases that do not know http_listen. */
    const bool is_reserved =
        getenv("COLUMBA_HTTP_ANY_PORT") != NULL || is_node_port(config, PORT_DEFAULT);
    if (!is_reserved && daemon_start(server, address) == NULL) {
        return;
    }
    address.port = 0;
    const char *problem = daemon_start(server, address);
    if (problem != NULL) {
        log_warning(log, "http", "no metrics or console: cannot listen on %s: %s. Set http_listen",
                    address.host, problem);
    }
}

static bool configured_start(struct http_server *server, const struct config *config,
                             struct log *log)
{
    struct address address;
    const char *problem = NULL;
    if (*config->http_listen == '\0') {
        default_start(server, config, log);
    } else if (strcmp(config->http_listen, "off") != 0 &&
               address_parse_host(config->http_listen, &address)) {
        struct address_list found;
        problem = address_resolve(&address, &found);
        problem = problem != NULL ? problem : daemon_start(server, found.at[0]);
    }
    if (problem != NULL) {
        log_error(log, "start_failed",
                  "http_listen: cannot listen on %s: %s. Choose another address, or `off`",
                  config->http_listen, problem);
    }
    return problem == NULL;
}

struct http_server *http_server_create(const struct config *config, struct log *log)
{
    uint8_t secret[TOKEN_BYTES];
    struct http_server *server = calloc(1, sizeof *server);
    struct monitor *monitor = server ? monitor_create(server->address, server->token) : NULL;
    if (monitor == NULL) {
        log_error(log, "start_failed", "%s", error_text(ERR_NO_MEMORY));
        free(server);
        return NULL;
    }
    server->monitor = monitor;
    routes_init(&server->routes);
    randombytes_buf(secret, sizeof secret);
    sodium_bin2hex(server->token, sizeof server->token, secret, sizeof secret);
    json_object_seed(0); /* before a second thread uses Jansson */
    if (!configured_start(server, config, log)) {
        http_server_destroy(server);
        return NULL;
    }
    return server;
}

void http_server_destroy(struct http_server *server)
{
    if (server->daemon != NULL) {
        MHD_stop_daemon(server->daemon);
    }
    routes_clear(&server->routes);
    monitor_destroy(server->monitor);
    free(server);
}

enum columba_error http_server_run_node(struct http_server *server, struct node *node)
{
    if (server->daemon != NULL && !server->is_announced) {
        log_info(node->log, "http", "metrics, probes and console are at http://%s/",
                 server->address);
        server->is_announced = true;
    }
    monitor_attach(server->monitor, node);
    bridge_attach(&server->routes.bridge, node);
    const enum columba_error error = node_run(node);
    bridge_detach(&server->routes.bridge);
    monitor_detach(server->monitor);
    return error;
}
