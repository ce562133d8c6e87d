#include "tools/columbactl/columbactl_rotate.h"

#include <limits.h>
#include <sodium.h>
#include <stdio.h>

#include "tools/columbactl/columbactl_tables.h"
#include "tools/columbactl/identity_file.h"
#include "trust/certify.h"

struct rotation {
    struct tool *tool;
    const char *folder;
    struct authority before; /* whose signatures the files have */
    struct identity cluster; /* with the new key */
    json_t *files;
    unsigned left; /* as they are */
};

static bool path_tell(struct rotation *rotation, const char *path)
{
    if (!rotation->tool->is_json) {
        printf("%s\n", path);
    }
    return json_array_append_new(rotation->files, tool_json_text(path)) == 0;
}

/* ---- those who were certified ---- */

/* What is in the folder, and is nobody's of this cluster, is left as it is. What cannot be read may
 * be somebody's, and could not be renewed once the key is changed. */
static bool somebody_renew(void *context, const char *path, enum certificate_kind kind,
                           const char *name)
{
    struct rotation *rotation = context;
    char problem[IDENTITY_PROBLEM_BYTES];
    struct identity identity;
    const enum columba_error error = identity_load_certified(path, &identity, problem);
    if (error == ERR_IO) {
        tool_say(rotation->tool, "%s", problem);
        return false;
    }
    if (error != COLUMBA_OK) {
        rotation->left++;
        tool_say(rotation->tool, "unchanged: %s", problem);
        return true;
    }
    bool is_written = true;
    if (!certify_again(&rotation->cluster, &rotation->before, &identity)) {
        rotation->left++;
        tool_say(rotation->tool, "unchanged: %s: not signed by the cluster key", path);
    } else {
        is_written =
            identity_file_write_somebody(rotation->tool, path, kind, name, &identity, true) &&
            path_tell(rotation, path);
    }
    identity_wipe(&identity);
    return is_written;
}

/* ---- the cluster's key ---- */

static bool cluster_read(const struct rotation *rotation, uint64_t now_ms, uint64_t until_ms,
                         struct identity *out_cluster)
{
    char path[PATH_MAX], problem[IDENTITY_PROBLEM_BYTES], day[SHOW_TIME_BYTES];
    struct tool *tool = rotation->tool;
    if (!identity_file_path(tool, rotation->folder, "cluster", "key", path)) {
        return false;
    }
    if (identity_load(path, out_cluster, problem) != COLUMBA_OK) {
        tool_say(tool, "%s (create the cluster key with 'keys init')", problem);
        return false;
    }
    uint64_t before_ms = out_cluster->cluster.before_until_ms;
    if (until_ms != 0 && before_ms > now_ms) {
        show_time((json_int_t)before_ms, day);
        tool_say(tool,
                 "the key was rotated recently and the previous key is valid until %s: rotate "
                 "again after that. If a key was stolen, use --overlap 0, which invalidates both",
                 day);
        identity_wipe(out_cluster);
        return false;
    }
    return true;
}

static void advice_tell(struct tool *tool, uint64_t until_ms)
{
    char day[SHOW_TIME_BYTES];
    if (until_ms == 0) {
        tool_say(tool, "The old identity files are no longer valid: give all nodes their new files "
                       "now, at the same time, then everyone else");
        return;
    }
    show_time((json_int_t)until_ms, day);
    tool_say(tool,
             "Give the nodes their new files, then everyone else. Identities signed by the "
             "previous key are valid until %s",
             day);
}

/* The cluster's own files come last: who is interrupted begins again. */
static enum tool_exit rotation_make(struct rotation *rotation, uint64_t until_ms)
{
    struct tool *tool = rotation->tool;
    char path[PATH_MAX];
    if (!identity_file_each(tool, rotation->folder, somebody_renew, rotation) ||
        !identity_file_write_cluster(tool, rotation->folder, &rotation->cluster, true) ||
        !identity_file_path(tool, rotation->folder, "cluster", "identity", path) ||
        !path_tell(rotation, path)) {
        tool_say(tool, "the key has not been rotated yet: run the command again");
        return TOOL_FAILED;
    }
    if (tool->is_json) {
        tool_print_json(
            tool, json_pack("{s:O, s:o}", "files", rotation->files, "both_until_ms",
                            until_ms == 0 ? json_null() : json_integer((json_int_t)until_ms)));
    }
    advice_tell(tool, until_ms);
    if (rotation->left > 0) {
        tool_say(tool,
                 "the key was rotated, but %u files are unchanged: re-create each with 'keys "
                 "rotate KIND NAME'",
                 rotation->left);
    }
    return rotation->left > 0 ? TOOL_FAILED : TOOL_DONE;
}

enum tool_exit rotate_run(struct tool *tool, const char *folder, uint64_t now_ms, uint64_t until_ms)
{
    struct rotation rotation = {.tool = tool, .folder = folder, .files = json_array()};
    uint8_t seed[CERTIFY_SEED_BYTES];
    struct identity old;
    enum tool_exit result = TOOL_FAILED;
    if (cluster_read(&rotation, now_ms, until_ms, &old)) {
        randombytes_buf(seed, sizeof seed);
        certify_next(&old, seed, now_ms, until_ms, &rotation.cluster);
        rotation.before = old.cluster;
        result = rotation_make(&rotation, until_ms);
        sodium_memzero(seed, sizeof seed);
        identity_wipe(&old);
        identity_wipe(&rotation.cluster);
    }
    json_decref(rotation.files);
    return result;
}
