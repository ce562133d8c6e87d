/*
 * What was synced is there at the next start, or the start is refused with a sentence that says so:
 * logs that are deleted, cut, damaged or older than they should be.
 */
#include <dirent.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/limits.h"
#include "engine_disk.h"
#include "node/store/row/key.h"
#include "node/store/files/log_frames.h"
#include "node/store/row/row.h"

#define VALUE_BYTES 1000u

static unsigned syncs;

/* In front of the C library's: what the engine asks of the disk is counted. */
__attribute__((visibility("default"))) int fdatasync(int fd)
{
    syncs++;
    return (int)syscall(SYS_fdatasync, fd);
}

static void closed(struct engine *engine)
{
    engine->table->close(engine);
}

static void put(struct engine *engine, unsigned number, bool sync)
{
    static const uint8_t value[VALUE_BYTES];
    char key[16];
    snprintf(key, sizeof key, "key%06u", number);
    struct engine_batch *batch = engine->table->batch_create(engine);
    engine->table->batch_put(batch, slice_of_text(key), slice_of(value, sizeof value));
    assert_int_equal(engine->table->commit(engine, batch, sync), COLUMBA_OK);
    engine->table->batch_destroy(batch);
}

static void put_many(struct engine *engine, unsigned from, unsigned count, bool sync)
{
    for (unsigned i = from; i < from + count; i++) {
        put(engine, i, sync);
    }
}

static bool count_row(void *context, struct slice key, struct slice value)
{
    (void)key;
    assert_int_equal(value.size, VALUE_BYTES);
    ++*(unsigned *)context;
    return true;
}

static unsigned rows(struct engine *engine)
{
    unsigned count = 0;
    const struct engine_scan scan = {.space = SPACE_LOCAL,
                                     .tier = TIER_ALL,
                                     .begin = slice_of_text("key"),
                                     .end = slice_of_text("kez"),
                                     .visit = count_row,
                                     .context = &count};
    assert_int_equal(engine->table->scan(engine, &scan), COLUMBA_OK);
    return count;
}

/* The path of the log with the greatest number, or with the least. */
static char *log_path(bool newest)
{
    static char path[4096];
    char found[64] = "";
    DIR *files = opendir(directory);
    assert_non_null(files);
    for (struct dirent *file; (file = readdir(files)) != NULL;) {
        size_t size = strlen(file->d_name);
        if (size != 10 || strcmp(file->d_name + size - 4, ".log") != 0) {
            continue;
        }
        int order = strcmp(file->d_name, found);
        if (found[0] == '\0' || (newest ? order > 0 : order < 0)) {
            memcpy(found, file->d_name, size + 1);
        }
    }
    closedir(files);
    assert_string_not_equal(found, "");
    snprintf(path, sizeof path, "%s/%s", directory, found);
    return path;
}

static off_t file_bytes(const char *path)
{
    struct stat status;
    assert_int_equal(stat(path, &status), 0);
    return status.st_size;
}

static void refused(const char *expected)
{
    struct engine *engine = NULL;
    assert_int_equal(open_engine(&engine), ERR_CORRUPT);
    if (strstr(text, expected) == NULL || strstr(text, "--rebuild") == NULL) {
        fail_msg("expected \"%s\" and what to do in: %s", expected, text);
    }
}

static void what_was_written_is_there_at_the_next_start(void **state)
{
    (void)state;
    struct engine *engine = opened();
    put_many(engine, 0, 10, true);
    put_many(engine, 10, 10, false);
    closed(engine);
    engine = opened();
    assert_int_equal(rows(engine), 20);
    closed(engine);
}

static void a_log_that_is_gone_is_noticed(void **state)
{
    (void)state;
    struct engine *engine = opened();
    put_many(engine, 0, 10, true);
    assert_int_equal(engine->table->flush(engine), COLUMBA_OK);
    put_many(engine, 10, 1, true);
    closed(engine);
    assert_int_equal(unlink(log_path(true)), 0);
    refused("write-ahead log");
    refused("write-ahead log"); /* and not taken as whole the second time */
}

/* Wherever the cut is: on the edge of a record it looks like a log that was not written further. */
static void a_log_that_was_cut_is_noticed_wherever(void **state)
{
    (void)state;
    struct engine *engine = opened();
    put_many(engine, 0, 5, true);
    off_t edge = file_bytes(log_path(true));
    put_many(engine, 5, 1, true);
    closed(engine);
    off_t end = file_bytes(log_path(true));
    const off_t cuts[] = {end - 1, edge + VALUE_BYTES / 2, edge, edge - 1, 0};
    for (unsigned i = 0; i < sizeof cuts / sizeof *cuts; i++) {
        assert_int_equal(truncate(log_path(true), cuts[i]), 0);
        refused(i < 3 ? "ends at write 5, but write 6 had been synced" : "write-ahead log");
    }
}

static void a_torn_end_that_was_never_synced_is_no_damage(void **state)
{
    (void)state;
    struct engine *engine = opened();
    put_many(engine, 0, 5, true);
    off_t synced = file_bytes(log_path(true));
    put_many(engine, 5, 5, false);
    closed(engine);
    assert_int_equal(truncate(log_path(true), synced + VALUE_BYTES * 2), 0);
    engine = opened();
    assert_in_range(rows(engine), 5, 9);
    closed(engine);
}

/* Of a record's head: with these it seems to be of an earlier use of the file, or to go on behind
 * its end. RocksDB leaves the rest of the log out then, and says nothing. */
enum { SIZE_HIGH_AT = 5, SIZE_BIT = 0x80, TYPE_AT = 6, TYPE_BIT = 0x04 };

static void a_check_notices_a_record_that_only_looks_torn(void **state)
{
    (void)state;
    struct engine *engine = opened();
    put_many(engine, 0, 5, true);
    closed(engine);
    assert_false(flip_is_noticed(log_path(true), 0, 0));
    assert_true(flip_is_noticed(log_path(true), SIZE_HIGH_AT, SIZE_BIT));
    assert_true(flip_is_noticed(log_path(true), TYPE_AT, TYPE_BIT));
}

/* The older one stays for its row of the rows space. */
static void two_logs_write(void)
{
    const struct key_bytes key = row_key_encode(&(struct row_key){.table = TABLE_CONVERSATION});
    struct engine *engine = opened();
    struct engine_batch *batch = engine->table->batch_create(engine);
    engine->table->batch_drop(batch, key_slice(&key));
    assert_int_equal(engine->table->commit(engine, batch, false), COLUMBA_OK);
    engine->table->batch_destroy(batch);
    put_many(engine, 0, 1200, false); /* more than a memtable */
    put(engine, 1200, true);
    closed(engine);
}

static off_t last_record_at(const char *path)
{
    uint8_t head[LOG_HEAD_BYTES];
    off_t last = 0;
    FILE *file = fopen(path, "r");
    for (off_t at = (file_bytes(path) - 1) / LOG_BLOCK_BYTES * LOG_BLOCK_BYTES;
         pread(fileno(file), head, sizeof head, at) > 0; at += (off_t)log_record_bytes(head)) {
        last = at;
    }
    fclose(file);
    return last;
}

/* The newest log ends where it should. */
static void an_older_log_that_breaks_off_is_noticed(void **state)
{
    (void)state;
    char older[4096];
    two_logs_write();
    snprintf(older, sizeof older, "%s", log_path(false));
    assert_string_not_equal(older, log_path(true));
    const struct {
        off_t at;
        int bit;
    } places[] = {{TYPE_AT, TYPE_BIT}, {last_record_at(older) + SIZE_HIGH_AT, SIZE_BIT}};
    for (size_t i = 0; i < sizeof places / sizeof *places; i++) {
        bits_flip(older, places[i].at, places[i].bit);
        refused("corrupt");
        bits_flip(older, places[i].at, places[i].bit);
    }
    struct engine *engine = opened();
    assert_int_equal(rows(engine), 1201);
    closed(engine);
}

static void a_log_that_lacks_only_its_last_synced_write_is_refused_and_kept(void **state)
{
    (void)state;
    struct engine *engine = opened();
    put_many(engine, 0, 5, true);
    closed(engine);
    const off_t at = last_record_at(log_path(true)) + TYPE_AT;
    bits_flip(log_path(true), at, TYPE_BIT);
    refused("ends at write 4, but write 5 had been synced");
    bits_flip(log_path(true), at, TYPE_BIT);
    engine = opened();
    assert_int_equal(rows(engine), 5);
    closed(engine);
}

/* Told to pass over damage, RocksDB would read that record again for ever. */
static void what_lies_behind_a_rotten_type_is_salvaged(void **state)
{
    (void)state;
    struct engine *engine = opened();
    put_many(engine, 0, 40, true); /* more than a block */
    closed(engine);
    bits_flip(log_path(true), TYPE_AT, TYPE_BIT);
    refused("corrupt");
    assert_int_equal(
        engine_rocksdb_open_to_read(directory, NULL, READING_TO_SALVAGE, &engine, text),
        COLUMBA_OK);
    assert_in_range(rows(engine), 1, 39);
    closed(engine);
}

/* They are the only bytes of a log that no check covers. */
static void the_zeros_that_fill_a_block_carry_nothing(void **state)
{
    (void)state;
    static const uint8_t filler[LOG_BLOCK_BYTES];
    const off_t head_bytes = 28; /* of the record, the commit and the row, with a key of 3 bytes */
    const off_t zeros_at = LOG_BLOCK_BYTES - (LOG_HEAD_BYTES - 1);
    struct engine *engine = opened();
    struct engine_batch *batch = engine->table->batch_create(engine);
    engine->table->batch_put(batch, slice_of_text("far"),
                             slice_of(filler, (size_t)(zeros_at - head_bytes)));
    assert_int_equal(engine->table->commit(engine, batch, true), COLUMBA_OK);
    engine->table->batch_destroy(batch);
    assert_int_equal(file_bytes(log_path(true)), zeros_at);
    put_many(engine, 0, 3, true);
    closed(engine);
    assert_true(flip_is_noticed(log_path(true), zeros_at - 1, 1));
    assert_true(flip_is_noticed(log_path(true), LOG_BLOCK_BYTES, 1));
    for (off_t at = zeros_at; at < LOG_BLOCK_BYTES; at++) {
        bits_flip(log_path(true), at, 0xff);
    }
    engine = opened();
    assert_int_equal(rows(engine), 3);
    closed(engine);
}

#define SECTOR_BYTES 512

/* A sector that has not arrived has what it had before; the file ends with the last one that has.
 */
static void sectors_keep(const char *path, off_t synced, unsigned arrived)
{
    static const uint8_t zeros[SECTOR_BYTES];
    const off_t end = file_bytes(path);
    off_t kept = synced;
    FILE *file = fopen(path, "r+");
    assert_non_null(file);
    for (off_t at = synced, next; at < end; at = next, arrived >>= 1) {
        next = (at / SECTOR_BYTES + 1) * SECTOR_BYTES;
        next = next < end ? next : end;
        if (arrived & 1) {
            kept = next;
            continue;
        }
        assert_int_equal(fseek(file, at, SEEK_SET), 0);
        assert_int_equal(fwrite(zeros, (size_t)(next - at), 1, file), 1);
    }
    assert_int_equal(fclose(file), 0);
    assert_int_equal(truncate(path, kept), 0);
}

/* One row that is synced, then a commit of two in four sectors, of which these arrive. */
static enum columba_error open_torn(unsigned arrived, unsigned *out_rows)
{
    uint8_t value[VALUE_BYTES];
    memset(value, 0xa5, sizeof value);
    remove_directory(NULL);
    make_directory(NULL);
    struct engine *engine = opened();
    put(engine, 0, true);
    const off_t synced = file_bytes(log_path(true));
    struct engine_batch *batch = engine->table->batch_create(engine);
    engine->table->batch_put(batch, slice_of_text("key1"), slice_of(value, sizeof value));
    engine->table->batch_put(batch, slice_of_text("key2"), slice_of(value, sizeof value));
    assert_int_equal(engine->table->commit(engine, batch, false), COLUMBA_OK);
    engine->table->batch_destroy(batch);
    closed(engine);
    assert_int_equal((file_bytes(log_path(true)) - 1) / SECTOR_BYTES - synced / SECTOR_BYTES, 3);
    sectors_keep(log_path(true), synced, arrived);
    enum columba_error error = open_engine(&engine);
    if (error != COLUMBA_OK) {
        assert_int_equal(
            engine_rocksdb_open_to_read(directory, NULL, READING_TO_SALVAGE, &engine, text),
            COLUMBA_OK);
    }
    *out_rows = rows(engine);
    closed(engine);
    return error;
}

/* What the simulator's disks go by (tests/sim/host/host_log.c). */
static void of_a_torn_commit_nothing_counts_and_nothing_before_it_is_lost(void **state)
{
    (void)state;
    for (unsigned arrived = 0; arrived < 16; arrived++) {
        unsigned count;
        bool has_head = (arrived & 1) != 0;
        bool has_hole = (arrived & (arrived + 1)) != 0;
        bool is_refused = has_head && has_hole && (arrived & 8) != 0;
        assert_int_equal(open_torn(arrived, &count), is_refused ? ERR_CORRUPT : COLUMBA_OK);
        assert_int_equal(count, arrived == 15 ? 3 : 1);
    }
}

static void damage_in_the_middle_of_the_log_is_noticed(void **state)
{
    (void)state;
    struct engine *engine = opened();
    put_many(engine, 0, 20, true);
    closed(engine);
    bits_flip(log_path(true), file_bytes(log_path(true)) / 2, 0x55);
    refused("corrupt");
}

/* Nothing was synced, so the mark cannot tell: the log's own checksums must. */
static void damage_before_what_is_whole_is_never_passed_over(void **state)
{
    (void)state;
    struct engine *engine = opened();
    put_many(engine, 0, 20, false);
    closed(engine);
    bits_flip(log_path(true), VALUE_BYTES / 2, 0x55);
    refused("corrupt");
}

/* A row of the other space, which is never flushed: the first log stays needed. */
static void log_keep(struct engine *engine)
{
    static const uint8_t row[] = {ROW_FORMAT};
    const struct row_key row_key = {.token = 1, .table = TABLE_CONVERSATION};
    struct key_bytes key = row_key_encode(&row_key);
    struct engine_batch *batch = engine->table->batch_create(engine);
    engine->table->batch_merge(batch, key_slice(&key), slice_of(row, sizeof row));
    assert_int_equal(engine->table->commit(engine, batch, true), COLUMBA_OK);
    engine->table->batch_destroy(batch);
}

static void an_older_log_that_is_gone_or_cut_is_noticed(void **state)
{
    (void)state;
    for (unsigned is_cut = 0; is_cut < 2; is_cut++) {
        struct engine *engine = opened();
        log_keep(engine);
        put_many(engine, 1000 * (is_cut + 1), 2500, false);
        assert_int_equal(engine->table->sync(engine), COLUMBA_OK);
        char *oldest = strdup(log_path(false));
        assert_string_not_equal(oldest, log_path(true));
        closed(engine);
        assert_int_equal(is_cut ? truncate(oldest, file_bytes(oldest) / 2) : unlink(oldest), 0);
        refused("log");
        free(oldest);
        remove_directory(state);
        make_directory(state);
    }
}

static void a_database_that_is_gone_is_not_made_anew(void **state)
{
    (void)state;
    char path[4096];
    struct engine *engine = opened();
    put_many(engine, 0, 1, true);
    closed(engine);
    snprintf(path, sizeof path, "%s/CURRENT", directory);
    assert_int_equal(unlink(path), 0);
    refused("is missing");
}

static void a_mark_that_is_gone_or_damaged_is_told(void **state)
{
    (void)state;
    char path[4096];
    struct engine *engine = opened();
    put_many(engine, 0, 1, true);
    closed(engine);
    snprintf(path, sizeof path, "%s/DURABLE", directory);
    bits_flip(path, 3, 0x55);
    engine = opened(); /* the other slot is whole */
    closed(engine);
    bits_flip(path, 4096 + 3, 0x55);
    refused("corrupt");
    assert_int_equal(unlink(path), 0);
    refused("DURABLE");
}

/* The sync reaches the disk, and what it covered is held to from then on. */
static void a_sync_is_one(void **state)
{
    (void)state;
    struct engine *engine = opened();
    unsigned before = syncs;
    put_many(engine, 0, 10, false);
    assert_int_equal(syncs, before);
    assert_int_equal(engine->table->sync(engine), COLUMBA_OK);
    assert_true(syncs > before);
    before = syncs;
    put(engine, 10, true);
    assert_true(syncs > before);
    closed(engine);
}

static void a_periodic_sync_counts_as_synced(void **state)
{
    (void)state;
    struct engine *engine = opened();
    put_many(engine, 0, 10, false);
    assert_int_equal(engine->table->sync(engine), COLUMBA_OK);
    closed(engine);
    assert_int_equal(truncate(log_path(true), 0), 0);
    refused("write-ahead log");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, make_directory, remove_directory)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(what_was_written_is_there_at_the_next_start),
        TEST(a_log_that_is_gone_is_noticed),
        TEST(a_log_that_was_cut_is_noticed_wherever),
        TEST(a_torn_end_that_was_never_synced_is_no_damage),
        TEST(a_check_notices_a_record_that_only_looks_torn),
        TEST(an_older_log_that_breaks_off_is_noticed),
        TEST(a_log_that_lacks_only_its_last_synced_write_is_refused_and_kept),
        TEST(what_lies_behind_a_rotten_type_is_salvaged),
        TEST(the_zeros_that_fill_a_block_carry_nothing),
        TEST(of_a_torn_commit_nothing_counts_and_nothing_before_it_is_lost),
        TEST(damage_in_the_middle_of_the_log_is_noticed),
        TEST(damage_before_what_is_whole_is_never_passed_over),
        TEST(an_older_log_that_is_gone_or_cut_is_noticed),
        TEST(a_database_that_is_gone_is_not_made_anew),
        TEST(a_mark_that_is_gone_or_damaged_is_told),
        TEST(a_sync_is_one),
        TEST(a_periodic_sync_counts_as_synced),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
