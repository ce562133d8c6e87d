/* A replica-local row of an unknown format stops the start; it is never skipped in silence. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "node/core/state.h"
#include "node/shell/storage/local_formats.h"
#include "node/store/row/key.h"

static void row_put(struct engine *engine, enum local_table table, uint64_t sequence,
                    uint8_t format)
{
    const struct id host = {{(uint8_t)sequence}};
    const struct key_bytes key =
        table == LOCAL_HINTED ? local_hinted_key(&host) : local_sequence_key(table, sequence);
    struct engine_batch *batch = engine->table->batch_create(engine);
    engine->table->batch_put(batch, key_slice(&key), slice_of(&format, 1));
    assert_int_equal(engine->table->commit(engine, batch, true), COLUMBA_OK);
    engine->table->batch_destroy(batch);
}

static void an_unknown_row_among_known_ones_is_named(void **state)
{
    (void)state;
    static const struct {
        const char *said;
        enum local_table table;
        uint8_t format;
    } cases[] = {{"outbox has a row in format 77", LOCAL_OUTBOX, OUTBOX_ROW_FORMAT},
                 {"events has a row in format 77", LOCAL_ARRIVAL, USER_LOG_FORMAT},
                 {"totals has a row in format 77", LOCAL_HINTED, HINTED_ROW_FORMAT},
                 {"tasks has a row in format 77", LOCAL_TASK, TASK_ROW_FORMAT}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        char text[400] = "";
        struct engine *engine = engine_memory_open(memory_system());
        row_put(engine, cases[i].table, 1, cases[i].format);
        row_put(engine, cases[i].table, 3, cases[i].format);
        assert_int_equal(local_formats_check(engine, 1, text, sizeof text), COLUMBA_OK);
        row_put(engine, cases[i].table, 2, 77); /* by another release, in start 2 */
        assert_int_equal(local_formats_check(engine, 3, text, sizeof text), ERR_NEWER_FORMAT);
        assert_int_equal(local_formats_check(engine, 4, text, sizeof text), ERR_NEWER_FORMAT);
        assert_non_null(strstr(text, cases[i].said));
        engine->table->close(engine);
    }
}

static unsigned scans;
static enum columba_error scan_error;

static enum columba_error scan_count(struct engine *engine, const struct engine_scan *scan)
{
    (void)engine;
    (void)scan;
    scans++;
    return scan_error;
}

static bool start_scans(struct engine *engine, uint64_t start_count)
{
    char text[400];
    scans = 0;
    assert_int_equal(local_formats_check(engine, start_count, text, sizeof text), COLUMBA_OK);
    return scans > 0;
}

static void marker_put(struct engine *engine, uint8_t start_count, uint8_t task_format)
{
    const struct key_bytes key = local_meta_key("checked");
    const uint8_t marker[] = {[7] = start_count, LOCAL_OUTBOX,    OUTBOX_ROW_FORMAT,
                              LOCAL_ARRIVAL,     USER_LOG_FORMAT, LOCAL_HINTED,
                              HINTED_ROW_FORMAT, LOCAL_TASK,      task_format};
    struct engine_batch *batch = engine->table->batch_create(engine);
    engine->table->batch_put(batch, key_slice(&key), slice_of(marker, sizeof marker));
    assert_int_equal(engine->table->commit(engine, batch, true), COLUMBA_OK);
    engine->table->batch_destroy(batch);
}

static void only_a_full_check_of_the_same_formats_saves_the_next_scan(void **state)
{
    (void)state;
    struct engine *engine = engine_memory_open(memory_system());
    const struct engine_table *original = engine->table;
    struct engine_table counting = *original;
    counting.scan = scan_count;
    engine->table = &counting;
    scan_error = ERR_IO;
    assert_true(start_scans(engine, 1));
    scan_error = COLUMBA_OK;
    assert_true(start_scans(engine, 2));
    assert_false(start_scans(engine, 3));
    assert_false(start_scans(engine, 4));
    marker_put(engine, 5, TASK_ROW_FORMAT);
    assert_false(start_scans(engine, 6));
    marker_put(engine, 7, TASK_ROW_FORMAT + 1);
    assert_true(start_scans(engine, 8));
    engine->table = original;
    engine->table->close(engine);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_unknown_row_among_known_ones_is_named),
        cmocka_unit_test(only_a_full_check_of_the_same_formats_saves_the_next_scan)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
