#include "node/shell/backup/erasure_ledger.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/bytes.h"
#include "base/sort.h"
#include "base/wall_clock.h"
#include "node/core/machine/tasks.h"
#include "node/shell/backup/backup_set.h"
#include "node/shell/backup/lineage.h"
#include "node/shell/backup/manifest.h"
#include "node/shell/backup/s3_objects.h"
#include "node/shell/config/config.h"
#include "node/shell/os/path.h"
#include "node/shell/storage/node_file.h"
#include "node/store/row/row.h"
#include "ring/token.h"

#define LEDGER_FOLDER "%s/.erasures"
#define DAY_PREFIX "day-"
#define BATCH_PREFIX "batch-"
#define LEDGER_HOUR_MS UINT64_C(3600000)
#define LEDGER_DAY_MS (24 * LEDGER_HOUR_MS)
#define ENTRY_NAME_BYTES (ID_TEXT_BYTES + 32u)

static void name_print(char out_name[ENTRY_NAME_BYTES], const struct ledger_entry *entry,
                       size_t index)
{
    const struct erasure *erasure = &entry->erasures.all[index];
    char subject[ID_TEXT_BYTES];
    id_to_text(&erasure->subject, subject);
    snprintf(out_name, ENTRY_NAME_BYTES, "%s-%u-%" PRIu64, subject, erasure->scope, entry->unix_ms);
}

static bool names_create(struct s3 *s3, const char *folder, const struct ledger_entry *entry)
{
    bool is_done = true;
    for (size_t i = 0; is_done && i < entry->erasures.count; i++) {
        char name[ENTRY_NAME_BYTES];
        char path[PATH_MAX];
        name_print(name, entry, i);
        path_print(path, "%s/%s", folder, name);
        if (path_is_s3(path)) {
            is_done = s3_send(s3, "PUT", path, slice_of(NULL, 0));
        } else {
            const int file = file_make(path);
            is_done = file >= 0 && close(file) == 0;
        }
    }
    return is_done;
}

static json_t *names_list(const struct ledger_entry *entry)
{
    json_t *names = json_array();
    for (size_t i = 0; i < entry->erasures.count; i++) {
        char name[ENTRY_NAME_BYTES];
        name_print(name, entry, i);
        if (json_array_append_new(names, json_string(name)) != 0) {
            json_decref(names);
            return NULL;
        }
    }
    return names;
}

/* Nodes that share a folder write it at the same time, so each does that under a hidden name. */
static bool batch_create(struct s3 *s3, const char *folder, const struct ledger_entry *entry)
{
    char path[PATH_MAX];
    char written[PATH_MAX];
    char text[NODE_FILE_TEXT_BYTES];
    struct stored_file stored;
    path_print(path, "%s/" BATCH_PREFIX "%" PRIu64, folder, entry->unix_ms);
    path_print(written, "%s/.%s", folder, s3->config->node_name);
    if (destination_stat(s3, path, &stored)) {
        return true;
    }
    const char *name = strrchr(path_is_s3(folder) ? path : written, '/');
    json_t *names = name == NULL ? NULL : names_list(entry);
    const bool is_written =
        names != NULL && destination_json_write(s3, folder, name + 1, names, text) == COLUMBA_OK;
    json_decref(names);
    return is_written && (path_is_s3(folder) || rename(written, path) == 0);
}

static bool entry_create(struct s3 *s3, const char *backups, const struct ledger_entry *entry)
{
    char ledger[PATH_MAX];
    char day[PATH_MAX];
    char failed[PATH_MAX];
    path_print(ledger, LEDGER_FOLDER, backups);
    path_print(day, LEDGER_FOLDER "/" DAY_PREFIX "%" PRIu64, backups,
               entry->unix_ms / LEDGER_DAY_MS);
    const char *const folders[] = {entry->kind == LEDGER_TASK ? ledger : day, ledger, backups};
    if (!path_is_s3(backups) && !path_make(folders[0], failed)) {
        return false;
    }
    bool is_done = entry->kind == LEDGER_BATCH ? batch_create(s3, folders[0], entry)
                                               : names_create(s3, folders[0], entry);
    for (size_t i = 0; is_done && i < sizeof folders / sizeof *folders; i++) {
        is_done = destination_sync(folders[i]);
    }
    return is_done;
}

/* A restore applies every entry, so an entry beside another cluster's backups would erase that
 * cluster's data. A destination that cannot be listed may not exist yet. */
static bool is_foreign(const struct config *config)
{
    char unlisted[MANIFEST_TEXT_BYTES];
    char unread[NODE_FILE_TEXT_BYTES];
    struct s3 s3 = {.config = config};
    json_t *record = NULL;
    const json_t *rival = NULL;
    json_t *parts = backup_parts_list(&s3, config->backup_directory, unlisted);
    if (parts != NULL && node_file_read(config->data_directory, &record, unread) == COLUMBA_OK) {
        json_decref(lineage_select(record, parts, &rival));
    }
    const bool has_rival = rival != NULL;
    json_decref(record);
    json_decref(parts);
    s3_clear(&s3);
    return has_rival;
}

static uint64_t listing_hash(const struct config *config, const char *folder)
{
    struct s3 s3 = {.config = config};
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
static bool is_own(const struct config *config, struct ledger_check *check)
{
    char folder[PATH_MAX];
    path_print(folder, "%s/%s", config->backup_directory, config->node_name);
    const struct ledger_check now = {.listing = listing_hash(config, config->backup_directory) +
                                                listing_hash(config, folder),
                                     .hour = wall_clock_ms() / LEDGER_HOUR_MS};
    const bool is_unchanged = now.listing == check->listing && now.hour == check->hour;
    if (!is_unchanged && is_foreign(config)) {
        return false;
    }
    *check = now;
    return true;
}

enum columba_error erasure_ledger_record(const struct config *config, struct ledger_check *check,
                                         const struct ledger_entry *entry, char *out_text)
{
    if (*config->backup_directory == '\0') {
        return COLUMBA_OK;
    }
    if (!is_own(config, check)) {
        snprintf(out_text, TASK_TEXT_BYTES,
                 "cannot record the erasure: backup_directory holds another cluster's backups; "
                 "give this cluster its own, then repeat the erasure");
        return ERR_IO;
    }
    struct s3 s3 = {.config = config};
    const bool is_recorded = entry_create(&s3, config->backup_directory, entry);
    if (!is_recorded) {
        *check = (struct ledger_check){0}; /* it may have been unable to read, too */
        snprintf(out_text, TASK_TEXT_BYTES, "cannot record the erasure in backup_directory: %.100s",
                 destination_problem(&s3));
    }
    s3_clear(&s3);
    return is_recorded ? COLUMBA_OK : ERR_IO;
}

static bool name_parse(const char *name, struct erasure *out_erasure, uint64_t *out_unix_ms)
{
    char subject[ID_TEXT_BYTES] = {0};
    char *end;
    if (strlen(name) <= ID_TEXT_BYTES + 2) {
        return false;
    }
    memcpy(subject, name, ID_TEXT_BYTES - 1);
    out_erasure->scope = (uint8_t)(name[ID_TEXT_BYTES] - '0');
    *out_unix_ms = strtoull(name + ID_TEXT_BYTES + 2, &end, 10);
    return id_from_text(subject, &out_erasure->subject) && *end == '\0' &&
           out_erasure->scope >= ERASE_CONVERSATION &&
           out_erasure->scope <= ERASE_USER_AND_MESSAGES;
}

struct loading {
    struct erasure_ledger *ledger;
    struct s3 *s3;
    uint64_t since_ms;
};

typedef bool name_load(const struct loading *loading, const char *folder, const char *name);

static bool is_numbered_from(const char *name, const char *prefix, uint64_t least)
{
    char *end;
    if (strncmp(name, prefix, strlen(prefix)) != 0) {
        return false;
    }
    const uint64_t number = strtoull(name + strlen(prefix), &end, 10);
    return *end == '\0' && number >= least;
}

/* Takes the names. */
static bool names_load(const struct loading *loading, const char *folder, json_t *names,
                       name_load *load)
{
    bool is_loaded = names != NULL;
    for (size_t i = 0; is_loaded && i < json_array_size(names); i++) {
        is_loaded = load(loading, folder, json_string_value(json_array_get(names, i)));
    }
    json_decref(names);
    return is_loaded;
}

static bool erasure_load(const struct loading *loading, const char *name)
{
    struct erasure_ledger *ledger = loading->ledger;
    struct erasure erasure;
    uint64_t unix_ms;
    if (!name_parse(name, &erasure, &unix_ms) || unix_ms < loading->since_ms) {
        return true;
    }
    if (ledger->count == ledger->capacity) {
        struct erasure *all = reallocarray(ledger->all, 2 * ledger->count + 1, sizeof(*all));
        if (all == NULL) {
            return false;
        }
        ledger->all = all;
        ledger->capacity = 2 * ledger->count + 1;
    }
    ledger->all[ledger->count] = erasure;
    ledger->count++;
    return true;
}

/* A folder may have stray files, but a batch has only erasures. */
static bool batch_name_load(const struct loading *loading, const char *folder, const char *name)
{
    (void)folder;
    const size_t count = loading->ledger->count;
    if (name != NULL && !erasure_load(loading, name)) {
        return false;
    }
    errno = EBADMSG;
    return loading->ledger->count > count;
}

static bool day_name_load(const struct loading *loading, const char *folder, const char *name)
{
    char path[PATH_MAX];
    json_error_t problem;
    if (!is_numbered_from(name, BATCH_PREFIX, loading->since_ms)) {
        return erasure_load(loading, name);
    }
    path_print(path, "%s/%s", folder, name);
    json_t *names = destination_json_read(loading->s3, path, &problem);
    if (!json_is_array(names)) {
        json_decref(names);
        errno = EBADMSG;
        return false;
    }
    return names_load(loading, path, names, batch_name_load);
}

static bool ledger_name_load(const struct loading *loading, const char *folder, const char *name)
{
    char day[PATH_MAX];
    if (!is_numbered_from(name, DAY_PREFIX, loading->since_ms / LEDGER_DAY_MS)) {
        return erasure_load(loading, name);
    }
    path_print(day, "%s/%s", folder, name);
    return names_load(loading, day, destination_list(loading->s3, day), day_name_load);
}

static void ledger_sort(struct erasure_ledger *ledger)
{
    size_t kept = 0;
    sort_heap(ledger->all, ledger->count, sizeof(*ledger->all), erasure_compare);
    for (size_t i = 0; i < ledger->count; i++) {
        if (kept == 0 || erasure_compare(&ledger->all[kept - 1], &ledger->all[i]) != 0) {
            ledger->all[kept] = ledger->all[i];
            kept++;
        }
    }
    ledger->count = kept;
}

bool erasure_ledger_load(struct erasure_ledger *ledger, struct s3 *s3, const char *backups,
                         uint64_t since_ms)
{
    char folder[PATH_MAX];
    path_print(folder, LEDGER_FOLDER, backups);
    json_t *names = destination_list(s3, folder);
    if (names == NULL) {
        return errno == ENOENT;
    }
    const bool is_loaded =
        names_load(&(struct loading){ledger, s3, since_ms}, folder, names, ledger_name_load);
    ledger_sort(ledger);
    return is_loaded;
}

enum columba_error erasure_ledger_apply(const struct erasure_ledger *ledger, struct slice key,
                                        struct slice *row, struct arena *arena)
{
    struct row_key decoded;
    if (ledger->count == 0 || !row_key_decode(key, &decoded)) {
        return COLUMBA_OK;
    }
    arena_reset(arena);
    uint8_t *buffer = arena_allocate(arena, erasure_mutation_bytes(*row));
    if (buffer == NULL) {
        return ERR_NO_MEMORY;
    }
    /* Without a clock, so that every restored replica gets the same bytes. */
    const struct erasures erasures = {ledger->all, ledger->count};
    const struct slice versions[] = {*row, erasure_mutation(&erasures, &decoded, *row, 0, buffer)};
    return versions[1].size == 0 ? COLUMBA_OK : row_merge(decoded.table, versions, 2, arena, row);
}

void erasure_ledger_clear(struct erasure_ledger *ledger)
{
    free(ledger->all);
    *ledger = (struct erasure_ledger){0};
}
