/* The text files that `columbactl init` writes. Each is printed for one node of a checked plan; a
 * file that belongs to a host, for that host's first node. */
#ifndef COLUMBA_CLIENT_TOOLS_INIT_FILES_H
#define COLUMBA_CLIENT_TOOLS_INIT_FILES_H

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

#include "tools/columbactl/init/init_parts.h"

struct init_plan {
    const char *directory; /* absolute */
    const char *cluster_name;
    const char *backup_directory; /* NULL: in `directory` */
    const char *s3_endpoint;      /* NULL unless backups go to S3, like the next two */
    const char *s3_region;
    const char *s3_credentials; /* the file to copy; NULL: the nodes use a role */
    const char *old_keys;       /* the folder to copy; NULL: new keys */
    bool has_data_keys;         /* among those */
    const char **hosts;
    unsigned host_count;
    unsigned nodes_per_host;
    unsigned host_cores; /* 0: each node counts its host's */
    unsigned replication;
    unsigned port;            /* of each host's first node */
    uint64_t node_memory_mib; /* 0: the node decides */
    bool is_in_place;         /* nodes run from `directory`, without systemd */
    struct init_parts parts;
};

struct init_node {
    const struct init_plan *plan;
    const char *host;
    unsigned host_index;
    unsigned slot; /* among its host's nodes */
    char name[16];
    char address[HOST_NAME_MAX_BYTES + 16];
    char config[32]; /* the file's name */
    char unit[32];
};

unsigned init_node_count(const struct init_plan *plan);
/* A host's nodes are consecutive. */
struct init_node init_node_at(const struct init_plan *plan, unsigned index);
bool init_runs_backups(const struct init_node *node);
/* Whether s3.env gives the nodes' units the variables of a role. */
bool init_has_role_file(const struct init_plan *plan);
/* Some nodes' addresses, separated by commas. */
void init_contacts_print(FILE *out, const struct init_plan *plan);
/* As one word of a shell command. */
void init_word_print(FILE *out, const char *word);

typedef void init_printer(FILE *out, const struct init_node *node);
init_printer init_config_print;
init_printer init_env_print;
init_printer init_role_print; /* needs no node */
init_printer init_drop_in_print;
init_printer init_backup_service_print;
init_printer init_backup_timer_print;
init_printer init_verify_service_print;
init_printer init_verify_timer_print;
init_printer init_start_print;

#endif
