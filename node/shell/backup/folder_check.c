#include "node/shell/backup/folder_check.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "node/shell/backup/manifest.h"
#include "node/shell/os/path.h"
#include "node/shell/report/report.h"

struct pass {
    struct folder_check *check;
    const char *folder;
    json_t *findings;
    enum columba_error error; /* ends the pass */
};

json_t *findings_create(void)
{
    return json_pack("{s:{}, s:[], s:{}, s:{}, s:s}", "manifests", "problems", "damaged", "missing",
                     "after", "");
}

bool findings_are_valid(json_t *findings)
{
    return json_unpack_ex(findings, NULL, JSON_VALIDATE_ONLY, "{s:{}, s:[], s:{}, s:{}, s:s}",
                          "manifests", "problems", "damaged", "missing", "after") == 0;
}

static json_t *field(const struct pass *pass, const char *key)
{
    return json_object_get(pass->findings, key);
}

static const char *hash_of(const json_t *object)
{
    return json_string_value(json_object_get(object, "hash"));
}

static void value_set(struct pass *pass, json_t *object, const char *key, json_t *value)
{
    if (json_object_set_new(object, key, value) != 0) {
        pass->error = ERR_NO_MEMORY;
    }
}

/* Each once, although a resumed check meets it again. */
static void problem_add(void *context, const char *text)
{
    struct pass *pass = context;
    json_t *problems = field(pass, "problems");
    if (destination_has_failed(pass->check->s3)) {
        pass->error = ERR_IO;
        return;
    }
    json_t *problem = report_text(slice_of_text(text));
    for (size_t i = 0; i < json_array_size(problems); i++) {
        if (json_equal(json_array_get(problems, i), problem)) {
            json_decref(problem);
            return;
        }
    }
    if (json_array_append_new(problems, problem) != 0) {
        pass->error = ERR_NO_MEMORY;
    }
}

/* ---- files ---- */

static bool part_read(void *context, uint64_t bytes)
{
    struct folder_check *check = context;
    check->done += bytes;
    return check->watch->progress(check->watch->context, check->done, check->result.bytes, bytes);
}

static void file_check(struct pass *pass, const char *name)
{
    char path[PATH_MAX];
    char hash[FILE_HASH_TEXT_BYTES];
    struct folder_check *check = pass->check;
    path_print(path, "%s/files/%s", pass->folder, name);
    const enum columba_error error = destination_hash(check->s3, path, -1, part_read, check, hash);
    if (error == COLUMBA_OK) {
        if (strcmp(hash, name) != 0) {
            value_set(pass, field(pass, "damaged"), name, json_string("was altered"));
        }
    } else if (error != ERR_IO || destination_has_failed(check->s3)) {
        pass->error = error;
    } else if (errno == ENOENT) {
        value_set(pass, field(pass, "missing"), name, json_true());
    } else {
        value_set(pass, field(pass, "damaged"), name, json_string(destination_problem(check->s3)));
    }
    if (pass->error == COLUMBA_OK) {
        value_set(pass, pass->findings, "after", json_string(name));
    }
    if (check->watch->drafted != NULL) {
        check->watch->drafted(check->watch->context, check->draft);
    }
}

static int name_compare(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

static void totals_add(const struct pass *pass)
{
    pass->check->result.files += manifest_number(pass->findings, "files");
    pass->check->result.bytes += manifest_number(pass->findings, "bytes");
}

static void files_check(struct pass *pass, json_t *files)
{
    const char **unread = calloc(json_object_size(files) + 1, sizeof *unread);
    if (unread == NULL) {
        pass->error = ERR_NO_MEMORY;
        return;
    }
    size_t count = 0;
    uint64_t all_bytes = 0;
    const char *name;
    json_t *bytes;
    json_object_foreach(files, name, bytes)
    {
        all_bytes += (uint64_t)json_integer_value(bytes);
        if (strcmp(name, json_string_value(field(pass, "after"))) > 0) {
            unread[count] = name;
            count++;
        } else {
            pass->check->done += (uint64_t)json_integer_value(bytes);
        }
    }
    value_set(pass, pass->findings, "files", json_integer((json_int_t)json_object_size(files)));
    value_set(pass, pass->findings, "bytes", json_integer((json_int_t)all_bytes));
    totals_add(pass);
    qsort(unread, count, sizeof *unread, name_compare);
    for (size_t i = 0; i < count && pass->error == COLUMBA_OK; i++) {
        file_check(pass, unread[i]);
    }
    free(unread);
}

/* ---- manifests ---- */

/* Drops those whose files are no longer known, and adds none once a file was read. */
static void manifests_select(struct pass *pass, const json_t *summaries)
{
    const bool is_new = json_string_length(field(pass, "after")) == 0;
    json_t *selected = json_object();
    for (size_t i = 0; i < json_array_size(summaries); i++) {
        const char *hash = hash_of(json_array_get(summaries, i));
        if (is_new || json_object_get(field(pass, "manifests"), hash) != NULL) {
            value_set(pass, selected, hash, json_integer(0));
        }
    }
    value_set(pass, pass->findings, "manifests", selected);
}

static void damage_count(struct pass *pass, const json_t *manifest)
{
    const json_t *files = json_object_get(manifest, "files");
    json_int_t count = 0;
    for (size_t i = 0; i < json_array_size(files); i++) {
        const char *hash = hash_of(json_array_get(files, i));
        if (json_object_get(field(pass, "missing"), hash) != NULL) {
            value_set(pass, field(pass, "damaged"), hash, json_string(strerror(ENOENT)));
        }
        count += json_object_get(field(pass, "damaged"), hash) != NULL;
    }
    json_integer_set(json_object_get(field(pass, "manifests"), hash_of(manifest)), count);
}

/* Retention removes a manifest before its files. So a missing file is damage only if a manifest
 * names it afterwards. */
static void manifest_recheck(struct pass *pass, const json_t *summary)
{
    char text[MANIFEST_TEXT_BYTES];
    json_t *manifest;
    const enum columba_error error =
        manifest_reload(pass->check->s3, pass->folder, summary, &manifest, text);
    if (error == COLUMBA_OK) {
        damage_count(pass, manifest);
        json_decref(manifest);
        return;
    }
    if (error == ERR_NO_MEMORY || destination_has_failed(pass->check->s3)) {
        pass->error = error;
        return;
    }
    if (error != ERR_NOT_FOUND) {
        problem_add(pass, text);
    }
    json_object_del(field(pass, "manifests"), hash_of(summary));
}

/* Returns the summaries. */
static json_t *findings_complete(struct pass *pass)
{
    json_t *files = json_object();
    if (files == NULL) {
        return NULL;
    }
    json_t *summaries = manifest_summaries(pass->check->s3, pass->folder, files, problem_add, pass);
    if (pass->error == COLUMBA_OK) {
        manifests_select(pass, summaries);
        files_check(pass, files);
    }
    json_decref(files);
    const size_t bad =
        json_object_size(field(pass, "damaged")) + json_object_size(field(pass, "missing"));
    const size_t count = bad > 0 ? json_array_size(summaries) : 0;
    for (size_t i = 0; i < count && pass->error == COLUMBA_OK; i++) {
        manifest_recheck(pass, json_array_get(summaries, i));
    }
    value_set(pass, pass->findings, "complete", json_boolean(pass->error == COLUMBA_OK));
    return summaries;
}

/* Whoever can write to the destination may have made the findings. */
static const char *text_of(const json_t *value)
{
    return json_is_string(value) ? json_string_value(value) : "?";
}

static void findings_report(const struct pass *pass)
{
    const struct backup_watch *watch = pass->check->watch;
    const json_t *problems = field(pass, "problems");
    for (size_t i = 0; i < json_array_size(problems); i++) {
        watch->wrong(watch->context, text_of(json_array_get(problems, i)));
    }
    const char *name;
    json_t *what;
    json_object_foreach(field(pass, "damaged"), name, what)
    {
        char text[ENGINE_TEXT_MAX_BYTES];
        (void)snprintf(text, sizeof text, "%.280s/files/%.64s %.150s", pass->folder, name,
                       text_of(what));
        watch->wrong(watch->context, text);
    }
}

enum columba_error folder_check_run(struct folder_check *check, const char *folder,
                                    json_t *findings, json_t **out_summaries)
{
    COLUMBA_ASSERT(json_is_string(json_object_get(findings, "after")));
    struct pass pass = {.check = check, .folder = folder, .findings = findings};
    json_t *summaries;
    if (json_is_true(field(&pass, "complete"))) {
        summaries = manifest_summaries(check->s3, folder, NULL, problem_add, &pass);
        totals_add(&pass);
        check->done += manifest_number(findings, "bytes");
    } else {
        summaries = findings_complete(&pass);
    }
    if (summaries == NULL) {
        return ERR_NO_MEMORY;
    }
    if (pass.error == COLUMBA_OK && !part_read(check, 0)) {
        pass.error = ERR_CANCELLED;
    }
    if (pass.error != COLUMBA_OK) {
        json_decref(summaries);
        return pass.error;
    }
    findings_report(&pass);
    *out_summaries = summaries;
    return COLUMBA_OK;
}
