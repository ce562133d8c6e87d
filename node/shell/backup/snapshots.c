#include "node/shell/os/path.h"
#include "node/shell/backup/snapshots.h"

#include <dirent.h>
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/wall_clock.h"
#include "node/shell/storage/node_file.h"
#include "node/shell/os/tree.h"

/* No name begins so: what is being made, or was when the process died. */
#define UNFINISHED ".unfinished"

bool snapshot_name_is_valid(struct slice name)
{
    static const char allowed[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.";
    for (size_t i = 0; i < name.size; i++) {
        if (name.data[i] == '\0' || strchr(allowed, name.data[i]) == NULL) {
            return false;
        }
    }
    return name.size > 0 && name.size <= SNAPSHOT_NAME_MAX_BYTES && name.data[0] != '.';
}

static enum columba_error io_fail(const char *what, const char *path, char *out_text)
{
    snprintf(out_text, ENGINE_TEXT_MAX_BYTES, "cannot %s %.300s: %s", what, path, strerror(errno));
    return error_is_full_disk(errno) ? ERR_DISK_FULL : ERR_IO;
}

static enum columba_error node_file_copy(const char *directory, const char *path, uint64_t made_ms,
                                         char *out_text)
{
    json_t *record = NULL;
    char why[NODE_FILE_TEXT_BYTES] = "node.json is missing";
    enum columba_error error = node_file_read(directory, &record, why);
    if (record != NULL &&
        json_object_set_new(record, SNAPSHOT_TIME, json_integer((json_int_t)made_ms)) != 0) {
        snprintf(why, sizeof why, "out of memory");
        error = ERR_NO_MEMORY;
    }
    if (error == COLUMBA_OK) {
        error = record == NULL ? ERR_IO : node_file_write(path, record, why);
    }
    if (error != COLUMBA_OK) {
        snprintf(out_text, ENGINE_TEXT_MAX_BYTES, "%s", why);
    }
    json_decref(record);
    return error;
}

static enum columba_error unfinished_fill(struct engine *engine, const char *directory,
                                          const char *path, char *out_text)
{
    char store[PATH_MAX];
    path_print(store, "%s/store", path);
    if (!tree_remove(path)) {
        return io_fail("remove", path, out_text);
    }
    if (mkdir(path, 0750) != 0) {
        return io_fail("create", path, out_text);
    }
    const uint64_t made_ms = wall_clock_ms(); /* it has everything from before */
    enum columba_error error = engine->table->snapshot(engine, store, out_text);
    return error == COLUMBA_OK ? node_file_copy(directory, path, made_ms, out_text) : error;
}

enum columba_error snapshot_make(struct engine *engine, const char *directory, const char *name,
                                 char *out_text)
{
    char folder[PATH_MAX];
    char path[PATH_MAX];
    char unfinished[PATH_MAX];
    path_print(folder, "%s/" SNAPSHOTS_FOLDER, directory);
    path_print(path, "%s/%s", folder, name);
    path_print(unfinished, "%s/" UNFINISHED, folder);
    if (mkdir(folder, 0750) != 0 && errno != EEXIST) {
        return io_fail("create", folder, out_text);
    }
    if (access(path, F_OK) == 0) {
        snprintf(out_text, ENGINE_TEXT_MAX_BYTES, "snapshot %s already exists", name);
        return ERR_INVALID;
    }
    enum columba_error error = unfinished_fill(engine, directory, unfinished, out_text);
    if (error == COLUMBA_OK && rename(unfinished, path) != 0) {
        error = io_fail("create", path, out_text);
    }
    if (error == COLUMBA_OK) {
        return folder_sync(folder) ? COLUMBA_OK : io_fail("sync", folder, out_text);
    }
    (void)tree_remove(unfinished);
    return error;
}

/* It loses its name first: what a crash leaves of it must not be taken for all. */
static bool discard(const char *folder, const char *name, const char *unfinished_name)
{
    char path[PATH_MAX];
    char unfinished[PATH_MAX];
    path_print(path, "%s/%s", folder, name);
    path_print(unfinished, "%s/%s", folder, unfinished_name);
    if (!tree_remove(unfinished)) {
        return false;
    }
    if (rename(path, unfinished) != 0) {
        /* A disk that is full may have no room for a name. */
        return errno == ENOENT || tree_remove(path);
    }
    return folder_sync(folder) && tree_remove(unfinished);
}

enum columba_error snapshot_delete(const char *directory, const char *name)
{
    char folder[PATH_MAX];
    char path[PATH_MAX];
    path_print(folder, "%s/" SNAPSHOTS_FOLDER, directory);
    path_print(path, "%s/%s", folder, name);
    if (access(path, F_OK) != 0) {
        return ERR_NOT_FOUND;
    }
    return discard(folder, name, UNFINISHED) ? COLUMBA_OK : ERR_IO;
}

bool snapshot_of_task_remove(const char *directory, const char *name)
{
    char path[PATH_MAX];
    char unfinished[PATH_MAX];
    path_print(unfinished, "%s" SNAPSHOT_UNFINISHED, name);
    path_print(path, "%s/%s.tmp", directory, unfinished);
    if (!tree_remove(path)) {
        return false;
    }
    path_print(path, "%s/%s/CURRENT", directory, name);
    if (access(path, F_OK) == 0) {
        return discard(directory, name, unfinished);
    }
    path_print(path, "%s/%s", directory, unfinished);
    return tree_remove(path);
}

uint64_t snapshot_made_ms(const char *snapshot)
{
    char path[PATH_MAX];
    struct stat status;
    path_print(path, "%s/node.json", snapshot);
    json_t *record = json_load_file(path, 0, NULL);
    const json_int_t made_ms = json_integer_value(json_object_get(record, SNAPSHOT_TIME));
    json_decref(record);
    if (made_ms > 0) {
        return (uint64_t)made_ms;
    }
    return stat(path, &status) != 0 ? 0
                                    : (uint64_t)status.st_mtim.tv_sec * 1000 +
                                          (uint64_t)status.st_mtim.tv_nsec / 1000000;
}

static json_t *snapshot_report(const char *folder, const char *name)
{
    char path[PATH_MAX];
    path_print(path, "%s/%s", folder, name);
    return json_pack("{s:s, s:I, s:I}", "name", name, "made_ms", (json_int_t)snapshot_made_ms(path),
                     "bytes", (json_int_t)tree_bytes(path));
}

static int is_snapshot(const struct dirent *entry)
{
    return entry->d_name[0] != '.';
}

json_t *snapshots_report(const char *directory)
{
    char folder[PATH_MAX];
    struct dirent **entries;
    json_t *list = json_array();
    path_print(folder, "%s/" SNAPSHOTS_FOLDER, directory);
    int count = scandir(folder, &entries, is_snapshot, alphasort);
    if (count < 0 && errno != ENOENT) {
        json_decref(list);
        return NULL;
    }
    for (int i = 0; i < count; i++) {
        json_array_append_new(list, snapshot_report(folder, entries[i]->d_name));
        free(entries[i]);
    }
    if (count >= 0) {
        free(entries);
    }
    return list;
}
