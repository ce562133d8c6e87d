/* The mark of how far the log is synced: a write that the power tears costs that write alone. */
#include <sys/stat.h>
#include <xxhash.h>

#include "engine_disk.h"

#include "base/bytes.h"
#include "node/store/rocksdb/durable_mark.h"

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

static void slot_put(unsigned slot, const char *magic, uint64_t sequence)
{
    uint8_t bytes[24];
    memcpy(bytes, magic, 8);
    bytes_put_u64_be(bytes + 8, sequence);
    bytes_put_u64_be(bytes + 16, XXH3_64bits(bytes, 16));
    assert_int_equal(pwrite(mark.fd, bytes, sizeof bytes, (off_t)slot * SLOT_BYTES), sizeof bytes);
}

static void the_greatest_of_the_whole_slots_counts_and_the_other_is_written_next(void **state)
{
    (void)state;
    const uint64_t great = UINT64_C(1) << 40;
    uint64_t sequence;
    for (unsigned slot = 0; slot < 2; slot++) {
        slot_put(slot, "colummk1", great);
        slot_put(1 - slot, "colummk1", 7);
        durable_mark_close(&mark);
        assert_int_equal(durable_mark_open(&mark, directory, true, text), COLUMBA_OK);
        assert_int_equal(after_a_torn_write(), great);
        slot_put(1 - slot, "colummk2", great + 1);
        assert_int_equal(durable_mark_read(directory, &sequence, text), COLUMBA_OK);
        assert_int_equal(sequence, great);
        for (off_t at = 0; at < 24; at++) {
            bits_flip(path_of(DURABLE_MARK_FILE), slot * SLOT_BYTES + at, 1);
            assert_int_equal(durable_mark_read(directory, &sequence, text), ERR_CORRUPT);
            bits_flip(path_of(DURABLE_MARK_FILE), slot * SLOT_BYTES + at, 1);
        }
    }
}

static void either_slot_of_a_new_mark_will_do_and_strangers_may_not_write_it(void **state)
{
    (void)state;
    struct stat status;
    const mode_t mask = umask(0);
    durable_mark_close(&mark);
    assert_int_equal(unlink(path_of(DURABLE_MARK_FILE)), 0);
    assert_int_equal(durable_mark_open(&mark, directory, false, text), COLUMBA_OK);
    umask(mask);
    assert_true(fstat(mark.fd, &status) == 0 && (status.st_mode & 0777) == 0640);
    assert_int_equal(after_a_torn_write(), 0);
}

/* It says nothing of what was lost: the next start may find it. */
static void a_mark_that_cannot_be_opened_is_neither_damage_nor_made_anew(void **state)
{
    (void)state;
    struct durable_mark other;
    char path[4096];
    snprintf(path, sizeof path, "%s", path_of(DURABLE_MARK_FILE));
    assert_true(unlink(path) == 0 && mkdir(path, 0700) == 0);
    for (int has_database = 0; has_database < 2; has_database++) {
        assert_int_equal(durable_mark_open(&other, directory, has_database, text), ERR_IO);
        assert_non_null(strstr(text, DURABLE_MARK_FILE " (Is a directory)"));
    }
    assert_int_equal(durable_mark_open(&other, "/nonexistent", false, text), ERR_IO);
    assert_string_equal(text, "cannot write /nonexistent/DURABLE: No such file or directory");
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
        cmocka_unit_test_setup_teardown(
            the_greatest_of_the_whole_slots_counts_and_the_other_is_written_next, make, destroy),
        cmocka_unit_test_setup_teardown(
            either_slot_of_a_new_mark_will_do_and_strangers_may_not_write_it, make, destroy),
        cmocka_unit_test_setup_teardown(
            a_mark_that_cannot_be_opened_is_neither_damage_nor_made_anew, make, destroy),
        cmocka_unit_test_setup_teardown(a_mark_that_was_begun_and_not_written_is_made_anew, make,
                                        destroy),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
