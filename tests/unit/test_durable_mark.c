/* The mark of how far the log is synced: a write that the power tears costs that write alone. */
#include "engine_disk.h"

#include "node/store/durable_mark.h"

#define SLOT_BYTES 4096

static struct durable_mark mark;

static int make(void **state)
{
    make_directory(state);
    return durable_mark_open(&mark, directory, false, text) != COLUMBA_OK;
}

static int destroy(void **state)
{
    durable_mark_close(&mark);
    return remove_directory(state);
}

/* What a start finds after the next write was torn. */
static uint64_t after_a_torn_write(void)
{
    struct durable_mark found;
    assert_int_equal(pwrite(mark.fd, "torn", 4, (off_t)mark.slot * SLOT_BYTES + 12), 4);
    assert_int_equal(durable_mark_open(&found, directory, true, text), COLUMBA_OK);
    durable_mark_close(&found);
    return found.sequence;
}

static void what_is_synced_is_not_written_over(void **state)
{
    (void)state;
    for (uint64_t sequence = 1; sequence <= 3; sequence++) {
        mark.synced_ns -= UINT64_C(2000000000); /* a sync is due */
        durable_mark_set(&mark, sequence);
        assert_int_equal(mark.synced_sequence, sequence);
        assert_int_equal(after_a_torn_write(), sequence);
    }
    durable_mark_close(&mark);
    assert_int_equal(durable_mark_open(&mark, directory, true, text), COLUMBA_OK);
    assert_int_equal(after_a_torn_write(), 3);
}

/* The disk was full at the first start, say. */
static void a_mark_that_was_begun_and_not_written_is_made_anew(void **state)
{
    (void)state;
    uint64_t sequence;
    assert_int_equal(ftruncate(mark.fd, 0), 0);
    durable_mark_close(&mark);
    assert_int_equal(durable_mark_open(&mark, directory, false, text), COLUMBA_OK);
    assert_int_equal(durable_mark_read(directory, &sequence, text), COLUMBA_OK);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(what_is_synced_is_not_written_over, make, destroy),
        cmocka_unit_test_setup_teardown(a_mark_that_was_begun_and_not_written_is_made_anew, make,
                                        destroy),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
