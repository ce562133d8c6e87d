/* What is stored of a change: the record and the edit. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "proto/change.h"
#include "base/limits.h"

static const struct id message = {{1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16}};

static void a_record_comes_back_as_it_was(void **state)
{
    (void)state;
    uint8_t bytes[64];
    struct change_record record = {
        .kind = CHANGE_DELETION, .message = message, .actor = slice_of_text("alice")};
    size_t size = change_record_size(&record);
    assert_true(size <= sizeof(bytes));
    change_record_encode(&record, bytes);
    struct change_record read;
    assert_int_equal(change_record_decode(slice_of(bytes, size), &read), COLUMBA_OK);
    assert_int_equal(read.kind, CHANGE_DELETION);
    assert_true(id_equal(&read.message, &message));
    assert_true(slice_equal(read.actor, record.actor));
    for (size_t cut = 0; cut < size; cut++) {
        assert_int_equal(change_record_decode(slice_of(bytes, cut), &read), ERR_MALFORMED);
    }
    bytes[size] = 0;
    assert_int_equal(change_record_decode(slice_of(bytes, size + 1), &read), ERR_MALFORMED);
    bytes[0] = 2; /* another format */
    assert_int_equal(change_record_decode(slice_of(bytes, size), &read), ERR_MALFORMED);
}

static void a_record_names_its_kind_and_somebody(void **state)
{
    (void)state;
    uint8_t bytes[64];
    struct change_record read;
    struct change_record nobody = {.kind = CHANGE_EDIT, .message = message};
    change_record_encode(&nobody, bytes);
    assert_int_equal(change_record_decode(slice_of(bytes, change_record_size(&nobody)), &read),
                     ERR_MALFORMED);
    struct change_record nothing = {.message = message, .actor = slice_of_text("alice")};
    change_record_encode(&nothing, bytes);
    assert_int_equal(change_record_decode(slice_of(bytes, change_record_size(&nothing)), &read),
                     ERR_MALFORMED);
}

static void an_edit_comes_back_as_it_was(void **state)
{
    (void)state;
    uint8_t bytes[64];
    struct edit edit = {.number = 300, .content = slice_of_text("content")};
    size_t size = edit_size(&edit);
    assert_true(size <= sizeof(bytes));
    edit_encode(&edit, bytes);
    struct edit read;
    assert_int_equal(edit_decode(slice_of(bytes, size), &read), COLUMBA_OK);
    assert_int_equal(read.number, 300);
    assert_true(slice_equal(read.content, edit.content));
    assert_int_equal(edit_decode(slice_of(bytes, 2), &read), ERR_MALFORMED); /* half a number */
    assert_int_equal(edit_decode(slice_of(bytes, 0), &read), ERR_MALFORMED);
    bytes[0] = 2; /* another format */
    assert_int_equal(edit_decode(slice_of(bytes, size), &read), ERR_MALFORMED);
    struct edit zeroth = {.content = slice_of_text("content")};
    edit_encode(&zeroth, bytes);
    assert_int_equal(edit_decode(slice_of(bytes, edit_size(&zeroth)), &read), ERR_MALFORMED);
}

static void earlier_edits_are_kept_as_far_as_they_fit(void **state)
{
    (void)state;
    static const uint8_t golden[] = {2, 0, 12, 0, 0, 0, 0, 0, 0, 0, 7, 3, 1, 1, 'a', 1, 2, 'b'};
    uint8_t second[64], third[EDIT_HISTORY_OVERHEAD_BYTES + 8];
    struct writer writer = writer_of(second, sizeof(second));
    struct edit_history history = edit_history_decode(slice_of("\1\1a", 3));
    edit_history_write(&writer, &history, 7, &(struct edit){2, slice_of_text("b")});
    assert_true(slice_equal(writer_done(&writer), slice_of(golden, sizeof(golden))));

    history = edit_history_decode(writer_done(&writer));
    writer = writer_of(third, sizeof(third));
    edit_history_write(&writer, &history, 9, &(struct edit){3, slice_of_text("c")});
    history = edit_history_decode(writer_done(&writer));
    struct reader earlier = reader_of(history.earlier);
    uint64_t timestamp;
    struct slice kept;
    assert_true(history.lacks_some && slice_equal(history.latest, slice_of("\1\3c", 3)));
    assert_true(edit_history_next(&earlier, &timestamp, &kept));
    assert_true(timestamp == 9 && slice_equal(kept, slice_of("\1\2b", 3)));
    assert_false(edit_history_next(&earlier, &timestamp, &kept));
}

static void marks_are_read_one_after_the_other(void **state)
{
    (void)state;
    uint8_t bytes[128];
    struct writer writer = writer_of(bytes, sizeof(bytes));
    const uint8_t open[] = {0, '!'}, sealed[] = {MARK_SEALED, 'x', 'y'};
    writer_u8(&writer, MARK_REACTION);
    writer_u8(&writer, 1);
    writer_u64(&writer, 9);
    writer_sized(&writer, slice_of(message.bytes, ID_BYTES));
    writer_sized(&writer, slice_of(open, sizeof(open)));
    size_t first = writer_done(&writer).size;
    writer_u8(&writer, MARK_COLUMN);
    writer_u8(&writer, 1);
    writer_u64(&writer, 9);
    writer_sized(&writer, slice_of_text("x.a"));
    writer_sized(&writer, slice_of(sealed, sizeof(sealed)));
    struct slice whole = writer_done(&writer);
    struct mark_reader reader;
    struct mark mark;
    mark_reader_init(&reader, whole);
    assert_true(mark_next(&reader, &mark));
    assert_int_equal(mark.kind, MARK_REACTION);
    assert_false(mark.is_sealed);
    assert_true(slice_equal(mark.value, slice_of_text("!")));
    assert_true(mark_next(&reader, &mark));
    assert_int_equal(mark.kind, MARK_COLUMN);
    assert_true(mark.is_sealed);
    assert_true(slice_equal(mark.key, slice_of_text("x.a")));
    assert_true(slice_equal(mark.value, slice_of_text("xy")));
    assert_false(mark_next(&reader, &mark));
    assert_false(mark_reader_failed(&reader));
    for (size_t cut = 1; cut < whole.size; cut++) {
        mark_reader_init(&reader, slice_of(bytes, cut));
        while (mark_next(&reader, &mark)) {
        }
        assert_int_equal(mark_reader_failed(&reader), cut != first);
    }
    bytes[0] = 6; /* of no kind */
    mark_reader_init(&reader, whole);
    assert_false(mark_next(&reader, &mark));
    assert_true(mark_reader_failed(&reader));
}

static void marks_come_back_as_they_were_written(void **state)
{
    (void)state;
    const struct mark marks[] = {
        {MARK_REACTION, false, slice_of(message.bytes, ID_BYTES), slice_of_text("!")},
        {MARK_COLUMN, false, slice_of_text("taken back"), slice_of_text("")},
        {MARK_COLUMN, true, slice_of_text("x.a"), slice_of_text("xy")}};
    uint8_t bytes[128];
    struct writer writer = writer_of(bytes, sizeof(bytes));
    struct mark_reader reader;
    struct mark read;
    for (unsigned i = 0; i < 3; i++) {
        mark_write(&marks[i], &writer);
    }
    mark_reader_init(&reader, writer_done(&writer));
    for (unsigned i = 0; i < 3; i++) {
        assert_true(mark_next(&reader, &read));
        assert_true(read.kind == marks[i].kind && read.is_sealed == marks[i].is_sealed);
        assert_true(slice_equal(read.key, marks[i].key) && slice_equal(read.value, marks[i].value));
    }
    assert_false(mark_next(&reader, &read) || mark_reader_failed(&reader));
}

static void a_mark_has_a_key_of_its_kind_and_no_flag_that_is_not_known(void **state)
{
    (void)state;
    const struct slice x = slice_of_text("x");
    const struct {
        struct mark mark;
        size_t flag_at; /* 0: none */
    } wrong[] = {{{MARK_COLUMN, false, slice_of_text(""), x}, 0},
                 {{MARK_REACTION, false, x, x}, 0},
                 {{MARK_COLUMN, false, x, x}, 1},
                 {{MARK_COLUMN, false, x, x}, 13}};
    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        uint8_t bytes[64];
        struct writer writer = writer_of(bytes, sizeof(bytes));
        struct mark_reader reader;
        struct mark read;
        mark_write(&wrong[i].mark, &writer);
        bytes[wrong[i].flag_at] |= wrong[i].flag_at > 0 ? 0x80 : 0;
        mark_reader_init(&reader, writer_done(&writer));
        assert_false(mark_next(&reader, &read));
        assert_true(mark_reader_failed(&reader));
    }
}

static void the_longest_name_comes_back(void **state)
{
    (void)state;
    uint8_t name[NAME_MAX_BYTES], bytes[2 * NAME_MAX_BYTES];
    const struct change_record record = {
        .kind = CHANGE_EDIT, .actor = slice_of(memset(name, 'a', sizeof name), sizeof name)};
    struct change_record back;
    change_record_encode(&record, bytes);
    assert_int_equal(change_record_decode(slice_of(bytes, change_record_size(&record)), &back),
                     COLUMBA_OK);
    assert_true(slice_equal(back.actor, record.actor));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_record_comes_back_as_it_was),
        cmocka_unit_test(a_record_names_its_kind_and_somebody),
        cmocka_unit_test(an_edit_comes_back_as_it_was),
        cmocka_unit_test(earlier_edits_are_kept_as_far_as_they_fit),
        cmocka_unit_test(marks_are_read_one_after_the_other),
        cmocka_unit_test(marks_come_back_as_they_were_written),
        cmocka_unit_test(a_mark_has_a_key_of_its_kind_and_no_flag_that_is_not_known),
        cmocka_unit_test(the_longest_name_comes_back),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
