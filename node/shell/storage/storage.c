#include "node/shell/storage/storage.h"

#include <stdio.h>

#include "node/shell/os/open_files.h"
#include "node/shell/storage/store_shape.h"
#include "node/store/rocksdb/engine_rocksdb.h"

static enum columba_error memory_open(struct engine **out_engine, char *out_text)
{
    struct engine *inner = engine_memory_open(memory_system());
    struct engine *engine = inner == NULL ? NULL : engine_locked_open(inner);
    if (engine == NULL) {
        snprintf(out_text, CONFIG_PROBLEM_BYTES, "%s", error_text(ERR_NO_MEMORY));
        return ERR_NO_MEMORY;
    }
    *out_engine = engine;
    return COLUMBA_OK;
}

#ifdef COLUMBA_HAS_ROCKSDB
static enum columba_error rocksdb_open(const struct config *config, const char *directory,
                                       struct engine **out_engine, char *out_text)
{
    char text[ENGINE_TEXT_MAX_BYTES];
    const struct store_shape shape = store_shape_in(config, directory);
    struct engine_rocksdb_options options = {
        .directory = directory,
        .keys = config->data_keys,
        .memtable_bytes = shape.memtable_bytes,
        .level0_tables = shape.level0_tables,
        .block_cache_bytes = config->block_cache_bytes,
        .background_bytes_per_s = config->background_bytes_per_s,
        .background_threads = (uint32_t)config->background_threads,
        .disk_reserve_bytes = config->disk_reserve_bytes,
        .log_kept_s = (config->backup_journal_ms + 999) / 1000,
        .is_copy = config->background_bytes_per_s == 0, /* storage_open_to_fill */
        .open_files_max = (uint32_t)config->engine_open_files_max,
    };
    (void)open_files_raise(); /* RocksDB caps its open files at the soft limit that it finds */
    enum columba_error error = engine_rocksdb_open(&options, out_engine, text);
    if (error != COLUMBA_OK) {
        snprintf(out_text, CONFIG_PROBLEM_BYTES, "the store in %s cannot be opened: %s", directory,
                 text);
    }
    return error;
}

enum columba_error storage_open_to_read(const char *directory, const struct data_keys *keys,
                                        enum engine_reading reading, struct engine **out_engine,
                                        char *out_text)
{
    return engine_rocksdb_open_to_read(directory, keys, reading, out_engine, out_text);
}

enum columba_error storage_open_external(const struct engine_rocksdb_options *options,
                                         struct external_tables *tables, bool is_to_read,
                                         struct engine **out_engine, char *out_text)
{
    (void)open_files_raise();
    return engine_rocksdb_open_external(options, tables, is_to_read, out_engine, out_text);
}

void storage_retune(const struct config *config, struct engine *engine)
{
    engine_rocksdb_rate_set(engine, config->background_bytes_per_s);
}

void storage_busy_set(struct engine *engine, bool is_busy, bool is_reading)
{
    engine_rocksdb_busy_set(engine, is_busy, is_reading);
}

uint32_t storage_pressure(struct engine *engine)
{
    return engine_rocksdb_pressure(engine);
}
#else
uint32_t storage_pressure(struct engine *engine)
{
    (void)engine;
    return 0;
}

void storage_busy_set(struct engine *engine, bool is_busy, bool is_reading)
{
    (void)engine;
    (void)is_busy;
    (void)is_reading;
}

void storage_retune(const struct config *config, struct engine *engine)
{
    (void)config;
    (void)engine;
}

static enum columba_error rocksdb_open(const struct config *config, const char *directory,
                                       struct engine **out_engine, char *out_text)
{
    (void)config;
    (void)directory;
    (void)out_engine;
    snprintf(out_text, CONFIG_PROBLEM_BYTES,
             "this program was built without RocksDB: only engine: memory is available");
    return ERR_NOT_SUPPORTED;
}

enum columba_error storage_open_to_read(const char *directory, const struct data_keys *keys,
                                        enum engine_reading reading, struct engine **out_engine,
                                        char *out_text)
{
    (void)out_engine;
    (void)keys;
    (void)reading;
    snprintf(out_text, ENGINE_TEXT_MAX_BYTES,
             "this program was built without RocksDB, so it cannot read %.300s", directory);
    return ERR_NOT_SUPPORTED;
}

enum columba_error storage_open_external(const struct engine_rocksdb_options *options,
                                         struct external_tables *tables, bool is_to_read,
                                         struct engine **out_engine, char *out_text)
{
    (void)tables;
    (void)is_to_read;
    return storage_open_to_read(options->directory, NULL, READING_TO_COPY, out_engine, out_text);
}
#endif

enum columba_error storage_open(const struct config *config, const char *directory,
                                struct engine **out_engine, char *out_text)
{
    if (config->engine == ENGINE_MEMORY) {
        return memory_open(out_engine, out_text);
    }
    return rocksdb_open(config, directory, out_engine, out_text);
}

enum columba_error storage_open_to_fill(const struct config *config, const char *directory,
                                        struct engine **out_engine, char *out_text)
{
    struct config alone = *config;
    alone.background_bytes_per_s = 0;
    alone.backup_journal_ms = 0;
    return storage_open(&alone, directory, out_engine, out_text);
}

enum columba_error storage_check(const char *directory, const struct data_keys *keys,
                                 const struct check_watch *watch, struct check_result *out_result,
                                 char *out_text)
{
    struct engine *engine;
    enum columba_error error =
        storage_open_to_read(directory, keys, READING_TO_CHECK, &engine, out_text);
    bool is_damaged = error == ERR_CORRUPT;
    if (is_damaged) {
        watch->damaged(watch->context, out_text);
        error = storage_open_to_read(directory, keys, READING_TO_SALVAGE, &engine, out_text);
    }
    if (error != COLUMBA_OK) {
        return error;
    }
    error = check_store(engine, watch, out_result);
    out_result->damaged += is_damaged ? 1 : 0;
    engine->table->close(engine);
    if (error != COLUMBA_OK) {
        snprintf(out_text, ENGINE_TEXT_MAX_BYTES, "%.300s could not be read completely: %s",
                 directory, error_text(error));
    }
    return error;
}
