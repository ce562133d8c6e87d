#include "node/shell/storage/directory.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/wall_clock.h"
#include "node/shell/storage/directory_check.h"
#include "node/shell/storage/node_file.h"
#include "node/shell/ring/ownership.h"
#include "node/shell/os/path.h"
#include "node/shell/storage/store_mark.h"
#include "node/shell/os/tree.h"
#include "node/store/files/data_format.h"
#include "node/upgrade/format_record.h"
#include "node/upgrade/raise.h"

#define WIPED_ADVICE                                                                               \
    "If the data is permanently lost, move the directory aside. Then start the node once with "    \
    "--rebuild or, if no other node has replicas, restore a backup"

__attribute__((format(printf, 4, 5))) static enum columba_error directory_fail(
    const struct directory *directory, enum columba_error error, char *out_text, const char *format,
    ...)
{
    int used = snprintf(out_text, CONFIG_PROBLEM_BYTES, "data directory %s: ", directory->path);
    if (used > 0 && (unsigned)used < CONFIG_PROBLEM_BYTES) {
        va_list arguments;
        va_start(arguments, format);
        vsnprintf(out_text + used, CONFIG_PROBLEM_BYTES - (unsigned)used, format, arguments);
        va_end(arguments);
    }
    return error;
}

/* ---- making and locking ---- */

static enum columba_error folder_make(const struct directory *directory, const char *path,
                                      char *out_text)
{
    char failed[PATH_MAX];
    return path_make(path, failed)
               ? COLUMBA_OK
               : directory_fail(directory, ERR_IO, out_text, "cannot create %s: %s", failed,
                                strerror(errno));
}

static enum columba_error lock_refused(const struct directory *directory, int lock, char *out_text)
{
    char holder[32] = "";
    ssize_t size = pread(lock, holder, sizeof holder - 1, 0);
    holder[size > 0 ? size : 0] = '\0';
    holder[strcspn(holder, "\n")] = '\0';
    return directory_fail(directory, ERR_IN_USE, out_text,
                          "in use by another node (process %s); stop that node, or give this node "
                          "a data_directory of its own",
                          *holder != '\0' ? holder : "unknown");
}

static enum columba_error lock_take(struct directory *directory, char *out_text)
{
    char path[DIRECTORY_PATH_BYTES + 8];
    snprintf(path, sizeof path, "%s/lock", directory->path);
    int lock = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0640);
    if (lock < 0) {
        return directory_fail(directory, ERR_IO, out_text, "cannot open %s: %s", path,
                              strerror(errno));
    }
    if (flock(lock, LOCK_EX | LOCK_NB) != 0) {
        enum columba_error error = lock_refused(directory, lock, out_text);
        close(lock);
        return error;
    }
    char holder[32];
    int size = snprintf(holder, sizeof holder, "%ld\n", (long)getpid());
    if (ftruncate(lock, 0) != 0 || pwrite(lock, holder, (size_t)size, 0) != size) {
        close(lock);
        return directory_fail(directory, ERR_IO, out_text, "cannot write %s: %s", path,
                              strerror(errno));
    }
    directory->lock = lock;
    return COLUMBA_OK;
}

/* ---- the record ---- */

static enum columba_error record_write(const struct directory *directory, char *out_text)
{
    char why[NODE_FILE_TEXT_BYTES];
    enum columba_error error = node_file_write(directory->path, directory->record, why);
    return error == COLUMBA_OK ? error : directory_fail(directory, error, out_text, "%s", why);
}

static bool id_read(const json_t *record, const char *key, struct id *out_id)
{
    const char *text = json_string_value(json_object_get(record, key));
    return text != NULL && id_from_text(text, out_id) && !id_is_zero(out_id);
}

/* The counter of starts up to `most`. False: no such number stands there. */
static bool count_read(const json_t *record, const char *key, uint64_t least, uint64_t *out_count)
{
    const json_t *value = json_object_get(record, key);
    json_int_t count = json_integer_value(value);
    if (!json_is_integer(value) || count < (json_int_t)least ||
        count > (json_int_t)DIRECTORY_STARTS_MAX) {
        return false;
    }
    *out_count = (uint64_t)count;
    return true;
}

static enum columba_error part_damaged(const struct directory *directory, const char *key,
                                       char *out_text)
{
    return directory_fail(
        directory, ERR_CORRUPT, out_text,
        "%s in node.json is missing or invalid: starting could reuse sequence numbers or another "
        "node's data. Restore a copy of node.json. " WIPED_ADVICE,
        key);
}

static enum columba_error formats_read(struct directory *directory, const json_t *was,
                                       char *out_text)
{
    char why[FORMAT_RECORD_TEXT_BYTES];
    const enum columba_error error = format_record_read(was, &directory->formats, why);
    return error == COLUMBA_OK ? error : directory_fail(directory, error, out_text, "%s", why);
}

static enum columba_error format_check(struct directory *directory, const json_t *was,
                                       char *out_text)
{
    char why[CONFIG_PROBLEM_BYTES];
    enum columba_error error = formats_read(directory, was, out_text);
    if (error != COLUMBA_OK) {
        return error;
    }
    error = raise_directory_check(&directory->formats, why, sizeof why);
    return error == COLUMBA_OK ? error : directory_fail(directory, error, out_text, "%s", why);
}

static bool known_is_valid(const json_t *known)
{
    const char *host;
    json_t *value;
    struct id id;
    if (!json_is_object(known)) {
        return false;
    }
    json_object_foreach((json_t *)(uintptr_t)known, host, value)
    {
        if (!id_from_text(host, &id) || json_string_value(value) == NULL ||
            !id_from_text(json_string_value(value), &id) || id_is_zero(&id)) {
            return false;
        }
    }
    return true;
}

/* What stands in a directory that was started before. */
static enum columba_error record_take(struct directory *directory, const json_t *was,
                                      char *out_text)
{
    uint64_t store_start;
    if (!count_read(was, "start_count", 1, &directory->start_count) ||
        directory->start_count == DIRECTORY_STARTS_MAX) {
        return part_damaged(directory, "start_count", out_text);
    }
    if (!count_read(was, "store_start", 0, &store_start) || store_start > directory->start_count) {
        return part_damaged(directory, "store_start", out_text);
    }
    if (!id_read(was, "directory_id", &directory->identity.id)) {
        return part_damaged(directory, "directory_id", out_text);
    }
    if (!json_is_boolean(json_object_get(was, "accepts_loss")) ||
        !json_is_boolean(json_object_get(was, "is_admitted"))) {
        return part_damaged(directory, "accepts_loss or is_admitted", out_text);
    }
    if (!known_is_valid(json_object_get(was, "known"))) {
        return part_damaged(directory, "known", out_text);
    }
    if (directory->is_volatile && store_start > 0) {
        return directory_fail(directory, ERR_CONFIGURATION, out_text,
                              "holds an on-disk store, which engine: memory would ignore; give "
                              "another data_directory");
    }
    directory->identity.accepts_loss = json_is_true(json_object_get(was, "accepts_loss"));
    directory->is_admitted = json_is_true(json_object_get(was, "is_admitted"));
    directory->is_rebuilding = json_is_true(json_object_get(was, "is_rebuilding"));
    return COLUMBA_OK;
}

/* A UUIDv7, so that of two directories the later one is known. */
static enum columba_error identity_make(struct directory *directory, const struct id *host,
                                        char *out_text)
{
    uint64_t random;
    if (getrandom(&random, sizeof random, 0) != (ssize_t)sizeof random) {
        return directory_fail(directory, ERR_IO, out_text, "cannot get random numbers: %s",
                              strerror(errno));
    }
    directory->identity.id = message_id_make(wall_clock_ms(), random, host);
    return COLUMBA_OK;
}

static bool ring_keep(json_t *record, json_t *ring)
{
    return ring != NULL && json_object_set_new(record, "ring", ring) == 0;
}

/* Who has left the ring is not met again, and its name may be another one's some day. */
static json_t *known_keep(const struct directory_options *options, const json_t *known)
{
    if (options->ring == NULL || options->ring->document.size == 0) {
        return known == NULL ? json_object() : json_deep_copy(known);
    }
    const struct topology *topology = options->cluster->topology;
    json_t *kept = json_object();
    for (uint16_t i = 0; i < topology->node_count; i++) {
        char host_text[ID_TEXT_BYTES];
        id_to_text(&topology->nodes[i].host_id, host_text);
        json_t *id = json_object_get(known, host_text);
        if (id != NULL && json_object_set(kept, host_text, id) != 0) {
            json_decref(kept);
            return NULL;
        }
    }
    return kept;
}

static enum columba_error record_set(struct directory *directory,
                                     const struct directory_options *options, const json_t *was,
                                     json_t *record)
{
    char id_text[ID_TEXT_BYTES];
    id_to_text(&directory->identity.id, id_text);
    const json_t *store_start = json_object_get(was, "store_start");
    json_t *added = json_pack(
        "{s:I, s:o, s:s, s:b, s:b, s:b, s:o}", "start_count", (json_int_t)directory->start_count,
        "store_start", store_start == NULL ? json_integer(0) : json_deep_copy(store_start),
        "directory_id", id_text, "accepts_loss", (int)directory->identity.accepts_loss,
        "is_admitted", (int)directory->is_admitted, "is_rebuilding", (int)directory->is_rebuilding,
        "known", known_keep(options, json_object_get(was, "known")));
    bool done = record != NULL && added != NULL && json_object_update(record, added) == 0 &&
                format_record_write(record, &directory->formats);
    if (options->ring != NULL && options->ring->document.size > 0) {
        done = done && ring_keep(record, ring_record_describe(options->ring));
    }
    if (json_object_get(was, "first_peer") != NULL) {
        done =
            done && json_object_set(record, "first_peer", json_object_get(was, "first_peer")) == 0;
    }
    if (json_object_get(was, "restored") != NULL) {
        done = done && json_object_set(record, "restored", json_object_get(was, "restored")) == 0 &&
               json_object_set_new(record, "unmet",
                                   known_keep(options, json_object_get(was, "unmet"))) == 0;
    } else if (done && options->ring != NULL && options->ring->restored != NULL) {
        done = json_object_set(record, "restored", options->ring->restored) == 0;
    }
    json_decref(added);
    directory->record = record;
    return done ? COLUMBA_OK : ERR_NO_MEMORY;
}

static enum columba_error ownership_check(const struct directory *directory,
                                          const struct directory_options *options,
                                          const json_t *was, char *out_text)
{
    const bool may_change = options->ring != NULL && options->ring->document.size > 0;
    char differs[OWNERSHIP_TEXT_BYTES];
    json_t *ownership = ownership_describe(options->config, options->cluster);
    const bool agrees = ownership_agrees(was, ownership, may_change, differs);
    json_decref(ownership);
    return agrees ? COLUMBA_OK
                  : directory_fail(directory, ERR_CONFIGURATION, out_text, "%s", differs);
}

static enum columba_error record_check(struct directory *directory,
                                       const struct directory_options *options, const json_t *was,
                                       char *out_text)
{
    enum columba_error error = format_check(directory, was, out_text);
    if (error == COLUMBA_OK) {
        error = ownership_check(directory, options, was, out_text);
    }
    return error == COLUMBA_OK ? record_take(directory, was, out_text) : error;
}

/* The counter is counted up, durably. */
static enum columba_error start_count(struct directory *directory,
                                      const struct directory_options *options, const json_t *was,
                                      char *out_text)
{
    const struct topology *topology = options->cluster->topology;
    const struct id *host = &topology->nodes[options->cluster->self].host_id;
    enum columba_error error =
        was == NULL ? COLUMBA_OK : record_check(directory, options, was, out_text);
    if (error == COLUMBA_OK && (was == NULL || (directory->is_volatile && !options->keeps_store))) {
        error = identity_make(directory, host, out_text);
    }
    if (error != COLUMBA_OK) {
        return error;
    }
    directory->start_count++;
    bool accepts_loss = options->accepts_loss || options->rebuilds;
    if (directory->is_volatile || (accepts_loss && !directory->is_admitted)) {
        directory->identity.accepts_loss = true;
    }
    directory->is_rebuilding |= options->rebuilds;
    json_t *ownership = ownership_describe(options->config, options->cluster);
    if (record_set(directory, options, was, ownership) != COLUMBA_OK) {
        return directory_fail(directory, ERR_NO_MEMORY, out_text, "out of memory");
    }
    return record_write(directory, out_text);
}

/* *out_record stays NULL for a new directory. */
static enum columba_error record_read(const struct directory *directory, json_t **out_record,
                                      char *out_text)
{
    char why[NODE_FILE_TEXT_BYTES];
    enum columba_error error = node_file_read(directory->path, out_record, why);
    if (error != COLUMBA_OK) {
        return directory_fail(directory, error, out_text, "%s", why);
    }
    if (*out_record == NULL && access(directory->store_path, F_OK) == 0) {
        return directory_fail(
            directory, ERR_CORRUPT, out_text,
            "node.json is missing although there is a store: without its start counter, sequence "
            "numbers would be reused. Restore a copy of node.json");
    }
    return COLUMBA_OK;
}

static enum columba_error record_open(struct directory *directory,
                                      const struct directory_options *options, char *out_text)
{
    json_t *was = NULL;
    enum columba_error error = record_read(directory, &was, out_text);
    if (error == COLUMBA_OK) {
        error = start_count(directory, options, was, out_text);
    }
    json_decref(was);
    return error;
}

/* ---- restoring ---- */

/* What an interrupted restore left goes; data that were in use stay. */
static enum columba_error restoring_begin(const struct directory *directory, const char *marker,
                                          char *out_text)
{
    char record[DIRECTORY_PATH_BYTES + 16];
    snprintf(record, sizeof record, "%s/node.json", directory->path);
    bool was_interrupted = access(marker, F_OK) == 0;
    bool is_used = access(record, F_OK) == 0 || access(directory->store_path, F_OK) == 0;
    if (is_used && !was_interrupted) {
        return directory_fail(
            directory, ERR_INVALID, out_text,
            "is not empty; to restore a backup, move it aside or give another data_directory");
    }
    bool is_clear = tree_remove(directory->store_path) && tree_remove(record) &&
                    tree_remove(marker) && mkdir(marker, 0750) == 0;
    return is_clear ? COLUMBA_OK
                    : directory_fail(directory, ERR_IO, out_text, "cannot create %s: %s", marker,
                                     strerror(errno));
}

static enum columba_error restoring_check(const struct directory *directory, bool restores,
                                          char *out_text)
{
    char marker[DIRECTORY_PATH_BYTES + 16];
    snprintf(marker, sizeof marker, "%s/" DIRECTORY_RESTORING, directory->path);
    if (restores) {
        return restoring_begin(directory, marker, out_text);
    }
    return access(marker, F_OK) != 0
               ? COLUMBA_OK
               : directory_fail(directory, ERR_CORRUPT, out_text,
                                "a restore from a backup was interrupted, so the data is "
                                "incomplete: run --restore again");
}

enum columba_error directory_age(struct directory *directory, uint64_t start_count, char *out_text)
{
    COLUMBA_ASSERT(start_count >= directory->start_count && start_count < DIRECTORY_STARTS_MAX);
    directory->start_count = start_count;
    json_object_set_new(directory->record, "start_count", json_integer((json_int_t)start_count));
    return record_write(directory, out_text);
}

enum columba_error directory_restored(struct directory *directory, const struct cluster *cluster,
                                      uint64_t moment_ms, json_t *ancestors, char *out_text)
{
    json_t *restored =
        json_pack("{s:I, s:o}", "at_ms", (json_int_t)wall_clock_ms(), "from", ancestors);
    bool is_set = json_object_set_new(directory->record, "restored", restored) == 0 &&
                  json_object_set_new(directory->record, "unmet", json_object()) == 0;
    for (uint16_t i = 0; is_set && i < cluster->topology->node_count; i++) {
        char host[ID_TEXT_BYTES];
        id_to_text(&cluster->topology->nodes[i].host_id, host);
        is_set = i == cluster->self ||
                 json_object_set_new(json_object_get(directory->record, "unmet"), host,
                                     json_integer((json_int_t)moment_ms)) == 0;
    }
    return is_set ? directory_date(directory, moment_ms, out_text)
                  : directory_fail(directory, ERR_NO_MEMORY, out_text, "out of memory");
}

bool directory_misses_restore(const struct directory *directory, const struct id *host,
                              const struct data_identity *told)
{
    char host_text[ID_TEXT_BYTES];
    id_to_text(host, host_text);
    const json_t *moment = json_object_get(json_object_get(directory->record, "unmet"), host_text);
    return moment != NULL && !told->accepts_loss &&
           message_id_unix_ms(&told->id) != (uint64_t)json_integer_value(moment);
}

/* ---- opening and closing ---- */

static struct directory directory_at(const char *path)
{
    struct directory made = {.lock = -1, .formats = formats_new(CLUSTER_FORMAT_MAX)};
    snprintf(made.path, sizeof made.path, "%s", path);
    snprintf(made.store_path, sizeof made.store_path, "%.*s/store",
             (int)(sizeof made.store_path - sizeof "/store"), made.path);
    return made;
}

enum columba_error directory_check(const struct directory_options *options, char *out_text)
{
    struct directory directory = directory_at(options->config->data_directory);
    json_t *was = NULL;
    directory.is_volatile = options->config->engine == ENGINE_MEMORY;
    enum columba_error error = restoring_check(&directory, false, out_text);
    if (error == COLUMBA_OK) {
        error = record_read(&directory, &was, out_text);
    }
    if (error == COLUMBA_OK && was != NULL) {
        error = record_check(&directory, options, was, out_text);
    }
    json_decref(was);
    return error;
}

/* A corrupt store is left to corruption recovery. */
static enum columba_error store_format_check(const struct directory *directory, char *out_text)
{
    const enum columba_error error = data_format_exists(directory->store_path)
                                         ? data_format_read(directory->store_path, out_text)
                                         : COLUMBA_OK;
    return error == ERR_CORRUPT ? COLUMBA_OK : error;
}

enum columba_error directory_format_check(const char *path, char *out_text)
{
    struct directory directory = directory_at(path);
    char why[NODE_FILE_TEXT_BYTES];
    json_t *was = NULL;
    enum columba_error error = store_format_check(&directory, out_text);
    if (error != COLUMBA_OK) {
        return error;
    }
    error = node_file_read(path, &was, why);
    if (error != COLUMBA_OK) {
        return directory_fail(&directory, error, out_text, "%s", why);
    }
    error = was == NULL ? COLUMBA_OK : format_check(&directory, was, out_text);
    json_decref(was);
    return error;
}

enum columba_error directory_open(struct directory *directory,
                                  const struct directory_options *options, char *out_text)
{
    struct directory made = directory_at(options->config->data_directory);
    made.is_volatile = options->config->engine == ENGINE_MEMORY;
    enum columba_error error = folder_make(&made, made.path, out_text);
    if (error == COLUMBA_OK) {
        error = lock_take(&made, out_text);
    }
    if (error == COLUMBA_OK) {
        error = restoring_check(&made, options->restores, out_text);
    }
    if (error == COLUMBA_OK) {
        error = record_open(&made, options, out_text);
    }
    if (error == COLUMBA_OK) {
        error = folder_make(&made, made.store_path, out_text);
    }
    if (error != COLUMBA_OK) {
        directory_close(&made);
        return error;
    }
    *directory = made;
    return COLUMBA_OK;
}

enum columba_error directory_open_stopped(struct directory *directory,
                                          const struct directory_options *options, char *out_text)
{
    struct directory made = directory_at(options->config->data_directory);
    char record[DIRECTORY_PATH_BYTES + 16];
    snprintf(record, sizeof record, "%s/node.json", made.path);
    if (access(record, F_OK) != 0) {
        return directory_fail(&made, ERR_NOT_FOUND, out_text,
                              "cannot read node.json: %s. Check `data_directory`", strerror(errno));
    }
    enum columba_error error = lock_take(&made, out_text);
    if (error == COLUMBA_OK) {
        error = restoring_check(&made, false, out_text);
    }
    if (error == COLUMBA_OK) {
        error = store_format_check(&made, out_text);
    }
    if (error == COLUMBA_OK) {
        error = record_read(&made, &made.record, out_text);
    }
    if (error == COLUMBA_OK) {
        error = formats_read(&made, made.record, out_text);
    }
    if (error == COLUMBA_OK) {
        error = ownership_check(&made, options, made.record, out_text);
    }
    if (error != COLUMBA_OK) {
        directory_close(&made);
        return error;
    }
    *directory = made;
    return COLUMBA_OK;
}

void directory_close(struct directory *directory)
{
    if (directory->lock >= 0) {
        close(directory->lock);
    }
    json_decref(directory->record);
    directory->record = NULL;
    directory->lock = -1;
}

/* ---- the store's mark ---- */

/* What is wrong with the store, if anything; `mark` NULL: it has none. */
static enum columba_error mark_judge(const struct directory *directory,
                                     const struct store_mark *mark, char *out_text)
{
    uint64_t store_start =
        (uint64_t)json_integer_value(json_object_get(directory->record, "store_start"));
    if (mark == NULL) {
        return store_start == 0
                   ? COLUMBA_OK
                   : directory_fail(directory, ERR_CORRUPT, out_text,
                                    "its store has been emptied, so acknowledged writes are "
                                    "missing. Restore the store. " WIPED_ADVICE);
    }
    if (!data_identity_is_same(&mark->directory_id, &directory->identity.id)) {
        return directory_fail(directory, ERR_CORRUPT, out_text,
                              "its store belongs to another data directory. Restore the original "
                              "store. " WIPED_ADVICE);
    }
    if (mark->start_count >= directory->start_count) {
        return directory_fail(
            directory, ERR_CORRUPT, out_text,
            "node.json is older than the store (start %" PRIu64 " after start %" PRIu64
            "): sequence numbers would be reused. Restore the newest copy of node.json",
            directory->start_count, mark->start_count);
    }
    if (mark->start_count < store_start) {
        return directory_fail(
            directory, ERR_CORRUPT, out_text,
            "its store is older than node.json (from start %" PRIu64
            ", but last opened in start %" PRIu64
            "): later writes are missing. Restore the newest store. " WIPED_ADVICE,
            mark->start_count, store_start);
    }
    return COLUMBA_OK;
}

static enum columba_error store_mark_write(struct directory *directory, struct engine *engine,
                                           char *out_text)
{
    const struct store_mark mark = {.directory_id = directory->identity.id,
                                    .start_count = directory->start_count};
    enum columba_error error = store_mark_set(engine, &mark);
    if (error != COLUMBA_OK) {
        return directory_fail(directory, error, out_text, "cannot write to the store: %s",
                              error_text(error));
    }
    json_object_set_new(directory->record, "store_start",
                        json_integer((json_int_t)directory->start_count));
    return record_write(directory, out_text);
}

/* A store in memory has no FORMAT file. */
static enum columba_error store_format_raise(const struct directory *directory, char *out_text)
{
    return data_format_exists(directory->store_path)
               ? data_format_raise(directory->store_path, directory->formats.stored, out_text)
               : COLUMBA_OK;
}

enum columba_error directory_formats_set(struct directory *directory, const struct formats *formats,
                                         char *out_text)
{
    struct directory changed = *directory;
    changed.formats = *formats;
    changed.record = json_copy(directory->record);
    enum columba_error error =
        changed.record != NULL && format_record_write(changed.record, formats)
            ? record_write(&changed, out_text)
            : directory_fail(directory, ERR_NO_MEMORY, out_text, "out of memory");
    if (error == COLUMBA_OK) {
        error = store_format_raise(&changed, out_text);
    }
    json_decref(error == COLUMBA_OK ? directory->record : changed.record);
    if (error == COLUMBA_OK) {
        /* Not the whole struct: worker threads read its paths. */
        directory->formats = changed.formats;
        directory->record = changed.record;
    }
    return error;
}

enum columba_error directory_store_check(struct directory *directory, struct engine *engine,
                                         char *out_text)
{
    if (directory->is_volatile) {
        return COLUMBA_OK;
    }
    struct store_mark mark;
    enum columba_error error = store_mark_get(engine, &mark);
    if (error != COLUMBA_OK && error != ERR_NOT_FOUND) {
        return directory_fail(directory, error, out_text,
                              "cannot read its store: %s. " WIPED_ADVICE, error_text(error));
    }
    error = mark_judge(directory, error == COLUMBA_OK ? &mark : NULL, out_text);
    if (error == COLUMBA_OK) { /* a crash may have come between the two files, or a salvage */
        error = store_format_raise(directory, out_text);
    }
    return error == COLUMBA_OK ? store_mark_write(directory, engine, out_text) : error;
}

/* ---- the other nodes ---- */

enum columba_error directory_admit(struct directory *directory, char *out_text)
{
    COLUMBA_ASSERT(!directory->is_admitted);
    directory->is_admitted = true;
    json_object_set_new(directory->record, "is_admitted", json_true());
    return record_write(directory, out_text);
}

enum columba_error directory_date(struct directory *directory, uint64_t unix_ms, char *out_text)
{
    char id_text[ID_TEXT_BYTES];
    directory->identity.id = data_identity_dated(&directory->identity.id, unix_ms);
    id_to_text(&directory->identity.id, id_text);
    json_object_set_new(directory->record, "directory_id", json_string(id_text));
    return record_write(directory, out_text);
}

static enum columba_error rebuilding_set(struct directory *directory, bool is_rebuilding,
                                         char *out_text)
{
    directory->is_rebuilding = is_rebuilding;
    json_object_set_new(directory->record, "is_rebuilding", json_boolean(is_rebuilding));
    return record_write(directory, out_text);
}

enum columba_error directory_rebuild(struct directory *directory, char *out_text)
{
    return rebuilding_set(directory, true, out_text);
}

enum columba_error directory_rebuilt(struct directory *directory, char *out_text)
{
    COLUMBA_ASSERT(directory->is_rebuilding);
    return rebuilding_set(directory, false, out_text);
}

enum columba_error directory_ring_set(struct directory *directory, const struct ring_record *ring,
                                      char *out_text)
{
    if (!ring_keep(directory->record, ring_record_describe(ring))) {
        return directory_fail(directory, ERR_NO_MEMORY, out_text, "out of memory");
    }
    return record_write(directory, out_text);
}

/* NULL: whatever was remembered of the host is forgotten. */
static enum columba_error peer_remember(struct directory *directory, const char *host_text,
                                        const struct id *id)
{
    char id_text[ID_TEXT_BYTES];
    char why[NODE_FILE_TEXT_BYTES];
    json_t *known = json_object_get(directory->record, "known");
    json_t *before = json_incref(json_object_get(known, host_text));
    json_object_del(json_object_get(directory->record, "unmet"), host_text);
    if (id == NULL) {
        json_object_del(known, host_text);
    } else {
        id_to_text(id, id_text);
        if (json_object_set_new(known, host_text, json_string(id_text)) != 0) {
            json_decref(before);
            return ERR_NO_MEMORY;
        }
    }
    /* Links the node to its cluster's backups even after all its peers were replaced (lineage.h).
     */
    if (id != NULL && json_object_get(directory->record, "first_peer") == NULL) {
        (void)json_object_set(directory->record, "first_peer", json_object_get(known, host_text));
    }
    enum columba_error error = node_file_write(directory->path, directory->record, why);
    if (error != COLUMBA_OK && before == NULL) {
        json_object_del(known, host_text);
    } else if (error != COLUMBA_OK) {
        json_object_set(known, host_text, before);
    }
    json_decref(before);
    return error;
}

static bool peer_is_known(const struct directory *directory, const struct id *host,
                          struct id *out_known)
{
    char host_text[ID_TEXT_BYTES];
    id_to_text(host, host_text);
    return id_read(json_object_get(directory->record, "known"), host_text, out_known);
}

struct bootstrap_witness directory_witness(const struct directory *directory,
                                           const struct topology *topology, uint16_t member)
{
    struct id known;
    return (struct bootstrap_witness){
        .topology = topology,
        .member = member,
        .has_met = peer_is_known(directory, &topology->nodes[member].host_id, &known),
        .is_original = !directory->identity.accepts_loss &&
                       json_object_get(directory->record, "restored") == NULL};
}

enum columba_error directory_meet(struct directory *directory, const struct id *host,
                                  const struct data_identity *told,
                                  const struct identity_witness *witness,
                                  enum identity_verdict *out_verdict)
{
    char host_text[ID_TEXT_BYTES];
    struct id known;
    id_to_text(host, host_text);
    enum identity_verdict verdict =
        data_identity_judge(peer_is_known(directory, host, &known) ? &known : NULL, told, witness);
    enum columba_error error = COLUMBA_OK;
    if (verdict == IDENTITY_FIRST || verdict == IDENTITY_REPLACED) {
        error = peer_remember(directory, host_text, &told->id);
    }
    if (error == COLUMBA_OK) {
        *out_verdict = verdict;
    }
    return error;
}

json_t *directory_known(const struct directory *directory, const struct topology *topology)
{
    json_t *list = json_array();
    for (uint16_t i = 0; i < topology->node_count; i++) {
        char host_text[ID_TEXT_BYTES];
        char id_text[ID_TEXT_BYTES];
        struct id known;
        if (!peer_is_known(directory, &topology->nodes[i].host_id, &known)) {
            continue;
        }
        id_to_text(&topology->nodes[i].host_id, host_text);
        id_to_text(&known, id_text);
        json_array_append_new(list, json_pack("{s:s, s:s, s:s, s:I}", "name",
                                              topology->nodes[i].name.data, "host_id", host_text,
                                              "directory_id", id_text, "made_ms",
                                              (json_int_t)message_id_unix_ms(&known)));
    }
    return list;
}

enum columba_error directory_forget(struct directory *directory, const struct id *host)
{
    char host_text[ID_TEXT_BYTES];
    struct id known;
    id_to_text(host, host_text);
    if (!peer_is_known(directory, host, &known)) {
        return ERR_NOT_FOUND;
    }
    return peer_remember(directory, host_text, NULL);
}
