#include "node/shell/backup/erasure_ledger.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/assert.h"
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

static bool entry_create(struct s3 *s3, const char *backups, const struct erasure *erasure,
                         uint64_t unix_ms)
{
    char folder[PATH_MAX];
    char path[PATH_MAX];
    char subject[ID_TEXT_BYTES];
    path_print(folder, LEDGER_FOLDER, backups);
    if (!path_is_s3(folder) && !path_make(folder, path)) {
        return false;
    }
    id_to_text(&erasure->subject, subject);
    path_print(path, "%s/%s-%u-%" PRIu64, folder, subject, erasure->scope, unix_ms);
    if (path_is_s3(path)) {
        return s3_send(s3, "PUT", path, slice_of(NULL, 0));
    }
    const int file = file_make(path);
    return file >= 0 && close(file) == 0 && folder_sync(folder) && folder_sync(backups);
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

bool erasure_ledger_record(const struct config *config, const struct erasure *erasure,
                           uint64_t unix_ms, char *out_text)
{
    if (*config->backup_directory != '\0' && is_foreign(config)) {
        snprintf(out_text, TASK_TEXT_BYTES,
                 "cannot record the erasure: backup_directory holds another cluster's backups; "
                 "give this cluster its own, then repeat the erasure");
        return false;
    }
    struct s3 s3 = {.config = config};
    const bool is_recorded = *config->backup_directory == '\0' ||
                             entry_create(&s3, config->backup_directory, erasure, unix_ms);
    if (!is_recorded) {
        snprintf(out_text, TASK_TEXT_BYTES, "cannot record the erasure in backup_directory: %.100s",
                 destination_problem(&s3));
    }
    s3_clear(&s3);
    return is_recorded;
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

bool erasure_ledger_load(struct erasure_ledger *ledger, struct s3 *s3, const char *backups,
                         uint64_t since_ms)
{
    char folder[PATH_MAX];
    path_print(folder, LEDGER_FOLDER, backups);
    json_t *names = destination_list(s3, folder);
    const size_t count = json_array_size(names);
    if (names == NULL) {
        return errno == ENOENT;
    }
    struct erasure *all = reallocarray(ledger->all, ledger->count + count + 1, sizeof(*all));
    for (size_t i = 0; i < count; i++) {
        uint64_t unix_ms;
        if (all != NULL &&
            name_parse(json_string_value(json_array_get(names, i)), &all[ledger->count],
                       &unix_ms) &&
            unix_ms >= since_ms) {
            ledger->count++;
        }
    }
    json_decref(names);
    if (all != NULL) {
        ledger->all = all;
        qsort(all, ledger->count, sizeof(*all), erasure_compare);
    }
    return all != NULL;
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
