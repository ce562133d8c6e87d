/* Rows that go straight into tables, with and without encryption. */
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <sys/resource.h>
#include <sys/stat.h>

#include "base/data_keys.h"
#include "engine_disk.h"
#include "node/store/rocksdb/engine_rocksdb.h"
#include "node/store/row/key.h"
#include "node/store/row/row.h"

#define WORD "heron"
#define CONTENT_BYTES 1000U
#define ROWS 900U

static const struct data_keys keys = {1, {{.id = {0xaa}, .secret = {1}}}};

static struct key_bytes message_key(uint64_t token)
{
    return row_key_encode(
        &(struct row_key){.token = token, .table = TABLE_MESSAGE, .clustering_size = ID_BYTES});
}

static enum columba_error committed(struct engine *engine, struct engine_batch *batch)
{
    const enum columba_error error = engine->table->commit(engine, batch, false);
    engine->table->batch_destroy(batch);
    return error;
}

static enum columba_error table_end(struct engine *engine)
{
    struct engine_batch *batch = engine->table->batch_create(engine);
    engine->table->batch_ingest_end(batch);
    return committed(engine, batch);
}

static enum columba_error row_ingest(struct engine *engine, uint64_t token)
{
    uint8_t content[CONTENT_BYTES] = WORD;
    uint8_t buffer[2 * CONTENT_BYTES];
    struct row_writer row;
    const struct key_bytes key = message_key(token);
    noise_bytes(content + sizeof WORD, sizeof content - sizeof WORD, token);
    row_writer_init(&row, buffer, sizeof buffer);
    row_writer_cell(&row, &(struct cell){.column = COLUMN_MESSAGE_CONTENT,
                                         .timestamp = 1,
                                         .value = slice_of(content, sizeof content)});
    struct engine_batch *batch = engine->table->batch_create(engine);
    engine->table->batch_ingest(batch, key_slice(&key), row_writer_done(&row));
    return committed(engine, batch);
}

static enum columba_error rows_ingest(struct engine *engine, unsigned count)
{
    enum columba_error error = COLUMBA_OK;
    for (unsigned i = 0; i < count && error == COLUMBA_OK; i++) {
        error = row_ingest(engine, i);
    }
    return error == COLUMBA_OK ? table_end(engine) : error;
}

/* Of the closed store, which must be sound. */
static struct check_result checked(void)
{
    struct check_result result = {0};
    struct engine *engine = NULL;
    assert_int_equal(
        engine_rocksdb_open_to_read(directory, engine_keys, READING_TO_CHECK, &engine, text),
        COLUMBA_OK);
    assert_int_equal(check_store(engine, &(struct check_watch){.damaged = damage_keep}, &result),
                     COLUMBA_OK);
    engine->table->close(engine);
    assert_string_equal(text, "");
    return result;
}

static bool shows_word(const char *path)
{
    static uint8_t bytes[2 * MIB];
    FILE *file = fopen(path, "re");
    assert_non_null(file);
    const size_t size = fread(bytes, 1, sizeof bytes, file);
    assert_int_equal(fclose(file), 0);
    return memmem(bytes, size, WORD, strlen(WORD)) != NULL;
}

static const char *unfinished_path(void)
{
    static char path[PATH_MAX];
    snprintf(path, sizeof path, "%s/ingest.sst", directory);
    return path;
}

static void rows_go_only_into_tables_that_have_sums(void **state)
{
    (void)state;
    struct engine_stats stats;
    struct engine *engine = opened();
    assert_int_equal(rows_ingest(engine, ROWS), COLUMBA_OK);
    engine->table->stats(engine, &stats);
    engine->table->close(engine);
    assert_in_range(stats.bytes_in_memory, 0, CONTENT_BYTES * 100);
    assert_int_equal(stats.compaction_pending_bytes, 0);
    assert_int_equal(files_count("*.sst"), 1);
    assert_false(shows_word(path_of("*.log")));
    assert_int_equal(shows_word(path_of("*.sst")), engine_keys == NULL);
    assert_int_equal(checked().rows, ROWS);
    assert_in_range(checked().file_bytes, stats.bytes_on_disk, 2 * stats.bytes_on_disk);
}

static bool columns_note(void *context, struct slice key, struct slice row)
{
    (void)key;
    struct cell cell;
    unsigned *count = context;
    *count += row_find(row, COLUMN_MESSAGE_CONTENT, &cell);
    *count += row_find(row, COLUMN_MESSAGE_EDITED, &cell);
    return true;
}

/* Of the first partition, whose scans share a cursor. */
static unsigned columns_count(struct engine *engine)
{
    unsigned count = 0;
    const struct key_bytes key = message_key(0);
    struct key_bytes end = key;
    end.bytes[end.size - 1]++;
    const struct engine_scan scan = {.space = SPACE_ROWS,
                                     .tier = TIER_ALL,
                                     .begin = slice_of(key.bytes, key.size - 1),
                                     .end = key_slice(&end),
                                     .visit = columns_note,
                                     .context = &count};
    assert_int_equal(engine->table->scan(engine, &scan), COLUMBA_OK);
    return count;
}

static void a_scan_finds_what_was_ingested_since_the_last_one(void **state)
{
    (void)state;
    struct engine *engine = opened();
    assert_int_equal(columns_count(engine), 0);
    assert_int_equal(rows_ingest(engine, 1), COLUMBA_OK);
    assert_int_equal(columns_count(engine), 1);
    engine->table->close(engine);
}

/* RocksDB gives such a table a sequence number, which it may write into the finished file. */
static void a_table_merges_with_what_is_there_and_still_matches_its_sum(void **state)
{
    (void)state;
    uint8_t buffer[CONTENT_BYTES];
    struct row_writer row;
    const struct key_bytes key = message_key(0);
    row_writer_init(&row, buffer, sizeof buffer);
    row_writer_cell(&row, &(struct cell){.column = COLUMN_MESSAGE_EDITED, .timestamp = 2});
    struct engine *engine = opened();
    struct engine_batch *batch = engine->table->batch_create(engine);
    engine->table->batch_merge(batch, key_slice(&key), row_writer_done(&row));
    assert_int_equal(engine->table->commit(engine, batch, true), COLUMBA_OK);
    engine->table->batch_destroy(batch);
    assert_int_equal(rows_ingest(engine, 10), COLUMBA_OK);
    assert_int_equal(rows_ingest(engine, 20), COLUMBA_OK);
    engine->table->close(engine);
    assert_int_equal(checked().rows, 20);
    engine = opened();
    assert_int_equal(columns_count(engine), 2);
    engine->table->close(engine);
}

static void a_key_that_does_not_ascend_begins_another_table(void **state)
{
    (void)state;
    struct engine *engine = opened();
    assert_int_equal(row_ingest(engine, 2), COLUMBA_OK);
    assert_int_equal(row_ingest(engine, 1), COLUMBA_OK);
    assert_int_equal(row_ingest(engine, 1), COLUMBA_OK);
    assert_int_equal(table_end(engine), COLUMBA_OK);
    engine->table->close(engine);
    assert_int_equal(checked().rows, 2);
}

static void an_unfinished_table_is_deleted_and_a_linked_one_stays_whole(void **state)
{
    (void)state;
    struct engine *engine = opened();
    assert_int_equal(rows_ingest(engine, 10), COLUMBA_OK);
    assert_int_equal(link(path_of("*.sst"), unfinished_path()), 0);
    assert_int_equal(row_ingest(engine, 10), COLUMBA_OK);
    engine->table->close(engine);
    assert_int_equal(files_count("*.sst"), 1);
    assert_int_equal(checked().rows, 10);

    /* As a crash leaves it. */
    assert_int_equal(link(path_of("*.sst"), unfinished_path()), 0);
    engine = opened();
    engine->table->close(engine);
    assert_int_equal(files_count("*.sst"), 1);
    assert_int_equal(checked().rows, 10);
}

static void a_table_that_cannot_be_written_fails_the_store(void **state)
{
    (void)state;
    struct rlimit before;
    struct engine *engine = opened();
    assert_int_equal(getrlimit(RLIMIT_FSIZE, &before), 0);
    assert_ptr_not_equal(signal(SIGXFSZ, SIG_IGN), SIG_ERR);
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &(struct rlimit){MIB / 2, before.rlim_max}), 0);
    const enum columba_error error = rows_ingest(engine, ROWS);
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &before), 0);
    assert_int_equal(error, ERR_IO);
    assert_int_equal(row_ingest(engine, ROWS), ERR_IO);
    assert_int_equal(table_end(engine), ERR_IO);
    assert_int_equal(engine->table->sync(engine), ERR_IO);
    engine->table->failure(engine, text);
    assert_non_null(strstr(text, "ingest.sst"));
    engine->table->close(engine);
    assert_int_equal(files_count("*.sst"), 0);
}

static bool work_note(void *context, uint64_t bytes, uint64_t all_bytes)
{
    (void)bytes;
    *(uint64_t *)context = all_bytes;
    return false;
}

/* A compaction announces the same size that the disk's guard goes by. */
static uint64_t watched_bytes(struct engine *engine)
{
    uint64_t bytes = 0;
    assert_int_equal(
        engine->table->compact(engine, &(struct engine_compact_watch){&bytes, work_note}),
        ERR_CANCELLED);
    return bytes;
}

static void an_ingested_table_counts_as_stored_until_it_is_deleted(void **state)
{
    (void)state;
    const uint64_t least = (uint64_t)ROWS * CONTENT_BYTES;
    const uint64_t most = least + least / 4;
    engine_bytes_per_s = UINT64_C(1024) * MIB;
    struct engine *engine = opened();
    assert_int_equal(rows_ingest(engine, ROWS), COLUMBA_OK);
    assert_in_range(watched_bytes(engine), least, most);

    assert_int_equal(rows_ingest(engine, ROWS), COLUMBA_OK);
    assert_in_range(watched_bytes(engine), 2 * least, 2 * most);
    assert_int_equal(engine->table->compact(engine, NULL), COLUMBA_OK);
    /* A thread of RocksDB's deletes the inputs. */
    for (unsigned i = 0; i < 3000 && watched_bytes(engine) > most; i++) {
        usleep(10000);
    }
    assert_in_range(watched_bytes(engine), least, most);
    engine->table->close(engine);

    engine = opened();
    assert_in_range(watched_bytes(engine), least, most);
    engine->table->close(engine);
}

/* One in the last level, and one fewer in level 0 than stop commits. RocksDB does not stall an
 * ingestion, but the write that follows it in the same commit. */
#define TABLES_UNTIL_STALL 36U
/* If level 0 had less than a twentieth of the last level's bytes, RocksDB 9.10 would merge within
 * it, and never begin the slow compaction. */
#define UPPER_ROWS (ROWS / 30)

static atomic_uint tables_ingested;

static void *overlapping_tables_ingest(void *engine)
{
    while (tables_ingested < 2 * TABLES_UNTIL_STALL &&
           rows_ingest(engine, tables_ingested == 0 ? ROWS : UPPER_ROWS) == COLUMBA_OK) {
        tables_ingested++;
    }
    return NULL;
}

static void ingestion_waits_while_compaction_is_far_behind(void **state)
{
    (void)state;
    pthread_t thread;
    engine_bytes_per_s = 1000; /* the first compaction would take a quarter of an hour */
    struct engine *engine = opened();
    assert_int_equal(pthread_create(&thread, NULL, overlapping_tables_ingest, engine), 0);
    for (unsigned i = 0; i < 6000 && tables_ingested < TABLES_UNTIL_STALL; i++) {
        usleep(10000);
    }
    usleep(500000); /* nothing may happen, however long this is */
    const unsigned stalled_at = tables_ingested;
    engine_rocksdb_rate_set(engine, UINT64_C(1024) * MIB);
    assert_int_equal(pthread_join(thread, NULL), 0);
    engine->table->close(engine);
    assert_int_equal(stalled_at, TABLES_UNTIL_STALL);
    assert_int_equal(tables_ingested, 2 * TABLES_UNTIL_STALL);
}

static int plain(void **state)
{
    engine_keys = NULL;
    return make_directory(state);
}

static int encrypted(void **state)
{
    engine_keys = &keys;
    return make_directory(state);
}

#define TEST(name, setup) cmocka_unit_test_setup_teardown(name, setup, remove_directory)
#define BOTH(name) TEST(name, plain), TEST(name, encrypted)

int main(void)
{
    const struct CMUnitTest tests[] = {
        BOTH(rows_go_only_into_tables_that_have_sums),
        BOTH(a_table_merges_with_what_is_there_and_still_matches_its_sum),
        TEST(a_scan_finds_what_was_ingested_since_the_last_one, plain),
        TEST(a_key_that_does_not_ascend_begins_another_table, plain),
        BOTH(an_unfinished_table_is_deleted_and_a_linked_one_stays_whole),
        BOTH(a_table_that_cannot_be_written_fails_the_store),
        BOTH(an_ingested_table_counts_as_stored_until_it_is_deleted),
        TEST(ingestion_waits_while_compaction_is_far_behind, plain),
    };
    return sodium_init() < 0 ? 1 : cmocka_run_group_tests(tests, NULL, NULL);
}
