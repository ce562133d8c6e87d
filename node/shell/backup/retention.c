#include "node/shell/backup/retention.h"

#include <errno.h>
#include <fnmatch.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/wall_clock.h"
#include "node/shell/backup/backup_set.h"
#include "node/shell/backup/lineage.h"
#include "node/shell/backup/manifest.h"
#include "node/shell/os/path.h"
#include "node/shell/storage/node_file.h"

/* Other nodes may fail to take the backup that this node has just taken. */
#define KEPT_MIN 2u
#define DIGITS "[0-9][0-9]"
/* What `columbactl backup` names a backup without --label. */
#define TIME_LABEL DIGITS DIGITS "-" DIGITS "-" DIGITS "T" DIGITS "-" DIGITS "-" DIGITS "Z"
#define UNREADABLE_MANIFEST "a manifest cannot be read: 'columbactl backup verify' names it"

static void problem_note(char *problem, const char *text)
{
    if (*problem == '\0') {
        snprintf(problem, S3_TEXT_BYTES, "%s", text);
    }
}

/* A request that has failed explains whatever is missing after it. */
static void unreadable_note(const struct s3 *s3, char *problem, const char *text)
{
    problem_note(problem, destination_has_failed(s3) ? s3->problem : text);
}

static void stored_remove(struct s3 *s3, const char *path, char *problem)
{
    if (!destination_remove(s3, path) && errno != ENOENT) {
        problem_note(problem, destination_problem(s3));
    }
}

/* `rank` is 1 for the newest backup. */
static bool is_expired(const struct backup_order *order, const json_t *manifest, size_t rank)
{
    const uint64_t now_ms = wall_clock_ms();
    const uint64_t taken_ms = manifest_number(manifest, "taken_ms");
    const uint64_t age_ms = now_ms > taken_ms ? now_ms - taken_ms : 0;
    return rank > KEPT_MIN && rank > order->keep && age_ms >= order->keep_ms;
}

static void flag_set(void *flag, const char *text)
{
    (void)text;
    *(bool *)flag = true;
}

/* {hash: bytes, …}. NULL: a manifest cannot be read, and is then dropped from the cache too. */
static json_t *files_named(struct s3 *s3, const char *folder)
{
    bool is_unreadable = false;
    json_t *named = json_object();
    json_t *summaries = manifest_summaries(s3, folder, named, flag_set, &is_unreadable);
    if (is_unreadable) {
        manifest_summaries_save(s3, folder, summaries);
        json_decref(named);
        named = NULL;
    }
    json_decref(summaries);
    return named;
}

static void unnamed_remove(struct s3 *s3, const char *folder, const json_t *named, char *problem)
{
    char files[PATH_MAX];
    struct stat status;
    path_print(files, "%s/files", folder);
    if (lstat(files, &status) == 0 && S_ISLNK(status.st_mode)) {
        problem_note(problem, "a node's folder 'files' is a symbolic link");
        return;
    }
    json_t *names = destination_list(s3, files);
    if (names == NULL) {
        unreadable_note(s3, problem, destination_problem(s3));
    }
    for (size_t i = 0; i < json_array_size(names); i++) {
        char path[PATH_MAX];
        const char *name = json_string_value(json_array_get(names, i));
        path_print(path, "%s/%s", files, name);
        if (json_object_get(named, name) == NULL) {
            stored_remove(s3, path, problem);
        }
    }
    json_decref(names);
}

static void files_prune(struct s3 *s3, const char *folder, char *problem)
{
    json_t *named = files_named(s3, folder);
    if (named == NULL) {
        unreadable_note(s3, problem, UNREADABLE_MANIFEST);
    } else {
        unnamed_remove(s3, folder, named, problem);
    }
    json_decref(named);
}

/* ---- manifests ---- */

struct pruning {
    const struct backup_order *order;
    const char *folder; /* this node's */
    const json_t *parts;
    const json_t *restorable; /* the newest such backup */
    const json_t *verified;
    char *problem;
};

/* The part's manifest, if it is in that folder and named by its time. */
static const json_t *timed_manifest(const json_t *part, const char *folder)
{
    const json_t *manifest = json_object_get(part, "manifest");
    const char *label = json_string_value(json_object_get(manifest, "label"));
    const bool is_timed = strcmp(json_string_value(json_object_get(part, "folder")), folder) == 0 &&
                          fnmatch(TIME_LABEL, label, 0) == 0;
    return is_timed ? manifest : NULL;
}

static bool may_go(const struct pruning *pruning, const json_t *manifest, size_t rank)
{
    return is_expired(pruning->order, manifest, rank) &&
           !manifests_belong_together(manifest, pruning->restorable) &&
           !manifests_belong_together(manifest, pruning->verified);
}

static void manifest_remove(const struct pruning *pruning, const char *folder,
                            const json_t *manifest)
{
    char path[PATH_MAX];
    path_print(path, "%s/%s.json", folder, json_string_value(json_object_get(manifest, "label")));
    stored_remove(pruning->order->s3, path, pruning->problem);
}

static void own_prune(const struct pruning *pruning)
{
    size_t rank = 0;
    for (size_t i = json_array_size(pruning->parts); i > 0; i--) {
        const json_t *manifest =
            timed_manifest(json_array_get(pruning->parts, i - 1), pruning->folder);
        rank += manifest != NULL;
        if (manifest != NULL && may_go(pruning, manifest, rank)) {
            manifest_remove(pruning, pruning->folder, manifest);
        }
    }
}

/* ---- nodes that have left the ring ---- */

/* Such a node takes no more backups, so its parts are ranked among this node's. */
static size_t rank_among_own(const struct pruning *pruning, const json_t *manifest)
{
    size_t rank = 1;
    for (size_t i = 0; i < json_array_size(pruning->parts); i++) {
        const json_t *own = timed_manifest(json_array_get(pruning->parts, i), pruning->folder);
        rank += own != NULL && !manifests_belong_together(own, manifest) &&
                manifest_number(own, "taken_ms") > manifest_number(manifest, "taken_ms");
    }
    return rank;
}

/* The manifest goes last, because only it shows a later attempt that the files are this cluster's.
 */
static void last_part_remove(const struct pruning *pruning, const char *folder,
                             const json_t *manifest)
{
    static const char *const others[] = {".summaries", ".findings", "lock", "files/.copy"};
    char path[PATH_MAX];
    struct s3 *s3 = pruning->order->s3;
    json_t *nothing = json_object();
    unnamed_remove(s3, folder, nothing, pruning->problem);
    json_decref(nothing);
    for (size_t i = 0; i < sizeof others / sizeof *others; i++) {
        path_print(path, "%s/%s", folder, others[i]);
        stored_remove(s3, path, pruning->problem);
    }
    if (*pruning->problem != '\0') {
        return;
    }
    manifest_remove(pruning, folder, manifest);
    if (!path_is_s3(folder)) {
        path_print(path, "%s/files", folder);
        (void)rmdir(path);
        (void)rmdir(folder);
    }
}

static bool is_only_manifest(struct s3 *s3, const char *folder, const json_t *manifest)
{
    bool is_unreadable = false;
    json_t *summaries = manifest_summaries(s3, folder, NULL, flag_set, &is_unreadable);
    const bool is_only = !is_unreadable && json_array_size(summaries) == 1 &&
                         json_equal(json_object_get(json_array_get(summaries, 0), "hash"),
                                    json_object_get(manifest, "hash"));
    json_decref(summaries);
    return is_only;
}

/* Nothing is touched unless a part has expired: the folder may be that of a node which has just
 * joined, and is writing its first backup. */
static void departed_prune(const struct pruning *pruning, const char *folder)
{
    struct s3 *s3 = pruning->order->s3;
    const json_t *last = NULL;
    for (size_t i = 0; i < json_array_size(pruning->parts); i++) {
        const json_t *manifest = timed_manifest(json_array_get(pruning->parts, i), folder);
        if (manifest == NULL || !may_go(pruning, manifest, rank_among_own(pruning, manifest))) {
            continue;
        }
        if (last != NULL) {
            manifest_remove(pruning, folder, last);
        }
        last = manifest;
    }
    if (last == NULL) {
        return;
    }
    if (destination_sync(folder) && is_only_manifest(s3, folder, last)) {
        last_part_remove(pruning, folder, last);
        return;
    }
    manifest_remove(pruning, folder, last);
    if (destination_sync(folder)) {
        files_prune(s3, folder, pruning->problem);
    }
}

/* By the ring of now, because a node may have joined under an old name during the backup. */
static void all_departed_prune(const struct pruning *pruning)
{
    char unread[NODE_FILE_TEXT_BYTES];
    json_t *record = NULL;
    const char *before = pruning->folder;
    if (node_file_read(pruning->order->directory, &record, unread) != COLUMBA_OK) {
        return;
    }
    for (size_t i = 0; i < json_array_size(pruning->parts); i++) {
        const char *folder =
            json_string_value(json_object_get(json_array_get(pruning->parts, i), "folder"));
        if (strcmp(folder, before) != 0 && strcmp(folder, pruning->folder) != 0 &&
            backup_folder_is_left_to(record, folder + strlen(pruning->order->root) + 1)) {
            departed_prune(pruning, folder);
        }
        before = folder;
    }
    json_decref(record);
}

/* ---- all of it ---- */

static void manifests_prune(const struct backup_order *order, const char *folder,
                            const json_t *record, char *problem)
{
    char unread[MANIFEST_TEXT_BYTES];
    enum lineage_claim claim;
    json_t *parts = backup_parts_list(order->s3, order->root, unread);
    json_t *own = lineage_select(record, parts, &claim);
    json_t *verification = backup_verification_read(order->s3, order->root);
    /* An unreadable manifest may belong to the only restorable backup. */
    struct backup_set restorable = backup_set_newest(own);
    if (verification == NULL) {
        unreadable_note(order->s3, problem,
                        "the last verification cannot be read: run 'columbactl backup verify'");
    } else if (*unread != '\0' && restorable.members == NULL) {
        unreadable_note(order->s3, problem, UNREADABLE_MANIFEST);
    } else if (!restorable.lacked_memory) {
        const struct pruning pruning = {
            .order = order,
            .folder = folder,
            .parts = own,
            .restorable = json_object_get(json_array_get(restorable.members, 0), "manifest"),
            .verified = json_object_get(verification, "backup"),
            .problem = problem};
        own_prune(&pruning);
        all_departed_prune(&pruning);
    }
    backup_set_clear(&restorable);
    json_decref(verification);
    json_decref(own);
    json_decref(parts);
}

void retention_apply(const struct backup_order *order, const json_t *record,
                     char out_problem[S3_TEXT_BYTES])
{
    char folder[PATH_MAX];
    *out_problem = '\0';
    path_print(folder, "%s/%s", order->root, order->node);
    if (order->keep > 0 || order->keep_ms > 0) {
        manifests_prune(order, folder, record, out_problem);
        /* Files go only when no power failure can bring their manifest back. */
        if (!destination_sync(folder)) {
            problem_note(out_problem, destination_problem(NULL));
            return;
        }
    }
    files_prune(order->s3, folder, out_problem);
}
