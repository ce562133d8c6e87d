/* A directory for each test, and the engine that opens it. */
#ifndef COLUMBA_TESTS_UNIT_ENGINE_DISK_H
#define COLUMBA_TESTS_UNIT_ENGINE_DISK_H

#include <glob.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/limits.h"
#include "tests/unit/support/directory.h"
#include "tests/unit/support/noise_bytes.h"
#include "node/store/scan/check.h"

static char *directory;
static const struct data_keys *engine_keys; /* that it is opened with */
static uint64_t engine_log_kept_s;
static uint64_t engine_bytes_per_s;
static size_t files_before; /* no test leaves more open */
static char text[ENGINE_TEXT_MAX_BYTES];

static inline int make_directory(void **state)
{
    (void)state;
    directory = directory_create();
    files_before = files_open();
    text[0] = '\0';
    engine_log_kept_s = 0;
    engine_bytes_per_s = 0;
    return 0;
}

static inline int remove_directory(void **state)
{
    (void)state;
    directory_destroy(directory);
    assert_int_equal(files_open(), files_before);
    return 0;
}

static inline enum columba_error open_engine(struct engine **out_engine)
{
    const struct engine_rocksdb_options options = {.directory = directory,
                                                   .keys = engine_keys,
                                                   .memtable_bytes = 1 * MIB,
                                                   .block_cache_bytes = 1 * MIB,
                                                   .log_kept_s = engine_log_kept_s,
                                                   .background_bytes_per_s = engine_bytes_per_s,
                                                   .background_threads = 1,
                                                   .open_files_max = 100};
    return engine_rocksdb_open(&options, out_engine, text);
}

static inline struct engine *opened(void)
{
    struct engine *engine = NULL;
    if (open_engine(&engine) != COLUMBA_OK) {
        fail_msg("%s", text);
    }
    return engine;
}

static inline size_t files_count(const char *pattern)
{
    char path[4096];
    glob_t found = {0};
    (void)snprintf(path, sizeof path, "%s/%s", directory, pattern);
    const size_t count = glob(path, 0, NULL, &found) == 0 ? found.gl_pathc : 0;
    globfree(&found);
    return count;
}

/* Of those with that pattern, from 0; the last one if there are fewer. */
static inline const char *path_at(const char *pattern, size_t number)
{
    static char path[4096];
    glob_t found;
    snprintf(path, sizeof path, "%s/%s", directory, pattern);
    assert_int_equal(glob(path, 0, NULL, &found), 0);
    number = number < found.gl_pathc ? number : found.gl_pathc - 1;
    snprintf(path, sizeof path, "%s", found.gl_pathv[number]);
    globfree(&found);
    return path;
}

/* The last one of that pattern. */
static inline const char *path_of(const char *pattern)
{
    return path_at(pattern, SIZE_MAX);
}

static inline void bits_flip(const char *path, off_t at, int bits)
{
    FILE *file = fopen(path, "r+");
    assert_non_null(file);
    assert_int_equal(fseek(file, at, SEEK_SET), 0);
    int was = fgetc(file);
    assert_int_equal(fseek(file, at, SEEK_SET), 0);
    fputc(was ^ bits, file);
    assert_int_equal(fclose(file), 0);
}

static inline void damage_keep(void *context, const char *said)
{
    (void)context;
    snprintf(text, sizeof text, "%s", said);
}

/* Does a check of the closed store notice it? They are flipped back. */
static inline bool flip_is_noticed(const char *path, off_t at, int bits)
{
    const struct check_watch watch = {.damaged = damage_keep};
    struct check_result result = {0};
    struct engine *engine;
    bits_flip(path, at, bits);
    enum columba_error error =
        engine_rocksdb_open_to_read(directory, engine_keys, READING_TO_CHECK, &engine, text);
    if (error == COLUMBA_OK) {
        error = check_store(engine, &watch, &result);
        engine->table->close(engine);
    }
    bits_flip(path, at, bits);
    return error == ERR_CORRUPT || result.damaged > 0;
}

int test_engine_edges(void);
int test_engine_faults(void);

#endif
