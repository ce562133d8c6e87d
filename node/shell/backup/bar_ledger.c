#include "node/shell/backup/bar_ledger.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/assert.h"
#include "base/wall_clock.h"
#include "node/core/machine/tasks.h"
#include "node/core/coordinator/records/user_bars.h"
#include "node/shell/backup/manifest.h"
#include "node/shell/config/config.h"
#include "node/shell/os/path.h"
#include "node/store/row/row.h"

#define BARS_PREFIX "bars-"
#define UNCLAIMED_PREFIX "unclaimed-"
#define BARS_FORMAT 1
/* The replica that recorded a bar first may have no part in the backup, and clocks differ. */
#define OVERLAP_MS LEDGER_HOUR_MS

/* ---- what a bar is ---- */

/* The placeholder is one tick older than the ban, so that any copy that has the name wins. */
static void ban_write(struct row_writer *out, struct slice row)
{
    struct cell ban;
    struct cell cell;
    static const uint8_t leaving[] = {COLUMN_MEMBER_LEFT_AT, COLUMN_MEMBER_READS};
    if (!row_find(row, COLUMN_MEMBER_BANNED, &ban) || ban.timestamp == 0) {
        return;
    }
    const bool is_named = ban.value.size > 0 && !ban_is_unnamed(ban.value);
    const uint64_t act = ban.timestamp + ban_is_unnamed(ban.value);
    for (size_t i = 0; i < sizeof leaving; i++) {
        /* Those of a later act would let the user in again. */
        if (row_find(row, leaving[i], &cell) && cell.timestamp <= act) {
            row_writer_cell(out, &cell);
        }
    }
    if (is_named) {
        ban.value = slice_of_text(BAN_UNNAMED);
        ban.timestamp--;
    }
    row_writer_cell(out, &ban);
}

static void columns_write(struct row_writer *out, struct slice row, uint8_t column)
{
    struct row_reader reader;
    struct cell cell;
    (void)row_reader_init(&reader, row);
    while (row_reader_next(&reader, &cell)) {
        if (cell.column == column) {
            row_writer_cell(out, &cell);
        }
    }
}

bool bar_of_row(struct slice key, struct slice row, struct bar *out_bar)
{
    struct row_writer out;
    const uint8_t table = row_key_table(key);
    if (table != TABLE_MEMBER && table != TABLE_POSITION && table != TABLE_WIDE) {
        return false;
    }
    row_writer_init(&out, out_bar->row, sizeof out_bar->row);
    if (table == TABLE_MEMBER) {
        ban_write(&out, row);
    } else if (table == TABLE_POSITION) {
        columns_write(&out, row, COLUMN_POSITION_UNLINKED);
        columns_write(&out, row, COLUMN_POSITION_SUSPENDED);
    } else if (key_row_is_of_unlink(key, row)) {
        columns_write(&out, row, COLUMN_WIDE_LAST);
    }
    if (out.cells == 0 || out.writer.failed) {
        return false;
    }
    COLUMBA_ASSERT(key.size <= KEY_MAX_BYTES);
    out_bar->row_bytes = (uint16_t)row_writer_done(&out).size;
    out_bar->key.size = (uint8_t)key.size;
    memcpy(out_bar->key.bytes, key.data, key.size);
    return true;
}

/* ---- writing ---- */

/* NULL: no memory. */
static json_t *file_make_of(const struct bar *bars, size_t count)
{
    json_t *rows = json_array();
    for (size_t i = 0; i < count; i++) {
        char key[2 * KEY_MAX_BYTES + 1];
        char row[2 * BAR_ROW_MAX_BYTES + 1];
        sodium_bin2hex(key, sizeof key, bars[i].key.bytes, bars[i].key.size);
        sodium_bin2hex(row, sizeof row, bars[i].row, bars[i].row_bytes);
        if (json_array_append_new(rows, json_pack("[s, s]", key, row)) != 0) {
            json_decref(rows);
            return nullptr;
        }
    }
    return json_pack("{s:i, s:o}", "format", BARS_FORMAT, "rows", rows);
}

constexpr size_t FILE_NAME_BYTES = 96;

/* `unclaimed_by` is NULL for the destination's owner. */
static void file_name_print(char out_name[FILE_NAME_BYTES], const struct id *unclaimed_by,
                            uint64_t unix_ms, uint64_t unique)
{
    char directory[ID_TEXT_BYTES];
    if (unclaimed_by == nullptr) {
        (void)snprintf(out_name, FILE_NAME_BYTES, BARS_PREFIX "%" PRIu64 "-%016" PRIx64, unix_ms,
                       unique);
        return;
    }
    id_to_text(unclaimed_by, directory);
    (void)snprintf(out_name, FILE_NAME_BYTES, UNCLAIMED_PREFIX "%" PRIu64 "-%s-%016" PRIx64,
                   unix_ms, directory, unique);
}

/* Takes the file, which may be NULL. */
static bool file_create(struct s3 *s3, uint64_t unix_ms, const char *name, json_t *file)
{
    char day[PATH_MAX];
    const char *backups = s3->config->backup_directory;
    ledger_day_print(day, backups, unix_ms);
    const bool is_created = file != nullptr && ledger_folder_make(day) &&
                            ledger_file_create(s3, day, name, file) &&
                            ledger_folder_sync(backups, day);
    json_decref(file);
    return is_created;
}

/* The name has a random end, so that a clock that was set back replaces no file. */
static bool bars_write(struct s3 *s3, const struct bar_entry *entry, const struct id *unclaimed_by)
{
    char name[FILE_NAME_BYTES];
    uint64_t unique;
    const uint64_t unix_ms = wall_clock_ms();
    randombytes_buf(&unique, sizeof unique);
    file_name_print(name, unclaimed_by, unix_ms, unique);
    return file_create(s3, unix_ms, name, file_make_of(entry->bars, entry->count));
}

static bool keyspace_write(struct s3 *s3, const struct dated_keyspace *keyspace,
                           const struct id *unclaimed_by)
{
    char name[FILE_NAME_BYTES];
    file_name_print(name, unclaimed_by, keyspace->created_ms, keyspace->scope);
    return file_create(s3, keyspace->created_ms, name,
                       json_pack("{s:i, s:[], s:[I, I]}", "format", BARS_FORMAT, "rows", "keyspace",
                                 (json_int_t)keyspace->scope, (json_int_t)keyspace->created_ms));
}

/* They are written oldest first, so this usually takes one request. */
size_t bar_ledger_keyspaces_known(struct s3 *s3, const struct dated_keyspace *keyspaces,
                                  size_t count)
{
    for (; count > 0; count--) {
        char day[PATH_MAX];
        char path[PATH_MAX];
        char name[FILE_NAME_BYTES];
        struct stored_file stored;
        const struct dated_keyspace *keyspace = &keyspaces[count - 1];
        ledger_day_print(day, s3->config->backup_directory, keyspace->created_ms);
        file_name_print(name, nullptr, keyspace->created_ms, keyspace->scope);
        path_print(path, "%s/%s", day, name);
        if (destination_stat(s3, path, &stored)) {
            break;
        }
    }
    return count;
}

enum columba_error bar_ledger_record(struct s3 *s3, struct ledger_check *check,
                                     const struct bar_entry *entry, char *out_text)
{
    const char *refusal = ledger_refusal(s3, check);
    if (refusal != nullptr && check->successor_refusal == nullptr) {
        (void)snprintf(out_text, TASK_TEXT_BYTES, "%s", refusal);
        return ERR_IO;
    }
    const struct id *unclaimed_by = refusal != nullptr ? &entry->directory : nullptr;
    bool is_recorded = entry->count == 0 || bars_write(s3, entry, unclaimed_by);
    for (size_t i = 0; is_recorded && i < entry->keyspace_count; i++) {
        is_recorded = keyspace_write(s3, &entry->keyspaces[i], unclaimed_by);
    }
    if (!is_recorded) {
        *check = (struct ledger_check){}; /* it may have been unable to read, too */
        (void)snprintf(out_text, TASK_TEXT_BYTES,
                       "cannot write to the ledger in backup_directory: %.100s",
                       destination_problem(s3));
    }
    return is_recorded ? COLUMBA_OK : ERR_IO;
}

/* ---- reading ---- */

static bool hex_read(const json_t *text, uint8_t *buffer, size_t size, struct slice *out_bytes)
{
    *out_bytes = slice_of(buffer, 0);
    return json_is_string(text) &&
           sodium_hex2bin(buffer, size, json_string_value(text), json_string_length(text), nullptr,
                          &out_bytes->size, nullptr) == 0;
}

/* Whoever can write to the folder may have made it, and a malformed row would stop the node. */
static bool bar_parse(const json_t *pair, struct bar *out_bar)
{
    uint8_t key_bytes[KEY_MAX_BYTES];
    uint8_t row_bytes[BAR_ROW_MAX_BYTES];
    struct slice key;
    struct slice row;
    struct row_key decoded;
    return hex_read(json_array_get(pair, 0), key_bytes, sizeof key_bytes, &key) &&
           hex_read(json_array_get(pair, 1), row_bytes, sizeof row_bytes, &row) &&
           row_key_decode(key, &decoded) && row_check(decoded.table, row) == COLUMBA_OK &&
           bar_of_row(key, row, out_bar);
}

static bool bar_add(struct bar_ledger *ledger, const json_t *pair)
{
    if (ledger->count == ledger->capacity) {
        struct bar *all = reallocarray(ledger->all, 2 * ledger->count + 1, sizeof(*all));
        if (all == nullptr) {
            return false;
        }
        ledger->all = all;
        ledger->capacity = 2 * ledger->count + 1;
    }
    if (!bar_parse(pair, &ledger->all[ledger->count])) {
        errno = EBADMSG;
        return false;
    }
    ledger->count++;
    return true;
}

static bool keyspace_add(struct bar_ledger *ledger, json_t *pair)
{
    if (!json_is_integer(json_array_get(pair, 0)) || !json_is_integer(json_array_get(pair, 1))) {
        errno = EBADMSG;
        return false;
    }
    if (ledger->keyspaces == nullptr) {
        ledger->keyspaces = json_array();
    }
    errno = ENOMEM;
    return json_array_append(ledger->keyspaces, pair) == 0;
}

static bool file_load(struct bar_ledger *ledger, struct s3 *s3, const char *path)
{
    json_error_t problem;
    json_t *file = destination_json_read(s3, path, &problem);
    const json_t *rows = json_object_get(file, "rows");
    bool is_loaded = manifest_number(file, "format") == BARS_FORMAT && json_is_array(rows);
    errno = EBADMSG;
    for (size_t i = 0; is_loaded && i < json_array_size(rows); i++) {
        is_loaded = bar_add(ledger, json_array_get(rows, i));
    }
    json_t *keyspace = json_object_get(file, "keyspace");
    is_loaded = is_loaded && (keyspace == nullptr || keyspace_add(ledger, keyspace));
    json_decref(file);
    return is_loaded;
}

static uint64_t earliest_ms(const struct bar_selection *selection)
{
    return selection->since_ms > OVERLAP_MS ? selection->since_ms - OVERLAP_MS : 0;
}

/* The time in the file's name if the file is to be loaded, else 0. */
static uint64_t file_select(struct bar_ledger *ledger, const char *name,
                            const struct bar_selection *selection)
{
    char *end;
    char directory[ID_TEXT_BYTES];
    if (ledger_name_is_from(name, BARS_PREFIX, earliest_ms(selection))) {
        return strtoull(name + strlen(BARS_PREFIX), nullptr, 10);
    }
    if (!ledger_name_is_from(name, UNCLAIMED_PREFIX, selection->source_ran_ms)) {
        return 0;
    }
    const uint64_t unix_ms = strtoull(name + strlen(UNCLAIMED_PREFIX), &end, 10);
    (void)snprintf(directory, sizeof directory, "%s", *end == '-' ? end + 1 : "");
    if (selection->takes_all || json_object_get(selection->owners, directory) != nullptr) {
        return unix_ms;
    }
    ledger->left_out_ms = MAX(ledger->left_out_ms, unix_ms);
    return 0;
}

static bool day_load(struct bar_ledger *ledger, struct s3 *s3, const char *day,
                     const struct bar_selection *selection)
{
    json_t *names = destination_list(s3, day);
    bool is_loaded = names != nullptr;
    for (size_t i = 0; is_loaded && i < json_array_size(names); i++) {
        char path[PATH_MAX];
        const char *name = json_string_value(json_array_get(names, i));
        const uint64_t unix_ms = file_select(ledger, name, selection);
        path_print(path, "%s/%s", day, name);
        is_loaded = unix_ms == 0 || file_load(ledger, s3, path);
        ledger->newest_ms = MAX(ledger->newest_ms, unix_ms);
    }
    json_decref(names);
    return is_loaded;
}

static int key_compare(const void *key, const void *bar)
{
    return slice_compare(*(const struct slice *)key, key_slice(&((const struct bar *)bar)->key));
}

static int bar_compare(const void *a, const void *b)
{
    const struct slice key = key_slice(&((const struct bar *)a)->key);
    return key_compare(&key, b);
}

static bool bar_merge(struct bar *into, const struct bar *other)
{
    struct arena arena;
    struct slice merged;
    struct bar bar;
    const struct slice key = key_slice(&into->key);
    const struct slice versions[] = {bar_row(into), bar_row(other)};
    arena_init(&arena, memory_system(), MIB);
    const bool is_merged =
        row_merge(row_key_table(key), versions, 2, &arena, &merged) == COLUMBA_OK &&
        bar_of_row(key, merged, &bar);
    arena_clear(&arena);
    if (is_merged) {
        *into = bar;
    }
    return is_merged;
}

/* Every replica records a bar, and a user may be barred more than once. */
static bool ledger_compact(struct bar_ledger *ledger)
{
    size_t kept = 0;
    if (ledger->count > 0) {
        qsort(ledger->all, ledger->count, sizeof(*ledger->all), bar_compare);
    }
    for (size_t i = 0; i < ledger->count; i++) {
        if (kept == 0 || bar_compare(&ledger->all[kept - 1], &ledger->all[i]) != 0) {
            ledger->all[kept] = ledger->all[i];
            kept++;
        } else if (!bar_merge(&ledger->all[kept - 1], &ledger->all[i])) {
            errno = ENOMEM;
            return false;
        }
    }
    ledger->count = kept;
    return true;
}

bool bar_ledger_load(struct bar_ledger *ledger, struct s3 *s3, const char *backups,
                     const struct bar_selection *selection)
{
    char folder[PATH_MAX];
    const uint64_t from_ms = earliest_ms(selection);
    path_print(folder, "%s/" LEDGER_NAME, backups);
    json_t *names = destination_list(s3, folder);
    if (names == nullptr) {
        return errno == ENOENT;
    }
    bool is_loaded = true;
    for (size_t i = 0; is_loaded && i < json_array_size(names); i++) {
        char day[PATH_MAX];
        const char *name = json_string_value(json_array_get(names, i));
        path_print(day, "%s/%s", folder, name);
        is_loaded = !ledger_name_is_from(name, LEDGER_DAY_PREFIX, from_ms / LEDGER_DAY_MS) ||
                    (day_load(ledger, s3, day, selection) && ledger_compact(ledger));
    }
    json_decref(names);
    return is_loaded;
}

const struct bar *bar_ledger_find(const struct bar_ledger *ledger, struct slice key)
{
    return ledger->count == 0
               ? nullptr
               : bsearch(&key, ledger->all, ledger->count, sizeof(*ledger->all), key_compare);
}

uint64_t bar_ledger_reuse_ms(const struct bar_ledger *ledger, uint64_t scope, uint64_t after_ms)
{
    uint64_t first_ms = 0;
    for (size_t i = 0; i < json_array_size(ledger->keyspaces); i++) {
        const json_t *pair = json_array_get(ledger->keyspaces, i);
        const uint64_t created_ms = (uint64_t)json_integer_value(json_array_get(pair, 1));
        if ((uint64_t)json_integer_value(json_array_get(pair, 0)) == scope &&
            created_ms > after_ms && (first_ms == 0 || created_ms < first_ms)) {
            first_ms = created_ms;
        }
    }
    return first_ms;
}

void bar_ledger_clear(struct bar_ledger *ledger)
{
    json_decref(ledger->keyspaces);
    free(ledger->all);
    *ledger = (struct bar_ledger){};
}
