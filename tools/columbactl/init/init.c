#include "tools/columbactl/init/init.h"

#include <ctype.h>
#include <errno.h>
#include <ftw.h>
#include <limits.h>
#include <sodium.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/limits.h"
#include "base/node_cores.h"
#include "base/s3_address.h"
#include "base/utf8.h"
#include "tools/columbactl/init/init_folder.h"
#include "tools/common/folder.h"

#define NODES_PER_HOST_MAX 64u
/* A host's nodes count up from the port, and their HTTP ports down; none may be privileged. */
#define PORT_MIN (1024u + NODES_PER_HOST_MAX)
#define PORT_MAX (65536u - NODES_PER_HOST_MAX)
/* The range of columbad's memory_limit. */
#define NODE_MEMORY_MIN_MIB 256u
#define NODE_MEMORY_MAX_MIB (UINT64_C(4096) * 1024)
/* Leaves space for a host name in the 1,024 bytes that columbad allows a path. */
#define FOLDER_MAX_BYTES 700u
/* These need no quoting in a shell or a unit. */
#define PLAIN "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_."

struct init_options {
    char *out;
    char *name;
    char *port;
    char *replication;
    char *nodes_per_host;
    char *cores;
    char *memory;
    char *backup_directory;
    char *s3_endpoint;
    char *s3_region;
    char *s3_credentials;
    char *keys;
    int is_in_place;
    struct init_part_options parts;
};

/* ---- checking ---- */

static enum tool_exit hosts_check(struct tool *tool, const struct init_plan *plan)
{
    for (unsigned i = 0; i < plan->host_count; i++) {
        if (!init_host_check(tool, plan->hosts[i])) {
            return TOOL_USAGE;
        }
        for (unsigned k = 0; k < i; k++) {
            if (init_hosts_equal(plan->hosts[i], plan->hosts[k])) {
                return tool_wrong(
                    tool, "%s is given twice; for several nodes on a host, use --nodes-per-host",
                    plan->hosts[i]);
            }
        }
    }
    return TOOL_DONE;
}

static bool is_made_of(const char *text, const char *allowed, size_t max_bytes)
{
    const size_t size = strspn(text, allowed);
    return size > 0 && size <= max_bytes && text[size] == '\0';
}

/* NULL: there is none. */
static const char *s3_problem(const struct init_plan *plan)
{
    if (plan->backup_directory == NULL || !path_is_s3(plan->backup_directory)) {
        return plan->s3_endpoint || plan->s3_region || plan->s3_credentials
                   ? "the --s3 options need --backup-directory s3://BUCKET/PREFIX"
                   : NULL;
    }
    if (!is_made_of(plan->backup_directory + strlen(S3_SCHEME), PLAIN "/", FOLDER_MAX_BYTES)) {
        return "--backup-directory must be s3://BUCKET/PREFIX, of letters, digits, '-', '_' and "
               "'.'";
    }
    if (plan->s3_endpoint == NULL || !s3_endpoint_is_valid(plan->s3_endpoint)) {
        return "S3 needs --s3-endpoint with " S3_ENDPOINT_FORM;
    }
    if (plan->s3_region != NULL && !is_made_of(plan->s3_region, PLAIN, NODE_NAME_MAX_BYTES)) {
        return "--s3-region must be a name such as eu-west-1";
    }
    return NULL;
}

static bool has_data_keys(const char *folder)
{
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%s/data.keys", folder);
    return access(path, F_OK) == 0;
}

static enum tool_exit plan_check(struct tool *tool, const struct init_plan *plan)
{
    const char *backups = plan->backup_directory;
    if (init_node_count(plan) > NODES_MAX) {
        return tool_wrong(tool, "that makes %u nodes; a cluster has at most %u",
                          init_node_count(plan), NODES_MAX);
    }
    if (plan->replication > plan->host_count) {
        return tool_wrong(tool,
                          "--replication %u needs %u hosts, because replicas never share a host",
                          plan->replication, plan->replication);
    }
    if (!is_made_of(plan->cluster_name, PLAIN, NODE_NAME_MAX_BYTES)) {
        return tool_wrong(tool, "--name must be 1 to %u letters, digits, '-', '_' or '.'",
                          NODE_NAME_MAX_BYTES);
    }
    if (s3_problem(plan) != NULL) {
        return tool_wrong(tool, "%s", s3_problem(plan));
    }
    if (backups != NULL && !path_is_s3(backups) &&
        (backups[0] != '/' || backups[1] == '\0' ||
         !is_made_of(backups, PLAIN "/", FOLDER_MAX_BYTES))) {
        return tool_wrong(tool, "--backup-directory must be an absolute path of letters, digits, "
                                "'-', '_' and '.', as in /mnt/backup/columba");
    }
    return hosts_check(tool, plan);
}

static enum tool_exit memory_share(struct tool *tool, const struct init_options *options,
                                   struct init_plan *plan)
{
    const char *text = options->memory;
    if (text == NULL) {
        return plan->nodes_per_host == 1
                   ? TOOL_DONE
                   : tool_wrong(tool,
                                "%s needs --memory, which a host's nodes "
                                "share; half of the host's memory is a good choice",
                                options->nodes_per_host != NULL ? "--nodes-per-host"
                                                                : "--cores of 8 or more");
    }
    char *unit;
    const uint64_t number = strtoull(text, &unit, 10);
    const bool is_gib = strcmp(unit, "GiB") == 0;
    if (!isdigit((unsigned char)*text) || number > UINT32_MAX ||
        (!is_gib && strcmp(unit, "MiB") != 0)) {
        return tool_wrong(tool, "--memory: '%s' is not a size such as 512MiB or 64GiB", text);
    }
    plan->node_memory_mib = number * (is_gib ? 1024 : 1) / plan->nodes_per_host;
    if (plan->node_memory_mib < NODE_MEMORY_MIN_MIB ||
        plan->node_memory_mib > NODE_MEMORY_MAX_MIB) {
        return tool_wrong(tool, "--memory %s must give each of a host's nodes 256MiB to 4096GiB",
                          text);
    }
    return TOOL_DONE;
}

static bool number_read(struct tool *tool, const char *option, const char *text, unsigned min,
                        unsigned max, unsigned *inout_number)
{
    uint64_t number = *inout_number;
    if (text != NULL && !tool_number(tool, option, text, min, max, &number)) {
        return false;
    }
    *inout_number = (unsigned)number;
    return true;
}

static enum tool_exit parts_add(struct tool *tool, const struct init_options *options,
                                struct init_plan *plan)
{
    static const unsigned ports[] = {INIT_GATEWAY_PORT, INIT_WEB_PORT, INIT_RELAY_PORT};
    if (!init_parts_plan(tool, &options->parts, plan->hosts, plan->host_count, &plan->parts)) {
        return TOOL_USAGE;
    }
    if (!init_parts_exist(&plan->parts)) {
        return TOOL_DONE;
    }
    if (plan->is_in_place) {
        return tool_wrong(tool, "--in-place runs only nodes; gateways, webhooks, the relay and the "
                                "web chat need systemd");
    }
    for (size_t i = 0; i < sizeof ports / sizeof *ports; i++) {
        if (ports[i] >= plan->port - plan->nodes_per_host &&
            ports[i] < plan->port + plan->nodes_per_host) {
            return tool_wrong(tool,
                              "the nodes would take port %u, which is kept for the gateway, the "
                              "web chat or the relay; choose another --port",
                              ports[i]);
        }
    }
    return TOOL_DONE;
}

static enum tool_exit plan_make(struct tool *tool, const struct init_options *options,
                                struct init_plan *plan)
{
    const unsigned hosts = (unsigned)tool->argument_count;
    *plan =
        (struct init_plan){.cluster_name = options->name ? options->name : "columba",
                           .backup_directory = options->backup_directory,
                           .s3_endpoint = options->s3_endpoint,
                           .s3_region = options->s3_region,
                           .s3_credentials = options->s3_credentials,
                           .old_keys = options->keys,
                           .has_data_keys = options->keys != NULL && has_data_keys(options->keys),
                           .hosts = tool->arguments,
                           .host_count = hosts,
                           .replication = hosts < 3 ? hosts : 3,
                           .port = 7411,
                           .is_in_place = options->is_in_place != 0};
    if (plan->backup_directory == NULL && !plan->is_in_place) {
        plan->backup_directory = "/var/backups/columba";
    }
    if (!number_read(tool, "--cores", options->cores, 1, NODES_PER_HOST_MAX * NODE_CORES_MAX,
                     &plan->host_cores)) {
        return TOOL_USAGE;
    }
    plan->nodes_per_host = MAX(plan->host_cores / NODE_CORES_MAX, 1);
    if (!number_read(tool, "--port", options->port, PORT_MIN, PORT_MAX, &plan->port) ||
        !number_read(tool, "--replication", options->replication, 1, REPLICAS_MAX,
                     &plan->replication) ||
        !number_read(tool, "--nodes-per-host", options->nodes_per_host, 1, NODES_PER_HOST_MAX,
                     &plan->nodes_per_host)) {
        return TOOL_USAGE;
    }
    enum tool_exit result = plan_check(tool, plan);
    if (result == TOOL_DONE) {
        result = parts_add(tool, options, plan);
    }
    return result == TOOL_DONE ? memory_share(tool, options, plan) : result;
}

/* ---- the result ---- */

static void parts_json_add(json_t *result, const struct init_plan *plan)
{
    const struct init_parts *parts = &plan->parts;
    json_t *hosts = json_array();
    json_t *gateways = json_array();
    for (unsigned i = 0; i < plan->host_count; i++) {
        json_array_append_new(hosts, json_string(plan->hosts[i]));
    }
    for (unsigned i = 0; i < parts->other_count; i++) {
        json_array_append_new(hosts, json_string(parts->other_hosts[i]));
    }
    for (unsigned i = 0; i < parts->gateway_count; i++) {
        json_array_append_new(gateways, json_string(parts->gateways[i]));
    }
    const char *name = parts->options->public_name;
    json_object_update_new(
        result, json_pack("{s:o, s:o, s:s*, s:s*, s:o*}", "hosts", hosts, "gateways", gateways,
                          "relay", parts->relay_host, "web_chat", parts->web_host, "url",
                          name != NULL ? json_sprintf("https://%s/", name) : NULL));
}

static void json_print(struct tool *tool, const struct init_plan *plan)
{
    json_t *nodes = json_array();
    for (unsigned i = 0; i < init_node_count(plan); i++) {
        const struct init_node node = init_node_at(plan, i);
        json_array_append_new(nodes, json_pack("{s:s, s:s, s:s, s:o}", "name", node.name, "host",
                                               node.host, "address", node.address, "config",
                                               json_sprintf("%s/hosts/%s/%s", plan->directory,
                                                            node.host, node.config)));
    }
    json_t *result = json_pack("{s:s, s:i, s:o}", "directory", plan->directory, "replication",
                               (int)plan->replication, "nodes", nodes);
    if (init_parts_exist(&plan->parts)) {
        parts_json_add(result, plan);
    }
    tool_print_json(tool, result);
}

static void parts_print(const struct init_parts *parts)
{
    const struct init_part_options *options = parts->options;
    puts("\nInstall these packages too:\n");
    for (unsigned i = 0; i < parts->gateway_count; i++) {
        printf("  columba-gateway on %s; it listens on %s\n", parts->gateways[i],
               init_gateway_address(parts, i).text);
    }
    if (parts->relay_host != NULL) {
        printf("  columba-relay on %s; it listens on %s\n", parts->relay_host,
               init_relay_address(parts).text);
    }
    if (options->public_name != NULL) {
        printf("  columba-web-chat and caddy on %s\n\n"
               "Point %s to %s, and open only its ports 80 and 443 to the public.\n"
               "At the identity provider, register the redirect URI https://%s/\n",
               parts->web_host, options->public_name, parts->web_host, options->public_name);
    } else if (parts->web_host != NULL) {
        printf("  columba-web-chat on %s; it listens on 127.0.0.1:%u%s\n", parts->web_host,
               INIT_WEB_PORT, options->oidc_issuer == NULL ? ", with the demonstration login" : "");
    }
}

static void steps_print(const struct init_plan *plan)
{
    printf("Created %s (hosts: %u, nodes: %u, replicas: %u).\n"
           "Keep its keys folder safe and off the hosts.\n",
           plan->directory, plan->host_count, init_node_count(plan), plan->replication);
    if (plan->replication < 3) {
        puts("With fewer than 3 replicas, requests fail while a host is down.");
    }
    if (!plan->is_in_place && plan->s3_endpoint == NULL) {
        printf("Hourly backups go to %s: mount shared storage there.\n", plan->backup_directory);
    }
    if (plan->s3_endpoint != NULL && plan->s3_credentials == NULL) {
        printf("Without --s3-credentials, backups need a role: first set its variables in\n"
               "%s. An EC2 instance's own role is not used.\n",
               plan->is_in_place ? "this shell" : "keys/s3.env");
    }
    if (plan->parts.options->webhook_url != NULL || plan->parts.options->send_check_url != NULL) {
        puts("Your backend verifies Columba's requests with keys/hook.secret.");
    }
    if (init_parts_exist(&plan->parts)) {
        parts_print(&plan->parts);
    }
    fputs("\nTo start and check the cluster:\n\n  cd ", stdout);
    init_word_print(stdout, plan->directory);
    puts(plan->is_in_place
             ? "\n  for f in hosts/*/*.yaml; do columbad --config $f 2>$f.log & done"
             : "\n  for h in $(ls hosts); do\n"
               "    scp hosts/$h/* \"root@[$h]:/etc/columba/\" && ssh root@$h /etc/columba/start\n"
               "  done");
    puts("  . ./env && columbactl status");
    if (plan->old_keys != NULL) {
        puts(plan->is_in_place
                 ? "\nTo restore a backup, first run each columbad with --restore DIRECTORY."
                 : "\nTo restore the newest backup, run /etc/columba/start --restore instead.");
    }
}

/* ---- the folder ---- */

static int entry_remove(const char *path, const struct stat *status, int type, struct FTW *walk)
{
    (void)status;
    (void)type;
    (void)walk;
    return remove(path);
}

/* The path goes into YAML and JSON. */
static bool directory_resolve(struct tool *tool, const char *out, char *out_path)
{
    if (realpath(out, out_path) == NULL) {
        tool_say(tool, "%s: %s", out, strerror(errno));
        return false;
    }
    bool is_valid = strlen(out_path) <= FOLDER_MAX_BYTES && utf8_is_valid(slice_of_text(out_path));
    for (const char *at = out_path; *at != '\0'; at++) {
        is_valid = is_valid && !iscntrl((unsigned char)*at);
    }
    if (!is_valid) {
        tool_say(
            tool,
            "--out: the full path must be UTF-8 of at most %u bytes, without control characters",
            FOLDER_MAX_BYTES);
    }
    return is_valid;
}

static enum tool_exit cluster_create(struct tool *tool, const struct init_options *options)
{
    char directory[PATH_MAX];
    struct init_plan plan;
    const enum tool_exit result = plan_make(tool, options, &plan);
    if (result != TOOL_DONE) {
        return result;
    }
    const char *out = options->out ? options->out : "cluster";
    if (mkdir(out, 0700) != 0) {
        tool_say(tool, "cannot create %s: %s; name a new folder with --out", out, strerror(errno));
        return TOOL_FAILED;
    }
    plan.directory = directory;
    const bool is_filled = directory_resolve(tool, out, directory) && init_folder_fill(tool, &plan);
    sodium_memzero(plan.parts.push_secret, sizeof plan.parts.push_secret);
    sodium_memzero(plan.parts.hook_secret, sizeof plan.parts.hook_secret);
    if (!is_filled) {
        nftw(out, entry_remove, 4, FTW_DEPTH | FTW_PHYS);
        return TOOL_FAILED;
    }
    folder_sync_for(tool, directory);
    if (tool->is_json) {
        json_print(tool, &plan);
    } else {
        steps_print(&plan);
    }
    return TOOL_DONE;
}

enum tool_exit init_run(struct tool *tool, int argc, const char **argv)
{
    struct init_options options = {0};
    const struct poptOption table[] = {
        {"out", 0, POPT_ARG_STRING, &options.out, 0, "the folder to create (default: cluster)",
         "DIR"},
        {"name", 0, POPT_ARG_STRING, &options.name, 0, "name of the cluster (default: columba)",
         "NAME"},
        {"port", 0, POPT_ARG_STRING, &options.port, 0,
         "port of each host's first node (default 7411)", "N"},
        {"replication", 0, POPT_ARG_STRING, &options.replication, 0,
         "replicas, at most one per host (default 3, or the number of hosts if lower)", "N"},
        {"cores", 0, POPT_ARG_STRING, &options.cores, 0,
         "cores of each host, which then gets one node for every four", "N"},
        {"nodes-per-host", 0, POPT_ARG_STRING, &options.nodes_per_host, 0,
         "nodes on each host, on consecutive ports (default 1, or by --cores); needs --memory",
         "N"},
        {"memory", 0, POPT_ARG_STRING, &options.memory, 0,
         "memory that a host's nodes share, in MiB or GiB", "SIZE"},
        {"backup-directory", 0, POPT_ARG_STRING, &options.backup_directory, 0,
         "path or s3://BUCKET/PREFIX for backups (default: /var/backups/columba)", "DIR"},
        {"s3-endpoint", 0, POPT_ARG_STRING, &options.s3_endpoint, 0, "address of the S3 store",
         "URL"},
        {"s3-region", 0, POPT_ARG_STRING, &options.s3_region, 0,
         "the bucket's region (default: us-east-1)", "NAME"},
        {"s3-credentials", 0, POPT_ARG_STRING, &options.s3_credentials, 0,
         "AWS credentials file with one profile, to copy to the hosts (default: the nodes use a "
         "role)",
         "FILE"},
        {"keys", 0, POPT_ARG_STRING, &options.keys, 0,
         "reuse this keys folder, to restore its cluster or to add parts to it", "DIR"},
        {"in-place", 0, POPT_ARG_NONE, &options.is_in_place, 0,
         "for a trial: keep data and backups in the new folder, and write no systemd files", NULL},
        {"public", 0, POPT_ARG_STRING, &options.parts.public_name, 0,
         "serve the web chat at https://NAME, with a gateway, the relay and Caddy on the first "
         "host; needs --oidc-issuer",
         "NAME"},
        {"gateway-host", 0, POPT_ARG_ARGV, &options.parts.gateway_hosts, 0,
         "run a gateway on this host, on port 7480; repeatable", "HOST"},
        {"relay-host", 0, POPT_ARG_STRING, &options.parts.relay_host, 0,
         "run the push relay on this host, on port 8090", "HOST"},
        {"relay-contact", 0, POPT_ARG_STRING, &options.parts.relay_contact, 0,
         "where push services can reach you: mailto:ADDRESS or https://HOST (default: the public "
         "name)",
         "URL"},
        {"web-host", 0, POPT_ARG_STRING, &options.parts.web_host, 0,
         "run the web chat on this host, and with --public also Caddy", "HOST"},
        {"oidc-issuer", 0, POPT_ARG_STRING, &options.parts.oidc_issuer, 0,
         "sign users in at this OpenID provider; needs --oidc-client", "URL"},
        {"oidc-client", 0, POPT_ARG_STRING, &options.parts.oidc_client, 0,
         "the chat's client id at that provider", "ID"},
        {"oidc-secret", 0, POPT_ARG_STRING, &options.parts.oidc_secret, 0,
         "file with that client's secret, to copy to the web chat's host", "FILE"},
        {"oidc-user-claim", 0, POPT_ARG_STRING, &options.parts.oidc_user_claim, 0,
         "claim that names the user (default sub)", "NAME"},
        {"webhook-url", 0, POPT_ARG_STRING, &options.parts.webhook_url, 0,
         "post events to your backend at this URL", "URL"},
        {"send-check-url", 0, POPT_ARG_STRING, &options.parts.send_check_url, 0,
         "ask your backend at this URL before each message is sent", "URL"},
        POPT_TABLEEND,
    };
    enum tool_exit result;
    if (tool_parse(tool, argc, argv, table, 1, NODES_MAX, &result)) {
        result = sodium_init() < 0 ? TOOL_FAILED : cluster_create(tool, &options);
    }
    free(options.out);
    free(options.name);
    free(options.port);
    free(options.replication);
    free(options.nodes_per_host);
    free(options.cores);
    free(options.memory);
    free(options.backup_directory);
    free(options.s3_endpoint);
    free(options.s3_region);
    free(options.s3_credentials);
    free(options.keys);
    init_part_options_clear(&options.parts);
    return result;
}
