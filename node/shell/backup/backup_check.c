#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "node/shell/backup/backup.h"
#include "node/shell/backup/manifest.h"
#include "node/shell/os/path.h"

struct check {
    const struct backup_watch *watch;
    const char *root;
    json_t *backups; /* [report, …] */
    json_t *damaged; /* {hash: true} of the node at hand */
    struct backup_result result;
    uint64_t done;
};

static void wrong_say(struct check *check, const char *what, const char *path)
{
    char text[ENGINE_TEXT_MAX_BYTES];
    snprintf(text, sizeof text, "%.350s %s", path, what);
    check->watch->wrong(check->watch->context, text);
}

static bool part_read(void *context, uint64_t bytes)
{
    struct check *check = context;
    check->done += bytes;
    return check->watch->progress(check->watch->context, check->done, check->result.bytes, bytes);
}

static enum columba_error file_check(struct check *check, const char *folder, const char *name)
{
    char path[PATH_MAX];
    char hash[FILE_HASH_TEXT_BYTES];
    path_print(path, "%s/files/%s", folder, name);
    int file = open(path, O_RDONLY | O_CLOEXEC);
    enum columba_error error = file < 0 ? ERR_IO : file_hash(file, -1, part_read, check, hash);
    const char *what = error == ERR_IO                                  ? strerror(errno)
                       : error == COLUMBA_OK && strcmp(hash, name) != 0 ? "was altered"
                                                                        : NULL;
    if (file >= 0) {
        close(file);
    }
    if (what != NULL) {
        wrong_say(check, what, path);
        return json_object_set_new(check->damaged, name, json_true()) == 0 ? COLUMBA_OK
                                                                           : ERR_NO_MEMORY;
    }
    return error;
}

/* ---- what there is, by backup ---- */

static json_int_t damaged_of(const struct check *check, const json_t *manifest)
{
    json_int_t count = 0;
    size_t i;
    const json_t *file;
    json_array_foreach(json_object_get(manifest, "files"), i, file)
    {
        const char *hash = json_string_value(json_object_get(file, "hash"));
        count += hash != NULL && json_object_get(check->damaged, hash) != NULL ? 1 : 0;
    }
    return count;
}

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
static bool manifest_report(struct check *check, const json_t *manifest)
{
    json_t *report = report_of(check, manifest);
    const json_t *node = json_object_get(json_object_get(manifest, "record"), "node");
    json_int_t damaged = json_integer_value(json_object_get(report, "damaged"));
    names_remove(json_object_get(report, "lacks"), json_string_value(node));
    return json_array_append(json_object_get(report, "nodes"), (json_t *)(uintptr_t)node) == 0 &&
           json_object_set_new(report, "damaged",
                               json_integer(damaged + damaged_of(check, manifest))) == 0;
}

/* ---- one node's ---- */

static enum columba_error node_check(struct check *check, const char *name)
{
    char folder[PATH_MAX];
    path_print(folder, "%s/%s", check->root, name);
    json_t *manifests = manifests_of(folder, check->watch->wrong, check->watch->context);
    json_t *files = manifests_files(manifests);
    const char *hash;
    json_t *bytes;
    enum columba_error error = files == NULL ? ERR_NO_MEMORY : COLUMBA_OK;
    json_object_foreach(files, hash, bytes)
    {
        check->result.files++;
        check->result.bytes += (uint64_t)json_integer_value(bytes);
    }
    check->damaged = json_object();
    json_object_foreach(files, hash, bytes)
    {
        error = error == COLUMBA_OK ? file_check(check, folder, hash) : error;
    }
    size_t i;
    const json_t *manifest;
    json_array_foreach(manifests, i, manifest)
    {
        error = manifest_report(check, manifest) ? error : ERR_NO_MEMORY;
    }
    json_decref(check->damaged);
    json_decref(files);
    json_decref(manifests);
    return error;
}

static int is_folder(const struct dirent *entry)
{
    return entry->d_name[0] != '.';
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

enum columba_error backup_check(const char *root, const struct backup_watch *watch,
                                struct backup_result *out_result, json_t **out_backups,
                                char *out_text)
{
    struct dirent **entries;
    struct check check = {.watch = watch, .root = root};
    int count = scandir(root, &entries, is_folder, alphasort);
    if (count < 0) {
        snprintf(out_text, ENGINE_TEXT_MAX_BYTES, "cannot read %.300s: %s", root, strerror(errno));
        return ERR_IO;
    }
    enum columba_error error = COLUMBA_OK;
    check.backups = json_array();
    for (int i = 0; i < count; i++) {
        error = error == COLUMBA_OK ? node_check(&check, entries[i]->d_name) : error;
        free(entries[i]);
    }
    free(entries);
    *out_result = check.result;
    *out_backups = backups_in_order(check.backups);
    json_decref(check.backups);
    return *out_backups == NULL ? ERR_NO_MEMORY : error;
}
