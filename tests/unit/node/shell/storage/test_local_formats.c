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
        assert_int_equal(local_formats_check(engine, text, sizeof text), COLUMBA_OK);
        row_put(engine, cases[i].table, 2, 77);
        assert_int_equal(local_formats_check(engine, text, sizeof text), ERR_NEWER_FORMAT);
        assert_non_null(strstr(text, cases[i].said));
        engine->table->close(engine);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(an_unknown_row_among_known_ones_is_named)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
