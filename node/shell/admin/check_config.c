#include "node/shell/admin/check_config.h"

#include <errno.h>
#include <libgen.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/assert.h"
#include "node/shell/net/passport.h"
#include "node/shell/os/path.h"
#include "node/shell/storage/directory_check.h"
#include "node/store/files/store_files.h"

/* ---- files ---- */

/* 0, or the errno that writing there would give. */
static int write_error(const char *path, bool is_folder)
{
    struct stat status;
    if (stat(path, &status) != 0) {
        return errno;
    }
    if (S_ISDIR(status.st_mode) != is_folder) {
        return is_folder ? ENOTDIR : EISDIR;
    }
    return access(path, is_folder ? W_OK | X_OK : W_OK) == 0 ? 0 : errno;
}

/* False: it has no parent. */
static bool path_climb(char path[PATH_MAX])
{
    char copy[PATH_MAX];
    path_print(copy, "%s", path);
    const char *parent = dirname(copy);
    const bool has_parent = strcmp(parent, path) != 0;
    path_print(path, "%s", parent);
    return has_parent;
}

/* The node creates the folders that are missing. */
static bool data_directory_is_writable(const struct config *config, char *out_text)
{
    char path[PATH_MAX];
    path_print(path, "%s", config->data_directory);
    int failure = write_error(path, true);
    while (failure == ENOENT && path_climb(path)) {
        failure = write_error(path, true);
    }
    if (failure != 0) {
        snprintf(out_text, CONFIG_PROBLEM_BYTES,
                 "data_directory: cannot write in %.1024s: %s. Create the directory for the node's "
                 "user, and run this check as that user",
                 path, strerror(failure));
    }
    return failure == 0;
}

/* The sandbox creates the data directory before the audit log is opened. */
static bool is_created_early(const struct config *config, const char *folder)
{
    char wanted[PATH_MAX];
    char created[PATH_MAX];
    path_normalize(folder, wanted);
    path_normalize(config->data_directory, created);
    return config->sandbox == SANDBOX_ON && strcmp(wanted, created) == 0;
}

static bool audit_log_is_writable(const struct config *config, char *out_text)
{
    char path[PATH_MAX];
    path_print(path, "%s", config->audit_log);
    int failure = *path == '\0' ? 0 : write_error(path, false);
    if (failure == ENOENT && path_climb(path)) {
        failure = is_created_early(config, path) ? 0 : write_error(path, true);
    }
    if (failure != 0) {
        snprintf(out_text, CONFIG_PROBLEM_BYTES, "audit_log %s: %s", config->audit_log,
                 strerror(failure));
    }
    return failure == 0;
}

static bool store_has_its_keys(const struct config *config, char *out_text)
{
    char store[PATH_MAX];
    path_print(store, "%s/store", config->data_directory);
    return store_files_check(store, config->data_keys, out_text) == COLUMBA_OK;
}

/* ---- addresses ---- */

/* NULL, or why not. A socket that never listens disturbs no node, and a port that is in use is
 * normally this node's. */
static const char *bind_problem(const struct address *address)
{
    const int yes = 1;
    union address_socket bound;
    COLUMBA_ASSERT(!address->is_name);
    address_to_socket(address, &bound);
    const int probe = socket(bound.any.sa_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (probe < 0) {
        return strerror(errno);
    }
    (void)setsockopt(probe, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
    const socklen_t size = address->is_ipv6 ? sizeof bound.ipv6 : sizeof bound.ipv4;
    const int failure = bind(probe, &bound.any, size) == 0 ? 0 : errno;
    close(probe);
    return failure == 0 || failure == EADDRINUSE ? NULL : strerror(failure);
}

/* Replaces a host name by its IP address. */
static bool can_listen(const char *key, struct address *address, char *out_text)
{
    struct address_list found;
    const char *problem = address_resolve(address, &found);
    if (problem == NULL) {
        problem = bind_problem(&found.at[0]);
    }
    if (problem != NULL) {
        char text[ADDRESS_TEXT_BYTES];
        address_format(address, text);
        snprintf(out_text, CONFIG_PROBLEM_BYTES, "%s: cannot listen on %s: %s", key, text, problem);
        return false;
    }
    *address = found.at[0];
    return true;
}

static bool listeners_can_open(const struct config *config, char *out_text)
{
    struct address node = config->listen_address;
    struct address http;
    if (!can_listen("listen", &node, out_text)) {
        return false;
    }
    if (*config->http_listen == '\0' || strcmp(config->http_listen, "off") == 0 ||
        !address_parse_host(config->http_listen, &http)) {
        return true;
    }
    if (!can_listen("http_listen", &http, out_text)) {
        return false;
    }
    const bool has_wildcard = address_is_wildcard(&node) || address_is_wildcard(&http);
    const bool overlaps = has_wildcard && node.is_ipv6 == http.is_ipv6 && node.port == http.port;
    if (overlaps || address_equal(&node, &http)) {
        snprintf(out_text, CONFIG_PROBLEM_BYTES,
                 "http_listen: port %u is the node's own; choose another port", http.port);
        return false;
    }
    return true;
}

/* Only the first start reads `join`. */
static bool contacts_are_addresses(const struct config *config, char *out_text)
{
    char record[PATH_MAX];
    struct address address;
    path_print(record, "%s/node.json", config->data_directory);
    const char *rest = access(record, F_OK) == 0 ? "" : config->join;
    enum columba_error error = COLUMBA_OK;
    while (error == COLUMBA_OK) {
        error = config_contact_next(&rest, &address, out_text);
    }
    return error == ERR_NOT_FOUND;
}

/* ---- the ring ---- */

static bool surroundings_check(const struct config *config, const struct cluster *cluster,
                               const struct ring_record *ring, char *out_text)
{
    static bool (*const checks[])(const struct config *, char *) = {
        audit_log_is_writable, store_has_its_keys, listeners_can_open, contacts_are_addresses};
    const struct directory_options directory = {.config = config, .cluster = cluster, .ring = ring};
    COLUMBA_ASSERT(cluster->self < cluster->topology->node_count);
    const struct id *self = &cluster->topology->nodes[cluster->self].host_id;
    bool is_good = passport_check(config, self, out_text) == COLUMBA_OK &&
                   directory_check(&directory, out_text) == COLUMBA_OK;
    for (size_t i = 0; is_good && i < sizeof checks / sizeof *checks; i++) {
        is_good = checks[i](config, out_text);
    }
    return is_good;
}

bool check_config(const struct config *config, struct cluster *out_cluster, char *out_text)
{
    struct ring_record ring = {0};
    char why[CONFIG_PROBLEM_BYTES];
    if (!data_directory_is_writable(config, out_text) ||
        directory_format_check(config->data_directory, out_text) != COLUMBA_OK) {
        return false;
    }
    if (ring_record_read(config->data_directory, &ring, why) != COLUMBA_OK) {
        snprintf(out_text, CONFIG_PROBLEM_BYTES, "data directory %s: %.512s",
                 config->data_directory, why);
        return false;
    }
    bool is_good = cluster_init(out_cluster, config, ring.document, out_text) == COLUMBA_OK;
    if (is_good && !surroundings_check(config, out_cluster, &ring, out_text)) {
        cluster_clear(out_cluster);
        is_good = false;
    }
    ring_record_clear(&ring);
    return is_good;
}
