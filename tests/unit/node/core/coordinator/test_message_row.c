/* How long a message is shown: by its own lifetime, and by its conversation's retention. */
#include "tests/unit/support/rows.h"

#include "node/core/coordinator/message_row.h"
#include "node/store/row/key.h"
#include "node/store/row/message_end.h"
#include "proto/content.h"

#define SENT_MS UINT64_C(1800000000000)

static struct arena arena;

static int set_up(void **state)
{
    (void)state;
    arena_init(&arena, memory_system(), 64 * KIB);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    arena_clear(&arena);
    return 0;
}

/* 0: for ever. */
static struct slice sent(uint64_t stamp, uint32_t lifetime_s, uint32_t retention_s)
{
    uint8_t bytes[128];
    struct kept kept;
    struct content content = {.type = CONTENT_TYPE_TEXT,
                              .sender = slice_of_text("ann"),
                              .body = slice_of_text("soup?"),
                              .lifetime_s = lifetime_s};
    content_encode(&content, bytes);
    struct cell cells[2] = {{.column = COLUMN_MESSAGE_CONTENT,
                             .timestamp = stamp,
                             .value = slice_of(bytes, content_size(&content))}};
    if (retention_s > 0) {
        cells[1] = kept_cell(cells[0].value, retention_s, &kept);
    }
    return row_build(&arena, cells, retention_s > 0 ? 2 : 1);
}

static struct slice merged(struct slice a, struct slice b)
{
    const struct slice versions[] = {a, b};
    struct slice row;
    assert_int_equal(row_merge(TABLE_MESSAGE, versions, 2, &arena, &row), COLUMBA_OK);
    return row;
}

static bool is_shown(struct slice row, uint64_t after_ms)
{
    struct id sender = id_of_name(ID_USER, slice_of_text("ann"));
    struct id id = message_id_make(SENT_MS, 1, &sender);
    uint8_t clustering[ID_BYTES];
    clustering_of_id(TABLE_MESSAGE, &id, clustering);
    const struct packed_row packed = {
        .table = TABLE_MESSAGE, .clustering = slice_of(clustering, ID_BYTES), .row = row};
    const struct message_view view = {.now_ms = SENT_MS + after_ms};
    struct message_history_row shown;
    return message_row_show(&packed, &view, &shown);
}

static void the_shorter_time_counts(void **state)
{
    (void)state;
    assert_int_equal(message_lifetime_of(sent(1, 0, 0)), 0);
    assert_int_equal(message_lifetime_of(sent(1, 10, 0)), 10);
    assert_int_equal(message_lifetime_of(sent(1, 0, 20)), 20);
    assert_int_equal(message_lifetime_of(sent(1, 10, 20)), 10);
    assert_int_equal(message_lifetime_of(sent(1, 30, 20)), 20);
}

static void it_is_shown_until_then(void **state)
{
    (void)state;
    assert_true(is_shown(sent(1, 0, 20), 19999));
    assert_false(is_shown(sent(1, 0, 20), 20000));
    assert_true(is_shown(sent(1, 0, 0), UINT32_MAX));
    assert_true(is_shown(sent(1, 10, 0), 9999));
    assert_false(is_shown(sent(1, 10, 0), 10000));
    assert_false(is_shown(sent(1, 10, 20), 10000));
    const uint64_t longest_ms = CONTENT_LIFETIME_MAX_S * UINT64_C(1000);
    assert_true(is_shown(sent(1, CONTENT_LIFETIME_MAX_S, 0), longest_ms - 1));
    assert_false(is_shown(sent(1, 0, CONTENT_LIFETIME_MAX_S), longest_ms));
}

/* The conversation's retention was another one at a later attempt to send it. */
static void no_attempt_lengthens_it(void **state)
{
    (void)state;
    assert_int_equal(message_lifetime_of(merged(sent(1, 0, 20), sent(2, 0, 0))), 20);
    assert_int_equal(message_lifetime_of(merged(sent(1, 0, 0), sent(2, 0, 20))), 20);
    assert_int_equal(message_lifetime_of(merged(sent(1, 0, 30), sent(2, 0, 20))), 20);
    assert_int_equal(message_lifetime_of(merged(sent(1, 0, 20), sent(2, 0, 30))), 20);
}

/* A replica that had missed the message took another body under its id. */
static void another_body_neither_shortens_nor_lengthens_it(void **state)
{
    (void)state;
    for (uint32_t other_s = 1; other_s < 20; other_s++) {
        struct slice other = sent(2, other_s, other_s);
        assert_int_equal(message_lifetime_of(merged(sent(1, 0, 0), other)), 0);
        assert_int_equal(message_lifetime_of(merged(sent(1, 0, 7), other)), 7);
    }
}

static struct slice left_of(struct slice row)
{
    uint8_t buffer[LEFT_BYTES];
    struct slice left;
    assert_int_equal(arena_copy(&arena, message_left(row, buffer), &left), 0);
    assert_int_equal(row_check(TABLE_MESSAGE, left), COLUMBA_OK);
    assert_true(message_is_left(left));
    return left;
}

static bool is_over(struct slice row, uint64_t after_ms)
{
    struct id sender = id_of_name(ID_USER, slice_of_text("ann"));
    struct id id = message_id_make(SENT_MS, 1, &sender);
    return message_end_of(&id, row, SENT_MS + after_ms) == MESSAGE_IS_OVER;
}

/* … nor a copy of it that comes late, from when it was to be kept for ever, say. */
static void what_is_left_is_shown_to_nobody(void **state)
{
    (void)state;
    struct slice left = left_of(sent(1, 0, 20));
    assert_false(is_shown(left, 20000));
    assert_false(is_shown(merged(left, sent(0, 0, 0)), 20000));
    assert_false(is_shown(merged(left, sent(0, 0, 900)), 20000));
    assert_true(is_over(left, 0));
    assert_true(is_over(merged(left, sent(0, 0, 0)), 20000));
    assert_bytes_equal(left_of(merged(left, sent(0, 0, 0))), left);
    assert_false(is_over(sent(1, 0, UINT32_MAX - 1), UINT64_C(1000) * (UINT32_MAX - 1) - 1));
    assert_true(is_over(sent(1, 0, UINT32_MAX - 1), UINT64_C(1000) * (UINT32_MAX - 1)));
}

/* … and whoever had taken another body knows that it was not the message's. */
static void what_is_left_tells_which_body_it_was(void **state)
{
    (void)state;
    struct cell content, other;
    struct slice row = merged(sent(CONTENT_SETTLED, 0, 20), sent(2, 90, 90));
    assert_true(row_find(sent(1, 0, 20), COLUMN_MESSAGE_CONTENT, &content));
    assert_true(row_find(sent(2, 90, 90), COLUMN_MESSAGE_CONTENT, &other));
    assert_true(is_over(row, 20000));
    struct slice left = left_of(row);
    assert_true(message_left_had(left, content.value));
    assert_false(message_left_had(left, other.value));
    assert_true(is_over(merged(left, sent(2, 90, 90)), 2000));
}

/* It was another one that was over. */
static void what_is_left_of_one_body_takes_no_other(void **state)
{
    (void)state;
    struct slice left = left_of(sent(1, 20, 20));
    struct slice lasting = merged(left, sent(2, 0, 0));
    assert_true(is_shown(lasting, UINT32_MAX));
    assert_false(is_over(lasting, UINT32_MAX));
}

/* These two have one XXH3: its first step multiplies by zero. */
static void no_body_is_made_to_pass_for_another(void **state)
{
    (void)state;
    const uint8_t one[32] = {0xb8, 0xfe, 0x6c, 0x39, 0x23, 0xa4, 0x4b, 0xbe, 'y', 'e', 's'};
    const uint8_t other[32] = {0xb8, 0xfe, 0x6c, 0x39, 0x23, 0xa4, 0x4b, 0xbe, 'n', 'o'};
    struct kept room;
    const struct cell kept = kept_cell(slice_of(one, sizeof(one)), 20, &room);
    assert_int_equal(kept_decode(slice_of(one, sizeof(one)), &kept), 20);
    assert_int_equal(kept_decode(slice_of(other, sizeof(other)), &kept), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(the_shorter_time_counts, set_up, tear_down),
        cmocka_unit_test_setup_teardown(it_is_shown_until_then, set_up, tear_down),
        cmocka_unit_test_setup_teardown(another_body_neither_shortens_nor_lengthens_it, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(what_is_left_is_shown_to_nobody, set_up, tear_down),
        cmocka_unit_test_setup_teardown(what_is_left_of_one_body_takes_no_other, set_up, tear_down),
        cmocka_unit_test_setup_teardown(what_is_left_tells_which_body_it_was, set_up, tear_down),
        cmocka_unit_test_setup_teardown(no_attempt_lengthens_it, set_up, tear_down),
        cmocka_unit_test(no_body_is_made_to_pass_for_another),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
