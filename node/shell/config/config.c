/*
 * Defaults, the checks that need more than one option, and printing. Reading the YAML is
 * config_file.c's, single values are option.c's.
 */
#include "node/shell/config/config.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>

#include "base/node_cores.h"
#include "base/s3/role.h"
#include "base/s3_address.h"
#include "node/shell/config/config_file.h"
#include "node/shell/config/machine_cores.h"
#include "node/shell/config/machine_memory.h"
#include "node/shell/config/memory_plan.h"
#include "node/shell/config/option.h"
#include "node/shell/config/units.h"
#include "proto/webhook/secret.h"
#include "proto/webhook/url.h"
#include "trust/revoked.h"

/* Nodes, names and texts of the largest file that is read, several times over. */
#define CONFIG_ARENA_BYTES (16u * MIB)

/* For a configuration that is no file, such as the packaged example: the same on every machine. */
#define MEMORY_NOMINAL_BYTES (8 * CONFIG_GIB)

/* What `auto` stands for. The journal outlasts two missed hourly backups. No person reaches the two
 * limits, and the second one admits two of the largest groups. */
static constexpr uint64_t JOURNAL_AUTO_MS = UINT64_C(4) * 60 * 60 * 1000;
static constexpr uint64_t CONVERSATIONS_AUTO_PER_H = 1000;
static constexpr uint64_t INVITATIONS_AUTO_PER_H = 20000;

#define DATACENTER_DEFAULT "dc1"
#define RACK_DEFAULT "rack1"

static enum columba_error io_threads_choose(struct config_load *load)
{
    const char *given = getenv("COLUMBA_CPU_CORES");
    uint64_t cores = 1;
    if (load->is_file && (given == NULL || *given == '\0')) {
        cores = machine_cores();
    } else if (load->is_file && (!units_parse_number(given, &cores) || cores == 0)) {
        return config_fail(load, 0,
                           "the environment variable COLUMBA_CPU_CORES must be a whole number of "
                           "at least 1: correct or unset it");
    }
    load->config->io_threads = io_threads_for_cores(cores);
    return COLUMBA_OK;
}

static void autos_set(struct config *config)
{
    if (config->is_auto[CONFIG_backup_journal_ms]) {
        config->backup_journal_ms = *config->backup_directory == '\0' ? 0 : JOURNAL_AUTO_MS;
    }
    if (config->is_auto[CONFIG_user_conversations_per_h]) {
        config->user_conversations_per_h = CONVERSATIONS_AUTO_PER_H;
    }
    if (config->is_auto[CONFIG_user_invitations_per_h]) {
        config->user_invitations_per_h = INVITATIONS_AUTO_PER_H;
    }
}

static enum columba_error revoked_resolve(struct config_load *load)
{
    struct config *config = load->config;
    config->revoked_path = config->revoked;
    if (*config->revoked != '\0' || *config->identity == '\0') {
        return COLUMBA_OK;
    }
    const size_t size = strlen(config->identity) + sizeof REVOKED_FILE;
    char *path = arena_allocate(&config->arena, size);
    if (path == NULL) {
        return ERR_NO_MEMORY;
    }
    revoked_path_beside(config->identity, path, size);
    config->revoked_path = path;
    return COLUMBA_OK;
}

static enum columba_error defaults_set(struct config_load *load)
{
    for (unsigned i = 0; i < CONFIG_OPTION_COUNT; i++) {
        if (load->config->lines[i] != 0) {
            continue;
        }
        if (options[i].initial == NULL) {
            return config_fail(load, 0, "%s: must be given: %s", options[i].key, options[i].text);
        }
        enum columba_error error = option_set(&options[i], load->config, options[i].initial);
        if (error != COLUMBA_OK) {
            return error == ERR_CONFIGURATION ? ERR_INTERNAL : error;
        }
    }
    autos_set(load->config);
    load->config->container_bytes = load->is_file ? machine_memory_cgroup_bytes() : UINT64_MAX;
    memory_plan_apply(load->config,
                      load->is_file ? machine_memory_share_bytes() : MEMORY_NOMINAL_BYTES);
    if (load->config->is_auto[CONFIG_engine_open_files_max]) {
        struct rlimit files = {0};
        if (load->is_file) {
            (void)getrlimit(RLIMIT_NOFILE, &files);
        }
        load->config->engine_open_files_max = memory_plan_open_files(load->config, files.rlim_max);
    }
    return load->config->is_auto[CONFIG_io_threads] ? io_threads_choose(load) : COLUMBA_OK;
}

static enum columba_error listen_parse(struct config_load *load)
{
    struct config *config = load->config;
    if (*config->listen == '\0') {
        return COLUMBA_OK;
    }
    if (!address_parse_host(config->listen, &config->listen_address)) {
        return config_fail(
            load, config->lines[CONFIG_listen],
            "listen: \"%s\" is not an IP address or host name with a port, as in 127.0.0.1:%u",
            config->listen, ADDRESS_PORT_DEFAULT);
    }
    return COLUMBA_OK;
}

static enum columba_error http_listen_check(struct config_load *load)
{
    const char *text = load->config->http_listen;
    const char *colon = strrchr(text, ':');
    struct address address;
    if (*text == '\0' || strcmp(text, "off") == 0 ||
        (colon != NULL && address_parse_host(text, &address) &&
         (!address.is_ipv6 || colon[-1] == ']'))) {
        return COLUMBA_OK;
    }
    return config_fail(
        load, load->config->lines[CONFIG_http_listen],
        "http_listen: \"%s\" is not `off` or an address and port, as in 127.0.0.1:7410", text);
}

static enum columba_error advertise_parse(struct config_load *load)
{
    struct config *config = load->config;
    const uint32_t line = config->lines[CONFIG_advertise];
    if (*config->advertise == '\0') {
        return COLUMBA_OK;
    }
    if (!address_parse_host(config->advertise, &config->advertise_address) ||
        address_is_wildcard(&config->advertise_address)) {
        return config_fail(load, line,
                           "advertise: must be an IP address or host name that others can reach, "
                           "and a port, as in db1.example:%u",
                           ADDRESS_PORT_DEFAULT);
    }
    return *config->identity != '\0' ? COLUMBA_OK
                                     : config_fail(load, line,
                                                   "advertise: needs `identity`; without one, a "
                                                   "node is known only by its listed address");
}

/* For the node itself, its host name may resolve late, to a former address or to loopback. */
static struct address listen_default(const struct address *advertised)
{
    const struct address any = {.host = "0.0.0.0", .port = advertised->port};
    return advertised->is_name && !address_is_loopback(advertised) ? any : *advertised;
}

/* Adds this node to the list, which may be empty. */
static enum columba_error nodes_default(struct config_load *load)
{
    struct config *config = load->config;
    struct config_node *nodes =
        arena_allocate_zero(&config->arena, (config->node_count + 1u) * sizeof *nodes);
    if (nodes == NULL) {
        return ERR_NO_MEMORY;
    }
    for (uint32_t i = 0; i < config->node_count; i++) {
        nodes[i] = config->nodes[i];
    }
    struct config_node *node = &nodes[config->node_count];
    node->name = config->node_name;
    node->datacenter = *config->datacenter == '\0' ? DATACENTER_DEFAULT : config->datacenter;
    node->rack = *config->rack == '\0' ? RACK_DEFAULT : config->rack;
    if (*config->advertise != '\0') {
        node->address = config->advertise_address;
    } else if (*config->listen == '\0') {
        address_parse("127.0.0.1", &node->address);
    } else {
        node->address = config->listen_address;
    }
    config->nodes = nodes;
    config->self = config->node_count++;
    return COLUMBA_OK;
}

static enum columba_error self_find(struct config_load *load)
{
    struct config *config = load->config;
    for (uint32_t i = 0; i < config->node_count; i++) {
        if (strcmp(config->nodes[i].name, config->node_name) == 0) {
            config->self = i;
            return COLUMBA_OK;
        }
    }
    if (config->bootstrap != BOOTSTRAP_MANUAL) {
        return *config->advertise != '\0' || *config->listen != '\0'
                   ? nodes_default(load)
                   : config_fail(load, config->lines[CONFIG_node_name],
                                 "node_name: %s is not among the nodes in line %u, so it needs "
                                 "`advertise` or `listen`",
                                 config->node_name, load->nodes_line);
    }
    return config_fail(load, config->lines[CONFIG_node_name],
                       "node_name: %s is not among the nodes in line %u; add it there",
                       config->node_name, load->nodes_line);
}

/* What is said both here and in the list must agree; what is not said comes from the list. */
static enum columba_error place_resolve(struct config_load *load, enum config_option option,
                                        const char **value, const char *listed)
{
    if (**value == '\0') {
        *value = listed;
        return COLUMBA_OK;
    }
    if (strcmp(*value, listed) != 0) {
        return config_fail(load, load->config->lines[option],
                           "%s: \"%s\", but the list of nodes says %s for this node",
                           options[option].key, *value, listed);
    }
    return COLUMBA_OK;
}

static enum columba_error nodes_resolve(struct config_load *load)
{
    struct config *config = load->config;
    enum columba_error error = advertise_parse(load);
    if (error == COLUMBA_OK && !config->has_nodes) {
        error = nodes_default(load);
    }
    config->founder_count = config->has_nodes || *config->join == '\0' ? config->node_count : 0;
    if (error == COLUMBA_OK) {
        error = self_find(load);
    }
    if (error != COLUMBA_OK) {
        return error;
    }
    const struct config_node *self = &config->nodes[config->self];
    if (*config->advertise == '\0') {
        config->advertise_address = self->address;
    }
    if (*config->listen == '\0') {
        config->listen_address = listen_default(&config->advertise_address);
    }
    error = place_resolve(load, CONFIG_datacenter, &config->datacenter, self->datacenter);
    return error != COLUMBA_OK ? error
                               : place_resolve(load, CONFIG_rack, &config->rack, self->rack);
}

static bool factor_exists(const struct config *config, const char *datacenter)
{
    for (uint32_t i = 0; i < config->factor_count; i++) {
        if (strcmp(config->factors[i].datacenter, datacenter) == 0) {
            return true;
        }
    }
    return false;
}

static bool datacenter_exists(const struct config *config, const char *datacenter)
{
    for (uint32_t i = 0; i < config->node_count; i++) {
        if (strcmp(config->nodes[i].datacenter, datacenter) == 0) {
            return true;
        }
    }
    return false;
}

static enum columba_error factors_default(struct config_load *load)
{
    struct config *config = load->config;
    if (!config->has_nodes && config->lines[CONFIG_replication_factor] == 0) {
        config->replication_factor = 1; /* there is nobody else to keep a replica */
    }
    config->factors =
        arena_allocate_zero(&config->arena, DATACENTERS_MAX * sizeof *config->factors);
    if (config->factors == NULL) {
        return ERR_NO_MEMORY;
    }
    for (uint32_t i = 0; i < (config->has_nodes ? config->founder_count : 1); i++) {
        if (factor_exists(config, config->nodes[i].datacenter)) {
            continue;
        }
        if (config->factor_count == DATACENTERS_MAX) {
            return config_fail(load, load->nodes_line, "nodes: more than %u data centres",
                               DATACENTERS_MAX);
        }
        config->factors[config->factor_count++] = (struct config_factor){
            .datacenter = config->nodes[i].datacenter,
            .factor = (uint32_t)config->replication_factor,
        };
    }
    return COLUMBA_OK;
}

static uint32_t nodes_in(const struct config *config, const char *datacenter)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < config->node_count; i++) {
        count += strcmp(config->nodes[i].datacenter, datacenter) == 0;
    }
    return count;
}

/* More replicas than nodes may be meant for nodes to come; but a quorum that can never be met makes
 * every call fail. */
static enum columba_error quorum_check(struct config_load *load, uint32_t line, uint32_t total)
{
    const struct config *config = load->config;
    uint32_t possible = 0;
    for (uint32_t i = 0; i < config->factor_count; i++) {
        uint32_t nodes = nodes_in(config, config->factors[i].datacenter);
        possible += nodes < config->factors[i].factor ? nodes : config->factors[i].factor;
    }
    uint32_t quorum = total / 2 + 1;
    if (possible >= quorum) {
        return COLUMBA_OK;
    }
    return config_fail(
        load, line,
        "replication: a quorum of %u replicas is %u, but the nodes can hold only %u: every call "
        "would be UNAVAILABLE. Lower keyspace.replication_factor to %u, or list more nodes",
        total, quorum, possible, possible);
}

static enum columba_error factors_check(struct config_load *load)
{
    const struct config *config = load->config;
    uint32_t total = 0;
    for (uint32_t i = 0; i < config->factor_count; i++) {
        if (!datacenter_exists(config, config->factors[i].datacenter)) {
            return config_fail(load, load->replication_line,
                               "replication: no node is in the data centre %s",
                               config->factors[i].datacenter);
        }
        total += config->factors[i].factor;
    }
    uint32_t line = load->replication_line != 0 ? load->replication_line
                                                : config->lines[CONFIG_replication_factor];
    if (total < 1 || total > REPLICAS_MAX) {
        return config_fail(load, line,
                           "replication: %u replicas over all data centres; 1 to %u are allowed",
                           total, REPLICAS_MAX);
    }
    return quorum_check(load, line, total);
}

static enum columba_error factors_resolve(struct config_load *load)
{
    const struct config *config = load->config;
    uint32_t factor_line = config->lines[CONFIG_replication_factor];
    if (load->replication_line != 0 && factor_line != 0) {
        return config_fail(load, factor_line,
                           "keyspace.replication_factor: conflicts with replication in line %u; "
                           "give only one of them",
                           load->replication_line);
    }
    load->config->has_replication = load->replication_line != 0 || factor_line != 0;
    enum columba_error error = load->replication_line != 0 ? COLUMBA_OK : factors_default(load);
    return error != COLUMBA_OK ? error : factors_check(load);
}

static enum columba_error listen_check(struct config_load *load)
{
    const struct config *config = load->config;
    if (*config->identity != '\0' && config->insecure_listen) {
        return config_fail(load, config->lines[CONFIG_insecure_listen],
                           "insecure_listen: conflicts with identity, which allows encrypted "
                           "connections only; give only one of them");
    }
    if (*config->identity != '\0' || address_is_loopback(&config->listen_address)) {
        return COLUMBA_OK;
    }
    uint32_t line = config->lines[CONFIG_listen];
    return config_fail(
        load, line != 0 ? line : load->nodes_line,
        "listen: %s is not a loopback address, and without an identity anyone who reaches the port "
        "can read and write everything. Create one with `columbactl keys node` and set `identity`, "
        "or use 127.0.0.1 with `insecure_listen: true`",
        config->listen_address.host);
}

static enum columba_error audit_check(struct config_load *load)
{
    const struct config *config = load->config;
    return !config->audit_members || *config->audit_log != '\0'
               ? COLUMBA_OK
               : config_fail(load, config->lines[CONFIG_audit_members],
                             "audit_members: needs audit_log to be set");
}

static enum columba_error limits_check(struct config_load *load)
{
    const struct config *config = load->config;
    if (config->connection_output_bytes > config->connection_output_max_bytes) {
        return config_fail(load, config->lines[CONFIG_connection_output_bytes],
                           "limits.connection_output: must not be above "
                           "limits.connection_output_max");
    }
    return COLUMBA_OK;
}

static enum columba_error replace_check(struct config_load *load)
{
    const struct config *config = load->config;
    uint32_t line = config->lines[CONFIG_replace];
    if (*config->replace == '\0') {
        return COLUMBA_OK;
    }
    if (*config->join == '\0' && (config->bootstrap == BOOTSTRAP_MANUAL || !config->has_nodes)) {
        return config_fail(load, line, "replace: needs `join`, the addresses of running nodes");
    }
    return strcmp(config->replace, config->node_name) != 0
               ? COLUMBA_OK
               : config_fail(load, line,
                             "replace: %s is this node's own name. Start a node that lost its data "
                             "with --rebuild; give a replacement node a new name",
                             config->replace);
}

static enum columba_error bootstrap_check(struct config_load *load)
{
    const struct config *config = load->config;
    return config->bootstrap != BOOTSTRAP_JOIN_ONLY || config->has_nodes || *config->join != '\0'
               ? COLUMBA_OK
               : config_fail(load, config->lines[CONFIG_bootstrap],
                             "bootstrap: the value join needs nodes to ask; set `nodes` or `join`");
}

static enum columba_error data_key_check(struct config_load *load)
{
    const struct config *config = load->config;
    return *config->data_key_file == '\0' || *config->data_key_command == '\0'
               ? COLUMBA_OK
               : config_fail(
                     load, config->lines[CONFIG_data_key_command],
                     "data_key_command: conflicts with data_key_file; give only one of them");
}

static enum columba_error backup_s3_check(struct config_load *load)
{
    const struct config *config = load->config;
    if (*config->backup_s3_endpoint == '\0' && !path_is_s3(config->backup_directory)) {
        return COLUMBA_OK;
    }
    /* The value is not quoted, because it may hold a password. */
    if (!s3_endpoint_is_valid(config->backup_s3_endpoint)) {
        return config_fail(load, config->lines[CONFIG_backup_s3_endpoint],
                           "backup_s3_endpoint: S3 needs " S3_ENDPOINT_FORM);
    }
    return *config->backup_s3_credentials != '\0' || s3_role_is_configured(s3_environment)
               ? COLUMBA_OK
               : config_fail(load, config->lines[CONFIG_backup_s3_endpoint],
                             "backup_s3_credentials: S3 needs the path of a credentials file, or a "
                             "role through " S3_ROLE_VARIABLES);
}

static enum columba_error push_secret_check(struct config_load *load)
{
    const char *secret = load->config->push_secret;
    const char *recheck_url = load->config->push_recheck_url;
    if (*recheck_url != '\0' && (*secret == '\0' || !webhook_url_is_valid(recheck_url))) {
        return config_fail(
            load, load->config->lines[CONFIG_push_recheck_url],
            "push_recheck_url: expected an http:// or https:// URL, and push_secret");
    }
    return *secret == '\0' || webhook_secrets_are_valid(secret)
               ? COLUMBA_OK
               : config_fail(load, load->config->lines[CONFIG_push_secret],
                             "push_secret: expected " WEBHOOK_SECRET_FORM);
}

static enum columba_error send_check_validate(struct config_load *load)
{
    const struct config *config = load->config;
    if (*config->send_check_url == '\0') {
        return COLUMBA_OK;
    }
    if (!webhook_url_is_valid(config->send_check_url)) {
        return config_fail(load, config->lines[CONFIG_send_check_url],
                           "send_check_url: expected an http:// or https:// URL");
    }
    return webhook_secrets_are_valid(config->send_check_secret)
               ? COLUMBA_OK
               : config_fail(load, config->lines[CONFIG_send_check_secret],
                             "send_check_secret: expected " WEBHOOK_SECRET_FORM);
}

static enum columba_error config_resolve(struct config_load *load)
{
    static enum columba_error (*const steps[])(struct config_load *) = {
        defaults_set,      listen_parse,    nodes_resolve,     factors_resolve,     listen_check,
        http_listen_check, limits_check,    replace_check,     bootstrap_check,     data_key_check,
        audit_check,       backup_s3_check, push_secret_check, send_check_validate, revoked_resolve,
    };
    for (size_t i = 0; i < sizeof steps / sizeof *steps; i++) {
        enum columba_error error = steps[i](load);
        if (error != COLUMBA_OK) {
            return error;
        }
    }
    return COLUMBA_OK;
}

static enum columba_error config_read(struct config_load load, struct slice yaml,
                                      struct config *out_config)
{
    struct config config = {0};
    load.config = &config;
    arena_init(&config.arena, memory_system(), CONFIG_ARENA_BYTES);
    enum columba_error error = config_file_read(&load, yaml);
    if (error == COLUMBA_OK) {
        error = config_resolve(&load);
    }
    if (error != COLUMBA_OK) {
        if (error != ERR_CONFIGURATION) {
            config_fail(&load, 0, "%s", error_text(error));
        }
        arena_clear(&config.arena);
        return error;
    }
    *out_config = config;
    return COLUMBA_OK;
}

enum columba_error config_parse(struct config *out_config, const char *name, struct slice yaml,
                                struct config_problem *out_problem)
{
    return config_read((struct config_load){.name = name, .problem = out_problem}, yaml,
                       out_config);
}

enum columba_error config_contact_next(const char **rest, struct address *out_address,
                                       char *out_text)
{
    char contact[CONFIG_JOIN_BYTES];
    const char *begin = *rest + strspn(*rest, ", ");
    const size_t size = strcspn(begin, ", ");
    if (size == 0) {
        return ERR_NOT_FOUND;
    }
    *rest = begin + size;
    snprintf(contact, sizeof contact, "%.*s", (int)size, begin);
    if (address_parse_host(contact, out_address)) {
        return COLUMBA_OK;
    }
    snprintf(out_text, CONFIG_PROBLEM_BYTES,
             "join: \"%.64s\" is not an address and port, like 127.0.0.1:7411", contact);
    return ERR_CONFIGURATION;
}

static enum columba_error file_read(const char *path, uint8_t *buffer, size_t *out_size)
{
    FILE *file = fopen(path, "rb");
    if (file == NULL) {
        return ERR_IO;
    }
    *out_size = fread(buffer, 1, CONFIG_FILE_MAX_BYTES + 1, file);
    bool failed = ferror(file) != 0;
    fclose(file);
    return failed ? ERR_IO : COLUMBA_OK;
}

enum columba_error config_load(struct config *out_config, const char *path,
                               struct config_problem *out_problem)
{
    struct config_load load = {.name = path, .problem = out_problem, .is_file = true};
    uint8_t *buffer = malloc(CONFIG_FILE_MAX_BYTES + 1);
    size_t size = 0;
    enum columba_error error = ERR_NO_MEMORY;
    if (buffer == NULL) {
        config_fail(&load, 0, "%s", error_text(error));
        goto out;
    }
    error = file_read(path, buffer, &size);
    if (error != COLUMBA_OK) {
        config_fail(&load, 0, "cannot be read: %s", strerror(errno));
    } else if (size > CONFIG_FILE_MAX_BYTES) {
        error = config_fail(&load, 0, "larger than %u bytes", CONFIG_FILE_MAX_BYTES);
    } else {
        error = config_read(load, slice_of(buffer, size), out_config);
    }
out:
    free(buffer);
    return error;
}

void config_clear(struct config *config)
{
    if (config != NULL) {
        arena_clear(&config->arena);
    }
}

static void member_print(const char *key, const char *value, FILE *out)
{
    char text[OPTION_TEXT_BYTES];
    option_text_format(value, text);
    fprintf(out, ", %s: %s", key, text);
}

static void nodes_print(const struct config *config, FILE *out)
{
    fprintf(out,
            "# The initial nodes of a new cluster: the same list on every node. After the first\n"
            "# start the cluster tracks its own membership. Without a list the node runs\n"
            "# alone, or joins a running cluster if `join` is set.\n");
    if (!config->has_nodes) {
        fprintf(out, "# nodes:\n");
        for (unsigned i = 1; i <= 3; i++) {
            fprintf(
                out,
                "#   - {name: node%u, address: \"10.0.0.%u:%u\", datacenter: dc1, rack: rack%u}\n",
                i, i, ADDRESS_PORT_DEFAULT, i);
        }
        return;
    }
    fprintf(out, "nodes:\n");
    for (uint32_t i = 0; i < config->founder_count; i++) {
        char address[ADDRESS_TEXT_BYTES];
        address_format(&config->nodes[i].address, address);
        fprintf(out, "  - {address: \"%s\"", address);
        member_print("name", config->nodes[i].name, out);
        member_print("datacenter", config->nodes[i].datacenter, out);
        member_print("rack", config->nodes[i].rack, out);
        fprintf(out, "}\n");
    }
}

/* What follows from there being no list must not stay when one is added. */
static void replication_print(const struct config *config, FILE *out)
{
    fprintf(out, "  # Replicas per data centre; default 3, or 1 without a list of nodes.\n");
    if (!config->has_nodes && !config->has_replication) {
        fprintf(out, "  # replication: {dc1: 3}\n\n");
        return;
    }
    fprintf(out, "  replication:\n");
    for (uint32_t i = 0; i < config->factor_count; i++) {
        char text[OPTION_TEXT_BYTES];
        option_text_format(config->factors[i].datacenter, text);
        fprintf(out, "    %s: %u\n", text, config->factors[i].factor);
    }
    fprintf(out, "\n");
}

/* Opens a section where the option is its first. Its own word is returned. */
static const char *section_print(const struct option *option, const struct option *before,
                                 FILE *out)
{
    const char *dot = strchr(option->key, '.');
    if (dot == NULL) {
        return option->key;
    }
    size_t size = (size_t)(dot - option->key) + 1;
    if (before == NULL || strncmp(before->key, option->key, size) != 0) {
        fprintf(out, "%.*s:\n", (int)size - 1, option->key);
    }
    return dot + 1;
}

/* A node's place stays empty where it follows from the list of nodes: the others have others. */
static bool place_follows(const struct config *config, unsigned option)
{
    return (option == CONFIG_datacenter &&
            (config->has_nodes || strcmp(config->datacenter, DATACENTER_DEFAULT) == 0)) ||
           (option == CONFIG_rack &&
            (config->has_nodes || strcmp(config->rack, RACK_DEFAULT) == 0));
}

void config_print(const struct config *config, FILE *out)
{
    char text[OPTION_TEXT_BYTES];
    for (unsigned i = 0; i < CONFIG_OPTION_COUNT; i++) {
        const char *key = section_print(&options[i], i == 0 ? NULL : &options[i - 1], out);
        const char *indent = key == options[i].key ? "" : "  ";
        if (i == CONFIG_replication_factor) {
            replication_print(config, out);
            continue;
        }
        option_allowed(&options[i], text);
        fprintf(out, "%s# %s\n%s# %s", indent, options[i].text, indent, text);
        if (options[i].initial != NULL && *options[i].initial != '\0') {
            fprintf(out, "; default %s", options[i].initial);
        }
        if (place_follows(config, i)) {
            option_text_format("", text);
        } else {
            option_format(&options[i], config, text);
        }
        /* A file made from this output must still follow memory_limit. */
        fprintf(out, "\n%s%s: %s%s\n\n", indent, key, config->is_auto[i] ? OPTION_AUTO " # " : "",
                text);
    }
    nodes_print(config, out);
}

void config_choice_name(const struct config *config, enum config_option option, char *out_text)
{
    char text[OPTION_TEXT_BYTES];
    option_format(&options[option], config, text);
    snprintf(out_text, UNITS_TEXT_BYTES, "%.*s", (int)UNITS_TEXT_BYTES - 1, text);
}
