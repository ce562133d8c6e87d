#include "tools/columbactl/init/init_files.h"

#include <inttypes.h>
#include <string.h>

#include "base/node_cores.h"
#include "tools/columbactl/init/init_part_start.h"

/* So many hosts take turns at starting the hourly backup, so that it survives a host's failure. */
#define BACKUP_HOSTS_MAX 3u
/* Clients learn the other nodes from whichever of these responds. */
#define CONTACTS_MAX 5u
/* Anybody can become a user of a public chat, so its limits are lower than the defaults. */
#define PUBLIC_LIMITS                                                                              \
    "limits: {user_sends_per_s: 10, user_conversations_per_h: 100, user_invitations_per_h: "       \
    "2000}\n"

unsigned init_node_count(const struct init_plan *plan)
{
    return plan->host_count * plan->nodes_per_host;
}

struct init_node init_node_at(const struct init_plan *plan, unsigned index)
{
    struct init_node node = {.plan = plan,
                             .host = plan->hosts[index / plan->nodes_per_host],
                             .host_index = index / plan->nodes_per_host,
                             .slot = index % plan->nodes_per_host,
                             .config = "columbad.yaml",
                             .unit = "columbad"};
    snprintf(node.name, sizeof node.name, "node%u", index + 1);
    snprintf(node.address, sizeof node.address, strchr(node.host, ':') ? "[%s]:%u" : "%s:%u",
             node.host, plan->port + node.slot);
    if (plan->nodes_per_host > 1) {
        snprintf(node.config, sizeof node.config, "node%u.yaml", index + 1);
        snprintf(node.unit, sizeof node.unit, "columbad@node%u", index + 1);
    }
    return node;
}

bool init_runs_backups(const struct init_node *node)
{
    return node->host_index < BACKUP_HOSTS_MAX;
}

bool init_has_role_file(const struct init_plan *plan)
{
    return plan->s3_endpoint != NULL && plan->s3_credentials == NULL && !plan->is_in_place;
}

/* The inside of single quotes; `quote` stands for a single quote there. */
static void quoted_print(FILE *out, const char *text, const char *quote)
{
    for (; *text != '\0'; text++) {
        if (*text == '\'') {
            fputs(quote, out);
        } else {
            fputc(*text, out);
        }
    }
}

void init_word_print(FILE *out, const char *word)
{
    fputc('\'', out);
    quoted_print(out, word, "'\\''");
    fputc('\'', out);
}

/* ---- the configuration ---- */

static void path_print(FILE *out, const struct init_node *node, const char *key, const char *name,
                       const char *ending)
{
    fprintf(out, "%s: '", key);
    if (node->plan->is_in_place) {
        quoted_print(out, node->plan->directory, "''");
        fprintf(out, "/hosts/%s", node->host);
    } else {
        fputs("/etc/columba", out);
    }
    fprintf(out, "/%s.%s'\n", name, ending);
}

static void paths_print(FILE *out, const struct init_node *node)
{
    const struct init_plan *plan = node->plan;
    path_print(out, node, "identity", node->name, "node");
    path_print(out, node, "revoked", "cluster", "revoked");
    if (plan->is_in_place) {
        path_print(out, node, "data_directory", node->name, "data");
    } else {
        fprintf(out, "data_directory: '/var/lib/columba/%s'\n", node->name);
    }
    /* Two levels down, because the node's sandbox also opens the parent for writing. */
    fputs("backup_directory: '", out);
    quoted_print(out, plan->backup_directory ? plan->backup_directory : plan->directory, "''");
    fputs(plan->backup_directory ? "'\n" : "/backups/columba'\n", out);
    if (plan->s3_endpoint != NULL) {
        fprintf(out, "backup_s3_endpoint: '%s'\n", plan->s3_endpoint);
    }
    if (plan->s3_credentials != NULL) {
        path_print(out, node, "backup_s3_credentials", "s3", "credentials");
    }
    if (plan->s3_region != NULL) {
        fprintf(out, "backup_s3_region: '%s'\n", plan->s3_region);
    }
    if (plan->has_data_keys) {
        path_print(out, node, "data_key_file", "data", "keys");
    }
}

/* What the node needs to call the relay and the backend. */
static void callees_print(FILE *out, const struct init_parts *parts)
{
    if (parts->relay_host != NULL) {
        const struct init_address relay = init_relay_address(parts);
        fprintf(out,
                "push_url: 'http://%s/push'\npush_recheck_url: 'http://%s/recheck'\n"
                "push_secret: '%s'\n",
                relay.text, relay.text, parts->push_secret);
    }
    if (parts->options->send_check_url != NULL) {
        fprintf(out, "send_check_url: '%s'\nsend_check_secret: '%s'\n",
                parts->options->send_check_url, parts->hook_secret);
    }
    if (parts->options->webhook_url != NULL) {
        fputs("# Webhooks catch up after an outage of this length.\nchange_retention: 24h\n", out);
    }
}

void init_config_print(FILE *out, const struct init_node *node)
{
    const struct init_plan *plan = node->plan;
    fprintf(out,
            "# `columbad --config FILE --print-config` explains every option.\n"
            "cluster_name: '%s'\nnode_name: %s\n",
            plan->cluster_name, node->name);
    paths_print(out, node);
    callees_print(out, &plan->parts);
    if (plan->node_memory_mib != 0) {
        fprintf(out, "memory_limit: %" PRIu64 "MiB\n", plan->node_memory_mib);
    }
    if (plan->host_cores != 0 && plan->nodes_per_host > 1) {
        fprintf(out, "io_threads: %" PRIu64 "\n",
                io_threads_for_cores(plan->host_cores / plan->nodes_per_host));
    }
    if (!plan->is_in_place) {
        fprintf(out, "http_listen: '127.0.0.1:%u'\n", plan->port - 1 - node->slot);
    }
    fprintf(out,
            "%skeyspace:\n  replication: {dc1: %u}\n"
            "# The same on every node. Each host is a rack, so replicas do not share a host.\n"
            "nodes:\n",
            plan->parts.options->public_name != NULL ? PUBLIC_LIMITS : "", plan->replication);
    for (unsigned i = 0; i < init_node_count(plan); i++) {
        const struct init_node listed = init_node_at(plan, i);
        fprintf(out, "  - {name: %s, address: '%s', datacenter: dc1, rack: host%u}\n", listed.name,
                listed.address, listed.host_index + 1);
    }
}

void init_contacts_print(FILE *out, const struct init_plan *plan)
{
    for (unsigned i = 0; i < plan->host_count && i < CONTACTS_MAX; i++) {
        const struct init_node contact = init_node_at(plan, i * plan->nodes_per_host);
        fprintf(out, "%s%s", i > 0 ? "," : "", contact.address);
    }
}

void init_env_print(FILE *out, const struct init_node *node)
{
    fputs("export COLUMBA_CONTACT='", out);
    init_contacts_print(out, node->plan);
    fputs("'\nexport COLUMBA_IDENTITY=", out);
    init_word_print(out, node->plan->directory);
    fputs("/keys/ops.operator\n", out);
}

/* ---- systemd ---- */

void init_role_print(FILE *out, const struct init_node *node)
{
    (void)node;
    fputs("# The role with which the nodes reach S3. Set the variables of one source.\n"
          "# The user columba must be able to read a token file.\n"
          "# After a change, copy this file to the hosts and restart the nodes.\n\n"
          "# Web identity:\n#AWS_ROLE_ARN=\n#AWS_WEB_IDENTITY_TOKEN_FILE=\n\n"
          "# Container credentials:\n#AWS_CONTAINER_CREDENTIALS_FULL_URI=\n"
          "#AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE=\n",
          out);
}

/* The units themselves come with the package, so that upgrades keep them current. */
void init_drop_in_print(FILE *out, const struct init_node *node)
{
    fputs("[Unit]\nAfter=time-sync.target remote-fs.target\n", out);
    if (node->plan->s3_endpoint == NULL) {
        fprintf(out, "\n[Service]\nReadWritePaths=-%s\n", node->plan->backup_directory);
    }
    if (init_has_role_file(node->plan)) {
        fputs("\n[Service]\nEnvironmentFile=/etc/columba/s3.env\n", out);
    }
}

static void service_print(FILE *out, const struct init_plan *plan, const char *description,
                          const char *command)
{
    fprintf(out,
            "[Unit]\nDescription=%s\n\n"
            "[Service]\nType=oneshot\nUser=columba\n"
            "NoNewPrivileges=yes\nProtectSystem=strict\nProtectHome=yes\n"
            "ExecStart=columbactl --identity /etc/columba/timer.backup --contact ",
            description);
    init_contacts_print(out, plan);
    fprintf(out, " %s\n", command);
}

void init_backup_service_print(FILE *out, const struct init_node *node)
{
    service_print(out, node->plan, "Backup of the Columba cluster", "backup --keep 48");
}

void init_verify_service_print(FILE *out, const struct init_node *node)
{
    service_print(out, node->plan, "Verification of the Columba backups", "backup verify");
}

/* Late in the hour, when the hourly backup is complete. */
void init_verify_timer_print(FILE *out, const struct init_node *node)
{
    const unsigned hosts = node->plan->host_count;
    fprintf(out,
            "[Unit]\nDescription=This host's turns at the daily verification of Columba backups\n\n"
            "[Timer]\nOnCalendar=*-*-%02u/%u 03:40:00 UTC\n\n"
            "[Install]\nWantedBy=timers.target\n",
            node->host_index + 1, hosts < BACKUP_HOSTS_MAX ? hosts : BACKUP_HOSTS_MAX);
}

void init_backup_timer_print(FILE *out, const struct init_node *node)
{
    const unsigned hosts = node->plan->host_count;
    fprintf(out,
            "[Unit]\nDescription=This host's turns at the hourly Columba backup\n\n"
            "[Timer]\nOnCalendar=*-*-* %02u/%u:00:00 UTC\n\n"
            "[Install]\nWantedBy=timers.target\n",
            node->host_index, hosts < BACKUP_HOSTS_MAX ? hosts : BACKUP_HOSTS_MAX);
}

/* Before anything can fail: a configuration that was already on the host has kept its mode. A node
 * that is running must still be able to read it. */
static void configs_protect_print(FILE *out, const struct init_node *node)
{
    const struct init_plan *plan = node->plan;
    for (unsigned i = 0; i < plan->nodes_per_host; i++) {
        const struct init_node own =
            init_node_at(plan, node->host_index * plan->nodes_per_host + i);
        fprintf(out, "! id columba >/dev/null 2>&1 || chgrp columba %s\nchmod 640 %s\n", own.config,
                own.config);
    }
}

/* For the check and a restore. The file is not sourced, because systemd reads its values as text.
 */
static void role_export_print(FILE *out)
{
    fputs("chmod 600 s3.env\n"
          "while read -r line; do\n"
          "    case $line in AWS_*=*) export \"$line\" ;; esac\n"
          "done <<END\n$(tr -d \"\\r\\\"'\" <s3.env)\nEND\n",
          out);
}

/* systemd would create these folders only at the first start, after the check and a restore. */
static void preparation_print(FILE *out, const struct init_node *node)
{
    const char *backups = node->plan->backup_directory;
    fprintf(out,
            "#!/bin/sh\n"
            "# Run as root on %s, after copying this folder's files to /etc/columba.\n"
            "# It can be run again, and does not restart running nodes.\n"
            "set -eu\ncd /etc/columba\nbackup=\n"
            "if [ \"${1:-}\" = --restore ]; then\n"
            "    backup=%s\n    shift\n"
            "    case ${1:--} in -*) ;; *) backup=$1 && shift ;; esac\n"
            "elif [ $# -gt 0 ]; then\n"
            "    echo 'usage: start [--restore [DIRECTORY] [--label LABEL | --until TIME]]' >&2\n"
            "    exit 1\nfi\n",
            node->host, backups);
    if (init_config_is_secret(&node->plan->parts)) {
        configs_protect_print(out, node);
    }
    if (init_parts_exist(&node->plan->parts)) {
        init_packages_print(out, &node->plan->parts, node->host, true);
    }
    fputs("id columba >/dev/null 2>&1 || systemd-sysusers\n"
          "install -d -m 700 -o columba -g columba /var/lib/columba\n"
          "install -d -m 750 -o columba -g columba /var/log/columba\n"
          "chmod 644 cluster.revoked\n"
          "for secret in data.keys s3.credentials; do\n"
          "    [ ! -e $secret ] || { chown columba: $secret; chmod 600 $secret; }\n"
          "done\n",
          out);
    if (node->plan->s3_endpoint == NULL) {
        fprintf(out, "[ -d %s ] || install -d -m 750 -o columba -g columba %s\n", backups, backups);
    }
    if (init_has_role_file(node->plan)) {
        role_export_print(out);
    }
}

void init_start_print(FILE *out, const struct init_node *node)
{
    const struct init_plan *plan = node->plan;
    const unsigned first = node->host_index * plan->nodes_per_host;
    preparation_print(out, node);
    for (unsigned i = 0; i < plan->nodes_per_host; i++) {
        const struct init_node own = init_node_at(plan, first + i);
        fprintf(out,
                "\nchown columba: %s.node\nchmod 600 %s.node\n%s %s\n"
                "columbad --config %s --check-config\n"
                "[ -z \"$backup\" ] ||\n"
                "    runuser -u columba -- columbad --config %s --restore \"$backup\" \"$@\"\n"
                "install -D -m 644 columbad.conf /etc/systemd/system/%s.service.d/init.conf\n",
                own.name, own.name,
                init_config_is_secret(&plan->parts) ? "chgrp columba" : "chmod 644", own.config,
                own.config, own.config, own.unit);
    }
    if (init_runs_backups(node)) {
        fputs("\nchown columba: timer.backup\nchmod 600 timer.backup\n"
              "install -m 644 columba-backup.service columba-backup.timer /etc/systemd/system\n"
              "install -m 644 columba-verify.service columba-verify.timer /etc/systemd/system\n",
              out);
    }
    fputs("\nsystemctl daemon-reload\nsystemctl enable --now", out);
    for (unsigned i = 0; i < plan->nodes_per_host; i++) {
        const struct init_node own = init_node_at(plan, first + i);
        fprintf(out, " %s", own.unit);
    }
    fputs(init_runs_backups(node) ? " columba-backup.timer columba-verify.timer\n" : "\n", out);
    init_parts_start_print(out, &plan->parts, node->host);
}
