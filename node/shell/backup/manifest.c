#include "node/shell/backup/manifest.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "node/shell/backup/journal.h"
#include "node/shell/backup/summary_cache.h"
#include "node/shell/storage/node_file.h"
#include "node/shell/os/path.h"

#define SUFFIX ".json"
#define CACHE_NAME ".summaries"
#define CACHE_FORMAT 1

static void hash_text(const uint8_t hash[FILE_HASH_BYTES], char out_text[FILE_HASH_TEXT_BYTES])
{
    sodium_bin2hex(out_text, FILE_HASH_TEXT_BYTES, hash, FILE_HASH_BYTES);
}

static int hash_append(const char *text, size_t size, void *state)
{
    return crypto_generichash_update(state, (const uint8_t *)text, size);
}

/* Of everything but the hash itself; the order of keys is fixed. False: no memory. */
static bool manifest_hash(const json_t *manifest, char out_hash[FILE_HASH_TEXT_BYTES])
{
    json_t *rest = json_copy((json_t *)(uintptr_t)manifest);
    uint8_t hash[FILE_HASH_BYTES];
    json_object_del(rest, "hash");
    crypto_generichash_state state;
    crypto_generichash_init(&state, NULL, 0, sizeof hash);
    const int failed = json_dump_callback(rest, hash_append, &state, JSON_COMPACT | JSON_SORT_KEYS);
    json_decref(rest);
    if (failed != 0) {
        return false;
    }
    crypto_generichash_final(&state, hash, sizeof hash);
    hash_text(hash, out_hash);
    return true;
}

enum columba_error manifest_write(struct s3 *s3, const char *folder, json_t *manifest,
                                  char *out_text)
{
    char hash[FILE_HASH_TEXT_BYTES];
    char name[NAME_MAX];
    char why[NODE_FILE_TEXT_BYTES] = "out of memory";
    enum columba_error error = ERR_NO_MEMORY;
    if (manifest_hash(manifest, hash) &&
        json_object_set_new(manifest, "hash", json_string(hash)) == 0) {
        snprintf(name, sizeof name, "%s" SUFFIX,
                 json_string_value(json_object_get(manifest, "label")));
        error = destination_json_write(s3, folder, name, manifest, why);
    }
    if (error != COLUMBA_OK) {
        snprintf(out_text, MANIFEST_TEXT_BYTES, "%.200s: %.250s", folder, why);
    }
    return error;
}

/* ---- what it must have: whoever can write to the folder may have made it ---- */

static bool is_hash(const json_t *value)
{
    const char *text = json_string_value(value);
    return text != NULL && strlen(text) == FILE_HASH_TEXT_BYTES - 1 &&
           strspn(text, "0123456789abcdef") == FILE_HASH_TEXT_BYTES - 1;
}

/* Becomes a file's name. */
static bool is_file_name(const json_t *value)
{
    const char *text = json_string_value(value);
    return text != NULL && *text != '\0' && *text != '.' && strlen(text) < NAME_MAX &&
           strchr(text, '/') == NULL;
}

static bool is_count(const json_t *value)
{
    return json_is_integer(value) && json_integer_value(value) >= 0;
}

static bool entry_is_complete(const json_t *file)
{
    return is_file_name(json_object_get(file, "name")) &&
           is_count(json_object_get(file, "bytes")) && is_hash(json_object_get(file, "hash"));
}

static bool head_is_complete(const json_t *manifest)
{
    const json_t *record = json_object_get(manifest, "record");
    return is_file_name(json_object_get(manifest, "label")) &&
           is_count(json_object_get(manifest, "taken_ms")) &&
           json_is_string(json_object_get(record, "cluster")) &&
           json_is_string(json_object_get(record, "node"));
}

static bool manifest_is_complete(const json_t *manifest)
{
    const json_t *files = json_object_get(manifest, "files");
    size_t i;
    const json_t *file;
    json_array_foreach(files, i, file)
    {
        if (!entry_is_complete(file)) {
            return false;
        }
    }
    return json_is_array(files) && head_is_complete(manifest);
}

static enum columba_error manifest_check(const json_t *manifest, const char *path, char *out_text)
{
    char hash[FILE_HASH_TEXT_BYTES];
    const char *said = json_string_value(json_object_get(manifest, "hash"));
    json_int_t format = json_integer_value(json_object_get(manifest, "format"));
    if (format > 0 && format != (json_int_t)MANIFEST_FORMAT) {
        bool is_newer = format > (json_int_t)MANIFEST_FORMAT;
        snprintf(out_text, MANIFEST_TEXT_BYTES,
                 "%.300s was written by %s version (format %lld; this version reads %u)", path,
                 is_newer ? "a newer" : "an older", (long long)format, MANIFEST_FORMAT);
        return is_newer ? ERR_NEWER_FORMAT : ERR_OLDER_FORMAT;
    }
    if (!manifest_hash(manifest, hash)) {
        snprintf(out_text, MANIFEST_TEXT_BYTES, "out of memory");
        return ERR_NO_MEMORY;
    }
    if (said == NULL || strcmp(said, hash) != 0 || !manifest_is_complete(manifest)) {
        snprintf(out_text, MANIFEST_TEXT_BYTES,
                 "%.300s was altered after it was written, or is not a manifest", path);
        return ERR_CORRUPT;
    }
    return COLUMBA_OK;
}

enum columba_error manifest_read(struct s3 *s3, const char *folder, const char *file,
                                 json_t **out_manifest, char *out_text)
{
    char path[PATH_MAX];
    json_error_t problem;
    path_print(path, "%s/%s", folder, file);
    json_t *manifest = destination_json_read(s3, path, &problem);
    /* Jansson reports a failed allocation as a syntax error. */
    if (manifest == NULL && errno == ENOMEM) {
        snprintf(out_text, MANIFEST_TEXT_BYTES, "out of memory");
        return ERR_NO_MEMORY;
    }
    if (manifest == NULL) {
        snprintf(out_text, MANIFEST_TEXT_BYTES, "%.300s cannot be read: %.150s", path,
                 problem.text);
        return ERR_CORRUPT;
    }
    enum columba_error error = manifest_check(manifest, path, out_text);
    if (error != COLUMBA_OK) {
        json_decref(manifest);
        return error;
    }
    *out_manifest = manifest;
    return COLUMBA_OK;
}

static bool is_manifest(const char *name)
{
    size_t size = strlen(name);
    return size > sizeof SUFFIX - 1 && strcmp(name + size - (sizeof SUFFIX - 1), SUFFIX) == 0;
}

/* Behind those that are no newer. False: no memory; it is let go. */
static bool manifest_insert(json_t *list, json_t *manifest)
{
    json_int_t taken_ms = json_integer_value(json_object_get(manifest, "taken_ms"));
    size_t place = json_array_size(list);
    while (place > 0 && json_integer_value(json_object_get(json_array_get(list, place - 1),
                                                           "taken_ms")) > taken_ms) {
        place--;
    }
    return json_array_insert_new(list, place, manifest) == 0;
}

/* Turns the manifest into its summary. False: no memory. */
static bool manifest_summarize(json_t *manifest, const char *name, const char *stored,
                               json_t *named)
{
    const json_t *files = json_object_get(manifest, "files");
    COLUMBA_ASSERT(json_is_array(files));
    uint64_t bytes = 0;
    for (size_t i = 0; i < json_array_size(files); i++) {
        const json_t *file = json_array_get(files, i);
        const char *hash = json_string_value(json_object_get(file, "hash"));
        bytes += manifest_number(file, "bytes");
        if (named == NULL || json_object_get(named, hash) != NULL) {
            continue;
        }
        if (json_object_set(named, hash, json_object_get(file, "bytes")) != 0) {
            return false;
        }
    }
    json_t *added = json_pack("{s:o, s:o, s:I, s:O?}", "name", json_string_nocheck(name), "stored",
                              json_string_nocheck(stored), "bytes", (json_int_t)bytes, "journal",
                              manifest_file(manifest, JOURNAL_NAME));
    json_object_del(manifest, "files");
    json_object_del(manifest, "versions");
    return json_object_update_new(manifest, added) == 0;
}

static bool has_text(const json_t *object, const char *key, const char *text)
{
    const char *found = json_string_value(json_object_get(object, key));
    return found != NULL && strcmp(found, text) == 0;
}

void manifest_summaries_save(struct s3 *s3, const char *folder, const json_t *summaries)
{
    char hash[FILE_HASH_TEXT_BYTES];
    char why[NODE_FILE_TEXT_BYTES];
    json_t *cache = summary_cache_create(summaries);
    (void)json_object_set_new(cache, "format", json_integer(CACHE_FORMAT));
    if (manifest_hash(cache, hash)) {
        (void)json_object_set_new(cache, "hash", json_string(hash));
        (void)destination_json_write(s3, folder, CACHE_NAME, cache, why);
    }
    json_decref(cache);
}

/* NULL: there is no sound one. */
static json_t *cache_read(struct s3 *s3, const char *folder)
{
    char path[PATH_MAX];
    char hash[FILE_HASH_TEXT_BYTES];
    json_error_t problem;
    path_print(path, "%s/" CACHE_NAME, folder);
    json_t *cache = destination_json_read(s3, path, &problem);
    if (manifest_number(cache, "format") != CACHE_FORMAT || !manifest_hash(cache, hash) ||
        !has_text(cache, "hash", hash)) {
        json_decref(cache);
        return NULL;
    }
    return cache;
}

static bool summary_is_current(const json_t *summary, const char *name, const char *stored)
{
    const json_t *journal = json_object_get(summary, "journal");
    if (*stored == '\0' || !has_text(summary, "stored", stored) ||
        !has_text(summary, "name", name)) {
        return false;
    }
    if (manifest_number(summary, "format") != MANIFEST_FORMAT || !head_is_complete(summary)) {
        return false;
    }
    return json_is_null(journal) || entry_is_complete(journal);
}

/* False: out_text says why. */
static bool summary_add(struct s3 *s3, const char *folder, const char *name, const json_t *cache,
                        json_t *named, json_t *list, char *out_text)
{
    char path[PATH_MAX];
    char stored[2 * S3_TEXT_BYTES] = "";
    struct stored_file file;
    path_print(path, "%s/%s", folder, name);
    /* Before the read, so that a summary is never older than its version. */
    if (destination_stat(s3, path, &file) && !file.is_archived) {
        snprintf(stored, sizeof stored, "%llu %s", (unsigned long long)file.bytes, file.version);
    }
    snprintf(out_text, MANIFEST_TEXT_BYTES, "out of memory");
    json_t *manifest = summary_cache_get(cache, name);
    if (summary_is_current(manifest, name, stored)) {
        return manifest_insert(list, manifest);
    }
    json_decref(manifest);
    if (manifest_read(s3, folder, name, &manifest, out_text) != COLUMBA_OK) {
        return false;
    }
    if (!manifest_summarize(manifest, name, stored, named)) {
        json_decref(manifest);
        return false;
    }
    return manifest_insert(list, manifest);
}

json_t *manifest_summaries(struct s3 *s3, const char *folder, json_t *named,
                           void (*wrong)(void *context, const char *text), void *context)
{
    json_t *list = json_array();
    json_t *names = destination_list(s3, folder);
    if (names == NULL && errno != ENOENT && errno != ENOTDIR && wrong != NULL) {
        char text[MANIFEST_TEXT_BYTES];
        snprintf(text, sizeof(text), "cannot read %s: %s", folder, destination_problem(s3));
        wrong(context, text);
    }
    json_t *cache = named == NULL && json_array_size(names) > 0 ? cache_read(s3, folder) : NULL;
    for (size_t i = 0; i < json_array_size(names); i++) {
        char text[MANIFEST_TEXT_BYTES];
        const char *name = json_string_value(json_array_get(names, i));
        if (!is_manifest(name)) {
            continue;
        }
        const bool is_listed = summary_add(s3, folder, name, cache, named, list, text);
        if (!is_listed && wrong != NULL) {
            wrong(context, text);
        }
    }
    json_decref(cache);
    json_decref(names);
    return list;
}

static enum columba_error reload_failure(struct s3 *s3, const char *path)
{
    struct stored_file stored;
    if (destination_has_failed(s3)) {
        return ERR_IO;
    }
    if (destination_stat(s3, path, &stored)) {
        return ERR_CORRUPT;
    }
    return errno == ENOENT ? ERR_NOT_FOUND : ERR_IO;
}

enum columba_error manifest_reload(struct s3 *s3, const char *folder, const json_t *summary,
                                   json_t **out_manifest, char *out_text)
{
    const char *name = json_string_value(json_object_get(summary, "name"));
    COLUMBA_ASSERT(name != NULL);
    char path[PATH_MAX];
    path_print(path, "%s/%s", folder, name);
    json_t *manifest;
    const enum columba_error error = manifest_read(s3, folder, name, &manifest, out_text);
    if (error != COLUMBA_OK) {
        return error == ERR_CORRUPT ? reload_failure(s3, path) : error;
    }
    if (!json_equal(json_object_get(manifest, "hash"), json_object_get(summary, "hash"))) {
        json_decref(manifest);
        snprintf(out_text, MANIFEST_TEXT_BYTES, "%.300s was replaced by another backup: try again",
                 path);
        return ERR_NOT_FOUND;
    }
    *out_manifest = manifest;
    return COLUMBA_OK;
}

json_t *manifest_file(const json_t *manifest, const char *name)
{
    size_t i;
    json_t *file;
    json_array_foreach(json_object_get(manifest, "files"), i, file)
    {
        if (strcmp(json_string_value(json_object_get(file, "name")), name) == 0) {
            return file;
        }
    }
    return NULL;
}

uint64_t manifest_number(const json_t *manifest, const char *key)
{
    const json_t *value = json_object_get(manifest, key);
    return is_count(value) ? (uint64_t)json_integer_value(value) : 0;
}

bool manifests_belong_together(const json_t *one, const json_t *other)
{
    const uint64_t one_ms = manifest_number(one, "taken_ms");
    const uint64_t other_ms = manifest_number(other, "taken_ms");
    return json_equal(json_object_get(one, "label"), json_object_get(other, "label")) &&
           one_ms <= other_ms + BACKUP_SPREAD_MAX_MS && other_ms <= one_ms + BACKUP_SPREAD_MAX_MS;
}
