/* A store under data keys: what its files show, which keys it asks for, and what is taken for
 * damage. */
#include <errno.h>
#include <fcntl.h>
#include <sodium.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <xxhash.h>

#include "base/bytes.h"
#include "engine_disk.h"
#include "node/store/scan/check.h"
#include "node/store/files/file_cipher.h"
#include "node/store/files/log_frames.h"
#include "node/store/files/store_files.h"

#define WORD "heron"
#define ROWS 300u
/* With ROWS of them a table is written in several pieces, and a log has several blocks. */
#define VALUE_BYTES 1000u

#define OLD_KEY                                                                                    \
    {                                                                                              \
        .id = {0xaa}, .secret = { 1 }                                                              \
    }
#define NEW_KEY                                                                                    \
    {                                                                                              \
        .id = {0xbb}, .secret = { 2 }                                                              \
    }
static const struct data_keys old_key = {1, {OLD_KEY}}, new_key = {1, {NEW_KEY}};
static const struct data_keys both_keys = {2, {OLD_KEY, NEW_KEY}};

static struct engine *opened_with(const struct data_keys *given)
{
    engine_keys = given;
    return opened();
}

static void put_rows(struct engine *engine, unsigned from)
{
    static uint8_t value[VALUE_BYTES] = WORD;
    struct engine_batch *batch = engine->table->batch_create(engine);
    for (unsigned i = from; i < from + ROWS; i++) {
        char key[32];
        noise_bytes(value + sizeof WORD, sizeof value - sizeof WORD, i);
        snprintf(key, sizeof key, WORD "%06u", i);
        engine->table->batch_put(batch, slice_of_text(key), slice_of(value, sizeof value));
    }
    assert_int_equal(engine->table->commit(engine, batch, true), COLUMBA_OK);
    engine->table->batch_destroy(batch);
}

/* ROWS in a table, and as many in the log. */
static void store_make(const struct data_keys *given)
{
    struct engine *engine = opened_with(given);
    put_rows(engine, 0);
    assert_int_equal(engine->table->flush(engine), COLUMBA_OK);
    put_rows(engine, ROWS);
    engine->table->close(engine);
}

static bool row_count(void *context, struct slice key, struct slice value)
{
    (void)key;
    assert_string_equal((const char *)value.data, WORD);
    ++*(unsigned *)context;
    return true;
}

/* It is closed. */
static void must_have(struct engine *engine, unsigned rows)
{
    unsigned count = 0;
    const struct engine_scan scan = {.space = SPACE_LOCAL,
                                     .tier = TIER_ALL,
                                     .begin = slice_of_text(WORD),
                                     .end = slice_of_text(WORD "z"),
                                     .visit = row_count,
                                     .context = &count};
    assert_int_equal(engine->table->scan(engine, &scan), COLUMBA_OK);
    engine->table->close(engine);
    assert_int_equal(count, rows);
}

static struct engine *opened_to_read(const char *path, enum engine_reading reading)
{
    struct engine *engine = NULL;
    if (engine_rocksdb_open_to_read(path, engine_keys, reading, &engine, text) != COLUMBA_OK) {
        fail_msg("%s", text);
    }
    return engine;
}

/* ---- the files ---- */

static unsigned telling;
static crypto_generichash_state all_files;

static int file_look(const char *path, const struct stat *status, int type, struct FTW *place)
{
    (void)place;
    static uint8_t bytes[2 * MIB];
    FILE *file = type == FTW_F ? fopen(path, "r") : NULL;
    if (file != NULL) { /* else RocksDB has deleted it */
        size_t size = fread(bytes, 1, sizeof bytes, file);
        assert_true(status->st_size <= (off_t)sizeof bytes);
        telling += memmem(bytes, size, WORD, strlen(WORD)) != NULL;
        crypto_generichash_update(&all_files, bytes, size);
        fclose(file);
    }
    return 0;
}

/* A hash of them all; `telling` have the word. */
static uint64_t files_look(void)
{
    uint64_t hash[2];
    telling = 0;
    crypto_generichash_init(&all_files, NULL, 0, sizeof hash);
    assert_int_equal(nftw(directory, file_look, 16, FTW_PHYS), 0);
    crypto_generichash_final(&all_files, (uint8_t *)hash, sizeof hash);
    return hash[0];
}

/* ---- the tests ---- */

static void no_file_of_a_store_or_its_snapshot_tells_of_a_row(void **state)
{
    (void)state;
    char snapshot[4096];
    store_make(&old_key);
    files_look();
    assert_int_equal(telling, 0);
    struct engine *engine = opened();
    snprintf(snapshot, sizeof snapshot, "%s/snapshot", directory);
    assert_int_equal(engine->table->snapshot(engine, snapshot, text), COLUMBA_OK);
    must_have(engine, 2 * ROWS);
    must_have(opened_to_read(snapshot, READING_TO_CHECK), 2 * ROWS);
    files_look();
    assert_int_equal(telling, 0);
}

/* In front of the C library's: as where snapshots lie on another file system. */
static bool is_without_links;

__attribute__((visibility("default"))) int link(const char *from, const char *to)
{
    errno = EXDEV;
    return is_without_links ? -1 : linkat(AT_FDCWD, from, AT_FDCWD, to, 0);
}

static void tables_that_cannot_be_linked_are_copied_as_they_are(void **state)
{
    (void)state;
    char snapshot[4096];
    store_make(&old_key);
    struct engine *engine = opened();
    snprintf(snapshot, sizeof snapshot, "%s/snapshot", directory);
    is_without_links = true;
    enum columba_error error = engine->table->snapshot(engine, snapshot, text);
    is_without_links = false;
    assert_int_equal(error, COLUMBA_OK);
    must_have(engine, 2 * ROWS);
    must_have(opened_to_read(snapshot, READING_TO_CHECK), 2 * ROWS);
}

static void a_plain_store_comes_under_a_key_and_then_under_the_next(void **state)
{
    (void)state;
    store_make(NULL);
    files_look();
    assert_true(telling >= 3); /* table, log and manifest */
    const struct data_keys *const steps[][2] = {{&old_key, &old_key}, {&both_keys, &new_key}};
    for (unsigned i = 0; i < 2; i++) {
        struct engine *engine = opened_with(steps[i][0]);
        assert_int_equal(engine->table->compact(engine, NULL), COLUMBA_OK);
        must_have(engine, 2 * ROWS);
        files_look();
        assert_int_equal(telling, 0);
        must_have(opened_with(steps[i][1]), 2 * ROWS);
    }
}

/* One step of a compaction takes eight tables, which are 8 MiB here. */
#define LARGE_STORE_ROWS (80u * ROWS)

static void large_store_fill(struct engine *engine, unsigned rows)
{
    for (unsigned from = 0; from < rows; from += ROWS) {
        put_rows(engine, from);
    }
    assert_int_equal(engine->table->compact(engine, NULL), COLUMBA_OK);
    must_have(engine, LARGE_STORE_ROWS);
}

static void a_compaction_rewrites_the_tables_behind_those_that_it_has_merged(void **state)
{
    (void)state;
    large_store_fill(opened_with(&old_key), LARGE_STORE_ROWS);
    struct engine *engine = opened_with(&both_keys);
    /* One small table that overlaps more than a step of the last level. */
    struct engine_batch *batch = engine->table->batch_create(engine);
    engine->table->batch_put(batch, slice_of_text(WORD "000000"), slice_of(WORD, sizeof WORD));
    engine->table->batch_put(batch, slice_of_text(WORD "012000"), slice_of(WORD, sizeof WORD));
    assert_int_equal(engine->table->commit(engine, batch, true), COLUMBA_OK);
    engine->table->batch_destroy(batch);
    large_store_fill(engine, 0);
    assert_int_equal(store_files_check(directory, &new_key, text), COLUMBA_OK);
}

/* A longer one, because RocksDB notices a shorter one among the few tables that it opens. */
static void a_table_of_the_wrong_size_stops_the_start(void **state)
{
    (void)state;
    struct engine *engine;
    struct stat table;
    engine_bytes_per_s = UINT64_C(1) << 30;
    store_make(&old_key);
    char *path = strdup(path_of("*.sst"));
    assert_int_equal(stat(path, &table), 0);
    assert_int_equal(truncate(path, table.st_size + 1), 0);
    assert_int_equal(open_engine(&engine), ERR_CORRUPT);
    assert_non_null(strstr(text, ".sst has the wrong size"));
    assert_int_equal(truncate(path, table.st_size), 0);
    must_have(opened(), 2 * ROWS);
    free(path);
}

static void without_its_key_a_store_is_refused_and_left_alone(void **state)
{
    (void)state;
    const struct data_keys *const wrong[] = {NULL, &new_key};
    struct engine *engine;
    store_make(&old_key);
    must_have(opened_with(&both_keys), 2 * ROWS); /* now only a table needs the old one */
    const uint64_t before = files_look();
    for (unsigned i = 0; i < 2; i++) {
        engine_keys = wrong[i];
        assert_int_equal(open_engine(&engine), ERR_WRONG_KEY);
        assert_int_equal(
            engine_rocksdb_open_to_read(directory, wrong[i], READING_TO_SALVAGE, &engine, text),
            ERR_WRONG_KEY);
        /* Without any, the file that the folder lists first is named: that may be a new one. */
        assert_non_null(strstr(text, i == 0 ? "00000000000000, and no key was given"
                                            : "the key aa00000000000000, which is not among"));
    }
    assert_int_equal(files_look(), before);
}

/* A table that only reading its header can tell from the others. */
static void foreign_table_make(void)
{
    static const struct data_keys foreign = {1, {{.id = {0xcc}, .secret = {3}}}};
    uint8_t bytes[FILE_HEADER_BYTES + 1] = {0};
    struct file_cipher cipher;
    char path[4096];
    file_cipher_begin(&cipher, &foreign, bytes);
    snprintf(path, sizeof path, "%s/999999.sst", directory);
    FILE *file = fopen(path, "w");
    assert_true(fwrite(bytes, sizeof bytes, 1, file) == 1 && fclose(file) == 0);
}

static void tables_are_checked_only_when_the_keys_have_changed(void **state)
{
    (void)state;
    const struct data_keys *const steps[] = {NULL, &old_key, &both_keys};
    store_make(NULL);
    for (unsigned i = 0; i < 2; i++) {
        assert_int_equal(store_files_admit(directory, steps[i], text), COLUMBA_OK);
        foreign_table_make();
        /* Twice, because a check that fails must not count as passed. */
        assert_int_equal(store_files_admit(directory, steps[i + 1], text), ERR_WRONG_KEY);
        assert_int_equal(store_files_admit(directory, steps[i + 1], text), ERR_WRONG_KEY);
        assert_int_equal(store_files_check(directory, steps[i], text), ERR_WRONG_KEY);
        must_have(opened_with(steps[i]), 2 * ROWS);
    }
}

/* As an earlier release left it, or a restore. */
static void an_encrypted_store_without_its_key_ids_still_needs_every_key(void **state)
{
    (void)state;
    store_make(&old_key);
    must_have(opened_with(&both_keys), 2 * ROWS); /* now only a table needs the old one */
    assert_int_equal(unlink(path_of("KEYS")), 0);
    assert_int_equal(store_files_admit(directory, NULL, text), ERR_WRONG_KEY);
    assert_int_equal(store_files_admit(directory, &new_key, text), ERR_WRONG_KEY);
    must_have(opened_with(&both_keys), 2 * ROWS);
}

/* Taken for damage it would be salvaged, and what the newer version wrote be lost. */
static void a_file_of_a_newer_version_has_the_store_refused_and_left_alone(void **state)
{
    (void)state;
    enum { FORMAT_AT = 8, CHECKSUM_AT = 41 };
    uint8_t header[CHECKSUM_AT + 8];
    struct file_cipher cipher;
    struct engine *engine;
    store_make(&old_key);
    const char *log = path_of("*.log");
    bits_flip(log, FORMAT_AT, 3);
    assert_int_equal(file_cipher_open(&cipher, &old_key, log, text), ERR_CORRUPT);
    assert_non_null(strstr(text, ".log is corrupt"));
    const int fd = open(log, O_RDWR);
    assert_int_equal(pread(fd, header, sizeof header, 0), sizeof header);
    bytes_put_u64_be(header + CHECKSUM_AT,
                     XXH3_64bits(header + FORMAT_AT, CHECKSUM_AT - FORMAT_AT));
    assert_int_equal(pwrite(fd, header, sizeof header, 0), sizeof header);
    close(fd);
    const uint64_t before = files_look();
    assert_int_equal(open_engine(&engine), ERR_NEWER_FORMAT);
    assert_non_null(strstr(text, ".log was encrypted by a newer version"));
    assert_int_equal(files_look(), before);
}

/* RocksDB takes a record of this type for a torn end, and goes on with the next log. */
static void a_log_that_breaks_off_is_noticed_before_it_is_let_go_of(void **state)
{
    (void)state;
    const off_t type_at = FILE_HEADER_BYTES + 2 * LOG_BLOCK_BYTES + LOG_HEAD_BYTES - 1;
    struct engine *engine;
    store_make(&old_key);
    bits_flip(path_of("*.log"), type_at, 4);
    const uint64_t before = files_look();
    assert_int_equal(open_engine(&engine), ERR_CORRUPT);
    assert_non_null(strstr(text, "had been synced"));
    assert_int_equal(files_look(), before);
}

static void a_table_that_is_checked_in_several_pieces_is_whole(void **state)
{
    (void)state;
    static uint8_t value[5 * MIB / 2];
    struct engine *engine = opened_with(&old_key);
    struct engine_batch *batch = engine->table->batch_create(engine);
    engine->table->batch_put(batch, slice_of_text(WORD), noise_bytes(value, sizeof value, 0));
    assert_int_equal(engine->table->commit(engine, batch, false), COLUMBA_OK);
    engine->table->batch_destroy(batch);
    assert_int_equal(engine->table->flush(engine), COLUMBA_OK);
    engine->table->close(engine);
    assert_false(flip_is_noticed(path_of("*.sst"), 0, 0));
    assert_string_equal(text, "");
}

static void rot_is_damage_in_a_header_as_behind_it(void **state)
{
    (void)state;
    const long places[] = {0, 10, 20, FILE_HEADER_BYTES + 100};
    struct engine *engine;
    store_make(&old_key);
    for (size_t i = 0; i < sizeof places / sizeof *places; i++) {
        bits_flip(path_of("*.log"), places[i], 1);
        assert_int_equal(open_engine(&engine), ERR_CORRUPT);
        must_have(opened_to_read(directory, READING_TO_SALVAGE), ROWS);
        bits_flip(path_of("*.log"), places[i], 1);
    }
    bits_flip(path_of("*.sst"), 10, 1);
    assert_int_equal(open_engine(&engine), ERR_CORRUPT);
}

/* Zeros stand in front of the last 12 bytes of a table, and at the end of a header. */
static void a_check_notices_rot_in_bytes_that_no_read_needs(void **state)
{
    (void)state;
    const struct data_keys *const given[] = {NULL, &old_key};
    for (size_t i = 0; i < sizeof given / sizeof *given; i++) {
        struct stat status;
        store_make(given[i]);
        const char *table = path_of("*.sst");
        assert_int_equal(stat(table, &status), 0);
        assert_false(flip_is_noticed(table, 0, 0));
        assert_true(flip_is_noticed(table, status.st_size - 13, 1));
        assert_non_null(strstr(text, table));
    }
    assert_true(flip_is_noticed(path_of("*.sst"), FILE_HEADER_BYTES - 1, 1));
    assert_true(flip_is_noticed(path_of("*.log"), FILE_HEADER_BYTES - 1, 1));
    assert_non_null(strstr(text, ".log has a corrupt header"));
}

static void told_without_keys(void *context, const char *said)
{
    (void)context;
    assert_null(strstr(said, "(keys "));
}

/* It is told in the node's log, which is plain. */
static void damage_is_told_without_the_keys_of_rows(void **state)
{
    (void)state;
    const struct check_watch watch = {.damaged = told_without_keys};
    struct check_result result;
    store_make(&old_key);
    bits_flip(path_of("*.sst"), FILE_HEADER_BYTES + ROWS * VALUE_BYTES / 2, 1);
    struct engine *engine = opened();
    struct engine_batch *batch = engine->table->batch_create(engine);
    engine->table->batch_merge(batch, slice_of_text(WORD), slice_of_text("no row"));
    assert_int_equal(engine->table->commit(engine, batch, true), COLUMBA_OK);
    engine->table->batch_destroy(batch);
    assert_int_equal(check_store(engine, &watch, &result), COLUMBA_OK);
    assert_int_equal(result.damaged, 2);
    struct engine_damage damage;
    struct slice row;
    assert_int_equal(
        engine->table->get(engine, SPACE_ROWS, TIER_ALL, slice_of_text(WORD), NULL, &row),
        ERR_CORRUPT);
    engine->table->damage(engine, &damage);
    told_without_keys(NULL, damage.text);
    engine->table->close(engine);
}

static void what_power_loss_leaves_of_logs_is_no_damage(void **state)
{
    (void)state;
    struct stat status;
    struct file_cipher cipher;
    uint8_t header[FILE_HEADER_BYTES];
    char torn[4096];
    store_make(&old_key);
    assert_int_equal(stat(path_of("*.log"), &status), 0);
    assert_int_equal(truncate(path_of("*.log"), status.st_size + 100000), 0); /* zeros */
    snprintf(torn, sizeof torn, "%s/000099.log", directory);
    FILE *file = fopen(torn, "w");
    file_cipher_begin(&cipher, &old_key, header);
    assert_int_equal(fwrite(header, 512, 1, file), 1);
    fclose(file);
    must_have(opened(), 2 * ROWS);
}

static void a_file_that_was_there_is_not_written_to(void **state)
{
    (void)state;
    struct file_cipher cipher;
    uint8_t bytes[4];
    store_make(&old_key);
    assert_int_equal(file_cipher_open(&cipher, &old_key, path_of("*.log"), text), COLUMBA_OK);
    assert_false(file_cipher_encrypt(&cipher, UINT32_MAX, slice_of_text("more"), bytes));
}

static _Atomic unsigned headers_synced;
static _Atomic off_t unsyncable_bytes = -1; /* of a file whose next sync fails */

/* In front of the C library's. */
__attribute__((visibility("default"))) int fdatasync(int fd)
{
    struct stat status;
    headers_synced += fstat(fd, &status) == 0 && status.st_size == FILE_HEADER_BYTES;
    if (status.st_size == unsyncable_bytes) {
        unsyncable_bytes = -1;
        errno = EIO;
        return -1;
    }
    return (int)syscall(SYS_fdatasync, fd);
}

/* Else power loss could leave a torn header with something behind it, which is damage. */
static void a_header_is_on_the_disk_before_anything_behind_it(void **state)
{
    (void)state;
    struct engine *engine = opened_with(&old_key);
    put_rows(engine, 0);
    headers_synced = 0;
    assert_int_equal(engine->table->flush(engine), COLUMBA_OK);
    assert_true(headers_synced >= 2); /* of the next log, and of the table */
    engine->table->close(engine);
}

struct stream {
    uint8_t nonce[FILE_NONCE_BYTES];
    size_t size;
    uint8_t *stored;
};
static struct stream streams[64];
static unsigned stream_count;

/* Whatever was ever seen under one nonce is one text, or a beginning of it. */
static bool stream_note(void *context, const char *path)
{
    (void)context;
    struct stream seen = {.stored = malloc(2 * MIB)};
    FILE *file = fopen(path, "r");
    seen.size = fread(seen.stored, 1, 2 * MIB, file);
    fclose(file);
    const struct file_header header = file_header_decode(slice_of(seen.stored, seen.size));
    assert_int_not_equal(header.kind, FILE_PLAIN);
    memcpy(seen.nonce, header.nonce, sizeof seen.nonce);
    for (unsigned i = 0; i < stream_count && header.kind == FILE_ENCRYPTED; i++) {
        size_t both = streams[i].size < seen.size ? streams[i].size : seen.size;
        assert_true(memcmp(streams[i].nonce, seen.nonce, sizeof seen.nonce) != 0 ||
                    memcmp(streams[i].stored, seen.stored, both) == 0);
    }
    assert_true(stream_count < sizeof streams / sizeof *streams);
    streams[stream_count++] = seen;
    return true;
}

/* The end of a log is torn off, as by a power loss: a thief may have it from a copy of the disk. */
static void no_stream_is_used_twice_where_logs_are_torn_and_stores_opened_again(void **state)
{
    (void)state;
    struct stat status;
    engine_keys = &old_key;
    for (unsigned i = 0; i < 3; i++) {
        struct engine *engine = opened();
        put_rows(engine, i * ROWS);
        struct engine_batch *batch = engine->table->batch_create(engine);
        engine->table->batch_put(batch, slice_of_text("not synced"), slice_of(&i, sizeof i));
        assert_int_equal(engine->table->commit(engine, batch, false), COLUMBA_OK);
        engine->table->batch_destroy(batch);
        engine->table->close(engine);
        assert_true(store_files_each(directory, stream_note, NULL));
        assert_int_equal(stat(path_of("*.log"), &status), 0);
        assert_int_equal(truncate(path_of("*.log"), status.st_size - 10), 0);
    }
    must_have(opened(), 3 * ROWS);
    assert_true(store_files_each(directory, stream_note, NULL));
    while (stream_count > 0) {
        free(streams[--stream_count].stored);
    }
}

static void nothing_is_written_behind_a_header_that_could_not_be_synced(void **state)
{
    (void)state;
    struct engine *engine = opened_with(&old_key);
    put_rows(engine, 0);
    unsyncable_bytes = FILE_HEADER_BYTES;
    assert_int_equal(engine->table->flush(engine), ERR_IO);
    engine->table->close(engine);
    must_have(opened(), ROWS);
}

static void a_periodic_sync_that_fails_is_the_last_and_vouches_for_nothing(void **state)
{
    (void)state;
    struct stat log;
    struct engine *engine = opened_with(&old_key);
    struct engine_batch *batch = engine->table->batch_create(engine);
    put_rows(engine, 0);
    engine->table->batch_put(batch, slice_of_text(WORD "lost"), slice_of_text(WORD));
    assert_int_equal(engine->table->commit(engine, batch, false), COLUMBA_OK);
    assert_int_equal(stat(path_of("*.log"), &log), 0);
    unsyncable_bytes = log.st_size;
    assert_int_equal(engine->table->sync(engine), ERR_IO);
    engine->table->failure(engine, text);
    assert_int_equal(engine->table->sync(engine), ERR_IO);
    assert_int_equal(engine->table->commit(engine, batch, false), ERR_IO);
    assert_non_null(strstr(text, strerror(EIO)));
    engine->table->batch_destroy(batch);
    engine->table->close(engine);
    assert_int_equal(truncate(path_of("*.log"), log.st_size - 1), 0);
    must_have(opened(), ROWS);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, make_directory, remove_directory)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(no_file_of_a_store_or_its_snapshot_tells_of_a_row),
        TEST(tables_that_cannot_be_linked_are_copied_as_they_are),
        TEST(a_plain_store_comes_under_a_key_and_then_under_the_next),
        TEST(a_compaction_rewrites_the_tables_behind_those_that_it_has_merged),
        TEST(a_table_of_the_wrong_size_stops_the_start),
        TEST(without_its_key_a_store_is_refused_and_left_alone),
        TEST(tables_are_checked_only_when_the_keys_have_changed),
        TEST(an_encrypted_store_without_its_key_ids_still_needs_every_key),
        TEST(a_file_of_a_newer_version_has_the_store_refused_and_left_alone),
        TEST(a_log_that_breaks_off_is_noticed_before_it_is_let_go_of),
        TEST(a_table_that_is_checked_in_several_pieces_is_whole),
        TEST(rot_is_damage_in_a_header_as_behind_it),
        TEST(a_check_notices_rot_in_bytes_that_no_read_needs),
        TEST(damage_is_told_without_the_keys_of_rows),
        TEST(what_power_loss_leaves_of_logs_is_no_damage),
        TEST(a_file_that_was_there_is_not_written_to),
        TEST(a_header_is_on_the_disk_before_anything_behind_it),
        TEST(no_stream_is_used_twice_where_logs_are_torn_and_stores_opened_again),
        TEST(nothing_is_written_behind_a_header_that_could_not_be_synced),
        TEST(a_periodic_sync_that_fails_is_the_last_and_vouches_for_nothing),
    };
    return sodium_init() < 0 ? 1 : cmocka_run_group_tests(tests, NULL, NULL);
}
