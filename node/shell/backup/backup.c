#include "node/shell/backup/backup.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <time.h>
#include <unistd.h>

#include "base/wall_clock.h"
#include "node/shell/backup/backup_set.h"
#include "node/shell/backup/journal.h"
#include "node/shell/backup/key_use.h"
#include "node/shell/storage/directory.h"
#include "node/shell/backup/manifest.h"
#include "node/shell/storage/node_file.h"
#include "node/shell/os/path.h"
#include "node/shell/backup/snapshots.h"
#include "node/store/files/data_format.h"
#include "node/store/files/store_files.h"

#define COPY_NAME ".copy"

struct backup {
    const struct backup_order *order;
    const struct backup_watch *watch;
    char folder[PATH_MAX];  /* ROOT/NODE */
    char files[PATH_MAX];   /* … /files */
    char store[PATH_MAX];   /* the snapshot's */
    json_t *record;         /* node.json */
    char identity[64];      /* of the store; "": not known */
    json_t *previous;       /* the newest manifest there; NULL: none */
    struct journal journal; /* while it is written */
    json_t *before;         /* {"name": {"bytes", "hash"}} of files that are there */
    struct backup_result result;
    uint64_t done;
    char *text; /* out_text */
};

__attribute__((format(printf, 3, 4))) static enum columba_error backup_fail(
    struct backup *backup, enum columba_error error, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(backup->text, ENGINE_TEXT_MAX_BYTES, format, arguments);
    va_end(arguments);
    return error;
}

static enum columba_error io_fail(struct backup *backup, const char *what, const char *path)
{
    return backup_fail(backup, error_is_full_disk(errno) ? ERR_DISK_FULL : ERR_IO,
                       "cannot %s %.350s: %s", what, path, strerror(errno));
}

/* ---- folders ---- */

static enum columba_error folder_make(struct backup *backup, const char *path)
{
    char above[PATH_MAX];
    if (mkdir(path, 0750) != 0) {
        return errno == EEXIST ? COLUMBA_OK : io_fail(backup, "create", path);
    }
    path_print(above, "%s/..", path);
    return folder_sync(above) ? COLUMBA_OK : io_fail(backup, "sync", above);
}

static enum columba_error folders_make(struct backup *backup)
{
    const struct backup_order *order = backup->order;
    struct stat status;
    path_print(backup->folder, "%s/%s", order->root, order->node);
    path_print(backup->files, "%s/%s/files", order->root, order->node);
    enum columba_error error = folder_make(backup, order->root);
    error = error == COLUMBA_OK ? folder_make(backup, backup->folder) : error;
    error = error == COLUMBA_OK ? folder_make(backup, backup->files) : error;
    /* Whatever lies there and is in no manifest gets deleted. */
    if (error == COLUMBA_OK && lstat(backup->files, &status) == 0 && S_ISLNK(status.st_mode)) {
        return backup_fail(backup, ERR_IO, "%.350s is a symbolic link: it must be a directory",
                           backup->files);
    }
    return error;
}

/* -1: another backup of this node is being made there, or it cannot be known. */
static int folder_lock(struct backup *backup, enum columba_error *out_error)
{
    char path[PATH_MAX];
    path_print(path, "%s/lock", backup->folder);
    int lock = open(path, O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0640);
    if (lock < 0) {
        *out_error = io_fail(backup, "open", path);
    } else if (flock(lock, LOCK_EX | LOCK_NB) != 0) {
        *out_error =
            backup_fail(backup, ERR_IN_USE, "another backup is running in %.350s", backup->folder);
        close(lock);
        lock = -1;
    }
    return lock;
}

/* ---- what is there already ---- */

/* RocksDB's own: a store that was written anew in the same directory (mending.h) has another one,
 * and begins its numbers again. */
static void identity_read(struct backup *backup)
{
    char path[PATH_MAX];
    path_print(path, "%s/IDENTITY", backup->order->store);
    FILE *file = fopen(path, "re");
    if (file == NULL) {
        return;
    }
    if (fscanf(file, "%63[0-9a-f-]", backup->identity) != 1) {
        *backup->identity = '\0';
    }
    fclose(file);
}

static bool is_of_same_store(const struct backup *backup, const json_t *manifest)
{
    const char *was = json_string_value(json_object_get(manifest, "store"));
    return was != NULL && *was != '\0' && strcmp(was, backup->identity) == 0;
}

static void tables_remember(struct backup *backup)
{
    json_t *manifests = manifests_of(backup->folder, NULL, NULL);
    json_t *newest = json_array_get(manifests, json_array_size(manifests) - 1);
    size_t i;
    json_t *file;
    backup->previous = json_incref(newest);
    json_array_foreach(json_object_get(newest, "files"), i, file)
    {
        const char *name = json_string_value(json_object_get(file, "name"));
        if (name != NULL && store_file_is_table(name) && is_of_same_store(backup, newest)) {
            json_object_set(backup->before, name, file);
        }
    }
    json_decref(manifests);
}

/* All of it is of the same snapshot. */
static void draft_remember(struct backup *backup)
{
    size_t i;
    json_t *file;
    json_array_foreach(json_object_get(backup->order->draft, "files"), i, file)
    {
        const char *name = json_string_value(json_object_get(file, "name"));
        if (name != NULL) {
            json_object_set(backup->before, name, file);
        }
    }
}

/* The file's entry, if the folder has it; a store never gives a table's number to another one. */
static json_t *file_before(const struct backup *backup, const char *name, uint64_t bytes)
{
    char path[PATH_MAX];
    struct stat status;
    json_t *entry = json_object_get(backup->before, name);
    const char *hash = json_string_value(json_object_get(entry, "hash"));
    if (hash == NULL || (uint64_t)json_integer_value(json_object_get(entry, "bytes")) != bytes) {
        return NULL;
    }
    path_print(path, "%s/%s", backup->files, hash);
    return stat(path, &status) == 0 && (uint64_t)status.st_size == bytes ? entry : NULL;
}

/* ---- copying ---- */

static bool part_copied(void *context, uint64_t bytes)
{
    struct backup *backup = context;
    backup->done += bytes;
    return backup->watch->progress(backup->watch->context, backup->done, backup->result.bytes,
                                   bytes);
}

static enum columba_error file_copy(struct backup *backup, const char *from, const char *beside,
                                    char out_hash[FILE_HASH_TEXT_BYTES])
{
    int file = open(from, O_RDONLY | O_CLOEXEC);
    int copy = file < 0 ? -1 : file_make(beside);
    enum columba_error error = copy < 0 ? ERR_IO : COLUMBA_OK;
    if (error == COLUMBA_OK) {
        error = file_hash(file, copy, part_copied, backup, out_hash);
    }
    if (error == COLUMBA_OK && fsync(copy) != 0) {
        error = ERR_IO;
    }
    error = error == ERR_IO ? io_fail(backup, "copy", from) : error;
    if (file >= 0) {
        close(file);
    }
    if (copy >= 0) {
        close(copy);
    }
    return error;
}

/* Takes the entry. A manifest that lacked it would pass for whole. */
static enum columba_error entry_add(struct backup *backup, json_t *files, json_t *entry)
{
    return json_array_append_new(files, entry) == 0
               ? COLUMBA_OK
               : backup_fail(backup, ERR_NO_MEMORY, "out of memory");
}

/* What was written last gets its name. */
static enum columba_error copy_keep(struct backup *backup, const char *name, uint64_t bytes,
                                    const char *hash, json_t *files)
{
    char beside[PATH_MAX];
    char path[PATH_MAX];
    path_print(beside, "%s/" COPY_NAME, backup->files);
    path_print(path, "%s/%s", backup->files, hash);
    if (rename(beside, path) != 0) {
        return io_fail(backup, "create", path);
    }
    backup->result.copied_files++;
    backup->result.copied_bytes += bytes;
    return entry_add(
        backup, files,
        json_pack("{s:s, s:I, s:s}", "name", name, "bytes", (json_int_t)bytes, "hash", hash));
}

static enum columba_error file_add(struct backup *backup, const char *name, uint64_t bytes,
                                   json_t *files)
{
    char from[PATH_MAX];
    char beside[PATH_MAX];
    char hash[FILE_HASH_TEXT_BYTES];
    json_t *before = file_before(backup, name, bytes);
    if (before != NULL) {
        backup->done += bytes;
        return part_copied(backup, 0) ? entry_add(backup, files, json_incref(before))
                                      : ERR_CANCELLED;
    }
    path_print(from, "%s/%s", backup->store, name);
    path_print(beside, "%s/" COPY_NAME, backup->files);
    enum columba_error error = file_copy(backup, from, beside, hash);
    if (error != COLUMBA_OK) {
        (void)unlink(beside);
        return error;
    }
    return copy_keep(backup, name, bytes, hash, files);
}

/* ---- the journal ---- */

/* How long it will be is not known before. */
static enum columba_error commit_copy(void *context, const struct engine_commit *commit)
{
    struct backup *backup = context;
    if (!journal_append(&backup->journal, commit)) {
        return ERR_IO;
    }
    return backup->watch->progress(backup->watch->context, 0, 0, commit->bytes.size)
               ? COLUMBA_OK
               : ERR_CANCELLED;
}

static bool journal_hashed(void *context, uint64_t bytes)
{
    struct backup *backup = context;
    backup->done += bytes;
    return backup->watch->progress(backup->watch->context, 0, 0, 0);
}

static enum columba_error journal_write(struct backup *backup, const char *path,
                                        const struct engine_log_scan *scan,
                                        char out_hash[FILE_HASH_TEXT_BYTES])
{
    struct engine *engine = backup->order->engine;
    int file = file_make(path);
    if (file < 0) {
        return io_fail(backup, "create", path);
    }
    backup->journal.file = fdopen(file, "w");
    if (backup->journal.file == NULL) {
        close(file);
        return ERR_NO_MEMORY;
    }
    enum columba_error error = journal_begin(&backup->journal, backup->order->keys)
                                   ? engine->table->log->read(engine, scan)
                                   : ERR_IO;
    if (error == COLUMBA_OK) {
        bool is_written =
            fflush(backup->journal.file) == 0 && fsync(file) == 0 && lseek(file, 0, SEEK_SET) == 0;
        error = is_written ? file_hash(file, -1, journal_hashed, backup, out_hash) : ERR_IO;
    }
    error = error == ERR_IO ? io_fail(backup, "write", path) : error;
    fclose(backup->journal.file);
    return error;
}

static void journal_count(struct backup *backup, json_t *manifest, uint64_t after)
{
    backup->result.files = 1;
    backup->result.bytes = backup->done;
    json_object_set_new(manifest, "journal_after", json_integer((json_int_t)after));
}

/* That of an earlier start: the store may have let those commits go since. False: there is none. */
static bool journal_adopt(struct backup *backup, json_t *manifest, uint64_t after)
{
    uint64_t bytes = manifest_number(json_object_get(backup->before, JOURNAL_NAME), "bytes");
    json_t *before = file_before(backup, JOURNAL_NAME, bytes);
    if (before == NULL || manifest_number(backup->order->draft, "journal_after") != after ||
        json_array_append(json_object_get(manifest, "files"), before) != 0) {
        return false;
    }
    backup->done = bytes;
    journal_count(backup, manifest, after);
    return true;
}

/* The first file of a backup. Where commits are missing it is made without one. */
static enum columba_error journal_add(struct backup *backup, json_t *manifest)
{
    char beside[PATH_MAX];
    char hash[FILE_HASH_TEXT_BYTES];
    const struct engine_log_scan scan = {.after = manifest_number(backup->previous, "log_end"),
                                         .up_to = manifest_number(manifest, "log_end"),
                                         .visit = commit_copy,
                                         .context = backup};
    if (journal_adopt(backup, manifest, scan.after)) {
        return COLUMBA_OK;
    }
    path_print(beside, "%s/" COPY_NAME, backup->files);
    enum columba_error error = is_of_same_store(backup, backup->previous)
                                   ? journal_write(backup, beside, &scan, hash)
                                   : ERR_NOT_FOUND;
    if (error != COLUMBA_OK) {
        (void)unlink(beside);
        backup->result.has_gap = error == ERR_NOT_FOUND;
        return backup->result.has_gap ? COLUMBA_OK : error;
    }
    journal_count(backup, manifest, scan.after);
    error = copy_keep(backup, JOURNAL_NAME, backup->done, hash, json_object_get(manifest, "files"));
    backup->watch->drafted(backup->watch->context, manifest);
    return error;
}

/* ---- all of it ---- */

static int is_file(const struct dirent *entry)
{
    return entry->d_name[0] != '.';
}

static uint64_t file_bytes(const char *folder, const char *name)
{
    char path[PATH_MAX];
    struct stat status;
    path_print(path, "%s/%s", folder, name);
    return stat(path, &status) == 0 ? (uint64_t)status.st_size : 0;
}

/* Told before anything is copied, rather than by the last file. */
static enum columba_error room_check(struct backup *backup, uint64_t bytes)
{
    struct statvfs disk;
    if (statvfs(backup->files, &disk) != 0 || (uint64_t)disk.f_bavail * disk.f_frsize > bytes) {
        return COLUMBA_OK;
    }
    return backup_fail(backup, ERR_DISK_FULL,
                       "not enough space on the disk of %.300s for %llu more bytes: free space, or "
                       "delete old backups (--keep)",
                       backup->files, (unsigned long long)bytes);
}

static enum columba_error files_add(struct backup *backup, struct dirent **entries, int count,
                                    json_t *manifest)
{
    json_t *files = json_object_get(manifest, "files");
    uint64_t missing = 0;
    for (int i = 0; i < count; i++) {
        uint64_t bytes = file_bytes(backup->store, entries[i]->d_name);
        backup->result.files++;
        backup->result.bytes += bytes;
        missing += file_before(backup, entries[i]->d_name, bytes) == NULL ? bytes : 0;
    }
    enum columba_error error = room_check(backup, missing);
    for (int i = 0; i < count && error == COLUMBA_OK; i++) {
        const char *name = entries[i]->d_name;
        uint64_t copied = backup->result.copied_files;
        error = file_add(backup, name, file_bytes(backup->store, name), files);
        if (backup->result.copied_files > copied) {
            backup->watch->drafted(backup->watch->context, manifest);
        }
    }
    if (error == COLUMBA_OK && !folder_sync(backup->files)) {
        error = io_fail(backup, "sync", backup->files);
    }
    return error;
}

static enum columba_error store_copy(struct backup *backup, json_t *manifest)
{
    struct dirent **entries;
    int count = scandir(backup->store, &entries, is_file, alphasort);
    if (count < 0) {
        return io_fail(backup, "read", backup->store);
    }
    enum columba_error error = files_add(backup, entries, count, manifest);
    for (int i = 0; i < count; i++) {
        free(entries[i]);
    }
    free(entries);
    return error;
}

/* ---- what goes ---- */

static void unreadable_note(void *context, const char *text)
{
    (void)text;
    *(bool *)context = true;
}

static const char *label_of(const json_t *manifest)
{
    const char *label = json_string_value(json_object_get(manifest, "label"));
    return label == NULL ? "" : label;
}

/* Other nodes may fail to make the one that this node has just made. */
#define KEPT_MIN 2u

/* But for the newest one that enough nodes have: others may have failed to make theirs since. */
static void old_manifests_remove(const struct backup *backup, json_t *manifests)
{
    char path[PATH_MAX];
    char why[MANIFEST_TEXT_BYTES];
    struct backup_set whole = {0};
    size_t count = json_array_size(manifests);
    size_t keep = backup->order->keep == 1 ? KEPT_MIN : backup->order->keep;
    enum columba_error error = backup_set_find(backup->order->root, NULL, &whole, why);
    if (error != COLUMBA_OK && error != ERR_NOT_FOUND) {
        return; /* any of them may be that one */
    }
    const char *kept =
        label_of(json_object_get(json_array_get(whole.members, 0), "manifest")); /* "": none */
    for (size_t i = keep > 0 && count > keep ? count - keep : 0; i-- > 0;) {
        const char *label = label_of(json_array_get(manifests, i));
        path_print(path, "%s/%s.json", backup->folder, label);
        /* Its files go only when no power failure can bring it back. */
        if (strcmp(label, kept) != 0 && unlink(path) == 0 && folder_sync(backup->folder)) {
            json_array_remove(manifests, i);
        }
    }
    backup_set_clear(&whole);
}

/* What no manifest names; while there is one that cannot be read, nothing. */
static void old_remove(const struct backup *backup)
{
    bool is_unreadable = false;
    json_t *manifests = manifests_of(backup->folder, unreadable_note, &is_unreadable);
    struct dirent **entries;
    old_manifests_remove(backup, manifests);
    json_t *named = manifests_files(manifests);
    int count =
        is_unreadable || named == NULL ? -1 : scandir(backup->files, &entries, is_file, alphasort);
    for (int i = 0; i < count; i++) {
        char path[PATH_MAX];
        path_print(path, "%s/%s", backup->files, entries[i]->d_name);
        if (json_object_get(named, entries[i]->d_name) == NULL) {
            (void)unlink(path);
        }
        free(entries[i]);
    }
    if (count >= 0) {
        free(entries);
    }
    json_decref(named);
    json_decref(manifests);
}

/* ---- making one ---- */

/* That of the snapshot, which must be there by now. */
static enum columba_error format_note(struct backup *backup, json_t *manifest)
{
    unsigned format = CLUSTER_FORMAT_MIN;
    const enum columba_error error = data_format_exists(backup->store)
                                         ? data_format_get(backup->store, &format, backup->text)
                                         : COLUMBA_OK;
    if (error == COLUMBA_OK) {
        json_integer_set(json_object_get(manifest, "data_format"), format);
    }
    return error;
}

static json_t *manifest_begin(const struct backup *backup, uint64_t taken_ms, uint64_t log_end)
{
    return json_pack("{s:i, s:s, s:I, s:s, s:i, s:s, s:I, s:I, s:O, s:[]}", "format",
                     (int)MANIFEST_FORMAT, "label", backup->order->label, "taken_ms",
                     (json_int_t)taken_ms, "software", "columba " COLUMBA_VERSION, "data_format", 0,
                     "store", backup->identity, "log_end", (json_int_t)log_end, "closed_ms",
                     (json_int_t)taken_ms, "record", backup->record, "files");
}

/* A journal may be of a later start than the snapshot, and under a newer key. NULL: errno. */
static json_t *keys_used(const struct backup *backup, const json_t *manifest)
{
    char path[PATH_MAX];
    json_t *use = key_use_of_store(backup->store);
    const json_t *journal = manifest_file(manifest, JOURNAL_NAME);
    if (use == NULL || journal == NULL) {
        return use;
    }
    path_print(path, "%s/%s", backup->files, json_string_value(json_object_get(journal, "hash")));
    if (!key_use_add(use, path)) {
        json_decref(use);
        return NULL;
    }
    return use;
}

static enum columba_error store_keep(struct backup *backup, json_t *manifest)
{
    enum columba_error error = store_copy(backup, manifest);
    if (error == COLUMBA_OK &&
        json_object_set_new(manifest, "keys", keys_used(backup, manifest)) != 0) {
        error = io_fail(backup, "read", backup->store);
    }
    return error == COLUMBA_OK ? manifest_write(backup->folder, manifest, backup->text) : error;
}

/* NULL: `out_error` says why. */
static json_t *present_take(struct backup *backup, enum columba_error *out_error)
{
    struct engine *engine = backup->order->engine;
    if (!snapshot_of_task_remove(backup->order->directory, DIRECTORY_BACKUP)) {
        *out_error = io_fail(backup, "remove", backup->store);
        return NULL;
    }
    const uint64_t taken_ms = wall_clock_ms();
    json_t *manifest = manifest_begin(
        backup, taken_ms, engine->table->log == NULL ? 0 : engine->table->log->end(engine));
    *out_error = manifest == NULL ? backup_fail(backup, ERR_NO_MEMORY, "out of memory")
                                  : engine->table->snapshot(engine, backup->store, backup->text);
    if (*out_error == COLUMBA_OK) {
        *out_error = format_note(backup, manifest);
    }
    if (*out_error != COLUMBA_OK) {
        json_decref(manifest);
        return NULL;
    }
    json_integer_set(json_object_get(manifest, "closed_ms"), (json_int_t)wall_clock_ms());
    return manifest;
}

/* The same of a draft, if its snapshot is still there. */
static json_t *present_take_again(struct backup *backup, enum columba_error *out_error)
{
    json_t *draft = backup->order->draft;
    if (file_bytes(backup->store, "CURRENT") == 0 || !is_of_same_store(backup, draft)) {
        *out_error = backup_fail(
            backup, ERR_NOT_FOUND,
            "corruption recovery rewrote the store during the backup: run the backup again");
        return NULL;
    }
    json_t *manifest = json_copy(draft);
    if (json_object_set_new(manifest, "files", json_array()) != 0) {
        json_decref(manifest);
        *out_error = backup_fail(backup, ERR_NO_MEMORY, "out of memory");
        return NULL;
    }
    json_object_del(manifest, "journal_after");
    json_object_del(manifest, "hash");
    draft_remember(backup);
    return manifest;
}

/* Until it has copied more, what an earlier start had copied must not be forgotten. */
static void draft_begin(const struct backup *backup, json_t *manifest)
{
    json_t *draft = backup->order->draft;
    backup->watch->drafted(backup->watch->context, draft != NULL ? draft : manifest);
}

static enum columba_error present_copy(struct backup *backup)
{
    enum columba_error error = COLUMBA_OK;
    identity_read(backup);
    tables_remember(backup);
    path_print(backup->store, "%s/" DIRECTORY_BACKUP, backup->order->directory);
    json_t *manifest = backup->order->draft == NULL ? present_take(backup, &error)
                                                    : present_take_again(backup, &error);
    if (manifest == NULL) {
        return error;
    }
    draft_begin(backup, manifest);
    if (backup->order->has_journal && backup->previous != NULL) {
        error = journal_add(backup, manifest);
    }
    if (error == COLUMBA_OK) {
        error = store_keep(backup, manifest);
    }
    json_decref(manifest);
    return error;
}

/* Whose tables it has is not known: the store may have been written anew since. */
static enum columba_error snapshot_copy(struct backup *backup, const char *snapshot)
{
    const uint64_t made_ms = snapshot_made_ms(snapshot);
    path_print(backup->store, "%s/store", snapshot);
    json_t *manifest = manifest_begin(backup, made_ms, 0);
    if (manifest == NULL) {
        return backup_fail(backup, ERR_NO_MEMORY, "out of memory");
    }
    if (manifest_number(backup->order->draft, "taken_ms") == made_ms) {
        draft_remember(backup);
    }
    enum columba_error error = format_note(backup, manifest);
    if (error == COLUMBA_OK) {
        draft_begin(backup, manifest);
        error = store_keep(backup, manifest);
    }
    json_decref(manifest);
    return error;
}

static enum columba_error record_read(struct backup *backup, const char *directory)
{
    char why[NODE_FILE_TEXT_BYTES] = "node.json is missing";
    enum columba_error error = node_file_read(directory, &backup->record, why);
    if (error == COLUMBA_OK && backup->record == NULL) {
        error = ERR_IO;
    }
    return error == COLUMBA_OK ? error : backup_fail(backup, error, "%s", why);
}

static enum columba_error new_copy(struct backup *backup, const char *snapshot)
{
    const struct backup_order *order = backup->order;
    char path[PATH_MAX];
    path_print(path, "%s/%s.json", backup->folder, order->label);
    if (access(path, F_OK) == 0) {
        /* With a draft it is this one: the node ended just after it was made. */
        return order->draft != NULL
                   ? COLUMBA_OK
                   : backup_fail(backup, ERR_INVALID, "backup %s already exists in %.300s",
                                 order->label, backup->folder);
    }
    enum columba_error error =
        record_read(backup, order->is_of_snapshot ? snapshot : order->directory);
    if (error != COLUMBA_OK) {
        return error;
    }
    return order->is_of_snapshot ? snapshot_copy(backup, snapshot) : present_copy(backup);
}

enum columba_error backup_make(const struct backup_order *order, const struct backup_watch *watch,
                               struct backup_result *out_result, char *out_text)
{
    struct backup backup = {.order = order, .watch = watch, .text = out_text};
    char snapshot[PATH_MAX];
    path_print(snapshot, "%s/" SNAPSHOTS_FOLDER "/%s", order->directory, order->label);
    if (order->is_of_snapshot && snapshot_made_ms(snapshot) == 0) {
        *out_result = backup.result;
        return backup_fail(&backup, ERR_NOT_FOUND, "there is no snapshot %s", order->label);
    }
    enum columba_error error = folders_make(&backup);
    int lock = error == COLUMBA_OK ? folder_lock(&backup, &error) : -1;
    if (error == COLUMBA_OK) {
        backup.before = json_object();
        error = new_copy(&backup, snapshot);
    }
    if (error == COLUMBA_OK) {
        old_remove(&backup);
    }
    json_decref(backup.previous);
    json_decref(backup.before);
    json_decref(backup.record);
    if (lock >= 0) {
        close(lock);
    }
    *out_result = backup.result;
    return error;
}
