#include "tools/columbactl/init/init_folder.h"

#include <errno.h>
#include <limits.h>
#include <sodium.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/s3/credentials.h"
#include "base/wall_clock.h"
#include "tools/columbactl/identity_file.h"
#include "tools/columbactl/init/init_part_files.h"
#include "tools/columbactl/init/init_secrets.h"
#include "tools/common/folder.h"
#include "trust/certify.h"

/* The longest revocation list that a node reads. */
#define KEY_FILE_MAX_BYTES ((size_t)1024 * 1024)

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
    size_t size = 0;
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
    if (text != NULL) {
        sodium_memzero(text, size);
    }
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

static bool copy_write(struct writing *writing, const char *from, struct slice text,
                       const char *name, mode_t mode)
{
    char to[PATH_MAX];
    if (memchr(text.data, '\0', text.size) != NULL) {
        tool_say(writing->tool, "%s is binary or UTF-16; save it as UTF-8 text", from);
        return false;
    }
    return path_join(writing->tool, writing->keys, name, to) &&
           identity_file_write_text(writing->tool, to, (const char *)text.data, mode, false);
}

static bool key_copy(struct writing *writing, const char *from, const char *name, mode_t mode)
{
    FILE *file = fopen(from, "re");
    if (file == NULL) {
        return failure_report(writing->tool, from, errno);
    }
    char *text = calloc(1, KEY_FILE_MAX_BYTES + 1);
    const size_t size = text == NULL ? 0 : fread(text, 1, KEY_FILE_MAX_BYTES + 1, file);
    const bool is_copied =
        text == NULL || ferror(file) || size > KEY_FILE_MAX_BYTES
            ? failure_report(writing->tool, from, size > KEY_FILE_MAX_BYTES ? EFBIG : errno)
            : copy_write(writing, from, slice_of(text, size), name, mode);
    if (text != NULL) {
        sodium_memzero(text, size);
    }
    free(text);
    fclose(file);
    return is_copied;
}

/* So that `keys rotate` still renews it. The nodes, `ops` and `timer` already have new ones. */
static bool identity_copy(void *context, const char *path, enum certificate_kind kind,
                          const char *name)
{
    struct writing *writing = context;
    char to[PATH_MAX];
    return identity_file_path(writing->tool, writing->keys, name, certificate_kind_name(kind),
                              to) &&
           (kind == CERTIFICATE_NODE || access(to, F_OK) == 0 ||
            key_copy(writing, path, to + strlen(writing->keys) + 1, 0600));
}

static bool signer_reuse(struct writing *writing, const struct init_plan *plan)
{
    char path[PATH_MAX];
    char problem[IDENTITY_PROBLEM_BYTES] = "cluster.key holds no signing key";
    if (!path_join(writing->tool, plan->old_keys, "cluster.key", path)) {
        return false;
    }
    if (identity_load(path, &writing->signer, problem) != COLUMBA_OK ||
        !writing->signer.has_signing) {
        tool_say(writing->tool, "%s; --keys needs the old cluster's keys folder", problem);
        return false;
    }
    return !plan->has_data_keys || (path_join(writing->tool, plan->old_keys, "data.keys", path) &&
                                    key_copy(writing, path, "data.keys", 0600));
}

static void signer_create(struct writing *writing)
{
    uint8_t seed[CERTIFY_SEED_BYTES];
    randombytes_buf(seed, sizeof seed);
    certify_cluster(seed, &writing->signer);
    sodium_memzero(seed, sizeof seed);
}

static bool revocations_write(struct writing *writing, const char *old_keys)
{
    char path[PATH_MAX] = "";
    if (old_keys != NULL && !path_join(writing->tool, old_keys, "cluster.revoked", path)) {
        return false;
    }
    if (access(path, F_OK) == 0) {
        return key_copy(writing, path, "cluster.revoked", 0644);
    }
    return path_join(writing->tool, writing->keys, "cluster.revoked", path) &&
           identity_file_write_text(writing->tool, path, "", 0644, false);
}

/* The copy is checked, because the original may be a pipe. A script may pass a placeholder and fill
 * it in later, so a problem is only a warning. */
static bool credentials_copy(struct writing *writing, const char *from)
{
    char path[PATH_MAX];
    struct s3_credentials credentials;
    if (!key_copy(writing, from, "s3.credentials", 0600)) {
        return false;
    }
    if (!path_join(writing->tool, writing->keys, "s3.credentials", path)) {
        return false;
    }
    const char *problem = s3_credentials_read(&credentials, path);
    sodium_memzero(&credentials, sizeof credentials);
    if (problem != NULL) {
        tool_warn(writing->tool,
                  "warning: --s3-credentials %s: %s; correct keys/s3.credentials before you start "
                  "the nodes",
                  from, problem);
    }
    return true;
}

static bool s3_access_write(struct writing *writing, const struct init_plan *plan)
{
    char path[PATH_MAX] = "";
    if (plan->s3_credentials != NULL) {
        return credentials_copy(writing, plan->s3_credentials);
    }
    if (!init_has_role_file(plan)) {
        return true;
    }
    if (plan->old_keys != NULL && !path_join(writing->tool, plan->old_keys, "s3.env", path)) {
        return false;
    }
    return access(path, F_OK) == 0
               ? key_copy(writing, path, "s3.env", 0600)
               : file_write(writing->tool, writing->keys, "s3.env", 0600, init_role_print, NULL);
}

static bool keys_create(struct writing *writing, const struct init_plan *plan)
{
    if (plan->old_keys == NULL) {
        signer_create(writing);
    } else if (!signer_reuse(writing, plan)) {
        return false;
    }
    return identity_file_write_cluster(writing->tool, writing->keys, &writing->signer, false) &&
           revocations_write(writing, plan->old_keys) &&
           identity_create(writing, CERTIFICATE_OPERATOR, "ops") &&
           identity_create(writing, CERTIFICATE_BACKUP, "timer") &&
           s3_access_write(writing, plan) &&
           (plan->old_keys == NULL ||
            identity_file_each(writing->tool, plan->old_keys, identity_copy, writing));
}

/* Browsers' subscriptions and the backend depend on the old ones. */
static bool secrets_copy(struct writing *writing, const char *old_keys)
{
    for (const char *const *name = init_secret_names; *name != NULL; name++) {
        char path[PATH_MAX];
        if (!path_join(writing->tool, old_keys, *name, path)) {
            return false;
        }
        if (access(path, F_OK) == 0 && !key_copy(writing, path, *name, 0600)) {
            return false;
        }
    }
    return true;
}

static bool gateway_identity_create(struct writing *writing, enum certificate_kind kind)
{
    char path[PATH_MAX];
    if (!identity_file_path(writing->tool, writing->keys, "gateway", certificate_kind_name(kind),
                            path)) {
        return false;
    }
    return access(path, F_OK) == 0 || identity_create(writing, kind, "gateway");
}

/* After keys_create, which has copied an old folder's identities. */
static bool part_keys_create(struct writing *writing, struct init_plan *plan)
{
    const char *client_secret = plan->parts.options->oidc_secret;
    if (plan->old_keys != NULL && !secrets_copy(writing, plan->old_keys)) {
        return false;
    }
    if (client_secret != NULL && !key_copy(writing, client_secret, "oidc.secret", 0600)) {
        return false;
    }
    if (plan->parts.gateway_count > 0 && !gateway_identity_create(writing, CERTIFICATE_SERVICE)) {
        return false;
    }
    if (plan->parts.gateway_count > 0 && !gateway_identity_create(writing, CERTIFICATE_ISSUER)) {
        return false;
    }
    return init_secrets_create(writing->tool, writing->keys, &plan->parts);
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
          file_write(tool, folder, "columba-backup.timer", 0644, init_backup_timer_print, node) &&
          file_write(tool, folder, "columba-verify.service", 0644, init_verify_service_print,
                     node) &&
          file_write(tool, folder, "columba-verify.timer", 0644, init_verify_timer_print, node))) {
        return false;
    }
    return file_write(tool, folder, "columbad.conf", 0644, init_drop_in_print, node) &&
           file_write(tool, folder, "start", 0755, init_start_print, node);
}

/* Two parts of a host can share a secret. */
static bool secret_link(struct tool *tool, const char *folder, const char *name)
{
    char target[PATH_MAX];
    char path[PATH_MAX];
    if (!path_join(tool, "../../keys", name, target) || !path_join(tool, folder, name, path)) {
        return false;
    }
    return symlink(target, path) == 0 || errno == EEXIST || failure_report(tool, path, errno);
}

static bool parts_write(struct tool *tool, const char *folder, const struct init_node *node)
{
    const struct init_parts *parts = &node->plan->parts;
    const struct {
        const char *name;
        init_printer *print;
        mode_t mode;
        bool is_needed;
    } files[] = {
        {"gateway.env", init_gateway_env_print, 0600, init_has_gateway(parts, node->host)},
        {"relay.env", init_relay_env_print, 0600, node->host == parts->relay_host},
        {"web-chat.env", init_web_chat_env_print, 0600, node->host == parts->web_host},
        {"Caddyfile", init_caddyfile_print, 0644, init_has_proxy(parts, node->host)},
        {"Caddyfile.log", init_caddy_log_print, 0644, init_has_proxy(parts, node->host)},
    };
    struct init_secret secrets[INIT_HOST_SECRETS_MAX];
    const unsigned count = init_host_secrets(parts, node->host, secrets);
    bool is_written = true;
    for (unsigned i = 0; is_written && i < count; i++) {
        is_written = secret_link(tool, folder, secrets[i].name);
    }
    for (size_t i = 0; is_written && i < sizeof files / sizeof *files; i++) {
        if (files[i].is_needed) {
            is_written =
                file_write(tool, folder, files[i].name, files[i].mode, files[i].print, node);
        }
    }
    return is_written;
}

static bool other_host_write(struct writing *writing, const struct init_plan *plan,
                             const char *host)
{
    const struct init_node place = {.plan = plan, .host = host};
    char folder[PATH_MAX];
    if (!folder_create(writing->tool, writing->hosts, host, folder)) {
        return false;
    }
    if (!parts_write(writing->tool, folder, &place)) {
        return false;
    }
    return file_write(writing->tool, folder, "start", 0755, init_other_start_print, &place);
}

static void ignore_print(FILE *out, const struct init_node *node)
{
    (void)node;
    fputs("# This folder holds secrets.\n*\n", out);
}

static bool host_write(struct writing *writing, const struct init_plan *plan, unsigned first_index)
{
    struct tool *tool = writing->tool;
    const struct init_node first = init_node_at(plan, first_index);
    char folder[PATH_MAX];
    bool is_written = folder_create(tool, writing->hosts, first.host, folder) &&
                      key_link(tool, folder, "cluster", "revoked") &&
                      (!plan->has_data_keys || key_link(tool, folder, "data", "keys")) &&
                      (plan->s3_credentials == NULL || key_link(tool, folder, "s3", "credentials"));
    is_written = is_written && (!init_has_role_file(plan) || key_link(tool, folder, "s3", "env"));
    for (unsigned i = 0; is_written && i < plan->nodes_per_host; i++) {
        const struct init_node node = init_node_at(plan, first_index + i);
        is_written =
            identity_create(writing, CERTIFICATE_NODE, node.name) &&
            key_link(tool, folder, node.name, "node") &&
            file_write(tool, folder, node.config, init_config_is_secret(&plan->parts) ? 0600 : 0644,
                       init_config_print, &node);
    }
    is_written = is_written && parts_write(tool, folder, &first);
    return is_written && (plan->is_in_place || units_write(tool, folder, &first));
}

bool init_folder_fill(struct tool *tool, struct init_plan *plan)
{
    struct writing writing = {.tool = tool};
    const struct init_node first = init_node_at(plan, 0);
    bool is_written = file_write(tool, plan->directory, ".gitignore", 0644, ignore_print, &first) &&
                      folder_create(tool, plan->directory, "keys", writing.keys) &&
                      folder_create(tool, plan->directory, "hosts", writing.hosts) &&
                      keys_create(&writing, plan) && part_keys_create(&writing, plan);
    for (unsigned i = 0; is_written && i < plan->host_count; i++) {
        is_written = host_write(&writing, plan, i * plan->nodes_per_host);
    }
    for (unsigned i = 0; is_written && i < plan->parts.other_count; i++) {
        is_written = other_host_write(&writing, plan, plan->parts.other_hosts[i]);
    }
    identity_wipe(&writing.signer);
    return is_written && file_write(tool, plan->directory, "env", 0644, init_env_print, &first);
}
