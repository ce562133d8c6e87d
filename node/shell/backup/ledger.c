#include "node/shell/backup/ledger.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/wall_clock.h"
#include "node/shell/backup/backup_set.h"
#include "node/shell/backup/lineage.h"
#include "node/shell/backup/manifest.h"
#include "node/shell/backup/s3_objects.h"
#include "node/shell/config/config.h"
#include "node/shell/os/path.h"
#include "node/shell/storage/node_file.h"

#define IDS_FOLDER "%s/" LEDGER_NAME "/ids"

/* ---- whose it is ---- */

static struct s3 session_like(const struct s3 *like)
{
    return (struct s3){.config = like->config, .pace = like->pace, .context = like->context};
}

/* Backups that were made with --to share the ledger of the folder above them. */
static void subfolder_parts_add(struct s3 *s3, const char *backups, json_t *parts)
{
    json_t *names = destination_list(s3, backups);
    for (size_t i = 0; i < json_array_size(names); i++) {
        char root[PATH_MAX];
        char unlisted[MANIFEST_TEXT_BYTES];
        const char *name = json_string_value(json_array_get(names, i));
        path_print(root, "%s/%s", backups, name);
        json_t *below =
            strcmp(name, LEDGER_NAME) == 0 ? nullptr : backup_parts_list(s3, root, unlisted);
        (void)json_array_extend(parts, below);
        json_decref(below);
    }
    json_decref(names);
}

/* A restore applies every entry, so an entry beside another cluster's backups would remove that
 * cluster's data. A destination that cannot be listed may not exist yet. */
static const char *claim_refusal(const struct s3 *like, bool *out_is_successor)
{
    const struct config *config = like->config;
    char unlisted[MANIFEST_TEXT_BYTES];
    char unread[NODE_FILE_TEXT_BYTES];
    struct s3 s3 = session_like(like);
    json_t *record = nullptr;
    enum lineage_claim claim = LINEAGE_OWN;
    if (node_file_read(config->data_directory, &record, unread) != COLUMBA_OK) {
        return "node.json cannot be read";
    }
    json_t *parts = backup_parts_list(&s3, config->backup_directory, unlisted);
    const bool is_restored = json_object_get(record, "restored") != nullptr;
    if (parts != nullptr && json_array_size(parts) == 0 && is_restored) {
        subfolder_parts_add(&s3, config->backup_directory, parts);
    }
    json_t *own = parts == nullptr ? nullptr : lineage_select(record, parts, &claim);
    const bool is_unknown = is_restored && destination_has_failed(&s3);
    *out_is_successor = is_restored && json_array_size(own) > 0;
    json_decref(own);
    json_decref(record);
    json_decref(parts);
    s3_clear(&s3);
    if (claim == LINEAGE_FOREIGN) {
        return "backup_directory holds another cluster's backups; give this cluster its own";
    }
    if (claim == LINEAGE_INHERITED) {
        return LINEAGE_TAKE_OVER_ADVICE;
    }
    return is_unknown ? "backup_directory cannot be read" : nullptr;
}

static uint64_t listing_hash(const struct s3 *like, const char *folder)
{
    struct s3 s3 = session_like(like);
    json_t *names = destination_list(&s3, folder);
    uint64_t hash = bytes_get_u64_be(id_of_bytes(slice_of_text(folder)).bytes);
    for (size_t i = 0; i < json_array_size(names); i++) {
        const char *name = json_string_value(json_array_get(names, i));
        hash += bytes_get_u64_be(id_of_bytes(slice_of_text(name)).bytes);
    }
    json_decref(names);
    s3_clear(&s3);
    return hash;
}

/* Another cluster's backup adds a manifest to this node's folder, or a folder beside it. The hour
 * bounds how long any other change goes unnoticed. */
const char *ledger_refusal(const struct s3 *like, struct ledger_check *check)
{
    const struct config *config = like->config;
    char folder[PATH_MAX];
    path_print(folder, "%s/%s", config->backup_directory, config->node_name);
    const struct ledger_check now = {.listing = listing_hash(like, config->backup_directory) +
                                                listing_hash(like, folder),
                                     .hour = wall_clock_ms() / LEDGER_HOUR_MS};
    const bool is_unchanged = now.listing == check->listing && now.hour == check->hour;
    bool is_successor = false;
    const char *refusal = is_unchanged ? nullptr : claim_refusal(like, &is_successor);
    *check = refusal == nullptr
                 ? now
                 : (struct ledger_check){.successor_refusal = is_successor ? refusal : nullptr};
    return refusal;
}

/* ---- files ---- */

static void random_name_print(char out_name[ID_TEXT_BYTES])
{
    struct id id;
    randombytes_buf(id.bytes, sizeof id.bytes);
    id_to_text(&id, out_name);
}

void ledger_day_print(char out_folder[PATH_MAX], const char *backups, uint64_t unix_ms)
{
    path_print(out_folder, "%s/" LEDGER_NAME "/" LEDGER_DAY_PREFIX "%" PRIu64, backups,
               unix_ms / LEDGER_DAY_MS);
}

bool ledger_name_is_from(const char *name, const char *prefix, uint64_t least)
{
    char *end;
    if (strncmp(name, prefix, strlen(prefix)) != 0) {
        return false;
    }
    const uint64_t number = strtoull(name + strlen(prefix), &end, 10);
    return (*end == '\0' || *end == '-') && number >= least;
}

bool ledger_folder_make(const char *folder)
{
    char failed[PATH_MAX];
    return path_is_s3(folder) || path_make(folder, failed);
}

bool ledger_mark_create(struct s3 *s3, const char *folder, const char *name)
{
    char path[PATH_MAX];
    path_print(path, "%s/%s", folder, name);
    if (path_is_s3(path)) {
        return s3_send(s3, "PUT", path, slice_of(nullptr, 0));
    }
    const int file = file_make(path);
    return file >= 0 && close(file) == 0;
}

/* Nodes that share a folder may write the same file at once, so each does that under a hidden name.
 */
bool ledger_file_create(struct s3 *s3, const char *folder, const char *name, const json_t *content)
{
    char text[NODE_FILE_TEXT_BYTES];
    char hidden[1 + ID_TEXT_BYTES] = ".";
    char written[PATH_MAX];
    char path[PATH_MAX];
    if (path_is_s3(folder)) {
        return destination_json_write(s3, folder, name, content, text) == COLUMBA_OK;
    }
    random_name_print(hidden + 1);
    path_print(written, "%s/%s", folder, hidden);
    path_print(path, "%s/%s", folder, name);
    return destination_json_write(s3, folder, hidden, content, text) == COLUMBA_OK &&
           rename(written, path) == 0;
}

/* A tool that synchronises an older copy back replaces only the files that differ. It must replace
 * these too, or that copy would pass for the original. Such tools compare whole seconds. */
static void ids_touch(const char *backups)
{
    char folder[PATH_MAX];
    path_print(folder, IDS_FOLDER, backups);
    json_t *names = path_is_s3(folder) ? nullptr : destination_list(nullptr, folder);
    for (size_t i = 0; i < json_array_size(names); i++) {
        char path[PATH_MAX];
        struct stat status;
        path_print(path, "%s/%s", folder, json_string_value(json_array_get(names, i)));
        if (stat(path, &status) == 0) {
            const struct timespec times[] = {{.tv_nsec = UTIME_OMIT},
                                             {.tv_sec = status.st_mtime + 1}};
            /* Only the file's owner may, and the entry must not fail for that. */
            (void)utimensat(AT_FDCWD, path, times, 0);
        }
    }
    json_decref(names);
}

bool ledger_folder_sync(const char *backups, const char *folder)
{
    char ledger[PATH_MAX];
    path_print(ledger, "%s/" LEDGER_NAME, backups);
    ids_touch(backups);
    return destination_sync(folder) && destination_sync(ledger) && destination_sync(backups);
}

/* ---- its identity ---- */

/* Nodes that find no id at the same time each add one, and all of those are the ledger's. */
bool ledger_open(struct s3 *s3, const char *backups, char out_id[ID_TEXT_BYTES])
{
    char folder[PATH_MAX];
    struct id id;
    bool is_found = false;
    path_print(folder, IDS_FOLDER, backups);
    json_t *names = ledger_folder_make(folder) ? destination_list(s3, folder) : nullptr;
    if (names == nullptr) {
        return false;
    }
    for (size_t i = 0; !is_found && i < json_array_size(names); i++) {
        is_found = id_from_text(json_string_value(json_array_get(names, i)), &id);
    }
    json_decref(names);
    if (is_found) {
        id_to_text(&id, out_id);
        return true;
    }
    random_name_print(out_id);
    return ledger_mark_create(s3, folder, out_id) && ledger_folder_sync(backups, folder);
}

bool ledger_has_id(struct s3 *s3, const char *backups, const char *id)
{
    char path[PATH_MAX];
    struct stored_file file;
    path_print(path, IDS_FOLDER "/%s", backups, id);
    return destination_stat(s3, path, &file);
}

static json_t *id_file_identity(struct s3 *s3, const char *backups, const char *id)
{
    char path[PATH_MAX];
    path_print(path, IDS_FOLDER "/%s", backups, id);
    return destination_file_identity(s3, path);
}

/* NULL: it is not known, as on S3 and some network file systems. */
static json_t *file_system_identity(const char *folder)
{
    struct statvfs status;
    return !path_is_s3(folder) && statvfs(folder, &status) == 0 && status.f_fsid != 0
               ? json_sprintf("%lx", status.f_fsid)
               : nullptr;
}

json_t *ledger_home_describe(struct s3 *s3, const char *backups, const char *id)
{
    char absolute[PATH_MAX];
    const char *path = path_is_s3(backups) ? backups : realpath(backups, absolute);
    json_t *home = id_file_identity(s3, backups, id);
    if (home != nullptr && path != nullptr) {
        /* Without it, a restore from a copy only cannot find the original by itself. */
        (void)json_object_set_new(home, "path", json_string(path));
        (void)json_object_set_new(home, "file_system", file_system_identity(path));
    }
    return home;
}

/* One file system may report the time of creation to one host, and not to another. */
bool ledger_is_original(struct s3 *s3, const char *backups, const char *id, const json_t *home)
{
    json_t *found = id_file_identity(s3, backups, id);
    const json_t *born = json_object_get(found, "born");
    const json_t *was_born = json_object_get(home, "born");
    const bool is_same =
        json_equal(json_object_get(found, "file"), json_object_get(home, "file")) &&
        (born == nullptr || was_born == nullptr || json_equal(born, was_born));
    json_decref(found);
    return is_same;
}

/* An empty folder alone may be another site's, or a mount point without its file system. */
bool ledger_was_deleted(const json_t *home)
{
    char ledger[PATH_MAX];
    const char *path = json_string_value(json_object_get(home, "path"));
    if (path == nullptr) {
        return false;
    }
    json_t *found = file_system_identity(path);
    const bool is_same = json_equal(found, json_object_get(home, "file_system"));
    json_decref(found);
    path_print(ledger, "%s/" LEDGER_NAME, path);
    return is_same && access(ledger, F_OK) != 0 && errno == ENOENT;
}
