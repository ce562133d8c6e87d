/* Expired text leaves the disk without an operator, on a quiet store and on a busy one. */
#include "engine_disk.h"

#include <stdatomic.h>
#include <time.h>

#include "base/id.h"
#include "node/store/row/key.h"
#include "node/store/row/message_end.h"

#define HOUR_S 3600u
#define DAY_S (24u * HOUR_S)
#define BODY_BYTES 2048u
#define POLLS_MAX 6000u

static atomic_uint_fast64_t now_s = 1767225600;

/* RocksDB dates its tables with this. */
/* NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name) */
__attribute__((visibility("default"))) time_t time(time_t *out_time)
{
    const time_t now = (time_t)now_s;
    if (out_time != NULL) {
        *out_time = now;
    }
    return now;
}

/* As the node's timer does. */
static struct engine_stats engine_poll(struct engine *engine)
{
    struct engine_stats stats;
    engine->table->forget(engine, now_s * 1000);
    nanosleep(&(struct timespec){.tv_nsec = 5000000}, NULL);
    engine->table->stats(engine, &stats);
    return stats;
}

static void tables_await(struct engine *engine, uint64_t least_bytes, uint64_t most_bytes)
{
    uint64_t bytes = engine_poll(engine).bytes_on_disk;
    for (unsigned i = 0; i < POLLS_MAX && (bytes < least_bytes || bytes > most_bytes); i++) {
        bytes = engine_poll(engine).bytes_on_disk;
    }
    assert_in_range(bytes, least_bytes, most_bytes);
}

/* One to each of `count` conversations. */
static void messages_write(struct engine *engine, unsigned count, uint32_t lifetime_s)
{
    static uint32_t seed;
    struct engine_batch *batch = engine->table->batch_create(engine);
    for (unsigned i = 0; i < count; i++) {
        uint8_t bytes[BODY_BYTES];
        uint8_t buffer[2 * BODY_BYTES];
        struct kept room;
        struct row_writer row;
        struct row_key key = {.token = i, .table = TABLE_MESSAGE, .clustering_size = ID_BYTES};
        seed++;
        const struct slice body = noise_bytes(bytes, sizeof bytes, seed);
        const struct cell kept = kept_cell(body, lifetime_s, &room);
        const struct id message = message_id_make(now_s * 1000, i, &key.partition);
        clustering_of_id(TABLE_MESSAGE, &message, key.clustering);
        const struct key_bytes encoded = row_key_encode(&key);
        row_writer_init(&row, buffer, sizeof buffer);
        row_writer_cell(
            &row, &(struct cell){.column = COLUMN_MESSAGE_CONTENT, .timestamp = 1, .value = body});
        row_writer_cell(&row, &kept);
        engine->table->batch_merge(batch, key_slice(&encoded), row_writer_done(&row));
    }
    assert_int_equal(engine->table->commit(engine, batch, false), COLUMBA_OK);
    engine->table->batch_destroy(batch);
}

static void an_idle_store_flushes_after_a_day_and_drops_expired_text_after_a_month(void **state)
{
    (void)state;
    const unsigned count = 100;
    const uint64_t text_bytes = (uint64_t)count * BODY_BYTES;
    struct engine *engine = opened();
    messages_write(engine, count, 2 * DAY_S);
    assert_int_equal(engine_poll(engine).bytes_on_disk, 0);
    now_s += DAY_S - 1;
    assert_int_equal(engine_poll(engine).bytes_on_disk, 0);
    now_s += 1;
    tables_await(engine, text_bytes, 2 * text_bytes);
    /* First, or the flush's thread could find the table old before its text has expired. */
    engine->table->forget(engine, (now_s + DAY_S) * 1000);
    now_s += UINT64_C(31) * DAY_S;
    tables_await(engine, 1, text_bytes / 10);
    engine->table->close(engine);
}

/* The second table is never the oldest of its keys, so rewriting it alone would drop nothing. */
static void a_store_that_never_fills_level_0_drops_expired_text_too(void **state)
{
    (void)state;
    const unsigned count = 100;
    const uint64_t text_bytes = (uint64_t)count * BODY_BYTES;
    struct engine *engine = opened();
    (void)engine_poll(engine);
    for (unsigned table = 0; table < 2; table++) {
        messages_write(engine, count, HOUR_S);
        assert_int_equal(engine->table->flush(engine), COLUMBA_OK);
    }
    now_s += UINT64_C(31) * DAY_S;
    tables_await(engine, 1, text_bytes / 4);
    engine->table->close(engine);
}

/* Remnants stay here, because purging them is the core's job (test_solo_upkeep.c). */
static void a_steady_load_keeps_little_more_text_than_its_retention_holds(void **state)
{
    (void)state;
    const unsigned hourly = 200;
    const unsigned retention_hours = 24;
    const uint64_t live_bytes = (uint64_t)hourly * retention_hours * BODY_BYTES;
    struct engine *engine = opened();
    for (unsigned hour = 1; hour <= 10 * retention_hours; hour++) {
        messages_write(engine, hourly, retention_hours * HOUR_S);
        now_s += HOUR_S;
        tables_await(engine, hour > retention_hours ? live_bytes / 2 : 0, 3 * live_bytes);
    }
    engine->table->close(engine);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(
            an_idle_store_flushes_after_a_day_and_drops_expired_text_after_a_month, make_directory,
            remove_directory),
        cmocka_unit_test_setup_teardown(a_store_that_never_fills_level_0_drops_expired_text_too,
                                        make_directory, remove_directory),
        cmocka_unit_test_setup_teardown(
            a_steady_load_keeps_little_more_text_than_its_retention_holds, make_directory,
            remove_directory),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
