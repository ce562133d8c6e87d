#include "tools/columbactl/init_folder.h"

#include <errno.h>
#include <limits.h>
#include <sodium.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/wall_clock.h"
#include "tools/columbactl/identity_file.h"
#include "tools/common/folder.h"
#include "trust/certify.h"

struct writing {
    struct tool *tool;
    struct identity signer;
    char keys[PATH_MAX];
    char hosts[PATH_MAX];
};

static bool failure_report(struct tool *tool, const char *path, int error)
{
    tool_say(tool, "%s: %s", path, strerror(error));
    return false;
}

static bool path_join(struct tool *tool, const char *folder, const char *name, char *out_path)
{
    return snprintf(out_path, PATH_MAX, "%s/%s", folder, name) < PATH_MAX ||
           failure_report(tool, folder, ENAMETOOLONG);
}

static bool folder_create(struct tool *tool, const char *parent, const char *name, char *out_path)
{
    if (!path_join(tool, parent, name, out_path)) {
        return false;
    }
    if (mkdir(out_path, 0700) != 0) {
        return failure_report(tool, out_path, errno);
    }
    folder_sync_for(tool, out_path);
    return true;
}

static bool file_write(struct tool *tool, const char *folder, const char *name, mode_t mode,
                       init_printer *print, const struct init_node *node)
{
    char path[PATH_MAX];
    char *text = NULL;
    size_t size;
    FILE *out = open_memstream(&text, &size);
    if (out == NULL) {
        return failure_report(tool, name, ENOMEM);
    }
    print(out, node);
    const bool is_printed = ferror(out) == 0;
    const bool is_written = fclose(out) == 0 && is_printed && text != NULL
                                ? path_join(tool, folder, name, path) &&
                                      identity_file_write_text(tool, path, text, mode, false)
                                : failure_report(tool, name, ENOMEM);
    free(text);
    return is_written;
}

static bool identity_create(struct writing *writing, enum certificate_kind kind, const char *name)
{
    const struct certify_wish wish = {
        .kind = kind, .name = slice_of_text(name), .issued_ms = wall_clock_ms()};
    char path[PATH_MAX];
    uint8_t seed[CERTIFY_SEED_BYTES];
    struct identity identity;
    randombytes_buf(seed, sizeof seed);
    const bool is_written =
        (certify(&writing->signer, &wish, seed, &identity) ||
         failure_report(writing->tool, name, EINVAL)) &&
        identity_file_path(writing->tool, writing->keys, name, certificate_kind_name(kind), path) &&
        identity_file_write_somebody(writing->tool, path, kind, name, &identity, false);
    sodium_memzero(seed, sizeof seed);
    identity_wipe(&identity);
    return is_written;
}

static bool keys_create(struct writing *writing)
{
    char revoked[PATH_MAX];
    uint8_t seed[CERTIFY_SEED_BYTES];
    randombytes_buf(seed, sizeof seed);
    certify_cluster(seed, &writing->signer);
    sodium_memzero(seed, sizeof seed);
    return identity_file_write_cluster(writing->tool, writing->keys, &writing->signer, false) &&
           path_join(writing->tool, writing->keys, "cluster.revoked", revoked) &&
           identity_file_write_text(writing->tool, revoked, "", 0644, false) &&
           identity_create(writing, CERTIFICATE_OPERATOR, "ops") &&
           identity_create(writing, CERTIFICATE_BACKUP, "timer");
}

/* A link, so that copying the host's folder again never undoes a revocation or a rotation. */
static bool key_link(struct tool *tool, const char *folder, const char *name, const char *kind)
{
    char target[PATH_MAX], path[PATH_MAX];
    return identity_file_path(tool, "../../keys", name, kind, target) &&
           identity_file_path(tool, folder, name, kind, path) &&
           (symlink(target, path) == 0 || failure_report(tool, path, errno));
}

static bool units_write(struct tool *tool, const char *folder, const struct init_node *node)
{
    if (init_runs_backups(node) &&
        !(key_link(tool, folder, "timer", "backup") &&
          file_write(tool, folder, "columba-backup.service", 0644, init_backup_service_print,
                     node) &&
          file_write(tool, folder, "columba-backup.timer", 0644, init_backup_timer_print, node))) {
        return false;
    }
    return file_write(tool, folder, "columbad.conf", 0644, init_drop_in_print, node) &&
           file_write(tool, folder, "start", 0755, init_start_print, node);
}

static bool host_write(struct writing *writing, const struct init_plan *plan, unsigned first_index)
{
    struct tool *tool = writing->tool;
    const struct init_node first = init_node_at(plan, first_index);
    char folder[PATH_MAX];
    bool is_written = folder_create(tool, writing->hosts, first.host, folder) &&
                      key_link(tool, folder, "cluster", "revoked");
    for (unsigned i = 0; is_written && i < plan->nodes_per_host; i++) {
        const struct init_node node = init_node_at(plan, first_index + i);
        is_written = identity_create(writing, CERTIFICATE_NODE, node.name) &&
                     key_link(tool, folder, node.name, "node") &&
                     file_write(tool, folder, node.config, 0644, init_config_print, &node);
    }
    return is_written && (plan->is_in_place || units_write(tool, folder, &first));
}

bool init_folder_fill(struct tool *tool, const struct init_plan *plan)
{
    struct writing writing = {.tool = tool};
    const struct init_node first = init_node_at(plan, 0);
    bool is_written = folder_create(tool, plan->directory, "keys", writing.keys) &&
                      folder_create(tool, plan->directory, "hosts", writing.hosts) &&
                      keys_create(&writing);
    for (unsigned i = 0; is_written && i < plan->host_count; i++) {
        is_written = host_write(&writing, plan, i * plan->nodes_per_host);
    }
    identity_wipe(&writing.signer);
    return is_written && file_write(tool, plan->directory, "env", 0644, init_env_print, &first);
}
