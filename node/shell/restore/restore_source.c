#include "node/shell/restore/restore_source.h"

#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/shell/backup/journal.h"
#include "node/shell/backup/manifest.h"
#include "node/shell/os/path.h"
#include "node/shell/storage/storage.h"
#include "node/shell/storage/store_shape.h"
#include "node/store/files/store_files.h"

/* Small, because each block is read once. */
#define CACHE_BYTES ((uint64_t)8 * MIB)
/* Enough for one table of each level and all of level 0, whose indexes are then fetched once. */
#define OPEN_FILES 100U
/* The cache, the indexes of the open tables, and a page of the merge. */
#define BUFFERS_BYTES ((uint64_t)24 * MIB)
/* Allows 2 KiB for the description of a table of 64 MiB. */
#define STORED_BYTES_PER_MEMORY_BYTE 32768U

__attribute__((format(printf, 3, 4))) static enum columba_error source_fail(
    struct restore_source *source, enum columba_error error, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(source->text, CONFIG_PROBLEM_BYTES, format, arguments);
    va_end(arguments);
    return error;
}

static enum columba_error io_fail(struct restore_source *source, const char *what, const char *path)
{
    return source_fail(source, error_is_full_disk(errno) ? ERR_DISK_FULL : ERR_IO,
                       "cannot %s %.400s: %s", what, path, destination_problem(source->s3));
}

static bool go_on(void *context, uint64_t bytes)
{
    (void)context;
    (void)bytes;
    return true;
}

/* `copy` as of file_hash. */
static enum columba_error file_compare(struct restore_source *source, const char *path,
                                       const char *hash, int copy)
{
    char is[FILE_HASH_TEXT_BYTES];
    if (destination_hash(source->s3, path, copy, go_on, NULL, is) != COLUMBA_OK) {
        source->is_damaged = errno == ENOENT || errno == EIO;
        return io_fail(source, copy < 0 || errno == ENOENT ? "read" : "copy", path);
    }
    return strcmp(is, hash) == 0
               ? COLUMBA_OK
               : source_fail(source, ERR_CORRUPT, "%.400s was altered after it was written", path);
}

/* Returns its hash. */
static const char *file_locate(const json_t *member, const json_t *file, char out_path[PATH_MAX])
{
    const char *hash = json_string_value(json_object_get(file, "hash"));
    path_print(out_path, "%s/files/%s", json_string_value(json_object_get(member, "folder")), hash);
    return hash;
}

static enum columba_error file_place(struct restore_source *source, const json_t *member,
                                     const json_t *file, const char *store)
{
    char from[PATH_MAX];
    char to[PATH_MAX];
    const char *name = json_string_value(json_object_get(file, "name"));
    const char *hash = file_locate(member, file, from);
    path_print(to, "%s/%s", store, name);
    int copy = open(to, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0640);
    if (copy < 0) {
        return io_fail(source, "create", to);
    }
    enum columba_error error = file_compare(source, from, hash, copy);
    close(copy);
    return error;
}

/* Copies all but the tables. */
static enum columba_error member_place(struct restore_source *source, const json_t *member,
                                       const char *store)
{
    json_t *manifest;
    enum columba_error error =
        manifest_reload(source->s3, json_string_value(json_object_get(member, "folder")),
                        json_object_get(member, "manifest"), &manifest, source->text);
    if (error != COLUMBA_OK) {
        source->is_damaged = error == ERR_NOT_FOUND;
        return error;
    }
    const json_t *journal = manifest_file(manifest, JOURNAL_NAME);
    source->tables =
        (struct part_tables){.reader = source->reader,
                             .keys = source->options->config->data_keys,
                             .folder = json_string_value(json_object_get(member, "folder"))};
    if (!part_tables_init(&source->tables, json_object_get(manifest, "files"))) {
        json_decref(manifest);
        return source_fail(source, ERR_NO_MEMORY, "out of memory");
    }
    error = mkdir(store, 0750) == 0 ? COLUMBA_OK : io_fail(source, "create", store);
    size_t i;
    const json_t *file;
    json_array_foreach(json_object_get(manifest, "files"), i, file)
    {
        if (file == journal ||
            store_file_is_table(json_string_value(json_object_get(file, "name")))) {
            continue;
        }
        if (error == COLUMBA_OK) {
            error = file_place(source, member, file, store);
        }
    }
    json_decref(manifest);
    return error;
}

static enum columba_error journal_fetch(struct restore_source *source, const json_t *member,
                                        const json_t *journal, const char *store,
                                        char out_path[PATH_MAX])
{
    const char *hash = file_locate(member, journal, out_path);
    if (!path_is_s3(out_path)) {
        return file_compare(source, out_path, hash, -1);
    }
    path_print(out_path, "%s/" JOURNAL_NAME, store);
    (void)unlink(out_path); /* the previous one */
    return file_place(source, member, journal, store);
}

static enum columba_error journal_apply(struct restore_source *source, const json_t *member,
                                        const json_t *journal, const char *store,
                                        struct engine *engine)
{
    char path[PATH_MAX];
    struct journal opened;
    enum columba_error error = journal_fetch(source, member, journal, store, path);
    if (error == COLUMBA_OK) {
        error = file_cipher_open(&opened.cipher, source->options->config->data_keys, path,
                                 source->text);
    }
    if (error != COLUMBA_OK) {
        return error;
    }
    opened.file = fopen(path, "re");
    if (opened.file == NULL) {
        return io_fail(source, "read", path);
    }
    error = journal_replay(&opened, engine, source->options->until_ms);
    fclose(opened.file);
    error = error == COLUMBA_OK ? engine->table->flush(engine) : error;
    return error == COLUMBA_OK
               ? error
               : source_fail(source, error, "the journal %.400s cannot be applied: %s", path,
                             error_text(error));
}

static enum columba_error table_compare(struct restore_source *source, size_t index)
{
    char path[PATH_MAX];
    struct part_table *table = &source->tables.all[index];
    if (!table->is_open || table->is_hashed) {
        return COLUMBA_OK;
    }
    table->is_hashed = true;
    path_print(path, "%s/files/%s", source->tables.folder, table->hash);
    return file_compare(source, path, table->hash, -1);
}

/* The hashes show whether the backup was damaged, or the table was already corrupt on the node. */
static enum columba_error tables_check(struct restore_source *source, bool has_corruption)
{
    const struct part_tables *tables = &source->tables;
    if (tables->error != COLUMBA_OK) {
        source->is_damaged = tables->is_damaged;
        return source_fail(source, tables->error, "%s", tables->text);
    }
    enum columba_error error = COLUMBA_OK;
    const size_t count = has_corruption ? tables->external.count : 0;
    for (size_t i = 0; i < count && error == COLUMBA_OK; i++) {
        error = table_compare(source, (tables->last_read + i) % count);
    }
    source->is_damaged |= error == ERR_CORRUPT;
    return error;
}

enum columba_error restore_source_check(struct restore_source *source)
{
    struct engine_damage damage;
    source->engine->table->damage(source->engine, &damage);
    return tables_check(source, damage.count > 0);
}

static enum columba_error store_open(struct restore_source *source, const char *store,
                                     bool is_to_read, struct engine **out_engine)
{
    char said[ENGINE_TEXT_MAX_BYTES];
    const struct config *config = source->options->config;
    const struct engine_rocksdb_options options = {.directory = store,
                                                   .keys = config->data_keys,
                                                   .memtable_bytes =
                                                       store_shape_in(config, store).memtable_bytes,
                                                   .block_cache_bytes = CACHE_BYTES,
                                                   .disk_reserve_bytes = config->disk_reserve_bytes,
                                                   .background_threads = 1,
                                                   .open_files_max = OPEN_FILES};
    const enum columba_error error =
        storage_open_external(&options, &source->tables.external, is_to_read, out_engine, said);
    if (error == COLUMBA_OK) {
        return error;
    }
    source_fail(source, error, "the backup in %.300s cannot be opened: %.400s",
                source->tables.folder, said);
    const enum columba_error cause = tables_check(source, error == ERR_CORRUPT);
    return cause != COLUMBA_OK ? cause : error;
}

/* As if the old node had been killed at that moment. */
static enum columba_error member_roll(struct restore_source *source, const json_t *member,
                                      const char *store)
{
    struct engine *engine;
    size_t i;
    const json_t *journal;
    enum columba_error error = store_open(source, store, false, &engine);
    if (error != COLUMBA_OK) {
        return error;
    }
    json_array_foreach(json_object_get(member, "journals"), i, journal)
    {
        error = error == COLUMBA_OK ? journal_apply(source, member, journal, store, engine) : error;
    }
    engine->table->close(engine);
    return error;
}

uint64_t restore_source_memory_bytes(const json_t *member)
{
    uint64_t bytes = manifest_number(json_object_get(member, "manifest"), "bytes");
    const json_t *journals = json_object_get(member, "journals");
    for (size_t i = 0; i < json_array_size(journals); i++) {
        bytes += manifest_number(json_array_get(journals, i), "bytes");
    }
    return MIN(bytes, BUFFERS_BYTES) + bytes / STORED_BYTES_PER_MEMORY_BYTE;
}

enum columba_error restore_source_open(struct restore_source *source, const char *store)
{
    enum columba_error error = member_place(source, source->member, store);
    if (error == COLUMBA_OK && source->options->until_ms != 0) {
        error = member_roll(source, source->member, store);
    }
    if (error == COLUMBA_OK) {
        error = store_open(source, store, true, &source->engine);
    }
    if (error != COLUMBA_OK) {
        part_tables_clear(&source->tables);
    }
    source->is_damaged |= error == ERR_CORRUPT;
    return error;
}

void restore_source_close(struct restore_source *source)
{
    source->engine->table->close(source->engine);
    part_tables_clear(&source->tables);
}
