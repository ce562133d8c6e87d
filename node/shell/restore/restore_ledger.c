#include "node/shell/restore/restore_ledger.h"

#include <errno.h>
#include <sys/param.h>
#include <time.h>

#include "base/assert.h"
#include "base/log.h"
#include "node/shell/backup/lineage.h"
#include "node/shell/backup/manifest.h"
#include "node/shell/backup/snapshots.h"
#include "node/shell/os/path.h"

/* The root, the folder above it, the node's backup_directory, and the one that the backups name. */
constexpr size_t FOLDERS_MAX = 4;
constexpr size_t TIME_TEXT_BYTES = 32;

struct search {
    struct restore_choice *choice;
    char above[PATH_MAX];
    const char *folders[FOLDERS_MAX]; /* in which a ledger may be */
    size_t folder_count;
    json_t *parts; /* of the backups in the root, and then of those beside the same ledger */
    /* The newest manifest in the root that names a ledger. NULL: all are of 0.6.0 or earlier. */
    const json_t *newest;
    bool has_original;
};

static const json_t *manifest_at(const json_t *parts, size_t index)
{
    return json_object_get(json_array_get(parts, index), "manifest");
}

static const char *ledger_id_of(const json_t *manifest)
{
    return json_string_value(json_object_get(manifest, "ledger"));
}

static const char *time_print(char out_text[TIME_TEXT_BYTES], uint64_t unix_ms)
{
    struct tm utc = {};
    (void)gmtime_r(&(time_t){(time_t)(unix_ms / 1000)}, &utc);
    (void)strftime(out_text, TIME_TEXT_BYTES, "%Y-%m-%d %H:%M:%SZ", &utc);
    return out_text;
}

static enum columba_error read_fail(struct restore_choice *choice, const char *what,
                                    const char *folder)
{
    (void)snprintf(choice->text, CONFIG_PROBLEM_BYTES, "cannot read the %s in %.400s: %s", what,
                   folder, destination_problem(choice->s3));
    return ERR_IO;
}

/* ---- where it is ---- */

/* A snapshot's backup, like one made with --to, is in a folder below the one with the ledger. The
 * root itself is the result if it was copied away from there. */
static void ledger_locate(const struct restore_choice *choice, char out_folder[PATH_MAX])
{
    char below[PATH_MAX];
    const json_t *manifest = manifest_at(choice->set.members, 0);
    const char *folder = json_string_value(json_object_get(manifest, "subfolder"));
    path_print(below, "/%s%s", folder != nullptr ? "" : "snapshot-",
               folder != nullptr ? folder : json_string_value(json_object_get(manifest, "label")));
    path_print(out_folder, "%s", choice->root);
    const size_t size = strlen(out_folder);
    if (size > strlen(below) && strcmp(out_folder + size - strlen(below), below) == 0) {
        out_folder[size - strlen(below)] = '\0';
    }
}

static void folder_add(struct search *search, const char *folder)
{
    bool is_new = *folder != '\0';
    for (size_t i = 0; i < search->folder_count; i++) {
        is_new = is_new && strcmp(search->folders[i], folder) != 0;
    }
    if (is_new) {
        COLUMBA_ASSERT(search->folder_count < FOLDERS_MAX);
        search->folders[search->folder_count] = folder;
        search->folder_count++;
    }
}

static void newest_find(struct search *search)
{
    for (size_t i = 0; i < json_array_size(search->parts); i++) {
        const json_t *manifest = manifest_at(search->parts, i);
        if (ledger_id_of(manifest) != nullptr &&
            manifest_number(manifest, "taken_ms") >= manifest_number(search->newest, "taken_ms")) {
            search->newest = manifest;
        }
    }
}

/* The named destination may be what the disaster has destroyed. It is probed in a session of its
 * own, so that its failure is not the restore's. */
static void original_find(struct search *search)
{
    const struct config *config = search->choice->options->config;
    const char *id = ledger_id_of(search->newest);
    const json_t *home = json_object_get(search->newest, "ledger_home");
    const char *path = json_string_value(json_object_get(home, "path"));
    for (size_t i = 0; !search->has_original && i < search->folder_count; i++) {
        search->has_original = ledger_is_original(search->choice->s3, search->folders[i], id, home);
    }
    if (search->has_original || path == nullptr ||
        (path_is_s3(path) && *config->backup_s3_endpoint == '\0')) {
        return;
    }
    struct s3 s3 = {.config = config};
    if (ledger_has_id(&s3, path, id)) {
        folder_add(search, path);
        search->has_original = ledger_is_original(&s3, path, id, home);
    }
    s3_clear(&s3);
}

/* A part that is left out can only cost the operator a decision. */
static void other_parts_add(struct search *search)
{
    char unlisted[MANIFEST_TEXT_BYTES];
    struct s3 *s3 = search->choice->s3;
    for (size_t i = 1; i < search->folder_count; i++) {
        if (ledger_has_id(s3, search->folders[i], ledger_id_of(search->newest))) {
            json_t *parts = backup_parts_list(s3, search->folders[i], unlisted);
            (void)json_array_extend(search->parts, parts);
            json_decref(parts);
        }
    }
}

/* ---- what it has ---- */

/* The time before which the part has everything. That of an undated snapshot is not known. */
static uint64_t complete_until_ms(const json_t *manifest)
{
    const bool is_undated =
        json_string_length(json_object_get(manifest, "store")) == 0 &&
        json_object_get(json_object_get(manifest, "record"), SNAPSHOT_TIME) == nullptr;
    return is_undated ? 0 : manifest_number(manifest, "taken_ms");
}

/* Only what the backup may lack: the name may have been used again since an earlier erasure. */
static uint64_t since_ms_of(const struct restore_choice *choice)
{
    uint64_t since_ms = UINT64_MAX;
    for (size_t i = 0; i < json_array_size(choice->set.members); i++) {
        since_ms = MIN(since_ms, complete_until_ms(manifest_at(choice->set.members, i)));
    }
    return choice->options->until_ms != 0 ? choice->options->until_ms : since_ms;
}

static enum columba_error entries_load(const struct search *search)
{
    struct restore_choice *choice = search->choice;
    const json_t *source = json_object_get(manifest_at(choice->set.members, 0), "record");
    json_t *owners = lineage_ancestors(search->parts);
    const struct bar_selection selection = {
        .since_ms = since_ms_of(choice),
        .source_ran_ms = lineage_last_backup_ms(source, search->parts),
        .owners = owners,
        .takes_all = choice->options->earlier_restore == EARLIER_RESTORE_REAL};
    enum columba_error error = COLUMBA_OK;
    for (size_t i = 0; error == COLUMBA_OK && i < search->folder_count; i++) {
        const char *folder = search->folders[i];
        if (!erasure_ledger_load(&choice->erasures, choice->s3, folder, selection.since_ms)) {
            error = read_fail(choice, "erasures", folder);
        } else if (!bar_ledger_load(&choice->bars, choice->s3, folder, &selection)) {
            error = read_fail(choice, "ledger", folder);
        }
    }
    json_decref(owners);
    return error;
}

/* ---- whether that is all ---- */

static bool id_is_found(const struct search *search, const char *id)
{
    for (size_t i = 0; i < search->folder_count; i++) {
        if (ledger_has_id(search->choice->s3, search->folders[i], id)) {
            return true;
        }
    }
    return false;
}

/* A backup of 0.6.0 or earlier names no ledger, but a newer one beside it shows that there is one.
 */
static bool is_missing(const struct search *search)
{
    const json_t *members = search->choice->set.members;
    const char *found = nullptr;
    for (size_t i = 0; i < json_array_size(members); i++) {
        const char *id = ledger_id_of(manifest_at(members, i));
        if (id != nullptr && (found == nullptr || strcmp(id, found) != 0)) {
            if (!id_is_found(search, id)) {
                return true;
            }
            found = id;
        }
    }
    return found == nullptr && !id_is_found(search, ledger_id_of(search->newest));
}

static enum columba_error loss_judge(struct restore_choice *choice)
{
    if (choice->options->lacks_ledger) {
        log_warning(choice->options->log, "restoring",
                    "without the ledger: repeat the erasures, bans, suspensions and unlinks that "
                    "were made since this backup");
        return COLUMBA_OK;
    }
    (void)snprintf(choice->text, CONFIG_PROBLEM_BYTES,
                   "the backup's ledger is missing, so erased data and barred users would return. "
                   "Copy the current folder '" LEDGER_NAME "' from the old backup_directory into "
                   "%.400s; if it is lost, add --without-ledger",
                   choice->root);
    return ERR_NOT_FOUND;
}

/* A copy was made after its newest backup and its newest entry. How long after, nothing shows. */
static enum columba_error copy_judge(const struct search *search)
{
    char reach[TIME_TEXT_BYTES];
    struct restore_choice *choice = search->choice;
    const uint64_t entries_ms = MAX(choice->erasures.newest_ms, choice->bars.newest_ms);
    time_print(reach, MAX(entries_ms, manifest_number(search->newest, "taken_ms")));
    const json_t *home = json_object_get(search->newest, "ledger_home");
    if (choice->options->accepts_old_ledger || choice->options->lacks_ledger ||
        ledger_was_deleted(home)) {
        log_warning(choice->options->log, "restoring",
                    "with a copy of the ledger: repeat the erasures, bans, suspensions and unlinks "
                    "that were made since %s",
                    reach);
        return COLUMBA_OK;
    }
    const char *path = json_string_value(json_object_get(home, "path"));
    (void)snprintf(choice->text, CONFIG_PROBLEM_BYTES,
                   "the ledger is a copy that reaches to %s, so later erasures, bans, suspensions "
                   "and unlinks would be undone. Make the original in %.300s readable for this "
                   "node; if it is lost, add --accept-old-ledger",
                   reach, path != nullptr ? path : "the old backup_directory");
    return ERR_NOT_FOUND;
}

static enum columba_error currency_judge(const struct search *search)
{
    struct restore_choice *choice = search->choice;
    const bool is_lost = is_missing(search);
    if (destination_has_failed(choice->s3)) {
        return read_fail(choice, "ledger", choice->root);
    }
    if (is_lost) {
        return loss_judge(choice);
    }
    return search->has_original ? COLUMBA_OK : copy_judge(search);
}

/* One node of a cluster that goes on gets that cluster's bars from the others. */
static enum columba_error unclaimed_judge(struct restore_choice *choice)
{
    char last[TIME_TEXT_BYTES];
    const struct restore_options *options = choice->options;
    if (choice->bars.left_out_ms == 0 || options->rebuilds ||
        options->earlier_restore == EARLIER_RESTORE_TRIAL) {
        return COLUMBA_OK;
    }
    (void)snprintf(choice->text, CONFIG_PROBLEM_BYTES,
                   "a cluster that was restored earlier has recorded bans, suspensions, unlinks or "
                   "new keyspaces until %s, but has not taken over the destination. To keep them, "
                   "add --earlier-restore real; if it was a trial, add --earlier-restore trial",
                   time_print(last, choice->bars.left_out_ms));
    return ERR_INVALID;
}

static void entries_tell(const struct restore_choice *choice)
{
    if (choice->erasures.count > 0) {
        log_info(choice->options->log, "restoring", "omitting what was erased since this backup");
    }
    if (choice->bars.count > 0) {
        log_info(choice->options->log, "restoring",
                 "repeating the bans, suspensions and unlinks since this backup");
    }
}

enum columba_error restore_ledger_load(struct restore_choice *choice)
{
    char unlisted[MANIFEST_TEXT_BYTES];
    COLUMBA_ASSERT(json_array_size(choice->set.members) > 0);
    struct search search = {.choice = choice,
                            .parts = backup_parts_list(choice->s3, choice->root, unlisted)};
    /* The listing passes over what it cannot read. */
    if (json_array_extend(search.parts, choice->set.members) != 0) {
        json_decref(search.parts);
        return read_fail(choice, "backups", choice->root);
    }
    ledger_locate(choice, search.above);
    folder_add(&search, choice->root);
    folder_add(&search, search.above);
    folder_add(&search, choice->options->config->backup_directory);
    newest_find(&search);
    if (search.newest != nullptr) {
        original_find(&search);
        other_parts_add(&search);
    }
    enum columba_error error = entries_load(&search);
    if (error == COLUMBA_OK && search.newest != nullptr) {
        error = currency_judge(&search);
    }
    error = error == COLUMBA_OK ? unclaimed_judge(choice) : error;
    if (error == COLUMBA_OK) {
        entries_tell(choice);
    }
    json_decref(search.parts);
    return error;
}
