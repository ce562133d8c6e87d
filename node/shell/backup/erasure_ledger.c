#include "node/shell/backup/erasure_ledger.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>

#include "base/assert.h"
#include "base/sort.h"
#include "node/core/machine/tasks.h"
#include "node/shell/config/config.h"
#include "node/shell/os/path.h"
#include "node/store/row/row.h"

#define HIDDEN_NAME ".erasures"
#define ADOPTING_NAME "adopting"
#define ADOPTED_NAME "adopted"
#define BATCH_PREFIX "batch-"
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
        name_print(name, entry, i);
        is_done = ledger_mark_create(s3, folder, name);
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

/* Every node records the same batch. */
static bool batch_create(struct s3 *s3, const char *folder, const struct ledger_entry *entry)
{
    char name[ENTRY_NAME_BYTES];
    char path[PATH_MAX];
    struct stored_file stored;
    snprintf(name, sizeof name, BATCH_PREFIX "%" PRIu64, entry->unix_ms);
    path_print(path, "%s/%s", folder, name);
    if (destination_stat(s3, path, &stored)) {
        return true;
    }
    json_t *names = names_list(entry);
    const bool is_written = names != NULL && ledger_file_create(s3, folder, name, names);
    json_decref(names);
    return is_written;
}

static bool entry_create(struct s3 *s3, const char *backups, const struct ledger_entry *entry)
{
    char folder[PATH_MAX];
    if (entry->kind == LEDGER_TASK) {
        path_print(folder, "%s/" LEDGER_NAME, backups);
    } else {
        ledger_day_print(folder, backups, entry->unix_ms);
    }
    return ledger_folder_make(folder) &&
           (entry->kind == LEDGER_BATCH ? batch_create : names_create)(s3, folder, entry) &&
           ledger_folder_sync(backups, folder);
}

enum columba_error erasure_ledger_record(const struct config *config, struct ledger_check *check,
                                         const struct ledger_entry *entry, char *out_text)
{
    if (*config->backup_directory == '\0') {
        return COLUMBA_OK;
    }
    struct s3 s3 = {.config = config};
    const char *refusal = ledger_refusal(&s3, check);
    if (refusal != NULL) {
        snprintf(out_text, TASK_TEXT_BYTES, "cannot record the erasure: %s", refusal);
        return ERR_IO;
    }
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
    json_t *names; /* collects the entries' names; may be NULL */
};

typedef bool name_load(const struct loading *loading, const char *folder, const char *name);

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
    if (loading->names != NULL && json_array_append_new(loading->names, json_string(name)) != 0) {
        return false;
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
    ledger->newest_ms = unix_ms > ledger->newest_ms ? unix_ms : ledger->newest_ms;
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

static bool adopted_name_load(const struct loading *loading, const char *folder, const char *name)
{
    (void)folder;
    errno = EBADMSG;
    return name != NULL && erasure_load(loading, name);
}

static bool file_load(const struct loading *loading, const char *folder, const char *name,
                      name_load *load)
{
    char path[PATH_MAX];
    json_error_t problem;
    path_print(path, "%s/%s", folder, name);
    json_t *names = destination_json_read(loading->s3, path, &problem);
    if (!json_is_array(names)) {
        json_decref(names);
        errno = EBADMSG;
        return false;
    }
    return names_load(loading, path, names, load);
}

static bool day_name_load(const struct loading *loading, const char *folder, const char *name)
{
    return ledger_name_is_from(name, BATCH_PREFIX, loading->since_ms)
               ? file_load(loading, folder, name, batch_name_load)
               : erasure_load(loading, name);
}

static bool ledger_name_load(const struct loading *loading, const char *folder, const char *name)
{
    char day[PATH_MAX];
    if (strcmp(name, ADOPTING_NAME) == 0 || strcmp(name, ADOPTED_NAME) == 0) {
        return file_load(loading, folder, name, adopted_name_load);
    }
    if (!ledger_name_is_from(name, LEDGER_DAY_PREFIX, loading->since_ms / LEDGER_DAY_MS)) {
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

static bool folder_load(const struct loading *loading, const char *backups, const char *name)
{
    char folder[PATH_MAX];
    path_print(folder, "%s/%s", backups, name);
    json_t *names = destination_list(loading->s3, folder);
    return names == NULL ? errno == ENOENT : names_load(loading, folder, names, ledger_name_load);
}

bool erasure_ledger_load(struct erasure_ledger *ledger, struct s3 *s3, const char *backups,
                         uint64_t since_ms)
{
    const struct loading loading = {.ledger = ledger, .s3 = s3, .since_ms = since_ms};
    const bool is_loaded =
        folder_load(&loading, backups, LEDGER_NAME) && folder_load(&loading, backups, HIDDEN_NAME);
    ledger_sort(ledger);
    return is_loaded;
}

/* After a failure, the next backup tries again. */
void erasure_ledger_adopt(struct s3 *s3, const char *backups, bool is_final)
{
    char folder[PATH_MAX];
    char path[PATH_MAX];
    struct stored_file stored;
    path_print(folder, "%s/" LEDGER_NAME, backups);
    path_print(path, "%s/" ADOPTED_NAME, folder);
    if (destination_stat(s3, path, &stored)) {
        return;
    }
    struct erasure_ledger hidden = {0};
    const struct loading loading = {.ledger = &hidden, .s3 = s3, .names = json_array()};
    if (folder_load(&loading, backups, HIDDEN_NAME) && json_array_size(loading.names) > 0 &&
        ledger_file_create(s3, folder, is_final ? ADOPTED_NAME : ADOPTING_NAME, loading.names)) {
        (void)ledger_folder_sync(backups, folder);
    }
    json_decref(loading.names);
    erasure_ledger_clear(&hidden);
}

enum columba_error erasure_ledger_apply(const struct erasure_ledger *ledger, struct slice key,
                                        struct slice *row, struct arena *arena)
{
    struct row_key decoded;
    if (ledger->count == 0 || !row_key_decode(key, &decoded)) {
        return COLUMBA_OK;
    }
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
