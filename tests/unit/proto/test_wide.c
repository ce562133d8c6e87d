/* Columns of an application's rows on their way. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/limits.h"
#include "proto/wide.h"

static const struct wide_column columns[] = {
    {.kind = WIDE_LAST, .stamp = 7, .name = {(const uint8_t *)"city", 4}},
    {.kind = WIDE_LAST, .is_removed = true, .name = {(const uint8_t *)"name", 4}},
    {.kind = WIDE_FIRST,
     .stamp = UINT64_MAX,
     .name = {(const uint8_t *)"city", 4},
     .value = {(const uint8_t *)"\0\xff", 2}},
    {.kind = WIDE_GREATEST,
     .name = {(const uint8_t *)"score", 5},
     .value = {(const uint8_t *)"12", 2}},
    {.kind = WIDE_ELEMENT,
     .expires_ms = 1700000000000,
     .name = {(const uint8_t *)"z", 1},
     .value = {(const uint8_t *)"b", 1}},
    {.kind = WIDE_ELEMENT, .name = {(const uint8_t *)"ab", 2}},
    {.kind = WIDE_ELEMENT,
     .is_removed = true,
     .name = {(const uint8_t *)"ab", 2},
     .value = {(const uint8_t *)"a", 1}},
};
#define COLUMNS (sizeof(columns) / sizeof(columns[0]))

static void columns_come_back_in_their_order(void **state)
{
    (void)state;
    uint8_t bytes[512];
    struct writer writer = writer_of(bytes, sizeof(bytes));
    size_t size = 0;
    for (size_t i = 0; i < COLUMNS; i++) {
        wide_column_write(&writer, &columns[i]);
        size += wide_column_size(&columns[i]);
        assert_true(i == 0 || wide_column_compare(&columns[i - 1], &columns[i]) < 0);
        assert_true(i == 0 || wide_column_compare(&columns[i], &columns[i - 1]) > 0);
    }
    assert_int_equal(writer_done(&writer).size, size);
    struct reader reader = reader_of(writer_done(&writer));
    struct wide_column column;
    for (size_t i = 0; i < COLUMNS; i++) {
        assert_true(wide_column_next(&reader, &column));
        assert_int_equal(wide_column_compare(&column, &columns[i]), 0);
        assert_int_equal(column.is_removed, columns[i].is_removed);
        assert_int_equal(column.stamp, columns[i].stamp);
        assert_int_equal(column.expires_ms, columns[i].expires_ms);
        assert_true(slice_equal(column.value, columns[i].value));
    }
    assert_false(wide_column_next(&reader, &column));
    assert_true(reader_is_done(&reader));
}

static bool is_refused(const struct wide_column *column)
{
    static uint8_t bytes[WIDE_VALUE_MAX_BYTES + 512];
    struct writer writer = writer_of(bytes, sizeof(bytes));
    struct wide_column read;
    wide_column_write(&writer, column);
    struct reader reader = reader_of(writer_done(&writer));
    return !wide_column_next(&reader, &read) && reader.failed;
}

static void what_no_column_can_be_is_refused(void **state)
{
    (void)state;
    static const uint8_t many[WIDE_VALUE_MAX_BYTES + 1] = {'x'};
    const struct slice name = slice_of(many, WIDE_NAME_MAX_BYTES);
    const struct wide_column wrong[] = {
        {.kind = WIDE_LAST},
        {.kind = WIDE_LAST, .name = slice_of(many, WIDE_NAME_MAX_BYTES + 1)},
        {.kind = 0, .name = name},
        {.kind = WIDE_ELEMENT + 1, .name = name},
        {.kind = WIDE_LAST, .name = name, .value = slice_of(many, WIDE_VALUE_MAX_BYTES + 1)},
        {.kind = WIDE_ELEMENT, .name = name, .value = slice_of(many, WIDE_ELEMENT_MAX_BYTES + 1)},
        {.kind = WIDE_LAST, .is_removed = true, .name = name, .value = name},
        {.kind = WIDE_FIRST, .is_removed = true, .name = name},
        {.kind = WIDE_GREATEST, .expires_ms = 1, .name = name},
        {.kind = WIDE_LAST, .is_removed = true, .expires_ms = 1, .name = name},
    };
    for (size_t i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++) {
        assert_true(is_refused(&wrong[i]));
    }
    const struct wide_column largest = {
        .kind = WIDE_LAST, .name = name, .value = slice_of(many, WIDE_VALUE_MAX_BYTES)};
    assert_false(is_refused(&largest));
}

static void half_a_column_is_refused(void **state)
{
    (void)state;
    uint8_t bytes[64];
    struct writer writer = writer_of(bytes, sizeof(bytes));
    struct wide_column column;
    wide_column_write(&writer, &columns[4]);
    for (size_t size = 1; size < writer_done(&writer).size; size++) {
        struct reader reader = reader_of(slice_of(bytes, size));
        assert_false(wide_column_next(&reader, &column));
        assert_true(reader.failed);
    }
    memset(bytes + 10, 0, 8); /* it says that it expires, and never does */
    struct reader reader = reader_of(writer_done(&writer));
    assert_false(wide_column_next(&reader, &column));
}

static void only_elements_are_told_apart_by_their_values(void **state)
{
    (void)state;
    struct wide_column one = {
        .kind = WIDE_LAST, .name = slice_of_text("a"), .value = slice_of_text("2")};
    struct wide_column other = {.kind = WIDE_LAST, .name = one.name, .value = slice_of_text("1")};
    assert_int_equal(wide_column_compare(&one, &other), 0);
    const struct wide_column longer = {.kind = WIDE_LAST, .name = slice_of_text("AA")};
    assert_true(wide_column_compare(&longer, &one) < 0); /* nor by the length of their names */
    one.kind = other.kind = WIDE_ELEMENT;
    assert_true(wide_column_compare(&one, &other) > 0);
    other.name = slice_of_text("b");
    assert_true(wide_column_compare(&one, &other) < 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(columns_come_back_in_their_order),
        cmocka_unit_test(what_no_column_can_be_is_refused),
        cmocka_unit_test(half_a_column_is_refused),
        cmocka_unit_test(only_elements_are_told_apart_by_their_values),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
