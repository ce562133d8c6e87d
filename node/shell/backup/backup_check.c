#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/shell/backup/backup.h"
#include "node/shell/backup/backup_set.h"
#include "node/shell/backup/folder_check.h"
#include "node/shell/backup/manifest.h"
#include "node/shell/os/path.h"
#include "node/shell/storage/node_file.h"

#define VERIFICATION_NAME ".verified"
#define FINDINGS_NAME ".findings"
#define FINDINGS_FORMAT 1

struct check {
    const struct check_order *order;
    struct folder_check folders; /* its draft is {folder's name: findings} */
    json_t *backups;             /* [report, …] */
    json_t *all_damaged;         /* {hash: true} */
};

/* ---- what there is, by backup ---- */

static void names_remove(json_t *names, const char *name)
{
    for (size_t i = json_array_size(names); i > 0; i--) {
        const char *there = json_string_value(json_array_get(names, i - 1));
        if (there != NULL && strcmp(there, name) == 0) {
            json_array_remove(names, i - 1);
        }
    }
}

static json_t *ring_names(const json_t *record)
{
    json_t *names = json_array();
    size_t i;
    const json_t *node;
    json_array_foreach(json_object_get(record, "nodes"), i, node)
    {
        json_t *name = json_object_get(node, "name");
        if (name != NULL && json_array_append(names, name) != 0) {
            json_decref(names);
            return NULL;
        }
    }
    return names;
}

/* The backup's report, made if this is its first node. */
static json_t *report_of(struct check *check, const json_t *manifest)
{
    const json_t *record = json_object_get(manifest, "record");
    size_t i;
    json_t *report;
    json_array_foreach(check->backups, i, report)
    {
        if (manifests_belong_together(report, manifest)) {
            return report;
        }
    }
    report = json_pack(
        "{s:O, s:O, s:O, s:[], s:o, s:i}", "label", json_object_get(manifest, "label"), "taken_ms",
        json_object_get(manifest, "taken_ms"), "cluster", json_object_get(record, "cluster"),
        "nodes", "lacks", ring_names(record), "damaged", 0);
    return json_array_append_new(check->backups, report) == 0 ? report : NULL;
}

/* False: no memory. */
static bool manifest_report(struct check *check, const json_t *manifest, json_int_t found)
{
    json_t *report = report_of(check, manifest);
    const json_t *node = json_object_get(json_object_get(manifest, "record"), "node");
    json_int_t damaged = json_integer_value(json_object_get(report, "damaged"));
    if (!json_is_true(json_object_get(json_object_get(manifest, "record"), "is_rebuilding"))) {
        names_remove(json_object_get(report, "lacks"), json_string_value(node));
    }
    return json_array_append(json_object_get(report, "nodes"), (json_t *)(uintptr_t)node) == 0 &&
           json_object_set_new(report, "damaged", json_integer(damaged + found)) == 0;
}

/* False: no memory. */
static bool findings_merge(struct check *check, const json_t *findings, const json_t *summaries)
{
    bool is_done = true;
    for (size_t i = 0; i < json_array_size(summaries); i++) {
        const json_t *summary = json_array_get(summaries, i);
        const json_t *damaged =
            json_object_get(json_object_get(findings, "manifests"),
                            json_string_value(json_object_get(summary, "hash")));
        if (damaged != NULL) {
            is_done &= manifest_report(check, summary, (uint32_t)json_integer_value(damaged));
        }
    }
    const char *hash;
    json_t *what;
    json_object_foreach(json_object_get(findings, "damaged"), hash, what)
    {
        is_done &= json_object_set_new(check->all_damaged, hash, json_true()) == 0;
    }
    return is_done;
}

/* ---- shares ---- */

static bool is_named(const json_t *object, const char *key, const char *name)
{
    const char *text = json_string_value(json_object_get(object, key));
    return text != NULL && strcmp(text, name) == 0;
}

/* Nodes that disagree about the ring only read a folder twice, or leave it to the collector. */
static bool share_has(const json_t *record, const char *folder)
{
    return is_named(record, "node", folder) || backup_folder_is_left_to(record, folder);
}

/* If this fails, as on a read-only copy, the collector reads the folder itself. */
static void findings_publish(const struct check_order *order, const char *folder, json_t *findings)
{
    char why[NODE_FILE_TEXT_BYTES];
    json_t *file = json_pack("{s:i, s:s, s:O}", "format", FINDINGS_FORMAT, "run", order->run,
                             "findings", findings);
    if (file != NULL) {
        (void)destination_json_write(order->s3, folder, FINDINGS_NAME, file, why);
    }
    json_decref(file);
}

/* NULL: no share of this run has left any. */
static json_t *findings_fetch(const struct check_order *order, const char *folder)
{
    char path[PATH_MAX];
    json_error_t problem;
    path_print(path, "%s/" FINDINGS_NAME, folder);
    json_t *file = destination_json_read(order->s3, path, &problem);
    const bool is_usable =
        manifest_number(file, "format") == FINDINGS_FORMAT && is_named(file, "run", order->run);
    json_t *findings = is_usable ? json_incref(json_object_get(file, "findings")) : NULL;
    json_decref(file);
    return findings;
}

/* ---- one node's ---- */

/* The draft owns them. NULL: no memory. */
static json_t *findings_of(const struct check *check, const char *folder, const char *name)
{
    json_t *findings = json_incref(json_object_get(check->folders.draft, name));
    if (findings == NULL && check->order->run != NULL) {
        findings = findings_fetch(check->order, folder);
    }
    if (!findings_are_valid(findings)) {
        json_decref(findings);
        findings = findings_create();
    }
    return json_object_set_new_nocheck(check->folders.draft, name, findings) == 0 ? findings : NULL;
}

static enum columba_error node_check(struct check *check, const char *name)
{
    char folder[PATH_MAX];
    const struct check_order *order = check->order;
    if (order->share_of != NULL && !share_has(order->share_of, name)) {
        return COLUMBA_OK;
    }
    path_print(folder, "%s/%s", order->root, name);
    if (backup_folder_is_ledger(order->s3, folder, name)) {
        return COLUMBA_OK;
    }
    json_t *summaries;
    json_t *findings = findings_of(check, folder, name);
    const enum columba_error error =
        findings == NULL ? ERR_NO_MEMORY
                         : folder_check_run(&check->folders, folder, findings, &summaries);
    if (error != COLUMBA_OK) {
        return error;
    }
    if (order->share_of != NULL && json_array_size(summaries) > 0) {
        findings_publish(order, folder, findings);
    }
    const bool is_merged = findings_merge(check, findings, summaries);
    json_decref(summaries);
    return is_merged ? COLUMBA_OK : ERR_NO_MEMORY;
}

static int older_first(const void *a, const void *b)
{
    json_int_t first = json_integer_value(json_object_get(*(json_t *const *)a, "taken_ms"));
    json_int_t second = json_integer_value(json_object_get(*(json_t *const *)b, "taken_ms"));
    return first < second ? -1 : first > second ? 1 : 0;
}

/* NULL: no memory. */
static json_t *backups_in_order(const json_t *backups)
{
    const size_t count = json_array_size(backups);
    json_t **reports = calloc(count + 1, sizeof *reports);
    if (reports == NULL) {
        return NULL;
    }
    json_t *list = json_array();
    for (size_t i = 0; i < count; i++) {
        reports[i] = json_array_get(backups, i);
    }
    qsort(reports, count, sizeof *reports, older_first);
    for (size_t i = 0; i < count; i++) {
        if (json_array_append(list, reports[i]) != 0) {
            json_decref(list);
            list = NULL;
            break;
        }
    }
    free(reports);
    return list;
}

json_t *backup_verification_read(struct s3 *s3, const char *root)
{
    char path[PATH_MAX];
    json_error_t problem;
    path_print(path, "%s/" VERIFICATION_NAME, root);
    json_t *verification = destination_json_read(s3, path, &problem);
    return verification == NULL && errno == ENOENT ? json_object() : verification;
}

static enum columba_error verification_write(struct check *check, const json_t *backups,
                                             char *out_text)
{
    char why[NODE_FILE_TEXT_BYTES];
    json_t *before = backup_verification_read(check->order->s3, check->order->root);
    json_t *sound = json_object_get(before, "backup");
    for (size_t i = 0; i < json_array_size(backups); i++) {
        json_t *backup = json_array_get(backups, i);
        if (manifest_number(backup, "damaged") == 0 &&
            json_array_size(json_object_get(backup, "lacks")) == 0) {
            sound = backup;
        }
    }
    json_t *verification = json_pack("{s:O*, s:O}", "backup", sound, "damaged", check->all_damaged);
    enum columba_error error = verification == NULL
                                   ? ERR_NO_MEMORY
                                   : destination_json_write(check->order->s3, check->order->root,
                                                            VERIFICATION_NAME, verification, why);
    /* A read-only copy gets no further backups that would need the result. */
    if (error == ERR_IO && (errno == EROFS || errno == EACCES)) {
        error = COLUMBA_OK;
    } else if (error == ERR_IO) {
        snprintf(out_text, ENGINE_TEXT_MAX_BYTES, "%.200s: %s", check->order->root, why);
    }
    json_decref(verification);
    json_decref(before);
    return error;
}

static bool names_match(const json_t *names, const json_t *others)
{
    json_t *rest = json_copy((json_t *)(uintptr_t)names);
    for (size_t i = 0; i < json_array_size(others); i++) {
        const char *name = json_string_value(json_array_get(others, i));
        names_remove(rest, name != NULL ? name : "");
    }
    const bool is_covered = rest != NULL && json_array_size(rest) == 0;
    json_decref(rest);
    return is_covered && json_array_size(names) == json_array_size(others);
}

static bool is_listed_as_restorable(const json_t *listed, const json_t *backup)
{
    bool is_found = false;
    for (size_t i = 0; i < json_array_size(listed); i++) {
        const json_t *entry = json_array_get(listed, i);
        if (!json_equal(json_object_get(entry, "label"), json_object_get(backup, "label")) ||
            !names_match(json_object_get(entry, "lacks"), json_object_get(backup, "lacks"))) {
            continue;
        }
        if (!json_is_true(json_object_get(entry, "restorable"))) {
            return false;
        }
        is_found = true;
    }
    return is_found;
}

/* An undamaged backup that lacks nodes gets the verdict of `backup list`, if that can be had. */
static void restorable_mark(const struct check_order *order, const json_t *backups)
{
    char problem[MANIFEST_TEXT_BYTES] = "";
    json_t *listed = NULL;
    for (size_t i = 0; i < json_array_size(backups); i++) {
        json_t *backup = json_array_get(backups, i);
        if (manifest_number(backup, "damaged") > 0 ||
            json_array_size(json_object_get(backup, "lacks")) == 0) {
            continue;
        }
        if (listed == NULL &&
            backup_sets_list(order->s3, order->root, &listed, problem) != COLUMBA_OK) {
            return;
        }
        if (is_listed_as_restorable(listed, backup)) {
            json_object_set_new(backup, "restorable", json_true());
        }
    }
    json_decref(listed);
}

static enum columba_error root_check(struct check *check, char *out_text)
{
    json_t *names = destination_list(check->order->s3, check->order->root);
    enum columba_error error = COLUMBA_OK;
    for (size_t i = 0; i < json_array_size(names) && error == COLUMBA_OK; i++) {
        error = node_check(check, json_string_value(json_array_get(names, i)));
    }
    if (names == NULL || destination_has_failed(check->order->s3)) {
        error = errno == ENOMEM ? ERR_NO_MEMORY : ERR_IO;
        snprintf(out_text, ENGINE_TEXT_MAX_BYTES, "cannot read %.300s: %s", check->order->root,
                 destination_problem(check->order->s3));
    }
    json_decref(names);
    return error;
}

enum columba_error backup_check(const struct check_order *order, const struct backup_watch *watch,
                                struct backup_result *out_result, json_t **out_backups,
                                char *out_text)
{
    json_t *draft = json_is_object(order->draft) ? json_incref(order->draft) : json_object();
    struct check check = {.order = order,
                          .folders = {.s3 = order->s3, .watch = watch, .draft = draft},
                          .backups = json_array(),
                          .all_damaged = json_object()};
    enum columba_error error = root_check(&check, out_text);
    if (error != ERR_IO) {
        *out_result = check.folders.result;
        *out_backups = backups_in_order(check.backups);
        error = *out_backups == NULL ? ERR_NO_MEMORY : error;
    }
    /* The findings stand even if they cannot be recorded. */
    if (error == COLUMBA_OK && order->share_of == NULL && json_array_size(*out_backups) > 0) {
        error = verification_write(&check, *out_backups, out_text);
        if (error == ERR_IO) {
            watch->wrong(watch->context, out_text);
            error = COLUMBA_OK;
        }
    }
    if (error == COLUMBA_OK && order->share_of == NULL) {
        restorable_mark(order, *out_backups);
    }
    json_decref(draft);
    json_decref(check.all_damaged);
    json_decref(check.backups);
    return error;
}
