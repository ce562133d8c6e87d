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

#include "base/cluster_format.h"
#include "base/wall_clock.h"
#include "node/shell/backup/backup_set.h"
#include "node/shell/backup/erasure_ledger.h"
#include "node/shell/backup/journal.h"
#include "node/shell/backup/key_use.h"
#include "node/shell/backup/lineage.h"
#include "node/shell/backup/retention.h"
#include "node/shell/backup/s3_objects.h"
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
    char folder[PATH_MAX]; /* ROOT/NODE */
    char files[PATH_MAX];  /* … /files */
    char store[PATH_MAX];  /* the snapshot's */
    json_t *record;        /* node.json */
    char identity[64];     /* of the store; "": not known */
    char ledger[ID_TEXT_BYTES];
    json_t *ledger_home;
    json_t *previous;       /* the newest manifest there; NULL: none */
    struct journal journal; /* while it is written */
    json_t *before;         /* {"name": {"bytes", "hash"}} of files that are there */
    json_t *versions;       /* the manifest's */
    json_t *verification;   /* NULL: unreadable, so any file may be corrupt */
    uint64_t journal_room;  /* bytes that the journal may still take */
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
                       "cannot %s %.350s: %s", what, path, destination_problem(backup->order->s3));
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

/* Also finds this node's newest backup. */
static enum columba_error owner_check(struct backup *backup)
{
    const struct backup_order *order = backup->order;
    enum lineage_claim claim = LINEAGE_OWN;
    json_t *parts = backup_parts_list(order->s3, order->root, backup->text);
    if (parts == NULL) {
        return ERR_IO;
    }
    json_t *own = lineage_select(backup->record, parts, &claim);
    json_t *newest = NULL;
    for (size_t i = 0; i < json_array_size(own); i++) {
        const json_t *part = json_array_get(own, i);
        if (strcmp(json_string_value(json_object_get(part, "folder")), backup->folder) == 0) {
            newest = json_object_get(part, "manifest");
        }
    }
    *backup->text = '\0';
    enum columba_error error =
        own == NULL ? backup_fail(backup, ERR_NO_MEMORY, "out of memory") : COLUMBA_OK;
    if (claim == LINEAGE_FOREIGN) {
        error =
            backup_fail(backup, ERR_WRONG_CLUSTER,
                        "the destination holds another cluster's backups. If this cluster was "
                        "restored from them, try again; otherwise use another backup_directory");
    } else if (claim == LINEAGE_INHERITED && !order->takes_over) {
        error = backup_fail(backup, ERR_WRONG_CLUSTER,
                            "the destination is the old cluster's: " LINEAGE_TAKE_OVER_ADVICE);
    } else if (newest != NULL) {
        error = manifest_reload(order->s3, backup->folder, newest, &backup->previous, backup->text);
    }
    /* The cache had hidden the corruption. Without that manifest, every table is copied. */
    if (error == ERR_CORRUPT) {
        *backup->text = '\0';
        error = COLUMBA_OK;
    }
    json_decref(own);
    json_decref(parts);
    return error;
}

static void tables_remember(struct backup *backup)
{
    const json_t *newest = backup->previous;
    size_t i;
    json_t *file;
    json_array_foreach(json_object_get(newest, "files"), i, file)
    {
        const char *name = json_string_value(json_object_get(file, "name"));
        if (name != NULL && store_file_is_table(name) && is_of_same_store(backup, newest)) {
            json_object_set(backup->before, name, file);
        }
    }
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
static json_t *file_before(const struct backup *backup, const char *name, uint64_t bytes,
                           struct stored_file *out_file)
{
    char path[PATH_MAX];
    json_t *entry = json_object_get(backup->before, name);
    const char *hash = json_string_value(json_object_get(entry, "hash"));
    if (hash == NULL || (uint64_t)json_integer_value(json_object_get(entry, "bytes")) != bytes) {
        return NULL;
    }
    path_print(path, "%s/%s", backup->files, hash);
    if (!destination_stat(backup->order->s3, path, out_file)) {
        return NULL;
    }
    return out_file->bytes == bytes && !out_file->is_archived && !out_file->expires_early ? entry
                                                                                          : NULL;
}

static bool has_version(const json_t *manifest, const char *hash, const struct stored_file *file)
{
    const char *version =
        json_string_value(json_object_get(json_object_get(manifest, "versions"), hash));
    return version != NULL && strcmp(version, file->version) == 0;
}

/* Without it, the next backup reads the file. */
static void version_note(struct backup *backup, const char *hash, const struct stored_file *file)
{
    (void)json_object_set_new(backup->versions, hash, json_string(file->version));
}

static bool part_checked(void *context, uint64_t bytes)
{
    struct backup *backup = context;
    return backup->watch->progress(backup->watch->context, backup->done, backup->result.bytes,
                                   bytes);
}

/* The same, if the stored file is sound. It is read only where there is a reason for doubt. */
static json_t *file_reuse(struct backup *backup, const char *name, uint64_t bytes)
{
    char path[PATH_MAX];
    char found[FILE_HASH_TEXT_BYTES];
    struct stored_file file;
    json_t *entry = file_before(backup, name, bytes, &file);
    if (entry == NULL) {
        return NULL;
    }
    const char *hash = json_string_value(json_object_get(entry, "hash"));
    const bool is_trusted =
        backup->verification != NULL &&
        json_object_get(json_object_get(backup->verification, "damaged"), hash) == NULL &&
        (has_version(backup->previous, hash, &file) ||
         has_version(backup->order->draft, hash, &file));
    path_print(path, "%s/%s", backup->files, hash);
    if (!is_trusted &&
        (destination_hash(backup->order->s3, path, -1, part_checked, backup, found) != COLUMBA_OK ||
         strcmp(found, hash) != 0)) {
        return NULL;
    }
    version_note(backup, hash, &file);
    return entry;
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

static bool file_upload(struct s3 *s3, const char *from, const char *to, uint64_t bytes)
{
    const int file = open(from, O_RDONLY | O_CLOEXEC);
    if (file < 0) {
        return false;
    }
    const bool is_uploaded = s3_upload(s3, to, file, bytes);
    close(file);
    return is_uploaded;
}

/* The upload that follows is what keeps the pace. */
static bool part_hashed(void *context, uint64_t bytes)
{
    struct backup *backup = context;
    backup->done += bytes;
    return part_checked(backup, 0);
}

/* `from` gets its name in the destination. */
static enum columba_error copy_keep(struct backup *backup, const char *from, const char *name,
                                    uint64_t bytes, const char *hash, json_t *files)
{
    char path[PATH_MAX];
    struct stored_file stored;
    struct s3 *s3 = backup->order->s3;
    path_print(path, "%s/%s", backup->files, hash);
    const bool is_stored =
        path_is_s3(path) ? file_upload(s3, from, path, bytes) : rename(from, path) == 0;
    if (!is_stored || !destination_stat(s3, path, &stored)) {
        return io_fail(backup, "create", path_is_s3(path) ? name : path);
    }
    if (stored.bytes != bytes) {
        return backup_fail(backup, ERR_IO, "%s was stored with a wrong size: check %.300s", name,
                           backup->files);
    }
    if (stored.is_archived) {
        return backup_fail(
            backup, ERR_IO,
            "the bucket archives new objects, so %s cannot be read: change its storage class",
            name);
    }
    version_note(backup, hash, &stored);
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
    json_t *before = file_reuse(backup, name, bytes);
    if (before != NULL) {
        backup->done += bytes;
        return part_copied(backup, 0) ? entry_add(backup, files, json_incref(before))
                                      : ERR_CANCELLED;
    }
    path_print(from, "%s/%s", backup->store, name);
    if (path_is_s3(backup->files)) {
        enum columba_error error = destination_hash(NULL, from, -1, part_hashed, backup, hash);
        error = error == ERR_IO ? io_fail(backup, "read", from) : error;
        return error == COLUMBA_OK ? copy_keep(backup, from, name, bytes, hash, files) : error;
    }
    path_print(beside, "%s/" COPY_NAME, backup->files);
    enum columba_error error = file_copy(backup, from, beside, hash);
    if (error != COLUMBA_OK) {
        (void)unlink(beside);
        return error;
    }
    return copy_keep(backup, beside, name, bytes, hash, files);
}

/* ---- the journal ---- */

/* How long it will be is not known before. */
static enum columba_error commit_copy(void *context, const struct engine_commit *commit)
{
    struct backup *backup = context;
    if (commit->bytes.size > backup->journal_room) {
        return ERR_NOT_FOUND;
    }
    backup->journal_room -= commit->bytes.size;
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
    json_t *before = file_reuse(backup, JOURNAL_NAME, bytes);
    if (before == NULL || manifest_number(backup->order->draft, "journal_after") != after ||
        json_array_append(json_object_get(manifest, "files"), before) != 0) {
        return false;
    }
    backup->done = bytes;
    journal_count(backup, manifest, after);
    return true;
}

/* An object's name is its hash, so a journal for S3 is first written into the snapshot. A backup
 * without a journal is better than a node without space. */
static void journal_locate(struct backup *backup, char out_path[PATH_MAX])
{
    struct statvfs disk;
    const bool is_staged = path_is_s3(backup->files);
    path_print(out_path, "%s/" COPY_NAME, is_staged ? backup->store : backup->files);
    backup->journal_room = is_staged && statvfs(backup->store, &disk) == 0
                               ? (uint64_t)disk.f_bavail * disk.f_frsize / 2
                               : UINT64_MAX;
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
    journal_locate(backup, beside);
    enum columba_error error = is_of_same_store(backup, backup->previous)
                                   ? journal_write(backup, beside, &scan, hash)
                                   : ERR_NOT_FOUND;
    if (error != COLUMBA_OK) {
        (void)unlink(beside);
        backup->result.has_gap = error == ERR_NOT_FOUND;
        return backup->result.has_gap ? COLUMBA_OK : error;
    }
    journal_count(backup, manifest, scan.after);
    error = copy_keep(backup, beside, JOURNAL_NAME, backup->done, hash,
                      json_object_get(manifest, "files"));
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
    const bool is_local = !path_is_s3(backup->files);
    struct stored_file stored;
    for (int i = 0; i < count; i++) {
        uint64_t bytes = file_bytes(backup->store, entries[i]->d_name);
        backup->result.files++;
        backup->result.bytes += bytes;
        missing +=
            is_local && file_before(backup, entries[i]->d_name, bytes, &stored) == NULL ? bytes : 0;
    }
    enum columba_error error = is_local ? room_check(backup, missing) : COLUMBA_OK;
    for (int i = 0; i < count && error == COLUMBA_OK; i++) {
        const char *name = entries[i]->d_name;
        uint64_t copied = backup->result.copied_files;
        error = file_add(backup, name, file_bytes(backup->store, name), files);
        if (backup->result.copied_files > copied) {
            backup->watch->drafted(backup->watch->context, manifest);
        }
    }
    if (error == COLUMBA_OK && !destination_sync(backup->files)) {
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
    return json_pack(
        "{s:i, s:s, s:I, s:s, s:i, s:s, s:I, s:I, s:O, s:s*, s:s*, s:s, s:O, s:O, s:[]}", "format",
        (int)MANIFEST_FORMAT, "label", backup->order->label, "taken_ms", (json_int_t)taken_ms,
        "software", "columba " COLUMBA_VERSION, "data_format", 0, "store", backup->identity,
        "log_end", (json_int_t)log_end, "closed_ms", (json_int_t)taken_ms, "record", backup->record,
        "cluster_key", backup->order->cluster_key, "subfolder", backup->order->subfolder, "ledger",
        backup->ledger, "ledger_home", backup->ledger_home, "versions", backup->versions, "files");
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
    if (path_is_s3(path)) {
        path_print(path, "%s/" COPY_NAME, backup->store);
    }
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
    return error == COLUMBA_OK
               ? manifest_write(backup->order->s3, backup->folder, manifest, backup->text)
               : error;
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
    if (json_object_set_new(manifest, "files", json_array()) != 0 ||
        json_object_set(manifest, "versions", backup->versions) != 0) {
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

static const char *backups_of(const struct backup_order *order)
{
    return order->backups != NULL ? order->backups : order->root;
}

static enum columba_error new_copy(struct backup *backup, const char *snapshot)
{
    const struct backup_order *order = backup->order;
    char path[PATH_MAX];
    struct stored_file existing;
    enum columba_error error =
        record_read(backup, order->is_of_snapshot ? snapshot : order->directory);
    error = error == COLUMBA_OK ? owner_check(backup) : error;
    if (error != COLUMBA_OK) {
        return error;
    }
    path_print(path, "%s/%s.json", backup->folder, order->label);
    if (destination_stat(order->s3, path, &existing)) {
        /* With a draft it is this one: the node ended just after it was made. */
        return order->draft != NULL
                   ? COLUMBA_OK
                   : backup_fail(backup, ERR_INVALID, "backup %s already exists in %.300s",
                                 order->label, backup->folder);
    }
    if (ledger_open(order->s3, backups_of(order), backup->ledger)) {
        backup->ledger_home = ledger_home_describe(order->s3, backups_of(order), backup->ledger);
    }
    if (backup->ledger_home == NULL) {
        return errno == ENOMEM ? backup_fail(backup, ERR_NO_MEMORY, "out of memory")
                               : io_fail(backup, "open the ledger in", backups_of(order));
    }
    backup->verification = backup_verification_read(order->s3, order->root);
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
    path_print(backup.folder, "%s/%s", order->root, order->node);
    path_print(backup.files, "%s/%s/files", order->root, order->node);
    enum columba_error error = COLUMBA_OK;
    int lock = -1;
    if (!path_is_s3(order->root)) {
        error = folders_make(&backup);
        lock = error == COLUMBA_OK ? folder_lock(&backup, &error) : -1;
    }
    if (error == COLUMBA_OK) {
        backup.before = json_object();
        backup.versions = json_object();
        error = new_copy(&backup, snapshot);
    }
    json_decref(backup.previous);
    json_decref(backup.ledger_home);
    json_decref(backup.before);
    json_decref(backup.versions);
    json_decref(backup.verification);
    if (error == COLUMBA_OK) {
        json_t *summaries = manifest_summaries(order->s3, backup.folder, NULL, NULL, NULL);
        manifest_summaries_save(order->s3, backup.folder, summaries);
        const json_t *newest = json_array_get(summaries, json_array_size(summaries) - 1);
        const bool is_upgraded = manifest_number(newest, "data_format") >= VISIBLE_LEDGER_SINCE;
        json_decref(summaries);
        retention_apply(order, backup.record, backup.result.retention_problem);
        erasure_ledger_adopt(order->s3, backups_of(order), is_upgraded);
    }
    json_decref(backup.record);
    if (lock >= 0) {
        close(lock);
    }
    *out_result = backup.result;
    return error;
}
