#include "node/shell/backup/retention.h"

#include <errno.h>
#include <fnmatch.h>
#include <string.h>

#include "base/wall_clock.h"
#include "node/shell/backup/backup_set.h"
#include "node/shell/backup/lineage.h"
#include "node/shell/backup/manifest.h"
#include "node/shell/os/path.h"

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

static void expired_remove(const struct backup_order *order, const char *folder,
                           const json_t *parts, const json_t *verified, char *problem)
{
    struct backup_set restorable = backup_set_newest(parts);
    const json_t *newest = json_object_get(json_array_get(restorable.members, 0), "manifest");
    size_t rank = 0;
    for (size_t i = json_array_size(parts); i > 0 && !restorable.lacked_memory; i--) {
        const json_t *part = json_array_get(parts, i - 1);
        const json_t *manifest = json_object_get(part, "manifest");
        const char *label = json_string_value(json_object_get(manifest, "label"));
        if (strcmp(json_string_value(json_object_get(part, "folder")), folder) != 0 ||
            fnmatch(TIME_LABEL, label, 0) != 0) {
            continue;
        }
        rank++;
        if (is_expired(order, manifest, rank) && !manifests_belong_together(manifest, newest) &&
            !manifests_belong_together(manifest, verified)) {
            char path[PATH_MAX];
            path_print(path, "%s/%s.json", folder, label);
            stored_remove(order->s3, path, problem);
        }
    }
    backup_set_clear(&restorable);
}

static void manifests_prune(const struct backup_order *order, const char *folder,
                            const json_t *record, char *problem)
{
    char unread[MANIFEST_TEXT_BYTES];
    const json_t *rival;
    json_t *parts = backup_parts_list(order->s3, order->root, unread);
    json_t *own = lineage_select(record, parts, &rival);
    json_t *verification = backup_verification_read(order->s3, order->root);
    /* An unreadable manifest may belong to the only restorable backup. */
    struct backup_set restorable = backup_set_newest(own);
    if (verification == NULL) {
        unreadable_note(order->s3, problem,
                        "the last verification cannot be read: run 'columbactl backup verify'");
    } else if (*unread != '\0' && restorable.members == NULL) {
        unreadable_note(order->s3, problem, UNREADABLE_MANIFEST);
    } else {
        expired_remove(order, folder, own, json_object_get(verification, "backup"), problem);
    }
    backup_set_clear(&restorable);
    json_decref(verification);
    json_decref(own);
    json_decref(parts);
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

static void files_prune(struct s3 *s3, const char *folder, char *problem)
{
    char files[PATH_MAX];
    path_print(files, "%s/files", folder);
    json_t *named = files_named(s3, folder);
    json_t *names = named == NULL ? NULL : destination_list(s3, files);
    if (names == NULL) {
        unreadable_note(s3, problem, named == NULL ? UNREADABLE_MANIFEST : destination_problem(s3));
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
    json_decref(named);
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
