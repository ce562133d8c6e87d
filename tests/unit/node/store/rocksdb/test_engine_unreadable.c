/* A sector that the disk cannot read, or whose sum a file system finds wrong, is damage like a bit
 * that has flipped. */
#include <errno.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "engine_disk.h"

#include "node/store/files/file_cipher.h"

#define ROWS 200u
#define VALUE_BYTES 4000u /* one table, longer than what is read of its end when it is opened */

static _Atomic ino_t bad_file; /* 0: none */
static off_t bad_at;
static int bad_errno;

static bool read_fails(int fd, off_t at, size_t size)
{
    struct stat file;
    if (bad_file == 0 || fstat(fd, &file) != 0 || file.st_ino != bad_file || bad_at < at ||
        bad_at >= at + (off_t)size) {
        return false;
    }
    errno = bad_errno;
    return true;
}

/* In front of the C library's: RocksDB reads tables with the first, and logs with the second. */
__attribute__((visibility("default"))) ssize_t pread(int fd, void *bytes, size_t size, off_t at)
{
    return read_fails(fd, at, size) ? -1 : syscall(SYS_pread64, fd, bytes, size, at);
}

#undef fread_unlocked
__attribute__((visibility("default"))) size_t fread_unlocked(void *bytes, size_t size, size_t count,
                                                             FILE *file)
{
    return read_fails(fileno(file), ftello(file), size * count) ? 0
                                                                : fread(bytes, size, count, file);
}

static void store_make(bool flushes)
{
    static uint8_t value[VALUE_BYTES];
    struct stat file;
    bad_file = 0;
    struct engine *engine = opened();
    struct engine_batch *batch = engine->table->batch_create(engine);
    for (uint8_t i = 1; i <= ROWS; i++) {
        engine->table->batch_put(batch, slice_of(&i, 1), noise_bytes(value, sizeof value, i));
        assert_int_equal(engine->table->commit(engine, batch, i == ROWS), COLUMBA_OK);
        engine->table->batch_clear(batch);
    }
    engine->table->batch_destroy(batch);
    assert_int_equal(flushes ? engine->table->flush(engine) : COLUMBA_OK, COLUMBA_OK);
    engine->table->close(engine);
    assert_int_equal(stat(path_of(flushes ? "*.sst" : "*.log"), &file), 0);
    bad_at = file.st_size / 4;
    bad_errno = EIO;
    bad_file = file.st_ino;
}

static struct check_result checked(enum engine_reading reading)
{
    const struct check_watch watch = {.damaged = damage_keep};
    struct check_result result;
    struct engine *engine;
    assert_int_equal(engine_rocksdb_open_to_read(directory, engine_keys, reading, &engine, text),
                     COLUMBA_OK);
    assert_int_equal(check_store(engine, &watch, &result), COLUMBA_OK);
    engine->table->close(engine);
    return result;
}

static bool row_count(void *context, struct slice key, struct slice value)
{
    (void)key;
    (void)value;
    return ++*(unsigned *)context > 0;
}

static enum columba_error rows_count(struct engine *engine, unsigned *out_count)
{
    const struct engine_scan scan = {.space = SPACE_LOCAL,
                                     .tier = TIER_ALL,
                                     .begin = slice_of_text("\x01"),
                                     .end = slice_of_text("\xff"),
                                     .visit = row_count,
                                     .context = out_count};
    return engine->table->scan(engine, &scan);
}

static void in_a_table_it_is_told_and_costs_its_block(void **state)
{
    (void)state;
    struct engine_damage damage;
    unsigned count = 0;
    store_make(true);
    struct engine *engine = opened();
    assert_int_equal(rows_count(engine, &count), COLUMBA_OK);
    assert_in_range(count, ROWS - 40, ROWS - 1);
    engine->table->damage(engine, &damage);
    assert_non_null(strstr(damage.text, ".sst"));
    engine->table->close(engine);
    assert_in_range(checked(READING_TO_CHECK).damaged, 1, 8);
    assert_in_range(checked(READING_TO_SALVAGE).rows, ROWS - 40, ROWS - 1);
}

static void in_a_log_it_has_the_store_salvaged(void **state)
{
    (void)state;
    struct engine *engine;
    store_make(false);
    assert_int_equal(open_engine(&engine), ERR_CORRUPT);
    assert_in_range(checked(READING_TO_SALVAGE).rows, ROWS / 8, ROWS - 1);
}

static void in_a_log_that_is_only_kept_it_prevents_no_snapshot(void **state)
{
    (void)state;
    char snapshot[4096];
    snprintf(snapshot, sizeof snapshot, "%s/snapshot", directory);
    engine_log_kept_s = 3600;
    store_make(true);
    struct stat file;
    assert_int_equal(stat(path_at("archive/*.log", 0), &file), 0);
    bad_at = engine_keys == NULL ? 0 : FILE_HEADER_BYTES;
    bad_file = file.st_ino;
    struct engine *engine = opened();
    assert_int_equal(engine->table->snapshot(engine, snapshot, text), COLUMBA_OK);
    engine->table->close(engine);
}

static void a_read_that_fails_otherwise_is_no_damage(void **state)
{
    (void)state;
    unsigned count = 0;
    store_make(true);
    bad_errno = ENOMEM;
    struct engine *engine = opened();
    assert_int_equal(rows_count(engine, &count), ERR_IO);
    engine->table->close(engine);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, make_directory, remove_directory)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(in_a_table_it_is_told_and_costs_its_block),
        TEST(in_a_log_it_has_the_store_salvaged),
        TEST(in_a_log_that_is_only_kept_it_prevents_no_snapshot),
        TEST(a_read_that_fails_otherwise_is_no_damage),
    };
    static const struct data_keys keys = {1, {{.id = {0xaa}, .secret = {1}}}};
    int failed = test_engine_faults() + test_engine_edges();
    failed += cmocka_run_group_tests_name("plain", tests, NULL, NULL);
    engine_keys = &keys;
    return failed + cmocka_run_group_tests_name("encrypted", tests, NULL, NULL);
}
