#include "node/store/files/store_files.h"

#include <dirent.h>
#include <errno.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/assert.h"
#include "node/store/engine/engine.h"
#include "node/store/files/file_cipher.h"

/* The ids of the keys with which all tables last passed the check, in the order given. */
#define KEY_IDS_FILE "KEYS"
#define KEY_IDS_MAX_BYTES (DATA_KEYS_MAX * DATA_KEY_ID_BYTES)

_Static_assert(FILE_CIPHER_TEXT_BYTES == ENGINE_TEXT_MAX_BYTES, "its words are handed on");

bool store_file_is_table(const char *path)
{
    return fnmatch("*.sst", path, 0) == 0;
}

bool store_file_holds_rows(const char *path)
{
    const char *slash = strrchr(path, '/');
    const char *name = slash == NULL ? path : slash + 1;
    return store_file_is_table(name) || fnmatch("*.log", name, 0) == 0 ||
           fnmatch("MANIFEST-*", name, 0) == 0;
}

/* A folder that is not there has no files. */
static bool folder_each(const char *directory, const char *folder, store_file_visit *visit,
                        void *context)
{
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%s/%s", directory, folder);
    DIR *files = opendir(path);
    if (files == NULL) {
        return errno == ENOENT;
    }
    bool goes_on = true;
    for (const struct dirent *file; goes_on && (file = readdir(files)) != NULL;) {
        snprintf(path, sizeof path, "%s/%s%s", directory, folder, file->d_name);
        goes_on = !store_file_holds_rows(path) || visit(context, path);
    }
    closedir(files);
    return goes_on;
}

bool store_files_each_live(const char *directory, store_file_visit *visit, void *context)
{
    return folder_each(directory, "", visit, context);
}

/* In this order: a log that moves to the archive meanwhile is met there. */
bool store_files_each(const char *directory, store_file_visit *visit, void *context)
{
    return store_files_each_live(directory, visit, context) &&
           folder_each(directory, "archive/", visit, context);
}

struct key_check {
    const struct data_keys *keys;
    bool skips_tables;
    enum columba_error error;
    char *text;
};

/* What is damaged or cannot be read is for RocksDB to find, if it needs the file. */
static bool key_is_there(void *context, const char *path)
{
    struct key_check *check = context;
    struct file_cipher cipher;
    char said[FILE_CIPHER_TEXT_BYTES];
    if (check->skips_tables && store_file_is_table(path)) {
        return true;
    }
    enum columba_error error = file_cipher_open(&cipher, check->keys, path, said);
    if (error == ERR_WRONG_KEY || error == ERR_NEWER_FORMAT) {
        check->error = error;
        memcpy(check->text, said, strlen(said) + 1);
    }
    return check->error == COLUMBA_OK;
}

static enum columba_error keys_check(const char *directory, const struct data_keys *keys,
                                     bool skips_tables, char *out_text)
{
    struct key_check check = {.keys = keys, .skips_tables = skips_tables, .text = out_text};
    if (store_files_each(directory, key_is_there, &check) || check.error != COLUMBA_OK) {
        return check.error;
    }
    snprintf(out_text, ENGINE_TEXT_MAX_BYTES, "cannot read %.300s: %s", directory, strerror(errno));
    return ERR_IO;
}

enum columba_error store_files_check(const char *directory, const struct data_keys *keys,
                                     char *out_text)
{
    return keys_check(directory, keys, false, out_text);
}

/* A missing file holds no ids, which is right for a store that was never encrypted. */
static bool key_ids_match(const char *path, struct slice ids)
{
    uint8_t stored[KEY_IDS_MAX_BYTES + 1];
    FILE *file = fopen(path, "re");
    if (file == NULL) {
        return ids.size == 0;
    }
    const size_t size = fread(stored, 1, sizeof stored, file);
    (void)fclose(file);
    return slice_equal(slice_of(stored, size), ids);
}

/* If this fails or is lost in a crash, the next start only checks the tables again. */
static void key_ids_write(const char *path, struct slice ids)
{
    FILE *file = fopen(path, "we");
    if (file != NULL) {
        (void)fwrite(ids.data, 1, ids.size, file);
        (void)fclose(file);
    }
}

enum columba_error store_files_admit(const char *directory, const struct data_keys *keys,
                                     char *out_text)
{
    uint8_t bytes[KEY_IDS_MAX_BYTES];
    const size_t count = keys == NULL ? 0 : keys->count;
    COLUMBA_ASSERT(count <= DATA_KEYS_MAX);
    for (size_t i = 0; i < count; i++) {
        memcpy(bytes + i * DATA_KEY_ID_BYTES, keys->of[i].id, DATA_KEY_ID_BYTES);
    }
    const struct slice ids = slice_of(bytes, count * DATA_KEY_ID_BYTES);
    char path[PATH_MAX];
    (void)snprintf(path, sizeof path, "%s/" KEY_IDS_FILE, directory);
    const bool is_unchanged = key_ids_match(path, ids);
    const enum columba_error error = keys_check(directory, keys, is_unchanged, out_text);
    if (error == COLUMBA_OK && !is_unchanged) {
        key_ids_write(path, ids);
    }
    return error;
}

static void trash_remove(const char *directory, const char *folder)
{
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%s/%s", directory, folder);
    DIR *files = opendir(path);
    if (files == NULL) {
        return;
    }
    for (const struct dirent *file; (file = readdir(files)) != NULL;) {
        if (fnmatch("*.trash", file->d_name, 0) == 0) {
            (void)unlinkat(dirfd(files), file->d_name, 0);
        }
    }
    closedir(files);
}

void store_files_trash_remove(const char *directory)
{
    trash_remove(directory, "");
    trash_remove(directory, "archive/");
}
